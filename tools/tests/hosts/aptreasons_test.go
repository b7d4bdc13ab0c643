package hosts

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// signWithExpiredKey signs a text with a key that had expired by then, and returns that key too.
func signWithExpiredKey(t *testing.T, text string) (signed, key string) {
	home := t.TempDir()
	if err := os.Chmod(home, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = exec.Command("gpgconf", "--homedir", home, "--kill", "all").Run() })
	gpg := func(day string, args ...string) string {
		options := []string{"--homedir", home, "--batch", "--passphrase", "", "--faked-system-time", day + "T000000!"}
		command := exec.Command("gpg", append(options, args...)...)
		command.Stdin = strings.NewReader(text)
		out, err := command.Output()
		if err != nil {
			t.Fatalf("gpg %q: %v", args, err)
		}
		return string(out)
	}

	gpg("20240101", "--quick-generate-key", "vendor", "ed25519", "sign", "never")
	signed = gpg("20240201", "--clearsign")
	_, fingerprint, _ := strings.Cut(gpg("20240201", "--with-colons", "--list-keys"), "fpr:::::::::")
	gpg("20240102", "--quick-set-expire", fingerprint[:40], "1d")
	return signed, gpg("20240102", "--export", "vendor")
}

func TestAnErrorHasTheReasonOfApt(t *testing.T) {
	t.Parallel()
	m := boot(t)
	const index, password = "main/binary-all/Packages", "hunter2-of-the-vendor"
	m.Repository("/srv/vendor", realhost.Deb{Name: "app", Version: "1"})
	m.Shell("cd /srv/vendor; install -Dm644 Packages dists/stable/" + index)
	m.put("host-roles/t/files/wrong", m.sign("/srv/vendor/dists/stable", index))
	signed, key := signWithExpiredKey(t, "Date: Thu, 01 Feb 2024 00:00:00 UTC\n")
	m.put("host-roles/t/files/expired", key)
	m.Write("/srv/vendor/dists/stable/InRelease", signed)
	go http.Serve(m.Listen("127.0.0.1:8080"), http.NotFoundHandler())
	m.Write("/etc/apt/apt.conf.d/no-retries", "Acquire::Retries 0;\n")

	// The many warnings about a repeated source must not displace the reason.
	m.Write("/etc/apt/sources.list.d/other.list", strings.Repeat("deb [trusted=yes] file:/srv/other ./\n", 8))
	m.Repository("/srv/other",
		realhost.Deb{Name: "needy", Version: "1", Control: []string{"Depends: lost-one, lost-two (>= 2)"}},
		realhost.Deb{Name: "torn", Version: "1", Control: []string{"Depends: rival, foe"}},
		realhost.Deb{Name: "foe", Version: "1", Control: []string{"Conflicts: rival"}},
		realhost.Deb{Name: "rival", Version: "1"})

	const (
		app     = "- {type: package, name: app}"
		update  = "apt-get update"
		private = "echo 'deb http://ann:" + password + "@127.0.0.1:8080/ ./' >private.list"
	)
	source := func(uri, key string) string {
		return fmt.Sprintf("- {type: apt_source, path: /etc/apt/sources.list.d/vendor.sources, "+
			"uris: [%q], suites: [stable], "+
			"components: [main], key: %s}\n%s", uri, key, app)
	}
	oneLine := func(r realhost.Result) string { return strings.Join(strings.Fields(r.Stdout+r.Stderr), " ") }
	for _, c := range []struct{ name, before, resources, apt, reason string }{
		{"a wrong key", "", source("file:/srv/vendor", "wrong"), update, `(NO_PUBKEY|Missing key) \w+`},
		{"an expired key", "", source("file:/srv/vendor", "expired"), update, `EXPKEYSIG \w+|Expired on [\d-]+`},
		{"no server", "", source("http://127.0.0.1:8081/", "wrong"), update, `Connection refused`},
		{"no such suite", "", source("http://127.0.0.1:8080/", "wrong"), update, `404 Not Found`},
		{"a password", private, app, update, `404 Not Found`},
		{"dependencies", update, "- {type: package, name: needy}", "apt-get -s install needy",
			`Depends: lost-two \(>= 2\)`},
		{"a conflict", update, "- {type: package, name: torn}", "apt-get -s install torn", `foe : Conflicts: rival`},
	} {
		m.Shell("cd /etc/apt/sources.list.d; rm -f vendor.sources private.list; " + c.before)
		m.resources(c.resources)
		applied := m.Run(command("apply", "--auto-confirm")...)
		said := m.Try(c.apt)

		reason := regexp.MustCompile(c.reason).FindString(oneLine(said))
		if reason == "" || !strings.Contains(oneLine(applied), reason) {
			t.Errorf("%s: both must say %s:\n%s\n%s", c.name, c.reason, applied, said)
		}
		if applied.Code != 1 || strings.Contains(oneLine(applied), password) {
			t.Errorf("%s: %s", c.name, applied)
		}
	}
}
