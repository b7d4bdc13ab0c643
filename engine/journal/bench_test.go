package journal

import (
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/drift"
)

// BenchmarkRun measures the journal of an apply of 100 files, without the time for syncing.
func BenchmarkRun(b *testing.B) {
	items := make([]drift.Item, 100)
	for i := range items {
		items[i] = drift.Item{Declared: []byte(`{"content":"x","group":"root","mode":"0644","owner":"root","path":"/etc/a"}`), Observed: []byte("null"),
			Action: drift.Action{Verb: drift.Write, Params: []byte(`{"group":"root","mode":"0644","owner":"root","sha256":"00","size":1}`)}}
	}
	for b.Loop() {
		m := &model{fs: hosttest.NewFS(hosttest.NewPower()), now: epoch}
		run, err := Begin(m.fs, stateDir, State{}, Start{}, len(items), m.clock, nil)
		if err == nil {
			err = run.Plan(Plan{Items: items})
		}
		for i := range items {
			if err != nil {
				b.Fatal(err)
			}
			err = run.Intents(Intent{Item: i, Action: items[i].Action, Observed: items[i].Observed})
			for _, phase := range []string{"before", "after"} {
				if err == nil {
					err = run.Effects(phase, host.Effect{Name: "file_replace", Target: "/etc/a"})
				}
			}
			if err == nil {
				err = run.Outcomes(Outcome{Item: i})
			}
		}
		if err == nil {
			err = run.End(End{})
		}
		if err != nil {
			b.Fatal(err)
		}
	}
}
