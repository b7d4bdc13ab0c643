package controller_test

import (
	"testing"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/internal/drift"
)

// killInSoak applies, and kills the controller once the soak of host a has begun.
func (f *fleet) killInSoak(flags ...flag) ending {
	f.once("a", "after confirm", func() { time.AfterFunc(time.Second, f.killController) })
	return f.apply(flags...).changed("a")
}

func TestAFailedSoakMustBePassedAgain(t *testing.T) {
	const failure = "after the soak: app.service has failed"
	fail := func(f *fleet) {
		f.declare(site(leaky))
		f.killInSoak(soak(time.Minute))
		f.apply(soak(time.Minute)).want(drift.ExitError, failure).changed("")
	}
	runAll(t, map[string]func(*fleet){
		"a start of the service proves nothing": func(f *fleet) {
			fail(f)
			f.apply().want(drift.ExitError, "a soak of 1m0s", failure).changed("a")
			f.handOver()
			f.apply(soak(time.Second)).want(drift.ExitError, failure).changed("a")
		},
		"nor does a start in a rollout of its own": func(f *fleet) {
			fail(f)
			f.apply(on("host:a")).want(drift.ExitOK)
			f.apply(on("host:b")).want(drift.ExitRefused, "a must pass first")
			f.apply().want(drift.ExitError, failure).changed("a")
		},
		"nor a start whose soak is pending": func(f *fleet) {
			fail(f)
			f.killInSoak(soak(time.Minute))
			f.apply().want(drift.ExitError, "has not passed its soak on a", failure).changed("a")
		},
		"a fix soaks once": func(f *fleet) {
			fail(f)
			f.declare(site("fixed"))
			f.apply().want(drift.ExitOK, "a soak of 1m0s").changed("a b")
			f.declare(site("later"))
			f.handOver()
			f.apply().want(drift.ExitOK).lacks("soak")
		},
		"a fix can pass on that host alone": func(f *fleet) {
			fail(f)
			f.declare(site("fixed"))
			f.apply(on("host:a"), soak(time.Minute)).want(drift.ExitOK)
			f.apply(on("host:b")).want(drift.ExitOK).lacks("soak")
		},
	})
}

func TestASoakWithoutEvidenceDoesNotPass(t *testing.T) {
	runAll(t, map[string]func(*fleet){
		"a reboot has restarted the failed service": func(f *fleet) {
			f.declare(site(leaky))
			f.once("a", "before record", f.hosts["a"].kill)
			f.apply(soak(time.Minute)).want(drift.ExitError).changed("a")
			f.apply(soak(time.Minute)).want(drift.ExitError, "after the soak: app.service has failed").changed("a")
		},
		"a good change passes the soak after a reboot": func(f *fleet) {
			f.declare(site("new"))
			f.once("a", "before record", f.hosts["a"].kill)
			f.apply(soak(time.Minute)).want(drift.ExitError).changed("a")
			f.apply(soak(time.Minute)).want(drift.ExitOK).changed("a b")
		},
		"the host cannot store its baseline": func(f *fleet) {
			f.declare(site(leaky))
			isApplied := false
			f.at = func(_ *fakeHost, point string) error {
				isApplied = isApplied || point == "after an action"
				if isApplied && point == "write to failed-rollouts.json" {
					f.at = nil
					return errInjected
				}
				return nil
			}
			f.apply(soak(time.Minute)).want(drift.ExitError, "its soak cannot be judged").changed("a")
			f.handOver()
			f.apply(soak(time.Minute)).want(drift.ExitError).changed("a")
		},
	})
}

func TestAResumedSoakEndsLikeAnUninterruptedOne(t *testing.T) {
	resume := func(f *fleet, policy change.UndoOn) ending {
		f.declare(site(leaky))
		f.killInSoak(soak(time.Minute), undoOn(policy))
		f.handOver()
		return f.apply(soak(time.Minute), undoOn(policy)).want(drift.ExitError, "after the soak").changed("")
	}
	for _, policy := range []change.UndoOn{change.OnOutage, change.OnFailure} {
		withFleet(t, func(f *fleet) {
			resume(f, policy).want(drift.ExitError, "was undone").lacks("To undo")
			f.wantWorking()
		})
	}
	withFleet(t, func(f *fleet) {
		advised := resume(f, change.Never).want(drift.ExitError, "To undo: gyrum ssh undo a --rollout").rollout()
		f.undo(advised, on("host:a")).want(drift.ExitOK)
		f.wantContents(changetest.AppConfig, changetest.Working, changetest.Working)
	})
}

func TestACleanupWaitsForAFailedHost(t *testing.T) {
	changetest.NeedRoot(t)
	fail := func(f *fleet) {
		cleanupStory{}.begin(f)
		f.declare(site(changetest.Broken))
		f.apply().want(drift.ExitError).changed("a")
		f.cleanup().want(drift.ExitRefused, "gyrum ssh cleanup a && gyrum ssh apply a").changed("")
	}
	runAll(t, map[string]func(*fleet){
		"until it has recovered": func(f *fleet) {
			fail(f)
			f.cleanup(on("host:a")).want(drift.ExitOK).changed("a")
			f.cleanup().want(drift.ExitRefused).changed("")
			f.cleanup(on("host:b")).want(drift.ExitRefused).changed("")
			f.declare(site("fixed"))
			f.apply(on("host:a")).want(drift.ExitOK)
			f.cleanup().want(drift.ExitOK).changed("b")
		},
		"unless it is unreachable": func(f *fleet) {
			fail(f)
			f.hosts["a"].down = true
			f.cleanup().want(drift.ExitError, "1 host converged").changed("b")
		},
	})
}

func TestNothingIsSaidToStayAfterARejectedChange(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.declare(site(changetest.Broken))
		a := f.hosts["a"]
		a.script = func(r *remote.Request) *remote.Reply {
			reply := a.handleItself(r)
			if reply.Ledger.Failed != nil {
				reply.Ledger.Failed.Unchanged = true
			}
			return reply
		}
		f.apply().want(drift.ExitError).lacks("the changes of apply")
	})
}
