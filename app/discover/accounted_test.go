package discover

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/backend/ufw"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/system/pkgdb"
)

// accounted returns the manifests for a host, followed by the omissions.
func accounted(t *testing.T, h Host) (*Machine, string) {
	t.Helper()
	m, err := Read(t.Context(), h)
	if err != nil {
		t.Fatal(err)
	}
	s, text := adoptAll(t, m, Declared{}), ""
	for _, r := range s.Roles {
		text += string(r.YAML())
	}
	for _, o := range s.Omitted {
		text += fmt.Sprintln("omitted:", o.What, o.Adopt)
	}
	return m, text
}

func mustHave(t *testing.T, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("no %q in\n%s", part, got)
		}
	}
}

func TestRemovedPackagesOfTheInstallationAreListed(t *testing.T) {
	h := machine(t, map[string]string{"/var/log/bootstrap.log": "", "/var/lib/dpkg/info/nano.list": "", "/var/log/dpkg.log.1": `2020-01-01 10:00:00 install nano:amd64 <none> 1
2020-01-01 10:00:00 remove by-installer:amd64 1 <none>
2020-02-01 10:00:00 install tried:amd64 <none> 1
`, "/var/log/dpkg.log": `2020-01-01 15:00:00 remove nano:amd64 1 <none>
2020-03-01 10:00:00 remove snapd:amd64 1 <none>
2020-03-01 10:00:00 remove tried:amd64 1 <none>
2020-03-01 10:00:00 remove tree:amd64 1 <none>
2020-03-01 10:00:00 remove linux-image-6.1.0-9-amd64:amd64 1 <none>
`})
	for path, hour := range map[string]int{"/var/log/bootstrap.log": 11, "/var/lib/dpkg/info/nano.list": 15} { // the second is no change of the time zone
		at := time.Date(2020, 1, 1, hour, 0, 0, 0, time.Local)
		if err := os.Chtimes(h.path(path), at, at); err != nil {
			t.Fatal(err)
		}
	}
	m, got := accounted(t, h)
	mustHave(t, got, "omitted: the removal of the packages nano, snapd [package:nano package:snapd]\n")
	roles, err := adoptSome(t, m, []string{"package:nano"}, "", Declared{})
	if err != nil {
		t.Fatal(err)
	}
	mustHave(t, string(roles[0].YAML()), "{type: package, name: nano, state: absent}")
}

func TestACopyHasEndedWhenDpkgRunsInIt(t *testing.T) {
	copied := time.Date(2020, 1, 1, 10, 0, 0, 0, time.UTC)
	i := installation{copied: copied, settled: copied.Add(5 * time.Minute)}
	i.settleBefore([]pkgdb.Event{{At: copied.Add(-time.Hour)}, {At: copied.Add(time.Minute)}, {At: copied.Add(2 * time.Minute)}})
	if got := i.settled.Sub(copied); got != 61*time.Second {
		t.Errorf("it has settled after %v", got)
	}
}

func TestADirectoryOfAPackageInUsrLocalIsDeclared(t *testing.T) {
	h := machine(t, map[string]string{"/usr/local/lib/python3/dist-packages/a.py": "x\n",
		"/var/log/dpkg.log": "2020-01-01 10:00:00 configure tree:amd64 1 1\n2020-01-01 10:00:09 status installed tree:amd64 1\n"})
	at := time.Date(2020, 1, 1, 10, 0, 5, 0, time.Local)
	if err := os.Chtimes(h.path("/usr/local/lib/python3"), at, at); err != nil {
		t.Fatal(err)
	}
	_, got := accounted(t, h)
	mustHave(t, got, "directory, path: /usr/local/lib/python3}", "directory, path: /usr/local/lib/python3/dist-packages}")
}

func TestRecommendationsThatWereLeftOut(t *testing.T) {
	status := ""
	for _, p := range []string{"bare\nDepends: lib", "lib\nRecommends: docs (>= 1)", "whole\nRecommends: exim | mta", "postfix\nProvides: mta",
		"mixed\nRecommends: extra, other", "extra"} {
		status += "Package: " + p + "\nStatus: install ok installed\n\n"
	}
	automatic := "Package: lib\nAuto-Installed: 1\n\nPackage: extra\nAuto-Installed: 1\n\nPackage: postfix\nAuto-Installed: 1\n"
	_, got := accounted(t, machine(t, map[string]string{"/var/lib/dpkg/status": status, "/var/lib/apt/extended_states": automatic}))
	mustHave(t, got, "name: bare, recommends: false}", "name: whole}", "name: mixed}", "omitted: the absence of other []")
	if n := strings.Count(got, "the absence"); n != 1 {
		t.Errorf("%d absences in\n%s", n, got)
	}
}

func TestNumericIDsAreDeclaredOrListed(t *testing.T) {
	_, got := accounted(t, machine(t, map[string]string{
		"/etc/passwd": "root:x:0:0::/root:/bin/sh\nnobody:x:65534:65534::/:/bin/sh\nnfs:x:2500:2600::/home/nfs:/bin/sh\nann:x:1000:1000::/home/ann:/bin/sh\nhigh:x:70000:1001::/home/high:/bin/sh\n",
		"/etc/group":  "root:x:0:\nnfs:x:2600:\nann:x:1000:\nops:x:1001:\n", "/etc/shadow": "ann:*:1:0:99999:7::22280:\nnfs:*:1:0:99999:7:::\n"}))
	mustHave(t, got, `  - {type: group, name: ops}
  - {type: group, name: nfs, gid: 2600}
  - {type: user, name: ann, groups: [], shell: /bin/sh, expires: "2031-01-01"}
  - {type: user, name: nfs, uid: 2500, groups: [], shell: /bin/sh, group: nfs}
  - {type: user, name: high, uid: 70000, group: ops, groups: [], shell: /bin/sh}
`, "omitted: the numeric IDs of user ann (1000:1000), group ops (1001) []")
}

