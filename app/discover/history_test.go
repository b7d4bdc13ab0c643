package discover

import (
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
)

// serverWithHistory has the services nginx and alpha, which was installed later, and the tool tree.
func serverWithHistory(t *testing.T, more map[string]string) *Machine {
	files := map[string]string{
		"/var/lib/dpkg/status": "Package: nginx\nStatus: install ok installed\n\n" +
			"Package: alpha\nStatus: install ok installed\n\nPackage: tree\nStatus: install ok installed\n",
		"/var/lib/dpkg/info/nginx.list": "/etc/nginx\n/etc/nginx/sites-enabled\n" +
			"/usr/lib/systemd/system/nginx.service\n",
		"/var/lib/dpkg/info/alpha.list": "/etc/alpha\n/srv/alpha\n",
		"/etc/alpha/alpha.conf":         "a = 1\n",
		"/var/log/dpkg.log.1":           "2020-01-01 10:00:00 install nginx:amd64 <none> 1\n",
		"/var/log/dpkg.log": "2020-02-01 10:00:00 install tree:amd64 <none> 1\n" +
			"2020-03-01 10:00:00 install alpha:amd64 <none> 1\n",
	}
	for path, text := range more {
		files[path] = text
	}
	return readMachine(t, machine(t, files))
}

func namesOf(roles []*Role) string {
	var names []string
	for _, r := range roles {
		names = append(names, r.Name)
	}
	return strings.Join(names, " ")
}

func TestRolesFollowTheHistoryOfTheServer(t *testing.T) {
	for name, tt := range map[string]struct {
		files map[string]string
		want  string
	}{
		"the log decides": {nil, "packages users tools nginx alpha app"},
		"within one command, the typed order decides": {
			map[string]string{"/var/log/apt/history.log": "Commandline: apt install -y tree alpha nginx\n" +
				"Install: nginx:amd64 (1), lib:amd64 (1, automatic), alpha:amd64 (1)\n"},
			"packages users tools alpha nginx app",
		},
		"without a log, the names decide": {
			map[string]string{"/var/log/dpkg.log": "", "/var/log/dpkg.log.1": ""},
			"packages users tools alpha nginx app",
		},
		"a service follows the one whose log it reads": {
			map[string]string{
				"/var/lib/dpkg/info/alpha.list": "/etc/alpha\n/var/log/alpha\n",
				"/etc/nginx/nginx.conf":         "watch /var/log/alpha/errors.log;\n",
			},
			"packages users tools alpha nginx app",
		},
		"sources precede the packages": {
			map[string]string{"/etc/apt/preferences.d/alpha": "Package: alpha\n"},
			"apt packages users tools nginx alpha app",
		},
		"a mount on a package's directory precedes them": {
			map[string]string{"/etc/fstab": "tmpfs /srv/alpha tmpfs defaults\n"},
			"mounts packages users tools nginx alpha app",
		},
		"another mount does not": {
			map[string]string{"/etc/fstab": "tmpfs /mnt tmpfs defaults\n"},
			"packages users mounts tools nginx alpha app",
		},
		"an account that a package would create precedes them": {
			map[string]string{
				"/etc/group":                        "root:x:0:\ndeploy:x:1000:\nleft:x:150:\nalpha:x:4000:\n",
				"/var/lib/dpkg/info/alpha.postinst": "addgroup --system alpha\n",
			},
			"users packages tools nginx alpha app",
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := namesOf(adoptAll(t, serverWithHistory(t, tt.files), Declared{}).InApplyOrder())
			if got != tt.want {
				t.Errorf("the order is %s", got)
			}
		})
	}
}

func TestAServiceDoesNotNeedTheRoleWithAllPackages(t *testing.T) {
	s := adoptAll(t, serverWithHistory(t, nil), Declared{})

	expectParts(t, string(s.InApplyOrder()[0].YAML()),
		"  - {type: package, name: nginx}\n  - {type: package, name: tree}\n  - {type: package, name: alpha}\n")
	alpha := roleNamed(t, s, "alpha")
	expectParts(t, string(alpha.YAML()), "{type: package, name: alpha}", "!requires")
	expectConvergence(t, lintedCatalog(t, []*Role{alpha}), []*Role{alpha}, blankHost(s.p.m, []*Role{alpha}))
}

func TestWithoutTheLogAPackageFollowsTheProviderOfItsNeed(t *testing.T) {
	m := serverWithHistory(t, map[string]string{"/var/log/dpkg.log": "", "/var/log/dpkg.log.1": ""})
	m.packages["alpha"].Recommends = [][]string{{"default-server", "httpd"}}
	m.packages["nginx"].Provides = []string{"httpd"}
	m.readProviders()

	expectParts(t, string(adoptAll(t, m, Declared{}).InApplyOrder()[0].YAML()),
		"  - {type: package, name: nginx}\n  - {type: package, name: alpha}\n")
}

func TestChangedShellsAndLocalDiversionsAreListed(t *testing.T) {
	m := serverWithHistory(t, map[string]string{
		"/usr/share/base-passwd/passwd.master": "root:*:0:0::/root:/bin/bash\nwww-data:*:33:33::/:/usr/sbin/nologin\n",
		"/etc/passwd": "root:x:0:0::/root:/bin/bash\nwww-data:x:33:33::/:/bin/bash\n" +
			"alpha:x:101:101::/:/bin/sh\nnginx:x:102:102::/:/bin/bash\n",
		"/var/lib/dpkg/info/alpha.postinst": "adduser --system alpha\n",
		"/var/lib/dpkg/info/nginx.postinst": "adduser --system --shell /bin/bash nginx\n",
		"/var/lib/dpkg/diversions":          "/bin/sh\n/bin/sh.distrib\ndash\n/usr/bin/a\n/usr/bin/a.distrib\n:\n",
	})

	var listed strings.Builder
	for _, o := range adoptAll(t, m, Declared{}).Omitted {
		listed.WriteString(o.What + "\n")
	}
	expectParts(t, listed.String(), "/bin/bash of the user www-data", "/bin/sh of the user alpha",
		"the diversion of /usr/bin/a\n", "!user root", "!user nginx", "!diversion of /bin/sh")
}

func TestAPackageWithADatabaseFollowsItsServer(t *testing.T) {
	m := serverWithHistory(t, nil)
	m.packages["tree"].Depends = []string{"dbconfig-common"}
	m.packageIndex = indexPackages(m.packages)

	var ids []string
	for _, x := range adoptAll(t, m, Declared{}).InApplyOrder()[0].Resources {
		ids = append(ids, x.ID())
	}
	got := strings.Join(ids, " ")
	if got != "package:nginx package:alpha directory:/etc/dbconfig-common package:tree" {
		t.Errorf("the first role has %s", got)
	}
}

func TestASecondAdoptAddsNoSecondRoleWithAllPackages(t *testing.T) {
	known := Declared{Resources: []drift.Resource{{ID: "package:curl", Type: "package", Role: "packages-web-2"}}}

	got := namesOf(adoptAll(t, serverWithHistory(t, nil), known).InApplyOrder())
	if got != "users tools nginx alpha app" {
		t.Errorf("the roles are %s", got)
	}
}
