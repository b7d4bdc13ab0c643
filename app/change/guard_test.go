package change_test

import (
	"errors"
	"testing"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
)

func TestTheTimerRunsOnlyAfterAChangeThatAffectsTheLogin(t *testing.T) {
	for _, c := range []struct{ file, affected string }{
		{motd, ""},
		{"/etc/ssh/sshd_config", ""}, // the timer runs during the change, in case of a crash
		{changetest.NetworkConfig, "the address of this connection"},
		{changetest.AccessConfig, changetest.AccessConfig},
		{changetest.BootFirewall, "the login after a reboot"},
	} {
		t.Run(c.file, func(t *testing.T) {
			onMachine(t, func(b *bench) {
				want := b.Content(c.file)
				b.declare(changetest.File(c.file, changetest.Broken))
				r := b.overSSH(apply()).want(drift.ExitOK)
				if r.Login.Affected != c.affected || (r.Pending != "") != (c.affected != "") {
					b.t.Fatalf("affected is %q, and pending %q", r.Login.Affected, r.Pending)
				}
				wait(loginTime - time.Second)
				b.wantContent(c.file, changetest.Broken)
				wait(time.Minute)
				if c.affected == "" {
					want = changetest.Broken
					b.do(confirm("")).want(drift.ExitOK, "no apply is awaiting confirmation")
				}
				b.wantContent(c.file, want)
				b.wantSettled()
			})
		})
	}
}

func TestAConfirmationKeepsTheChange(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.declare(changetest.File(motd, "new"))
		run := b.do(applyWithin(time.Minute)).want(drift.ExitOK).Pending
		b.do(apply()).want(drift.ExitRefused, "an apply is awaiting confirmation", "gyrum undo "+run)
		b.do(confirm("")).want(drift.ExitOK, "the changes of apply "+run+" stay")
		wait(time.Hour)
		b.wantContent(motd, "new")
		b.wantSettled()
	})
}

func TestALateConfirmationFails(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.declare(changetest.File(motd, "new"))
		run := b.do(applyWithin(time.Minute)).want(drift.ExitOK).Pending
		wait(time.Minute)
		b.do(confirm(run)).want(drift.ExitError, "the confirmation came too late")
		b.do(confirm("")).want(drift.ExitError, "the last changes were undone")
		if r := b.do(reject(run)).want(drift.ExitOK, "had undone apply"); !r.Undone {
			b.t.Error("the outcome does not say that the run was undone")
		}
		b.wantContent(motd, "")
		b.wantSettled()
	})
}

func TestTheTimeBeginsAgainAfterALongApply(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.declare(changetest.File(motd, "new"))
		slow := b.Runner(b.catalog, terminal)
		slow.Observer = &changetest.Transcript{AfterAction: func(drift.Item) {
			time.Sleep(65 * time.Second)
			b.do(confirm("")).want(drift.ExitLocked, "the apply is still running")
		}}
		b.doWith(slow, applyWithin(time.Minute)).want(drift.ExitOK)
		wait(59 * time.Second)
		b.wantContent(motd, "new")
		wait(time.Second)
		b.wantContent(motd, "")
	})
}

func TestARejectionUndoesALockoutAtOnce(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.declare(changetest.File(changetest.AccessConfig, changetest.Broken))
		run := b.overSSH(apply()).want(drift.ExitOK).run()
		b.overSSH(reject(run)).want(drift.ExitOK)
		if !b.AdmitsLogin() {
			b.t.Error("the login is still refused")
		}
		b.wantSettled()
	})
}

func TestTheUndoOfALockoutRunsTheCommandThatLoadsTheFiles(t *testing.T) {
	onMachine(t, func(b *bench) {
		const source = "/etc/netplan.yaml"
		b.FS.AddFile(source, changetest.Working, 0o644)
		b.Commands.Scripts = map[string]func([]string) (host.CommandOutcome, error){"netplan apply": func([]string) (host.CommandOutcome, error) {
			b.FS.AddFile(changetest.NetworkConfig, b.Content(source), 0o644)
			return host.CommandOutcome{}, nil
		}}
		b.declare(changetest.File(source, changetest.Broken), `- {type: command, id: "command:load", run: netplan apply, run_on: ["file:`+source+`"]}`+"\n")
		b.overSSH(apply()).want(drift.ExitOK)
		if b.IsReachable() {
			b.t.Fatal("the change has not cut the network")
		}
		wait(loginTime + time.Minute)
		if !b.IsReachable() {
			b.t.Fatalf("the network is still down: %v", b.Timer.Undos())
		}
		b.wantSettled()
	})
}

func TestACarrierThatChangesAfterTheApplyStartsTheTimer(t *testing.T) {
	for delay, want := range map[time.Duration]string{10 * time.Second: "", time.Minute: "new"} {
		onMachine(t, func(b *bench) {
			b.declare(changetest.File(motd, "new"))
			b.overSSH(apply()).want(drift.ExitOK)
			go b.Runner("", change.ViaSSH).WatchCarrier(b.t.Context())
			wait(delay)
			b.FS.AddFile(changetest.NetworkConfig, changetest.Broken, 0o644)
			wait(loginTime + time.Minute)
			b.wantContent(motd, want)
		})
	}
}

func TestAChangeWithoutItsTimer(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.Intercept = func(string) error { return errors.New("systemd does not answer") }
		b.declare(changetest.File(changetest.NetworkConfig, "new"))
		b.do(applyWithin(time.Minute)).want(drift.ExitError, "nothing was done: systemd does not answer")
		b.wantContent(changetest.NetworkConfig, changetest.Working)

		// The risk shows only after the change, and the controller can still prove the login.
		r := b.overSSH(apply()).want(drift.ExitOK, "the host cannot start its timer")
		if r.Pending != "" || r.Login.Affected == "" {
			b.t.Errorf("pending is %q, and the report %+v", r.Pending, r.Login)
		}
	})
}

func TestAFailedApplyIsUndoneOnRequest(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.declareWith(keepsOutage, changetest.Site(changetest.Broken))
		q := apply()
		q.UndoOnFailure = true
		b.do(q).want(drift.ExitError, "was undone")
		b.wantContent(changetest.AppConfig, changetest.Working)
		if !b.Runs(changetest.App) {
			b.t.Error("the service is down")
		}
	})
}

func TestALaterLoginMayConfirmOnlyWhatIsNotLeftToTheTimer(t *testing.T) {
	onMachine(t, func(b *bench) {
		awaited := func() change.Unconfirmed {
			u, err := b.Runner("", change.ViaSSH).Unconfirmed()
			if err != nil {
				b.t.Fatal(err)
			}
			return u
		}
		b.declare(changetest.File(changetest.AccessConfig, "new"))
		run := b.overSSH(apply()).want(drift.ExitOK).run()
		if u := awaited(); u.Run != run || !u.WillRevert() || u.Login == nil {
			b.t.Errorf("before the confirmation: %+v", u)
		}
		b.overSSH(confirm(run)).want(drift.ExitOK)
		if u := awaited(); u != (change.Unconfirmed{}) {
			b.t.Errorf("after the confirmation: %+v", u)
		}

		b.declareWith(keepsOutage, changetest.Site(changetest.Broken))
		b.doWith(b.Runner(b.catalog, change.ViaSSH), applyWithin(time.Minute)).want(drift.ExitError)
		if u := awaited(); !u.WillRevert() || u.Login != nil {
			b.t.Errorf("after a failure: %+v", u)
		}
	})
}
