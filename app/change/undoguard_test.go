package change_test

import (
	"slices"
	"testing"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/internal/drift"
)

// undoOverSSH undoes a run as a controller does for a person, by the hash of its plan.
func (b *bench) undoOverSSH(run string) result {
	q := change.New(change.Undo)
	q.Run = run
	q.ConfirmPlan = b.overSSH(q).want(drift.ExitRefused).Plan.PlanHash
	return b.overSSH(q)
}

func TestWhichUndosStartTheTimer(t *testing.T) {
	for name, c := range map[string]struct {
		apply    change.Request
		undo     func(b *bench, run string) result
		hasTimer bool
	}{
		"one that a person asks for": {apply(), (*bench).undoOverSSH, true},
		"one with which a controller ends a failed change": {
			apply(), func(b *bench, run string) result { return b.overSSH(undoOf(run)) }, false,
		},
		"one that the timer would make anyway": {applyWithin(time.Minute), (*bench).undoOverSSH, false},
		"a local one with --confirm-within": {apply(), func(b *bench, run string) result {
			q := undoOf(run)
			q.ConfirmWithin = time.Minute
			return b.do(q)
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(b *bench) {
				b.declare(changetest.File(changetest.AccessConfig, "stricter"))
				undone := c.undo(b, b.do(c.apply).want(drift.ExitOK).run()).want(drift.ExitOK)
				b.wantContent(changetest.AccessConfig, changetest.Working)

				wait(time.Hour)
				want := changetest.Working
				if c.hasTimer {
					want = "stricter"
					b.do(confirm(undone.run())).want(drift.ExitError, "the confirmation came too late")
					b.do(confirm("")).want(drift.ExitError, "the last changes were undone")
				}
				b.wantContent(changetest.AccessConfig, want)
				b.wantSettled()
			})
		})
	}
}

func TestAnUndoDoesNotTakeTheTimerOfAnotherRun(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.declare(changetest.File(changetest.AccessConfig, "stricter"))
		first := b.do(apply()).want(drift.ExitOK).run()
		b.declare(changetest.File(motd, "new"))
		second := b.do(applyWithin(time.Minute)).want(drift.ExitOK).run()

		b.do(undoOf(first)).want(drift.ExitRefused, "awaiting confirmation", "gyrum undo "+second)
		q := undoOf(first)
		q.UndoOn = change.Never
		b.do(q).want(drift.ExitOK)

		wait(time.Hour)
		b.wantContent(changetest.AccessConfig, changetest.Working)
		b.wantContent(motd, "")
	})
}

func TestAnUndoThatWasTakenBackLeavesTheReplacedKeyForTheNextOne(t *testing.T) {
	changetest.NeedRoot(t)
	onMachine(t, func(b *bench) {
		b.declareKey("", "the first key")
		b.do(apply()).want(drift.ExitOK)
		b.declareKey("", changetest.Broken+" key", changetest.File(changetest.AccessConfig, "stricter"))
		q := apply()
		q.UndoOn = change.OnOutage
		run := b.overSSH(q).want(drift.ExitError, "The undo is not automatic").Pending
		b.overSSH(confirm(run)).want(drift.ExitOK)

		b.overSSH(reject(b.undoOverSSH(run).want(drift.ExitOK).run()))
		b.wantContent(changetest.AccessConfig, "stricter")
		b.wantContent(changetest.AppKey, changetest.Broken+" key")

		b.overSSH(confirm(b.undoOverSSH(run).want(drift.ExitOK).run())).want(drift.ExitOK)
		b.wantContent(changetest.AppKey, "the first key")
		b.wantSettled()
	})
}

func TestAnUndoNamesTheAccountsThatItMayLetInAgain(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.declare("- {type: user, name: ann}\n- {type: user, name: bob, shell: /bin/sh}\n",
			"- {type: file, path: /home/ann/.ssh/authorized_keys, parents: true, owner: ann, content: key}\n")
		b.do(apply()).want(drift.ExitOK)
		b.declare("- {type: user, name: bob, shell: /usr/sbin/nologin}\n- {type: user, name: new}\n",
			"- {type: file, path: /home/ann/.ssh/authorized_keys, state: absent}\n")
		bySudo := b.Runner(b.catalog, change.ViaSSH)
		bySudo.Confirmer.SudoUser = "cy"
		run := b.doWith(bySudo, apply()).want(drift.ExitOK).run()

		got := b.undoOverSSH(run).want(drift.ExitOK).Login.Restored
		if want := []string{"cy", "ann", "bob"}; !slices.Equal(got, want) {
			b.t.Errorf("the accounts are %q, want %q", got, want)
		}
	})
}

func TestALocalUndoThatFailsWithSSHClosedIsTakenBack(t *testing.T) {
	for policy, isTakenBack := range map[change.UndoOn]bool{"": true, change.Never: false} {
		onMachine(t, func(b *bench) {
			const refused = "Port 22\nMaxAuthTries 3\n"
			b.FS.AddFile(changetest.SSHDConfig, refused, 0o644)
			b.declare(changetest.File(changetest.SSHDConfig, "Port 22\n"),
				"- {type: systemd_unit, name: ssh.service, state: started, restart_on: ['file:/etc/ssh/sshd_config']}\n")
			q := undoOf(b.do(apply()).want(drift.ExitOK).run())
			b.Units.Exits = func(string) bool { return b.Content(changetest.SSHDConfig) == refused }

			q.UndoOn = policy
			r := b.do(q)
			if r.code == drift.ExitOK || b.AdmitsLogin() != isTakenBack {
				b.t.Errorf("policy %q: exit code %d, login works: %t\n%s", policy, r.code, b.AdmitsLogin(), r.text)
			}
		})
	}
}
