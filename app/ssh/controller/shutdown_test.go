package controller_test

import (
	"testing"
	"time"

	"gyrum.ai/app/change/changetest"
	"gyrum.ai/internal/drift"
)

func (h *fakeHost) scheduleShutdown() { h.isGoingDown = true }

func TestAScheduledShutdownUndoesNoChange(t *testing.T) {
	runAll(t, map[string]func(*fleet){
		"the rollout continues after the reboot": func(f *fleet) {
			f.declare(file(motd, "new"))
			f.once("a", "after apply", f.hosts["a"].scheduleShutdown)
			f.apply(undoOnFailure).want(drift.ExitError, "going down", "b was not started").lacks("repair").changed("a")
			wait(time.Hour)
			f.wantContents(motd, "new", "")

			f.hosts["a"].isGoingDown = false
			f.apply().want(drift.ExitOK, "confirming rollout").changed("b")
		},
		"it begins during the soak": func(f *fleet) {
			f.declare(file(motd, "new"))
			f.once("a", "after confirm", f.hosts["a"].scheduleShutdown)
			f.apply(undoOnFailure, soak(time.Minute)).want(drift.ExitError, "after the soak", "going down").changed("a")
			f.wantContents(motd, "new", "")

			f.hosts["a"].isGoingDown = false
			f.apply().want(drift.ExitOK).changed("b")
		},
		"an untested change of the login is undone": func(f *fleet) {
			f.declare(file(changetest.AccessConfig, changetest.Broken))
			f.once("a", "after apply", f.hosts["a"].scheduleShutdown)
			f.apply().want(drift.ExitError, "was undone", "going down").lacks("repair the host")
			if !f.hosts["a"].AdmitsLogin() {
				f.t.Error("the host reboots with the lock-out")
			}
		},
	})
}
