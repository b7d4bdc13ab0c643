package controller_test

import (
	"context"
	"testing"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/ssh/controller"
	"gyrum.ai/internal/drift"
)

func undoOn(policy change.UndoOn) flag { return func(o *options) { o.UndoOn = policy } }

// applyAndAnswer applies at a terminal. The first answer is that about the plan.
func (f *fleet) applyAndAnswer(answers []bool, flags ...flag) ending {
	o := parse(change.Apply, flags)
	o.AutoConfirm = false
	questions := 0
	ended := f.run(func(c *controller.Controller) error {
		c.Ask = func(context.Context, string) (bool, error) {
			questions++
			return questions <= len(answers) && answers[questions-1], nil
		}
		return c.Apply(o.filters, o.Request, o.Rollout)
	})
	if questions != len(answers) {
		f.t.Fatalf("%d questions, want %d:\n%s", questions, len(answers), ended.output)
	}
	return ended
}

func (f *fleet) wantWorking() {
	f.t.Helper()
	f.wantContents(changetest.AppConfig, changetest.Working, changetest.Working)
	if !f.hosts["a"].Runs(changetest.App) {
		f.t.Fatal("the service is down")
	}
}

func TestAnOutageIsUndoneAndStopsTheRollout(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.declare(changetest.Site(changetest.Broken))
		f.apply(undoOn(change.OnOutage)).want(drift.ExitError, "and was undone").changed("a").lacks("To undo")
		f.wantWorking()
		f.check("").lacks("repair the host")

		f.declare(changetest.Site(leaky))
		f.apply(undoOn(change.OnOutage), soak(time.Minute)).want(drift.ExitError, "after the soak", "and was undone").changed("a").lacks("To undo")
		f.wantWorking()

		f.declare(changetest.Site("new"))
		f.apply(undoOn(change.OnOutage)).want(drift.ExitOK).changed("a b")
	})
}

func TestAnOutageIsUndoneByDefault(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.settings = ""
		f.declare(changetest.Site(changetest.Broken))
		f.apply().want(drift.ExitError, "and was undone").changed("a").lacks("To undo")
		f.wantWorking()

		f.declare(changetest.Site(leaky))
		f.applyAndAnswer([]bool{true}, soak(time.Minute)).want(drift.ExitError, "and was undone")
		f.wantWorking()

		f.settings = "undo_on: never"
		f.declare(changetest.Site(changetest.Broken))
		f.applyAndAnswer([]bool{true}).want(drift.ExitError, "To undo: gyrum ssh undo a --rollout")
		f.wantContents(changetest.AppConfig, changetest.Broken, changetest.Working)
	})
}

func TestWhichPoliciesUndoALockout(t *testing.T) {
	for _, c := range fewerIfShort(t, []struct {
		settings string
		flag     flag
		undone   bool
	}{
		{"", undoOn(""), true},
		{"undo_on: never", undoOn(""), false},
		{"strict: false", undoOn(""), true},
		{"undo_on: lockout", undoOn(""), true},
		{"undo_on: outage", undoOn(""), true},
		{"", undoOn(change.OnFailure), true},
		{"undo_on: never", undoOnFailure, false},
		{"undo_on: failure", undoOn(change.Never), false},
	}) {
		withFleet(t, func(f *fleet) {
			f.settings = c.settings
			f.declare(changetest.File(changetest.AccessConfig, changetest.Broken))
			ended := f.apply(c.flag).want(drift.ExitError, "a new login failed")
			wait(time.Hour)
			if f.hosts["a"].AdmitsLogin() != c.undone {
				f.t.Errorf("with %q, undone is not %t:\n%s", c.settings, c.undone, ended.output)
			}
		})
	}
}

func TestALoginThatFailsAlikeAfterTheUndoIsNotBlamedOnTheHost(t *testing.T) {
	const command = "- {type: command, id: \"command:other\", run: other, run_on: [\"file:/etc/motd\"]}\n"
	for _, c := range fewerIfShort(t, []struct{ resources, want string }{
		{"", "check your key or your agent"},
		{command, "check your key or your agent"},
		{changetest.File(changetest.NetworkConfig, "new"), "check your key or your agent"},
		{changetest.File(changetest.NetworkConfig, "new") + command, "repair the host"}, // the command may be the cause
	}) {
		withFleet(t, func(f *fleet) {
			f.declare(changetest.File(motd, "new"), c.resources)
			f.once("a", "after apply", func() { f.hosts["a"].FS.AddFile(changetest.AccessConfig, changetest.Broken, 0o644) })
			f.apply().want(drift.ExitError, c.want)
		})
	}
}
