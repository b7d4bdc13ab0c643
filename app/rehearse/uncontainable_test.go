package rehearse

import (
	"slices"
	"strings"
	"testing"
)

// fake returns a system with a unit's file. Its tests end with exit, unless they name something in met.
func fake(file string, exit int, met ...string) Runner {
	return func(argv ...string) (string, int) {
		switch strings.Join(argv, " ") {
		case "ls -A -- /etc/systemd/system":
			return "a@.service", 0
		case "cat -- /etc/systemd/system/a@.service":
			return "[Unit]\n" + file, 0
		}
		if argv[0] != "systemd-analyze" {
			return "", 1
		}
		if slices.ContainsFunc(argv, func(word string) bool { return slices.Contains(met, word) }) {
			return "", 0
		}
		return "", exit
	}
}

// host returns a machine on which the conditions and the units in met are met and active.
func host(file string, met ...string) *RealMachine {
	return &RealMachine{Run: fake(file, 1, met...), IsActive: func(unit string) bool { return slices.Contains(met, unit) }}
}

func TestWhichNeedsExcuseAUnit(t *testing.T) {
	const (
		metal    = "ConditionVirtualization=!container"
		file     = "ConditionPathExists=/etc/app"
		security = "AssertPathIsReadWrite=/sys/kernel/security"
		either   = "ConditionPathExists=|/etc/app"
		or       = "ConditionPathExists=|!/dev/tpm0"
	)
	for name, c := range map[string]struct {
		container Runner
		machine   *RealMachine
		want      string
	}{
		"no machine to ask":          {fake(metal, 1), nil, metal},
		"the machine meets it":       {fake(metal, 1), host("", metal), metal},
		"the machine does not":       {fake(metal, 1), host(metal), ""},
		"it runs on the machine":     {fake(metal, 1), host(metal, "a@eth0.service"), metal},
		"it runs without the need":   {fake(metal, 1), host("", "a@eth0.service"), ""},
		"an ordinary condition":      {fake(file, 1), host("", file), ""},
		"both kinds are unmet":       {fake(metal+"\n"+file, 1), nil, ""},
		"the ordinary one is met":    {fake(metal+"\n"+file+"\n"+security, 1, file), nil, metal + ", " + security},
		"a drop-in has reset it":     {fake(metal+"\n[Unit]\nConditionHost=", 1), nil, ""},
		"no alternative is met":      {fake(either+"\n"+or, 1), nil, either + " " + or},
		"one alternative is met":     {fake(either+"\n"+or, 1, either), nil, ""},
		"the test cannot run":        {fake(metal, 127), nil, ""},
		"systemd cannot run it":      {fake(metal, 203), nil, ""},
		"the system has ended":       {fake(metal, -1), nil, ""},
		"a required service":         {fake("Requires=db.service", 3), nil, ""},
		"the machine has the device": {fake("BindsTo=a.device", 1), host("", "a.device"), "BindsTo=a.device"},
		"the machine lacks it":       {fake("BindsTo=a.device", 1), host(""), ""},
		"a wanted device":            {fake("Wants=dev-sda.device", 3), nil, ""},
		"the device of an instance": {
			fake(`BindsTo=db.service dev-a\x2d%i.device`, 3), nil, `BindsTo=dev-a\x2deth0.device`,
		},
	} {
		if got := obstacle("a@eth0.service", c.container, c.machine); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func FuzzFind(f *testing.F) {
	const item = `{"items": [{"resource": {"id": "a", "type": "systemd_unit"}, "declared": {"name": "a@b.service"},
		"result": {"status": "failed"}, "action_to_apply": {"verb": "start"}}]}`
	f.Add(item+item, "ConditionSecurity=apparmor")
	f.Fuzz(func(t *testing.T, printed, file string) {
		units, areAllFailures := FindUncontainable([]byte(printed), fake(file, 1), nil)
		if areAllFailures && len(units) == 0 {
			t.Error("the apply would be repeated without a change")
		}
		if len(units) > 0 && !strings.Contains(file, "=") {
			t.Errorf("a unit without needs is excused: %v", units)
		}
		if units, _ := FindUncontainable([]byte(printed), fake(file, 0), host("")); len(units) > 0 {
			t.Errorf("a unit whose needs are met is excused: %v", units)
		}
	})
}
