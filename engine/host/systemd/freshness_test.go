package systemd

import (
	"strings"
	"testing"

	"gyrum.ai/internal/system/sdbus"
)

// Times of the table: the host booted at 100, all unit files were last read at 300, the process started at 400.
const (
	booted, lastLoad, start = 100, 300, 400
)

func TestFreshness(t *testing.T) {
	conf := func(mtime, ctime int64) Input {
		return Input{Name: "/etc/a.conf", Digest: "d1", MTime: mtime, CTime: ctime}
	}
	unit := func(mtime, ctime int64) Input {
		return Input{Name: "/etc/systemd/system/a.service", UnitFile: true, Digest: "u1", MTime: mtime, CTime: ctime}
	}
	again := func(in Input) Input { in.Reload = true; return in }
	once := func(in Input) Input {
		in.Once = true
		return in
	}
	digest := func(in Input, d string) Input { in.Digest = d; return in }
	running := Process{Running: true, Invocation: "now", Start: start, Loads: []int64{booted, lastLoad}}
	with := func(change func(p *Process)) Process { p := running; change(&p); return p }
	reloaded := with(func(p *Process) { p.Reloaded = 460 })
	rewritten := Input{Name: "file:/a", Once: true, Digest: "d2", MTime: 450, CTime: 450}
	renewed := rewritten
	renewed.renewable = true
	recreated := renewed
	recreated.Change.At = 449
	record := func(invocation string, pairs ...string) *Record {
		r := &Record{Invocation: invocation, Inputs: map[string]string{}}
		for i := 0; i < len(pairs); i += 2 {
			r.Inputs[pairs[i]] = pairs[i+1]
		}
		return r
	}
	tests := []struct {
		name    string
		process Process
		inputs  []Input
		record  *Record
		want    string // state, then the inputs it is about
	}{
		{"not running", Process{}, []Input{conf(500, 500)}, nil, "not-running"},
		{"nothing to be stale from", running, nil, nil, "fresh"},

		{"record of this process, same digests", running, []Input{conf(500, 500)}, record("now", "/etc/a.conf", "d1"), "fresh"},
		{"record of another process, same digests", running, []Input{conf(350, 500)}, record("old", "/etc/a.conf", "d1"), "fresh"},
		{"an edit was taken back after a restart", running, []Input{conf(500, 500)}, record("old", "/etc/a.conf", "d1"),
			"unknown /etc/a.conf"},
		{"a mere touch", running, []Input{conf(900, 900)}, record("now", "/etc/a.conf", "d1"), "fresh"},
		{"record of this process, other digest", running, []Input{digest(conf(50, 50), "d2")}, record("now", "/etc/a.conf", "d1"), "stale /etc/a.conf"},
		{"record of another process, other digest, changed before the start", running, []Input{digest(conf(350, 350), "d2")}, record("old", "/etc/a.conf", "d1"), "fresh"},
		{"record of another process, other digest, changed since", running, []Input{digest(conf(500, 500), "d2")}, record("old", "/etc/a.conf", "d1"), "stale /etc/a.conf"},
		{"an input that the record does not have, older", running, []Input{conf(500, 500), {Name: "package:x", Digest: "2", MTime: 350, CTime: 350}}, record("now", "/etc/a.conf", "d1"), "fresh"},
		{"an input that the record does not have, newer", running, []Input{conf(500, 500), {Name: "package:x", Digest: "2", MTime: 450, CTime: 450}}, record("now", "/etc/a.conf", "d1"), "stale package:x"},
		{"a drop-in was taken away", running, []Input{unit(50, 50)}, record("now", "/etc/systemd/system/a.service", "u1", "/etc/systemd/system/a.service.d/x.conf", "x"), "stale /etc/systemd/system/a.service.d/x.conf"},
		{"a file that was not there, and that a pattern no longer finds", running, []Input{unit(50, 50)}, record("now", "/etc/systemd/system/a.service", "u1", "/etc/a/1.env", "absent"), "fresh"},
		{"a resource that is no longer named", running, []Input{unit(50, 50)}, record("now", "/etc/systemd/system/a.service", "u1", "file:/etc/x", "x"), "fresh"},
		{"a secret without a key, older", running, []Input{digest(conf(350, 350), "")}, record("now", "/etc/a.conf", "d1"), "fresh"},
		{"a secret without a key, newer", running, []Input{digest(conf(450, 450), "")}, record("now", "/etc/a.conf", "d1"), "stale /etc/a.conf"},
		{"a file that went", running, []Input{{Name: "/etc/a.conf", Absent: true, Digest: "absent"}}, record("now", "/etc/a.conf", "d1"), "stale /etc/a.conf"},

		{"it can read it again: newer", running, []Input{again(conf(450, 450))}, nil, "outdated /etc/a.conf"},
		{"it can read it again: an old mtime set on new content", running, []Input{again(conf(50, 450))}, nil, "outdated /etc/a.conf"},
		{"the host renews it", running, []Input{once(again(conf(450, 450)))}, nil, "outdated /etc/a.conf"},
		{"a renewed certificate", running, []Input{renewed}, record("now", "file:/a", "d1"), "stale file:/a"},
		{"a renewed certificate without a record", running, []Input{renewed}, nil, "stale file:/a"},
		{"a certificate that is copied again", running, []Input{renewed}, record("now", "file:/a", "d2"), "fresh"},
		{"a reload after the renewal", reloaded, []Input{renewed}, record("now", "file:/a", "d1"), "fresh"},
		{"a reload before the renewal", with(func(p *Process) { p.Reloaded = 440 }), []Input{renewed}, nil,
			"stale file:/a"},
		{"a restart after the renewal", with(func(p *Process) { p.Start = 460 }), []Input{renewed},
			record("before", "file:/a", "d1"), "fresh"},
		{"a reload after an apply wrote the certificate", reloaded, []Input{recreated}, nil, "stale file:/a"},
		{"the host rewrites it", running, []Input{rewritten}, nil, "unknown file:/a"},
		{"the host rewrites it, with a record", running, []Input{rewritten}, record("now", "file:/a", "d1"),
			"unknown file:/a"},
		{"the host only touches it", running, []Input{rewritten}, record("now", "file:/a", "d2"), "fresh"},
		{"the host rewrites it, and reloads", reloaded, []Input{rewritten}, record("now", "file:/a", "d1"),
			"unknown file:/a"},
		{"the host rewrites it, and restarts", with(func(p *Process) { p.Start = 460 }), []Input{rewritten},
			record("before", "file:/a", "d1"), "fresh"},
		{"the host rewrites an environment file, and reloads", reloaded, []Input{once(conf(450, 450))}, nil,
			"unknown /etc/a.conf"},
		{"the host rewrites it, and another file", running, []Input{rewritten, conf(450, 450)}, nil,
			"stale /etc/a.conf"},
		{"it can read it again: older", running, []Input{again(conf(350, 350))}, nil, "fresh"},
		{"it was reloaded since", with(func(p *Process) { p.Reloaded = 460 }), []Input{again(conf(450, 450))}, nil, "fresh"},
		{"it was reloaded by hand since the record", with(func(p *Process) { p.Reloaded = 460 }), []Input{again(digest(conf(450, 450), "d2"))}, record("now", "/etc/a.conf", "d1"), "fresh"},
		{"it was reloaded before", with(func(p *Process) { p.Reloaded = 440 }), []Input{again(conf(450, 450))}, nil, "outdated /etc/a.conf"},
		{"a reload does not help", with(func(p *Process) { p.Reloaded = 460 }), []Input{conf(450, 450)}, nil, "stale /etc/a.conf"},
		{"it has read it again", running, []Input{again(conf(450, 450))}, record("now", "/etc/a.conf", "d1"), "fresh"},
		{"one that it can read again, and one that it cannot", running, []Input{again(conf(450, 450)), {Name: "package:x", Digest: "2", MTime: 450, CTime: 450}}, nil, "stale package:x"},

		{"a mount whose options changed", running, []Input{again(unit(450, 450))}, nil, "outdated /etc/systemd/system/a.service"},
		{"a mount that was remounted before systemd read the change", with(func(p *Process) { p.Reloaded = 460 }), []Input{again(unit(450, 450))}, nil, "outdated /etc/systemd/system/a.service"},
		{"a mount that was remounted after systemd read the change", with(func(p *Process) { p.Reloaded, p.Loads = 470, []int64{booted, 460} }), []Input{again(unit(450, 450))}, nil, "fresh"},
		{"a mount of which nothing is known", running, []Input{again(unit(350, 350))}, nil, "unknown /etc/systemd/system/a.service"},
		{"a mount without a drop-in that it had", running, []Input{again(unit(50, 50))}, record("now", "/etc/systemd/system/a.service", "u1", "/etc/systemd/system/a.service.d/x.conf", "x"), "outdated /etc/systemd/system/a.service.d/x.conf"},
		{"settings of systemctl set-property in an old record", running, []Input{unit(50, 50)}, record("now", "/etc/systemd/system/a.service", "u1", "/etc/systemd/system.control/a.service.d/x.conf", "x"), "fresh"},

		{"times: older", running, []Input{conf(350, 350)}, nil, "fresh"},
		{"times: newer", running, []Input{conf(450, 450)}, nil, "stale /etc/a.conf"},
		{"times: an old mtime set on new content", running, []Input{conf(50, 450)}, nil, "unknown /etc/a.conf"},
		{"times: changed before the main process began", with(func(p *Process) { p.MainStart = 460 }), []Input{conf(450, 450)}, nil, "fresh"},
		{"times: changed after the main process began", with(func(p *Process) { p.MainStart = 440 }), []Input{conf(450, 450)}, nil, "stale /etc/a.conf"},
		{"times: a unit file that changed before the main process began", with(func(p *Process) { p.MainStart = 460 }), []Input{unit(450, 450)}, nil, "stale /etc/systemd/system/a.service"},
		{"times: an mtime in the future", running, []Input{conf(900, 350)}, nil, "fresh"},
		{"times: an mtime in the future, set since", running, []Input{conf(900, 450)}, nil, "stale /etc/a.conf"},
		{"times: not to be had", running, []Input{conf(0, 0)}, nil, "unknown /etc/a.conf"},
		{"times: a directory whose mode changed", running, []Input{conf(0, 450)}, nil, "unknown /etc/a.conf"},
		{"times: not there", running, []Input{{Name: "/etc/default/a", Absent: true}}, nil, "fresh"},
		{"times: at the very start", running, []Input{conf(400, 400)}, nil, "unknown /etc/a.conf"},

		{"unit file: read between change and start", running, []Input{unit(200, 200)}, nil, "fresh"},
		{"unit file: there since before the boot, read again after the start", with(func(p *Process) { p.Loads = []int64{booted, 500} }), []Input{unit(50, 50)}, nil, "fresh"},
		{"unit file: changed after the last load, started since", running, []Input{unit(350, 350)}, nil, "unknown /etc/systemd/system/a.service"},
		{"unit file: the same, but it came in for the first time", with(func(p *Process) { p.SameDefinition = true }), []Input{unit(350, 350)}, nil, "fresh"},
		{"unit file: changed, started, then read again", with(func(p *Process) { p.Loads = []int64{booted, 500} }), []Input{unit(350, 350)}, nil, "unknown /etc/systemd/system/a.service"},
		{"unit file: installed by a package, started, then read again", with(func(p *Process) { p.Loads = []int64{booted, 500} }), []Input{{Name: "/lib/systemd/system/a.service", UnitFile: true, Digest: "u1", MTime: 10, CTime: 350}}, nil, "fresh"},
		{"unit file: changed since", with(func(p *Process) { p.SameDefinition = true }), []Input{unit(450, 450)}, nil, "stale /etc/systemd/system/a.service"},
		{"unit file: a load that was noted when it was started", with(func(p *Process) { p.Loads = []int64{booted, 500, lastLoad} }), []Input{unit(200, 200)}, nil, "fresh"},

		{"generated: its source is older", running, []Input{{Name: "/run/systemd/generator/a.mount", UnitFile: true, Generated: true, Digest: "g", MTime: 50, CTime: 50}}, nil, "fresh"},
		{"generated: its source is newer", running, []Input{{Name: "/run/systemd/generator/a.mount", UnitFile: true, Generated: true, Digest: "g", MTime: 500, CTime: 500}}, nil, "unknown /run/systemd/generator/a.mount"},
		{"generated: its source is newer, and it can be mounted again", running, []Input{{Name: "/run/systemd/generator/a.mount", UnitFile: true, Generated: true, Reload: true, Digest: "g", MTime: 500, CTime: 500}}, nil, "outdated /run/systemd/generator/a.mount"},

		{"one stale among unknown", running, []Input{conf(50, 450), {Name: "/etc/b", MTime: 500, CTime: 500}}, nil, "stale /etc/b"},
		{"no invocation in the record proves nothing", with(func(p *Process) { p.Invocation = "" }), []Input{digest(conf(350, 350), "d2")}, record("", "/etc/a.conf", "d1"), "fresh"},
	}
	for _, tt := range tests {
		j := CheckFreshness(tt.process, tt.inputs, tt.record)
		if got := strings.TrimSpace(j.State + " " + strings.Join(j.Inputs, " ")); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
		if (j.State == Stale || j.State == Outdated || j.State == Unknown) == (j.Text == "") {
			t.Errorf("%s: text is %q", tt.name, j.Text)
		}
	}
}

func TestUnitNames(t *testing.T) {
	for name, ok := range map[string]bool{
		"ssh.service": true, "t@a.service": true, "t@.service": true, `a\x2db.service`: true, "-.mount": true, "-x.service": true,
		"dev-disk-by\\x2duuid-1.swap": true, "user@1000.service": true, "a@b@c.service": true, "PLAIN.service": true, "a:b_c.timer": true,
		"": false, "ssh": false, ".service": false, "a b.service": false, "a/b.service": false, "*.service": false, "a.conf": false,
		"@a.service": false, "a\n.service": false, strings.Repeat("a", 250) + ".service": false,
	} {
		if (sdbus.CheckName(name) == nil) != ok {
			t.Errorf("%q: %v", name, sdbus.CheckName(name))
		}
	}
	for name, want := range map[string]bool{"t@.service": true, "t@a.service": false, "t.service": false, "a@b@.service": false} {
		if sdbus.IsTemplate(name) != want {
			t.Errorf("%q is a template: %v", name, !want)
		}
	}
}
