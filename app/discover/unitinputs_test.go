package discover

import (
	"context"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/util/built"
)

// withUnits makes systemd report some more running units, each as its name and further properties.
func withUnits(h Host, units ...string) Host {
	others := h.Run
	h.Run = func(ctx context.Context, argv ...string) (string, error) {
		shown, err := others(ctx, argv...)
		if shown == "" {
			return "", err
		}
		for _, u := range units {
			shown += "\n\nId=" + strings.ReplaceAll(u, " ", "\n") + "\nLoadState=loaded\nActiveState=active\nUnitFileState=enabled"
		}
		return shown, err
	}
	return h
}

// expectReaders asserts for each file which units have it as an input.
func expectReaders(t *testing.T, h Host, want map[string]string) {
	t.Helper()
	text, roles := proposed(t, h, Declared{})
	var all []Resource
	for _, r := range roles {
		all = append(all, r.Resources...)
	}
	for _, path := range slices.Sorted(maps.Keys(want)) {
		at := slices.IndexFunc(all, func(x Resource) bool { return x.path() == path })
		if at < 0 {
			t.Fatalf("%s was not adopted:\n%s", path, text)
		}
		var readers []string
		for _, x := range all {
			if inputMatcher(slices.Concat(x.list("restart_on"), x.list("reload_on")))(all[at].ID()) {
				readers = append(readers, strings.TrimSuffix(x.Name(), ".service"))
			}
		}
		slices.Sort(readers)
		if got := strings.Join(readers, " "); got != want[path] {
			t.Errorf("%s is an input of %q, want %q", path, got, want[path])
		}
	}
	if t.Failed() {
		t.Log(text)
	}
}

func serviceWith(settings string) string {
	return "[Service]\n" + settings + "\n[Install]\nWantedBy=multi-user.target\n"
}

func TestProgramsAreInputsOfEachUnitThatRunsInTheirDirectory(t *testing.T) {
	const worker = " FragmentPath=/etc/systemd/system/worker@.service WorkingDirectory=/srv/shop"
	h := withUnits(machine(t, map[string]string{
		"/etc/systemd/system/web.service":     serviceWith("WorkingDirectory=/srv/shop\nExecStart=/usr/bin/gunicorn shop:app"),
		"/etc/systemd/system/worker@.service": serviceWith("WorkingDirectory=/srv/shop\nExecStart=/usr/bin/python3 worker.py %i"),
		"/etc/systemd/system/site@.service":   serviceWith("WorkingDirectory=/srv/sites/%i\nExecStart=/usr/bin/node main.js"),
		"/srv/shop/shop.py":                   "open('/etc/pricing/rules.ini')\n",
		"/srv/shop/worker.py":                 "import shop\n",
		"/srv/shop/templates/page.html":       "<p>\n",
		"/srv/shop/static/shop.css":           "p {}\n",
		"/srv/shop/dump.cnf":                  "[client]\n",
		"/srv/sites/a/main.js":                "a\n",
		"/srv/sites/b/main.js":                "b\n",
		"/etc/pricing/rules.ini":              "a = 1\n",
		"/etc/cron.d/dump":                    "0 1 * * * root date --file=/srv/shop/dump.cnf\n",
		"/etc/nginx/sites-enabled/www":        "location /static { alias /srv/shop/static; }\n",
		"/usr/sbin/nginx":                     "",
	}), "web.service FragmentPath=/etc/systemd/system/web.service WorkingDirectory=/srv/shop", "worker@1.service"+worker, "worker@2.service"+worker,
		"site@a.service FragmentPath=/etc/systemd/system/site@.service WorkingDirectory=/srv/sites/a",
		"site@b.service FragmentPath=/etc/systemd/system/site@.service WorkingDirectory=/srv/sites/b")
	const all = "web worker@1 worker@2"
	expectReaders(t, h, map[string]string{
		"/srv/shop/shop.py": all, "/srv/shop/worker.py": all, "/srv/shop/templates/page.html": all, "/etc/pricing/rules.ini": all,
		"/srv/shop/static/shop.css": "", "/srv/shop/dump.cnf": "", "/srv/sites/a/main.js": "site@a", "/srv/sites/b/main.js": "site@b",
	})
}

