package ansiblerun

import (
	"strings"
	"testing"

	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/system/inventory"
)

func TestAWrittenFileDoesNotHideOtherEffects(t *testing.T) {
	for line, want := range map[string][2]int{
		"echo 1 >/etc/b":                      {0, 0},
		"cat /proc/sys/a >/etc/b":             {0, 0},
		"echo 1 >/proc/sys/a; echo 1 >/etc/b": {1, 0},
		"echo 1 | tee /sys/a >/etc/b":         {1, 0},
		"sysctl -q -w a.b=1 >/etc/b":          {1, 0},
	} {
		s := &step{task: task{Module: "shell", Args: map[string]any{"cmd": line}}, Files: map[string]hostscan.Entry{"/etc/b": aFile}}
		if d := deriveFile(t, "/etc/b", "a", nil, s); [2]int{len(d.notConverted), len(d.notCompared)} != want {
			t.Errorf("%s: %+v, %+v", line, d.notConverted, d.notCompared)
		}
	}
}

func TestRecursiveOwnershipIsOneResource(t *testing.T) {
	for _, c := range []struct {
		mode   string
		inside hostscan.Entry
		want   bool
	}{
		{"", hostscan.Entry{Kind: hostscan.Regular, Mode: "0644", UID: 1, GID: 4}, true},
		{"0755", hostscan.Entry{Kind: hostscan.Regular, Mode: "0755", UID: 1}, false},
		{"", aFile, false},
	} {
		s := &step{task: task{Module: "file", Args: map[string]any{"recurse": true, "owner": "1", "mode": c.mode}},
			Named: []string{"/var/d", "/var/d/f"},
			Files: map[string]hostscan.Entry{"/var/d": {Kind: hostscan.Directory, Mode: "0755", UID: 1}, "/var/d/f": c.inside}}
		role := string(deriveFile(t, "/etc/a", "a", nil, s).roles[0].YAML())
		if strings.Contains(role, "group: keep, recursive: true") != c.want || strings.Contains(role, "/var/d/f") == c.want {
			t.Errorf("%+v:\n%s", c, role)
		}
	}
}

func TestAConditionOnAnEarlierResultIsKeptOrReported(t *testing.T) {
	for _, ifMissing := range []bool{true, false} {
		s := &step{task: task{Module: "copy", Conditional: true}, IfMissing: ifMissing, Named: []string{"/etc/a"}, Files: map[string]hostscan.Entry{"/etc/a": aFile}}
		r := &recording{Steps: []*step{s}, Contents: map[string][]byte{"/etc/a": []byte("a")}, State: hostscan.State{Files: s.Files}}
		d := mustDerive(t, r)
		if role := string(d.roles[0].YAML()); strings.Contains(role, "once: true") != ifMissing || (len(d.notCompared) == 0) != ifMissing {
			t.Errorf("only if missing: %v; not compared: %+v\n%s", ifMissing, d.notCompared, role)
		}
	}
}

func TestChangedWhenFalseHidesNoChangeOfData(t *testing.T) {
	for line, refused := range map[string]int{"psql -f schema.sql shop": 1, "psql -c 'select 1'": 0} {
		s := &step{task: task{Module: "command", Query: true, Args: map[string]any{"cmd": line}}, TouchedData: true}
		if d := deriveFile(t, "/etc/a", "a", nil, s); len(d.notConverted) != refused {
			t.Errorf("%s: %+v", line, d.notConverted)
		}
	}
}

func TestAnUpgradeIsNoPin(t *testing.T) {
	s := &step{task: task{Module: "apt", Args: map[string]any{"name": "a1", "state": "latest"}}}
	installed := func(version string) inventory.Facts {
		return inventory.Facts{Packages: map[string]inventory.Package{"a1": {Name: "a1", Status: "installed", Version: version}}}
	}
	d := mustDerive(t, &recording{Steps: []*step{s}, Initial: installed("1"), State: hostscan.State{Facts: installed("2")}})
	if role := string(d.roles[0].YAML()); !strings.Contains(role, "{type: package, name: a1}") || len(d.notConverted) != 1 {
		t.Errorf("%+v\n%s", d.notConverted, role)
	}
}

func TestARestartAfterARoleFollowsItsFiles(t *testing.T) {
	files := map[string]hostscan.Entry{"/etc/site": aFile}
	d := mustDerive(t, &recording{
		Steps: []*step{{task: task{Role: "web", Module: "copy"}, Named: []string{"/etc/site"}, Files: files},
			{task: task{Module: "service", Args: map[string]any{"name": "nginx", "state": "restarted"}}}},
		Contents: map[string][]byte{"/etc/site": []byte("a")}, UnitNames: map[string]string{"nginx": "nginx.service"},
		State: hostscan.State{Files: files, Facts: active("nginx.service")}})
	if role := string(d.roles[1].YAML()); !strings.Contains(role, "file:/etc/site") {
		t.Error(role)
	}
}
