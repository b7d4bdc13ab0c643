package discover

import (
	"maps"
	"os"
	"slices"
	"testing"
)

// withRemovedPackage returns the survey of a machine on which the package web was removed.
func withRemovedPackage(t *testing.T, changes map[string]string, unit string) *Survey {
	t.Helper()
	files := map[string]string{
		"/var/lib/dpkg/info/web.list": "/etc\n/etc/web\n/etc/web/sites\n/etc/web/types\n/etc/web/web.conf\n" +
			"/etc/default/web\n/etc/letsencrypt\n",
		"/var/lib/dpkg/info/web.postrm": "rm -f /etc/web-made.conf /etc/nginx/own.conf",
		"/etc/web/types":                "shipped\n",
		"/etc/default/web":              "shipped\n",
		"/etc/web/web.conf":             "edited\n",
		"/etc/web/sites/shop":           "added\n",
		"/etc/web-made.conf":            "edited\n",
		"/etc/nginx/own.conf":           "edited\n",
		"/etc/letsencrypt/cli.ini":      "edited\n",
	}
	files["/etc/systemd/system/"+unit] = "[Service]\nExecStart=/usr/local/bin/app\n"
	maps.Copy(files, changes)
	h := agedMachine(t, files, nil)
	h.Run = replacing(h.Run, "app.service", unit)

	status, err := os.ReadFile(h.path("/var/lib/dpkg/status"))
	if err != nil {
		t.Fatal(err)
	}
	status = append(status, "\nPackage: web\nStatus: deinstall ok config-files\nConffiles:\n"...)
	for _, path := range []string{"/etc/web/types", "/etc/web/web.conf", "/etc/default/web"} {
		status = append(status, " "+path+" "+md5Of("shipped\n")+"\n"...)
	}
	err = os.WriteFile(h.path("/var/lib/dpkg/status"), status, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	return adoptAll(t, readMachine(t, h), Declared{})
}

func TestLeftoversAreInARoleOnlyIfSomethingUsesThem(t *testing.T) {
	const silent, site = "the package's", "/etc/nginx/sites-enabled/www"
	paths := []string{"/etc/web/types", "/etc/default/web", "/etc/web/web.conf", "/etc/web/sites/shop", "/etc/web-made.conf"}
	for name, c := range map[string]struct {
		files map[string]string
		unit  string
		want  []string
	}{
		"unused": {nil, "app.service", []string{silent, silent, "listed", "listed", "listed"}},
		"a site names files": {
			map[string]string{site: "include /etc/web/types;\ninclude /etc/web/sites/*;\n"}, "app.service",
			[]string{"taken", silent, "listed", "taken", "listed"},
		},
		"a job saves the directory": {
			map[string]string{"/etc/cron.daily/save": "#!/bin/sh\ntar -c /etc/web\n"}, "app.service",
			[]string{silent, silent, "listed", "listed", "listed"},
		},
		"a program replaces the package": {nil, "web.service", []string{"taken", silent, "taken", "taken", "listed"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := withRemovedPackage(t, c.files, c.unit)
			for i, path := range paths {
				got := fate(s, path)
				if got != c.want[i] {
					t.Errorf("%s is %s, want %s", path, got, c.want[i])
				}
			}

			if slices.Contains(c.want, "taken") && !s.Declares("directory:/etc/web") {
				t.Error("the roles lack the directory of their files")
			}
			if !slices.ContainsFunc(s.Omitted, func(o Omission) bool { return o.Detail == "web" }) {
				t.Errorf("no line stands for the unedited files: %v", s.Omitted)
			}
			if fate(s, "/etc/nginx/own.conf") != "taken" || s.Covers("/etc/letsencrypt/cli.ini") {
				t.Error("the file of an installed package, or data, counts as a leftover")
			}
		})
	}
}

func TestAnEditedJobOrDropInOfARemovedPackageIsAdopted(t *testing.T) {
	want := map[string]string{
		"/etc/cron.daily/web":  "taken",
		"/etc/logrotate.d/web": "taken",
		"/etc/web/conf.d/shop": "listed",
	}
	files := map[string]string{"/var/lib/dpkg/info/web.list": "/etc/web\n/etc/cron.daily/web\n/etc/logrotate.d/web\n"}
	for path := range want {
		files[path] = "edited\n"
	}

	s := withRemovedPackage(t, files, "app.service")
	for path, expected := range want {
		got := fate(s, path)
		if got != expected {
			t.Errorf("%s is %s, want %s", path, got, expected)
		}
	}
}

func TestTheAccountOfARemovedPackageIsAdoptedOnlyIfSomethingUsesIt(t *testing.T) {
	const groups = "root:x:0:\ndeploy:x:1000:\nadm:x:4:deploy\nleft:x:150:"
	for name, c := range map[string]struct {
		path, content string
		isAdopted     bool
	}{
		"unused":             {"/etc/group", groups + "\n", false},
		"it has a member":    {"/etc/group", groups + "deploy\n", true},
		"it is in a file":    {"/etc/nginx/nginx.conf", "user left;\n", true},
		"no script names it": {"/var/lib/dpkg/info/web.postrm", "", true},
	} {
		files := map[string]string{"/var/lib/dpkg/info/web.postrm": "deluser left"}
		files[c.path] = c.content
		if withRemovedPackage(t, files, "app.service").Declares("user:left") != c.isAdopted {
			t.Errorf("%s: want the account adopted: %v", name, c.isAdopted)
		}
	}
}