func TestNoEmptyGroupsWhereOthersAddThem(t *testing.T) {
	for _, c := range []struct {
		user, sources string
		want          bool
	}{{"deploy", "files systemd # sss", true}, {"deploy", "files sss", false}, {"root", "files", false}} {
		m := must(Read(t.Context(), machine(t, map[string]string{"/etc/group": "root:x:0:\ndeploy:x:1000:\n", "/etc/nsswitch.conf": "group: " + c.sources + "\n"})))
		text := string(must(adoptSome(t, m, []string{"user:" + c.user}, "", Declared{}))[0].YAML())
		if strings.Contains(text, "groups: []") != c.want {
			t.Errorf("%s with %s:\n%s", c.user, c.sources, text)
		}
	}
}

func TestUnsavedParameters(t *testing.T) {
	h := machine(t, map[string]string{"/proc/sys/net/core/somaxconn": "999\n", "/proc/sys/net/ipv4/ip_local_port_range": "32768\t60999\n",
		"/proc/sys/net/ipv4/tcp_congestion_control": "bbr\n", "/proc/sys/vm/swappiness": "10\n", "/proc/sys/vm/max_map_count": "65530\n", "/proc/sys/net/ipv4/ip_forward": "1\n",
		"/usr/lib/sysctl.d/a.conf": "vm.swappiness = 10\nvm.max_map_count = 1048576\n", "/etc/ufw/sysctl.conf": "net/ipv4/ip_forward=1\n"})
	if got := fmt.Sprint(UnsavedParameters(h)); got != "map[net.core.somaxconn:999 vm.max_map_count:65530]" {
		t.Error(got)
	}
}

func TestTmpfilesTakeEffectBeforeTheService(t *testing.T) {
	_, got := accounted(t, machine(t, map[string]string{"/etc/tmpfiles.d/app.conf": "# c\nd /var/lib/x\nd /run/app 0750 deploy -\n", "/run/app/pid": "",
		"/etc/tmpfiles.d/clean.conf": "e /run/app - - - 1d\nd\n"}))
	mustHave(t, got, "- /etc/tmpfiles.d/app.conf\n    creates: /run/app\n    run_on:\n      - file:/etc/tmpfiles.d/app.conf\n  - type: systemd_unit")
	if strings.Contains(got, "tmpfiles-clean") {
		t.Error(got)
	}
}

func TestANewFileReachesItsService(t *testing.T) {
	m, _ := accounted(t, machine(t, map[string]string{"/etc/motd": "x\n"}))
	unit := drift.Resource{Role: "nginx", Type: "systemd_unit", ID: "systemd_unit:nginx.service", Declared: []byte(`{"name":"nginx.service","state":"started"}`)}
	roles, err := adoptSome(t, m, []string{"file:/etc/nginx/nginx.conf", "file:/etc/motd"}, "nginx", Declared{Resources: []drift.Resource{unit}})
	if err != nil || len(roles[0].inputs) != 1 {
		t.Fatalf("%v: %+v", err, roles)
	}
	const id, block = `"file:/etc/nginx/nginx.conf"`, "- type: systemd_unit\n  name: nginx.service\n"
	for before, after := range map[string]string{
		"- {type: systemd_unit, name: nginx.service, state: started}\n": "- {type: systemd_unit, name: nginx.service, reload_on: [" + id + "], state: started}\n",
		block + "  state: started # c\n":                                block + "  reload_on: [" + id + "]\n  state: started # c\n",
		block + "  reload_on: ['file:/é']\n":                            block + "  reload_on: ['file:/etc/nginx/nginx.conf', 'file:/é']\n",
		block + "  reload_on:\n    - file:/a\n":                         block + "  reload_on:\n    - " + id + "\n    - file:/a\n",
		block + "  restart_on: ['file:/etc/nginx/**']\n":                "",
		block + "  reload_on: []\n":                                     block + "  reload_on: [" + id + "]\n",
		"- {type: systemd_unit, name: other.service}\n":                 "",
	} {
		if after == "" {
			after = before
		}
		got, err := document.Update([]byte("resources:\n"+before), (&Role{inputs: roles[0].inputs}).extend)
		if string(got) != "resources:\n"+after {
			t.Errorf("%q becomes %q, %v", before, got, err)
		}
	}
	if notes := roles[0].Unwatched([]drift.Resource{unit}); len(notes) != 1 {
		t.Errorf("for a unit that lacks it: %q", notes)
	}
	unit.Declared = []byte(`{"reload_on":[` + id + `]}`)
	if notes := roles[0].Unwatched([]drift.Resource{unit}); notes != nil {
		t.Errorf("for a unit that has it: %q", notes)
	}
}

func TestOnlyBookkeepingIsPending(t *testing.T) {
	for typ, change := range map[string]drift.Change{"ufw_rule": {What: ufw.FirstRestart}, "timezone": {What: "update", To: "/etc/timezone"}} {
		it := drift.Item{Resource: drift.ResourceRef{Type: typ}, Changes: []drift.Change{change}}
		more, blocked := it, it
		more.Changes, blocked.Blocked = append(slices.Clone(it.Changes), drift.Change{What: "enable"}), "edited"
		if Pending(it) == "" || Pending(more)+Pending(blocked) != "" {
			t.Errorf("%s: %q, %q, %q", typ, Pending(it), Pending(more), Pending(blocked))
		}
	}
}
