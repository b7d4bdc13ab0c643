package ledger

import (
	"crypto/rand"
	"errors"
	"testing"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
)

// recordEdit adds a run that changes one file and succeeds, although it may bring services down. It
// returns the run's items.
func recordEdit(t *testing.T, j Journal, outages []string, more ...drift.Item) *drift.Report {
	t.Helper()
	system := fsys.System("/")
	state, err := journal.Load(fsys.ReadOnly(system), string(j))
	if err != nil {
		t.Fatal(err)
	}
	run, err := journal.Begin(system, string(j), state, journal.Start{Host: "t"}, 1, time.Now, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}

	const id = "file:/etc/f"
	items := append([]drift.Item{{Role: "web", Resource: drift.ResourceRef{ID: id}}}, more...)
	err = errors.Join(
		run.Plan(journal.Plan{Items: items}),
		run.Intents(journal.Intent{Resource: id}),
		run.Effects("before", host.Effect{Resource: id, Target: "/etc/f"}),
		run.Outcomes(journal.Outcome{Resource: id, Result: drift.Result{Status: drift.Applied}}),
		run.Observed(&drift.Report{Verdict: &drift.Verdict{Outages: outages}}),
		run.End(journal.End{}),
	)
	if err != nil {
		t.Fatal(err)
	}
	return &drift.Report{RunID: run.ID(), Items: items}
}

func TestRelapseAfterAgreesWithTheJournal(t *testing.T) {
	j := Journal(t.TempDir())
	expect := func(name string, run *drift.Report, isRelapse, skipsRun bool) {
		t.Helper()
		if got := j.RelapseAfter(run, run); (got != nil) != isRelapse {
			t.Errorf("%s: the relapse is %+v, and the journal has %+v", name, got, j.RelapseOf(run.RunID))
		}
		if got := j.followsSuccess(Run{ID: run.RunID, log: &journal.Log{}}); got != skipsRun {
			t.Errorf("%s: followsSuccess is %v", name, got)
		}
	}

	expect("the first run", recordEdit(t, j, nil), false, true)
	expect("an outage", recordEdit(t, j, []string{"web.service"}), false, true)
	expect("its repair", recordEdit(t, j, nil), true, false)
	expect("a later edit", recordEdit(t, j, nil), false, true)

	start := drift.Item{
		Resource: drift.ResourceRef{ID: "systemd_unit:web.service"}, Action: drift.Action{Verb: drift.Start},
		Reason: drift.Reason{Code: "failed-state"}, BecauseOf: []string{"file:/etc/f"},
	}
	expect("the repair of a failed service", recordEdit(t, j, nil, start), true, true)
}
