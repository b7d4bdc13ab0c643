package controller_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/internal/drift"
)

// repairAtConsole makes an apply on the host a the last run, and the only reason why a file works.
func (f *fleet) repairAtConsole(path string) {
	a := f.hosts["a"]
	a.FS.AddFile(path, changetest.Broken, 0o644)
	f.declare(file(path, changetest.Working))
	a.catalog = f.catalog
	a.atConsole(change.New(change.Apply)).want(drift.ExitOK)
}

func TestWhichPoliciesTakeBackAnUndoThatLocksOut(t *testing.T) {
	for _, c := range fewerIfShort(t, []struct {
		settings    string
		policy      change.UndoOn
		isTakenBack bool
	}{
		{"undo_on: outage", "", true},
		{"undo_on: outage", change.Never, false},
		{"", "", true},
		{"undo_on: never", change.OnLockout, true},
		{"undo_on: never", "", false},
		{"no such setting", "", true},
	}) {
		withFleet(t, func(f *fleet) {
			f.repairAtConsole(changetest.AccessConfig)
			f.settings = c.settings
			f.declare()

			ended := f.undo("last", undoOn(c.policy)).want(drift.ExitError, "a new login failed")
			wait(time.Hour)
			if f.hosts["a"].AdmitsLogin() != c.isTakenBack {
				f.t.Errorf("with %+v, the result is wrong:\n%s", c, ended.output)
			}
		}, "a")
	}
}

func TestAnUndoIsProtectedLikeAnApply(t *testing.T) {
	runAll(t, map[string]func(*fleet){
		"the advice is not to complete it": func(f *fleet) {
			f.repairAtConsole(changetest.AccessConfig)
			f.undo("last").want(drift.ExitError, "The undo was taken back on a", "--undo-on never").
				lacks("To complete the undo").lacks("was itself an undo")
			f.apply().want(drift.ExitOK)
			f.undo("last").want(drift.ExitError, "a new login works").lacks("already undone")
		},
		"the timer takes back one that cuts the connection": func(f *fleet) {
			f.repairAtConsole(changetest.NetworkConfig)
			f.undo("last").want(drift.ExitError)
			wait(time.Hour)
			f.wantContents(changetest.NetworkConfig, changetest.Working)
		},
		"a lock-out at the next boot counts": func(f *fleet) {
			f.repairAtConsole(changetest.BootFirewall)
			f.undo("last").want(drift.ExitError, "at the latest after a reboot")
			f.wantContents(changetest.BootFirewall, changetest.Working)
		},
		"the new login confirms it": func(f *fleet) {
			f.declare(stricter)
			f.apply().want(drift.ExitOK)
			f.undo("last").want(drift.ExitOK)
			wait(time.Hour)
			f.wantContents(changetest.AccessConfig, changetest.Working)
		},
		"a repeat does not succeed while the timer of a crashed one runs": func(f *fleet) {
			f.declare(stricter)
			f.apply().want(drift.ExitOK)
			f.once("a", "timer Rearm", f.hosts["a"].kill)
			f.undo("last").want(drift.ExitError)
			f.undo("last").want(drift.ExitError, "unless you first run")
			f.send("", change.New(change.Confirm)).want(drift.ExitOK)
			f.undo("last").want(drift.ExitOK)
			wait(time.Hour)
			f.wantContents(changetest.AccessConfig, changetest.Working)
		},
		"a repeat makes the login that a killed controller has left out": func(f *fleet) {
			f.declare(stricter)
			f.apply().want(drift.ExitOK)
			f.once("a", "after an action", f.killController)
			f.undo("last")
			f.undo("last").want(drift.ExitOK, "confirming rollout")
			wait(time.Hour)
			f.wantContents(changetest.AccessConfig, changetest.Working)
		},
	}, "a")
}

