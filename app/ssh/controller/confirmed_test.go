package controller_test

import (
	"testing"

	"gyrum.ai/app/change/changetest"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
)

func TestTheJournalShowsWhetherSomebodyWasAsked(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.declare(changetest.Site(leaky))
		f.apply().want(drift.ExitOK)
		f.wantConfirmed(journal.ByFlag)

		f.declare(changetest.Site(changetest.Working))
		f.applyAndAnswer([]bool{true}).want(drift.ExitOK)
		f.wantConfirmed(journal.ByYes)
	})
}

// wantConfirmed asserts how the newest run of the first host was confirmed.
func (f *fleet) wantConfirmed(how string) {
	f.t.Helper()
	system := fsys.System("/")
	dir := f.hosts["a"].StateDir
	ids, err := journal.Applies(system, dir)
	f.must(err)
	run, err := journal.Read(system, dir, ids[len(ids)-1])
	f.must(err)
	if run.Start.Confirmed.How != how {
		f.t.Errorf("the journal has %q, want %q", run.Start.Confirmed.How, how)
	}
}
