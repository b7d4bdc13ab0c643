package controller_test

import (
	"testing"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/internal/drift"
)

func TestARolloutEndsWithTheStateOfEachHost(t *testing.T) {
	const toUndo, toRepeat = "To undo: gyrum ssh undo", "Once that is corrected, run: gyrum ssh apply"
	runAll(t, map[string]func(*fleet){
		"all converge": func(f *fleet) {
			f.declare(file(motd, "new"))
			f.apply(soak(time.Minute)).want(drift.ExitOK, "new login works", "the same", "2 hosts converged, and passed the soak of 1m0s. "+toUndo).
				lacks("plan sha256")
		},
		"a failed change stays": func(f *fleet) {
			f.declare(site(changetest.Broken))
			f.apply().want(drift.ExitError, "is declared in host-roles/site.yaml:", "What was changed stays on a, and b was not started. "+toUndo)
		},
		"the host undoes an outage": func(f *fleet) {
			f.declare(site(changetest.Broken))
			f.apply(undoOn(change.OnOutage)).want(drift.ExitError, "The change was undone on a, and b was not started. "+toRepeat).lacks(toUndo)
		},
		"the host undoes any failure": func(f *fleet) {
			f.declare(site(changetest.Broken))
			f.apply(undoOnFailure).want(drift.ExitError, "The change was undone on a").lacks(toUndo)
		},
		"only a command has failed": func(f *fleet) {
			f.declare("  - {type: command, id: 'command:fails', run: 'false', creates: /never}\n")
			f.apply().want(drift.ExitError, "b was not started. "+toRepeat).lacks(toUndo)
			f.check("").want(drift.ExitDrift, "correct the cause, and apply again").lacks("ssh undo")
		},
		"an undo cannot take back a command": func(f *fleet) {
			f.declare(file(motd, "new"), "- {type: command, id: 'command:always', run: 'true', idempotent: false}\n")
			f.apply().want(drift.ExitOK)
			f.undo("last").want(drift.ExitOK, "2 hosts converged, except for what cannot be undone.")
		},
		"a soak fails": func(f *fleet) {
			f.declare(site(leaky))
			f.apply(soak(time.Minute)).want(drift.ExitError, "What was changed stays on a, and b was not started. "+toUndo).lacks("passed the soak")
		},
		"the second host refuses": func(f *fleet) {
			f.declare(file(motd, "new"))
			f.once("b", "before apply", func() { f.hosts["b"].FS.AddFile(motd, "edited", 0o644) })
			f.apply().want(drift.ExitRefused, "1 host converged. Nothing has changed on b. "+toUndo+" a ")
		},
		"a host loses its power": func(f *fleet) {
			f.declare(file(motd, "new"))
			f.once("a", "after an action", f.hosts["a"].kill)
			f.apply().want(drift.ExitError, "The state of a is unknown, and b was not started.").lacks("Nothing has changed")
		},
	})
}