func TestGivingUpAfterARepeatedFailure(t *testing.T) {
	failTwice := func(f *fleet, more string) (first string, second ending) {
		f.declare(file(motd, "new"), site(changetest.Broken))
		first = f.apply().want(drift.ExitError).rollout()
		f.declare(file(motd, "new"), site(changetest.Broken), more)
		return first, f.apply().want(drift.ExitError)
	}
	runAll(t, map[string]func(*fleet){
		"the last line names the rollout that made the change": func(f *fleet) {
			first, second := failTwice(f, "")
			second.want(drift.ExitError, "To undo: gyrum ssh undo a --rollout "+first)
			f.undo(first).want(drift.ExitOK).lacks("repeated a failed one")
			f.wantWorking()
			f.wantContents(motd, "", "")
		},
		"the undo of a repeat with a change of its own names what remains": func(f *fleet) {
			first, second := failTwice(f, file("/etc/issue", "new"))
			f.handOver()
			f.undo(second.rollout())
			f.wantContents("/etc/issue", "", "")

			remains := f.undo("last")
			remains.want(remains.code, "whose change stays on a; to undo that too, run gyrum ssh undo a --rollout "+first)
			f.undo(first).want(drift.ExitOK)
			f.wantWorking()
			f.wantContents(motd, "", "")
			f.undo("last").lacks("repeated a failed one")
		},
	})
}

// breakTwice breaks the service with two different files, and returns the rollouts.
func (f *fleet) breakTwice() (first string, second ending) {
	for _, h := range f.hosts {
		h.Units.Exits = func(unit string) bool {
			return unit == changetest.App && strings.HasPrefix(h.Content(changetest.AppConfig), changetest.Broken)
		}
	}
	f.declare(site(changetest.Broken))
	first = f.apply().want(drift.ExitError).rollout()
	f.declare(site(changetest.Broken+" again"), file(motd, "new"))
	return first, f.apply().want(drift.ExitError)
}

func TestAnUndoAfterARepairByHandIsRecorded(t *testing.T) {
	withFleet(t, func(f *fleet) {
		for _, content := range []string{"old", "new"} {
			f.declare(file(motd, content))
			f.apply().want(drift.ExitOK)
		}
		f.hosts["a"].FS.AddFile(motd, "old", 0o644)

		f.undo("last").want(drift.ExitOK, "nothing to restore").lacks("already undone")
		f.undo("last").want(drift.ExitOK, "already undone")
	}, "a")
}

func TestAnUndoOfAManualEditIsAskedAbout(t *testing.T) {
	withFleet(t, func(f *fleet) {
		for _, content := range []string{"old", "new"} {
			f.declare(file(motd, content))
			f.apply().want(drift.ExitOK)
		}
		f.hosts["b"].FS.AddFile(motd, "mine", 0o644)

		f.undo("last").want(drift.ExitRefused, "discard a manual edit", "--allow-rollback").changed("")
		f.undo("last", typesYes).want(drift.ExitOK, "and discard a manual edit?")
		f.wantContents(motd, "old", "old")
	})
}

func TestAnIncompleteUndoGoesOnAndExitsWith2(t *testing.T) {
	for _, issue := range []string{"", "other"} { // without a second file, the host a has nothing to restore
		withFleet(t, func(f *fleet) {
			f.declare(file(motd, "old"), file("/etc/issue", ""))
			f.apply().want(drift.ExitOK)
			f.declare(file(motd, "new"), file("/etc/issue", issue))
			f.apply().want(drift.ExitOK)
			f.must(os.Remove(fmt.Sprintf("%s/contents/%x", f.hosts["a"].StateDir, sha256.Sum256([]byte("old")))))

			f.undo("last").want(drift.ExitDrift, "it cannot restore "+motd).
				lacks("Once that is corrected").lacks("nothing to restore")
			f.wantContents(motd, "new", "old")
			f.wantContents("/etc/issue", "", "")
			f.undo("last").want(drift.ExitOK, "is already undone")
		})
	}
}

