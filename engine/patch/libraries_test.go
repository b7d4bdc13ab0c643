package patch

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/system/pkgdb"
)

// somePackages has the further fields and the files of each package.
var somePackages = map[string][2]string{
	"python3":           {"", "/usr/bin/python3"},
	"python3-django":    {"Depends: python3:any", "/usr/lib/python3/dist-packages/django/a.py"},
	"python3-systemd":   {"Provides: journal", "/usr/lib/python3/dist-packages/systemd/a.py"},
	"site-code":         {"Depends: python3-django", "/opt/site/views.py"},
	"site-all":          {"Depends: site-code", "/usr/share/site/README"},
	"report":            {"Depends: python3", "/usr/bin/report.py /usr/share/doc/report/a.py /etc/report.py"},
	"libstdc++6":        {"", "/usr/share/gcc/python/printers.py"},
	"gunicorn":          {"Depends: python3", "/usr/bin/gunicorn"},
	"fail2ban":          {"Recommends: journal", "/usr/bin/fail2ban-server /lib/systemd/system/fail2ban@.service"},
	"fail2ban-plugin":   {"Depends: fail2ban", "/usr/lib/python3/dist-packages/plugin.py"},
	"libjson-perl":      {"", "/usr/share/perl5/JSON.pm"},
	"ruby-rack":         {"", "/usr/share/rubygems-integration/all/gems/rack/lib/rack.rb"},
	"php-twig":          {"Depends: php-common", "/usr/share/php/Twig/a.php"},
	"node-express":      {"", "/usr/share/nodejs/express/index.js"},
	"libjs-jquery":      {"", "/usr/share/javascript/jquery.js"},
	"lua-socket":        {"", "/usr/share/lua/5.4/socket.lua"},
	"tcllib":            {"", "/usr/share/tcltk/tcllib/json.tcl"},
	"watchdog-in-shell": {"Depends: bash", "/bin/watch"},
}

func writeBelow(t *testing.T, root, file, text string) {
	t.Helper()
	err := os.MkdirAll(filepath.Dir(root+file), 0o755)
	if err == nil {
		err = os.WriteFile(root+file, []byte(text), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func someDatabase(t *testing.T) (root string) {
	root = t.TempDir()
	status := ""
	for name, p := range somePackages {
		status += fmt.Sprintf("Package: %s\nStatus: install ok installed\n%s\n\n", name, p[0])
		writeBelow(t, root, "/var/lib/dpkg/info/"+name+".list", strings.ReplaceAll(p[1], " ", "\n"))
	}
	writeBelow(t, root, "/var/lib/dpkg/status", status)
	return root
}

func TestWhichPackagesAScriptUses(t *testing.T) {
	known, err := readLibraries(pkgdb.Open(someDatabase(t)))
	if err != nil {
		t.Fatal(err)
	}

	const python = "fail2ban-plugin python3-django python3-systemd site-code"
	for _, c := range []struct {
		mapped string
		script script
		want   string
	}{
		{"python3.11", script{}, python},
		{"mod_wsgi.so-3.11", script{}, python},
		{"python311_plugin.so", script{}, python},
		{"python3.11", script{file: "/usr/bin/gunicorn", unit: "site.service"}, "gunicorn " + python},
		{"python3.11", script{file: "/usr/bin/report.py", isIsolated: true}, "report"},
		{"python3.11", script{file: "/usr/bin/fail2ban-server", unit: "fail2ban@a.b.service"},
			"fail2ban fail2ban-plugin python3-systemd"},
		{"perl", script{}, "libjson-perl"},
		{"ruby3.1", script{}, "ruby-rack"},
		{"php-fpm8.2", script{}, "php-twig"},
		{"node", script{}, "node-express"},
		{"lua5.4", script{}, "lua-socket"},
		{"tclsh8.6", script{}, "tcllib"},
		{"bash", script{file: "/usr/local/bin/loop"}, ""},
		{"bash", script{file: "/usr/bin/watch"}, "watchdog-in-shell"},
		{"libperl.so.5.36.0", script{}, ""},
		{"libpython3.11.so.1.0", script{}, ""},
		{"ngx_http_perl_module.so", script{}, ""},
		{"node_exporter", script{}, ""},
	} {
		var got []string
		for _, c.script.language = range languages {
			for name := range somePackages {
				if c.script.language.runs("/usr/x/"+c.mapped) && known.usedFile(c.script, name) != "" {
					got = append(got, name)
				}
			}
		}

		slices.Sort(got)
		if !slices.Equal(got, slices.Sorted(strings.FieldsSeq(c.want))) {
			t.Errorf("%s %s uses %v, want %s", c.mapped, c.script.file, got, c.want)
		}
	}
}

func TestOnlyALaterUpgradeMakesCodeOld(t *testing.T) {
	root := someDatabase(t)
	start := time.Now().Add(-time.Hour)
	for name, offset := range map[string]time.Duration{"python3": -time.Second, "gunicorn": 2 * time.Hour} {
		err := os.Chtimes(root+"/var/lib/dpkg/info/"+name+".list", time.Time{}, start.Add(offset))
		if err != nil {
			t.Fatal(err)
		}
	}
	writeBelow(t, root, "/var/log/dpkg.log.1", "2026-01-01 10:00:00 install tcllib:all <none> 1\n")
	writeBelow(t, root, "/var/log/dpkg.log", "2026-01-02 10:00:00 upgrade tcllib:all 1 2\n"+
		"2026-01-02 10:00:00 install report:all <none> 1\n")

	known, err := readLibraries(pkgdb.Open(root))
	if err != nil {
		t.Fatal(err)
	}
	got := known.upgradedSince(start)
	for name, want := range map[string]bool{
		"python3": false, "gunicorn": false, "report": false, "tcllib": true, "php-twig": true,
	} {
		if slices.Contains(got, name) != want {
			t.Errorf("%s: want %v", name, want)
		}
	}
}

func TestAVirtualEnvironmentMayHideTheSystemsModules(t *testing.T) {
	root := t.TempDir()
	writeBelow(t, root, "/closed/pyvenv.cfg", "home = /usr/bin\ninclude-system-site-packages = false\n")
	writeBelow(t, root, "/open/pyvenv.cfg", "home = /usr/bin\ninclude-system-site-packages = true\n")
	writeBelow(t, root, "/odd/pyvenv.cfg/file", "")
	for name, want := range map[string]bool{"closed": true, "open": false, "odd": false, "none": false} {
		if isInClosedEnvironment(root+"/"+name+"/bin/python") != want {
			t.Errorf("%s: want %v", name, want)
		}
	}
}

func TestJavaUsesTheArchivesThatItHasOpen(t *testing.T) {
	dir := t.TempDir()
	writeBelow(t, dir, "/fd/0", "")
	for fd, target := range []string{
		"/usr/share/java/a.jar", "/usr/share/java/b.jar (deleted)", "/tmp/c.jar (deleted)", "/srv/log (deleted)",
	} {
		err := os.Symlink(target, fmt.Sprint(dir, "/fd/", fd+1))
		if err != nil {
			t.Fatal(err)
		}
	}

	for library, want := range map[string]string{
		"/usr/libjvm.so": "[/usr/libjvm.so /usr/share/java/a.jar] [/usr/share/java/b.jar]",
		"/usr/libzip.so": "[/usr/libzip.so] []",
	} {
		writeBelow(t, dir, "/maps", "1-2 r-xp 0 08:01 11 "+library)
		if got := fmt.Sprint(codeOf(dir)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
