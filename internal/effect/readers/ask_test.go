package readers

import (
	"slices"
	"testing"
)

var changedFiles = []string{"/etc/fail2ban/error.conf", "/etc/a/main.ini", "/etc/b/main.ini", "/srv/app", "/usr/lib/systemd/system/a@.service"}

func TestWhichMessagesComplainAboutAFile(t *testing.T) {
	for message, want := range map[string]mention{
		"/etc/fail2ban/error.conf:7: Unknown key 'A'":                  {file: changedFiles[0], line: 7},
		`WARNING: skipping "error.conf", line 3.`:                      {file: changedFiles[0], line: 3},
		"cannot parse config=/etc/a/main.ini.":                         {file: changedFiles[1]},
		"/lib/systemd/system/a@.service:2: Invalid value":              {file: changedFiles[4], line: 2},
		"reading /etc/fail2ban/error.conf":                             {},
		"loaded /etc/a/main.ini with 0 errors, 0 warnings":             {},
		"/etc/a/main.ini: no errors or warnings":                       {},
		"read /etc/a/main.ini: errors=0 warnings=0 skipped=0":          {},
		"read /etc/a/main.ini, logging to /var/log/error.log":          {},
		"loaded /etc/a/main.ini with 0 warnings, 10 errors":            {file: changedFiles[1]},
		"read /etc/a/main.ini: warnings=0 errors=2":                    {file: changedFiles[1]},
		"/etc/a/main.ini: error: 0 is too small":                       {file: changedFiles[1]},
		"main.ini is invalid":                                          {},
		"app failed, and so did /srv/app2 and /srv/app/x":              {},
		"cannot open /old/etc/a/main.ini or /etc/a/main.ini.bak":       {},
		"a@.service: Failed with result 'exit-code'.":                  {},
		"(root) CMD (/srv/app || echo failed)":                         {},
		"/etc/a/main.ini: warning: the input is not formatted by fmt.": {},
	} {
		got, found := namesOf(changedFiles).in(message)
		if !found || !got.objects() {
			got = mention{}
		}
		if got.file != want.file || got.line != want.line {
			t.Errorf("%q: got %+v, want %+v", message, got, want)
		}
	}
}

func FuzzAMessageNamesOnlyChangedFiles(f *testing.F) {
	f.Add("/srv/app:99999999999999999999999: error in main.ini")
	f.Fuzz(func(t *testing.T, message string) {
		m, found := namesOf(changedFiles).in(message)
		if found && (!slices.Contains(changedFiles, m.file) || m.line < 0) {
			t.Errorf("got %+v", m)
		}
	})
}

func TestWhichLinesOfAPassingTestWarn(t *testing.T) {
	for line, want := range map[string]bool{
		`nginx: [warn] conflicting server name "x.test" on 0.0.0.0:8082, ignored`:              true,
		"[WARNING] (7) : config : missing timeouts for frontend 'web'.":                        true,
		"[alias:warn] AH00671: The Alias will probably never match":                            true,
		"nginx: the configuration file /etc/nginx/nginx.conf syntax is ok":                     false,
		"AH00558: apache2: Could not reliably determine the server's domain name":              false,
		"[WARNING] (7) : 'server web/a' : could not resolve address 'a.test', disabling it.":   false,
		`{"level":"warn","msg":"server is listening only on the HTTP port"}`:                   false,
		`nginx: [warn] "ssl_stapling" ignored, host not found in OCSP responder "ocsp.a.test"`: false,
		"checked 3 zones: 0 warnings, 0 ignored":                                               false,
	} {
		if got := len(warningsIn(line)) > 0; got != want {
			t.Errorf("%q: got %v", line, got)
		}
	}
}
