package controller_test

import (
	"slices"
	"testing"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/internal/drift"
)

func TestARolloutMeetsWhatHappensOnAHost(t *testing.T) {
	confirm := change.New(change.Confirm)
	undoLast := change.New(change.Undo)
	undoLast.Run = "last"
	runAll(t, map[string]func(*fleet){
		"somebody pauses it after the plan": func(f *fleet) {
			f.declare(file(motd, "new"))
			f.once("a", "before apply", func() {
				f.hosts["a"].atConsole(change.Request{Kind: change.Pause, PauseFor: time.Hour, Reason: "lunch"}).want(drift.ExitOK)
			})
			f.apply().want(drift.ExitRefused, "lunch", "b was not started")
			f.send("host:a", change.Request{Kind: change.Pause, PauseFor: time.Minute, Reason: "tea"}).want(drift.ExitRefused, "lunch")
			f.wantContents(motd, "", "")
			wait(time.Hour)
			f.apply().want(drift.ExitOK).changed("a b")
		},
		"somebody undoes its part": func(f *fleet) {
			f.declare(file(motd, "new"))
			f.apply().want(drift.ExitOK)
			f.send("", confirm).want(drift.ExitOK, "no apply is awaiting confirmation")
			f.hosts["a"].atConsole(undoLast).want(drift.ExitOK)
			f.send("host:a", confirm).want(drift.ExitError, "the last changes were undone")
			f.undo("last", on("host:b")).want(drift.ExitOK).changed("b")
			f.wantContents(motd, "", "")
			f.cleanup().want(drift.ExitOK).changed("")
		},
		"somebody repairs it with a local apply": func(f *fleet) {
			f.declare(site(changetest.Broken))
			f.apply().want(drift.ExitError).changed("a")
			f.declare(site("fixed"))
			f.check("host:a")
			misspelled := change.New(change.Apply)
			misspelled.Selection.Only = []string{"sitte"}
			f.hosts["a"].atConsole(misspelled).want(drift.ExitUsage, "did you mean site?")
			f.hosts["a"].atConsole(change.New(change.Apply)).want(drift.ExitOK)
			f.apply().want(drift.ExitOK).changed("b")
		},
		"its network fails after the controller has gone": func(f *fleet) {
			a := f.hosts["a"]
			f.declare(file(motd, "new"))
			f.once("a", "after apply", f.killController)
			f.apply().changed("a")
			go a.Runner("", change.ViaSSH).WatchCarrier(f.t.Context()) // as the server does while its connection is open
			wait(10 * time.Second)
			a.FS.AddFile(changetest.NetworkConfig, changetest.Broken, 0o644)
			wait(time.Hour)
			f.wantContents(motd, "", "")
			f.apply().want(drift.ExitRefused, "cannot be reached").changed("")
		},
	})
}

func TestAnOutageStaysIfItsUndoMayRestoreAccess(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.declare(site(changetest.Broken), file("/etc/hosts.deny", "ALL: 192.0.2.9"))
		f.apply(undoOn(change.OnOutage)).want(drift.ExitError, "The undo is not automatic", "may restore access", "To undo: gyrum ssh undo a").changed("a")
		f.wantContents(changetest.AppConfig, changetest.Broken, changetest.Working)
	})
}

func TestAServiceOutsideThePlanStopsARollout(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.settings = "strict: false"
		f.declare(file(motd, "new"))
		f.once("a", "after an action", f.hosts["a"].crashApp)
		f.apply().want(drift.ExitError, "app.service has failed", "b was not started").changed("a")
	})
}

func TestBothRoutesUndoTheSameResources(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.declare(site(changetest.Broken), file(motd, "new"))
		f.apply().want(drift.ExitError).changed("a")
		a := f.hosts["a"]
		forApprovers, err := change.PlanUndo(f.t.Context(), a.Runner(a.catalog, change.ViaSSH).Config, "last")
		f.must(err)
		var planned []string
		for _, c := range forApprovers.Changes {
			planned = append(planned, c.Resource.ID)
		}
		slices.Sort(planned)
		want := []string{"file:" + changetest.AppConfig, "file:" + motd, "systemd_unit:" + changetest.App}
		if !slices.Equal(planned, want) {
			f.t.Errorf("a hub would undo %q, want %q", planned, want)
		}
		f.undo("last").want(drift.ExitOK).changed("a")
		f.wantWorking()
		f.wantContents(motd, "", "")
	})
}