func TestNoUndoReturnsToAKnownFailure(t *testing.T) {
	runAll(t, map[string]func(*fleet){
		"the undo of the first attempt ends both failures": func(f *fleet) {
			first, second := f.breakTwice()
			second.want(drift.ExitError, "To undo: gyrum ssh undo a --rollout "+first)
			f.undo("last").want(drift.ExitRefused, "return to a known failure", "to go back before that failure")

			f.undo(first).want(drift.ExitOK, "Revert the commit too", "in the catalog: file:/etc/motd, by root").
				lacks("not recovered").lacks("To reverse")
			f.handOver()
			f.check("").want(drift.ExitDrift).lacks("ssh undo")
			f.relay("status", "a").want(drift.ExitOK)
			f.undo("last").want(drift.ExitRefused, "--allow-rollback")
			f.wantWorking()
		},
		"the undo of a repair is not advised": func(f *fleet) {
			f.breakTwice()
			f.declare(site("fixed"))
			f.apply().want(drift.ExitOK).lacks("ssh undo --")
			f.undo("last").want(drift.ExitRefused, "return to a known failure")
			f.wantContents(changetest.AppConfig, "fixed", "fixed")
			f.undo("last", typesYes).want(drift.ExitDrift, "and return to a known failure?",
				"✗ a the undo leaves app.service down", "1 host converged. The undo has not repaired a.")
			f.wantContents(changetest.AppConfig, changetest.Broken+" again", changetest.Working)
		},
		"a failed soak is no later work": func(f *fleet) {
			f.declare(site(leaky))
			first := f.apply(soak(time.Minute)).want(drift.ExitError).rollout()
			f.declare(site(changetest.Broken))
			f.apply().want(drift.ExitError, "To undo: gyrum ssh undo a --rollout "+first)
			f.undo(first).want(drift.ExitOK)
			f.wantWorking()
		},
	})
}

func TestAnUndoOfAnOlderRollout(t *testing.T) {
	runAll(t, map[string]func(*fleet){
		"later work needs the flag": func(f *fleet) {
			f.declare(file(motd, "ann"))
			older := f.apply().want(drift.ExitOK).rollout()
			f.declare(file(motd, "bob"))
			later := f.apply().want(drift.ExitOK).rollout()

			f.undo(older).want(drift.ExitRefused, "later work: file:/etc/motd, by root", " in the apply "+later,
				"run gyrum ssh undo --rollout "+older+" --allow-rollback").changed("")
			f.undo(older, allowRollback).want(drift.ExitOK)
			f.wantContents(motd, "", "")
		},
		"a test that refuses is not answered with the same command": func(f *fleet) {
			const one, other = changetest.Sites + "/a.conf", changetest.Sites + "/b.conf"
			for _, h := range f.hosts {
				f.must(h.InstallNginx())
				h.FS.AddFile(one, "listen 1;", 0o644)
			}
			f.declare(file(one, "listen 2;"))
			older := f.apply().want(drift.ExitDrift).rollout() // nothing reloads nginx
			f.declare(file(one, "listen 2;"), file(other, "listen 1;"))
			f.apply().want(drift.ExitDrift)

			f.undo(older).want(drift.ExitError, "--rollout "+older+" --allow-rollback", "and run: gyrum ssh apply").
				lacks("To complete the undo")
			f.wantContents(one, "listen 2;", "listen 2;")
			f.undo(older, allowRollback).want(drift.ExitOK).lacks("not recovered")
			f.check("").want(drift.ExitDrift).lacks("failed on")
		},
	})
}

func TestAChangeThatReachedItsHostsInTwoRollouts(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.declare(file(motd, "old"))
		f.apply().want(drift.ExitOK).lacks("Once that is corrected")
		f.declare(file(motd, "new"))
		f.hosts["b"].down = true
		first := f.apply().want(drift.ExitError, "To undo:", "Once that is corrected, run: gyrum ssh apply").rollout()
		f.hosts["b"].down = false
		f.apply().want(drift.ExitOK)

		stays := "the same change stays on a, from another rollout; to undo that too, run gyrum ssh undo a --rollout "
		f.undo("last").want(drift.ExitOK, stays+first)
		f.undo("last").want(drift.ExitOK, "already undone", stays+first)

		f.hosts["b"].down = true
		f.undo(first).want(drift.ExitError, "Once that is corrected, run: gyrum ssh undo --rollout "+first)
		f.hosts["b"].down = false
		f.undo(first).want(drift.ExitOK).lacks("stays on")
		f.wantContents(motd, "old", "old")
	})
}
