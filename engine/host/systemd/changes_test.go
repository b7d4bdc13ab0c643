package systemd

import (
	"testing"

	"gyrum.ai/engine/host"
)

// The digest is the recorded one in every case. Only the log of changes shows whether a restart is due.
func TestChangesByAnApply(t *testing.T) {
	record := func(invocation string, change int64) *Record {
		return &Record{Invocation: invocation, Inputs: map[string]string{"a": "d"}, Changes: map[string]int64{"a": change}}
	}
	for name, c := range map[string]struct {
		in     Input
		change host.InputChange
		record *Record
		want   string
	}{
		"restored":                         {Input{CTime: 501}, host.InputChange{At: 500}, record("now", 0), Stale},
		"restored, and a reload is enough": {Input{CTime: 501, Reload: true}, host.InputChange{At: 500}, record("now", 0), Outdated},
		"restored after a manual restart":  {Input{CTime: 501}, host.InputChange{At: 500}, record("old", 0), Stale},
		"restored before a manual restart": {Input{CTime: 351}, host.InputChange{At: 350}, record("old", 0), Fresh},
		"restored with a slow clock":       {Input{CTime: 51}, host.InputChange{At: 50}, record("now", 350), Stale},
		"restarted after a fast clock":     {Input{CTime: 901}, host.InputChange{At: 900}, record("now", 900), Fresh},
		"touched after the restart":        {Input{CTime: 600, MTime: 600}, host.InputChange{At: 350}, record("now", 350), Fresh},
		"its log entry was dropped":        {Input{CTime: 351}, host.InputChange{}, record("now", 350), Fresh},
		"removed, without a record":        {Input{Absent: true}, host.InputChange{At: 500}, nil, Stale},
		"restarted without daemon-reload":  {Input{CTime: 351}, host.InputChange{At: 350, NeedsLoad: true}, nil, Stale},
		"restarted before daemon-reload":   {Input{CTime: 351, UnitFile: true}, host.InputChange{At: 350, NeedsLoad: true, Loaded: 450}, nil, Stale},
		"restarted after daemon-reload":    {Input{CTime: 351, UnitFile: true}, host.InputChange{At: 350, NeedsLoad: true, Loaded: 360}, nil, Fresh},
	} {
		c.in.Name, c.in.Digest, c.in.Change = "a", "d", c.change
		p := Process{Running: true, Invocation: "now", Start: start, Loads: []int64{booted, lastLoad}}
		if got := CheckFreshness(p, []Input{c.in}, c.record).State; got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