func TestAClientsFileRestartsNoServer(t *testing.T) {
	h := withUnits(machine(t, withPackages(map[string]string{
		"/var/lib/dpkg/info/mariadb-server.list": "/etc/mysql\n/etc/mysql/conf.d\n/lib/systemd/system/mariadb.service\n",
		"/var/lib/dpkg/info/broker.list":         "/etc/broker\n/lib/systemd/system/broker.service\n",
		"/etc/mysql/my.cnf":                      "[client-server]\n!includedir /etc/mysql/conf.d/\n",
		"/etc/mysql/conf.d/tuning.cnf":           "[client]\nport = 1\n[mysqld]\nport = 1\n",
		"/etc/mysql/conf.d/dump.cnf":             "[client]\nuser = dump\n[mysqldump]\nquick\n",
		"/etc/mysql/backup.cnf":                  "[client]\nuser = backup\n",
		"/etc/broker/broker.conf":                "port 1\n",
		"/etc/broker/report.conf":                "server localhost\n",
		"/usr/local/bin/backup":                  "#!/bin/sh\nmysqldump --defaults-extra-file=/etc/mysql/backup.cnf\nreport -c /etc/broker/report.conf\n",
		"/etc/cron.d/backup":                     "@daily root /usr/local/bin/backup\n",
	}, "mariadb-server", "broker")), "mariadb.service FragmentPath=/lib/systemd/system/mariadb.service", "broker.service FragmentPath=/lib/systemd/system/broker.service")
	expectReaders(t, h, map[string]string{
		"/etc/mysql/my.cnf": "mariadb", "/etc/mysql/conf.d/tuning.cnf": "mariadb", "/etc/mysql/conf.d/dump.cnf": "", "/etc/mysql/backup.cnf": "",
		"/etc/broker/broker.conf": "broker", "/etc/broker/report.conf": "",
	})
}

func TestUnitsThatReadEachOthersFilesFollowBoth(t *testing.T) {
	h := withUnits(machine(t, map[string]string{
		"/etc/systemd/system/left.service":  serviceWith("ExecStart=/usr/local/bin/left"),
		"/etc/systemd/system/right.service": serviceWith("ExecStart=/usr/local/bin/right"),
		"/usr/local/bin/left":               "#!/bin/sh\n. /etc/right/shared.sh\n",
		"/usr/local/bin/right":              "#!/bin/sh\n. /etc/left/shared.sh\n",
		"/etc/left/shared.sh":               "a\n",
		"/etc/right/shared.sh":              "b\n",
	}), "left.service FragmentPath=/etc/systemd/system/left.service", "right.service FragmentPath=/etc/systemd/system/right.service")
	expectReaders(t, h, map[string]string{"/etc/left/shared.sh": "left right", "/etc/right/shared.sh": "left right"})
}

func TestAnAlternativeFollowsThePackageOfItsChoice(t *testing.T) {
	built.NeedModules(t)
	h := machine(t, withPackages(map[string]string{"/var/lib/dpkg/info/acl.list": "/usr/bin/getfacl\n", "/var/lib/dpkg/info/vim.list": "/usr/bin/vim.basic\n"}, "acl", "vim"))
	m := must(Read(t.Context(), h))
	m.host.Types = []*plugin.Manifest{must(plugin.ParseManifest(must(os.ReadFile("../../plugins/dist/alternative.json"))))}
	m.facts.Instances = m.host.listOf("alternative").Parse("alternative", "editor manual /usr/bin/vim.basic\n")
	text := ""
	for _, r := range adoptAll(t, m, Declared{}).Roles {
		text += string(r.YAML())
	}
	mustHave(t, text, "{type: package, name: vim}\n  - {type: alternative, name: editor, choice: /usr/bin/vim.basic}")
}
