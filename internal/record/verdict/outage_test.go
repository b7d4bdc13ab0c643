package verdict

import (
	"testing"
	"time"
)

func TestOutages(t *testing.T) {
	const name, id = "app.service", "systemd_unit:app.service"
	running := Unit{Resource: id, Running: true}
	hasFailed := []Finding{{Kind: Failed, Subject: name}}
	loops := []Finding{{Kind: CrashLoop, Subject: name}}
	for about, c := range map[string]struct {
		was, is           Unit
		wasInactive       bool
		earlier, findings []Finding
		failed            []string
		runs              History
		want              bool
	}{
		"it keeps running":                   {was: running, is: running},
		"it has failed":                      {was: running, is: Unit{Resource: id}, findings: hasFailed, want: true},
		"an undeclared one has failed":       {findings: hasFailed, want: true},
		"it loops":                           {was: running, is: Unit{Resource: id, Restarts: 4}, findings: loops, want: true},
		"it has ended with status 0":         {was: running, is: Unit{Resource: id, Inactive: true}, want: true},
		"a part of a declared one has ended": {was: Unit{Resource: "systemd_unit:all.target", Running: true}, is: Unit{Resource: "systemd_unit:all.target", Inactive: true}, want: true},
		"it runs between two exits":          {was: running, is: Unit{Resource: id, Running: true, Restarts: 1}, failed: []string{id}, want: true},
		"its counter has the old value again": {was: Unit{Resource: id, Running: true, Restarts: 1}, is: Unit{Resource: id, Restarts: 1}, failed: []string{id},
			runs: History{{End: time.Now(), Failure: "exit-code", Restarted: true}}, want: true},
		"it exited once, and is back": {was: running, is: Unit{Resource: id, Running: true, Restarts: 1}},
		"it has rejected a reload":    {was: Unit{Resource: id, Running: true, Restarts: 1}, is: Unit{Resource: id, Running: true, Restarts: 1}, failed: []string{id}},
		"it only fails its probe":     {was: running, is: running, findings: []Finding{{Kind: Probe, Subject: name}}, failed: []string{id}},
		"it did not run before":       {wasInactive: true, is: Unit{Resource: id}, findings: hasFailed, failed: []string{id}},
		"it looped before":            {was: running, earlier: loops, is: Unit{Resource: id, Restarts: 9}, findings: loops, failed: []string{id}},
		"the catalog stops it":        {was: running, is: Unit{Stopped: true, Inactive: true}, findings: hasFailed},
		"it is a job":                 {is: Unit{Job: true}, findings: hasFailed},
		"an undeclared one has ended": {is: Unit{Inactive: true}},
		"systemd does not answer":     {was: running, findings: []Finding{{Kind: Unanswered}}, failed: []string{id}},
	} {
		before := Snapshot{Units: map[string]Unit{name: c.was}, Findings: c.earlier}
		if !c.wasInactive {
			before.Active = []string{name}
		}
		now := Snapshot{Units: map[string]Unit{name: c.is}, Findings: c.findings, History: map[string]History{name: c.runs}}
		got := Outages(before, now, Judge(before, now, Change{Settling: true}).Findings, c.failed)
		if (len(got) == 1) != c.want {
			t.Errorf("%s: the outages are %v", about, got)
		}
	}
}
