package controller_test

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/ssh/controller"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
)

var (
	file, site = changetest.File, changetest.Site
	lockout    = file(changetest.AccessConfig, changetest.Broken)
	stricter   = file(changetest.AccessConfig, "stricter")
)

// rollout returns the ID that the output names last.
func (e ending) rollout() string {
	e.t.Helper()
	all := regexp.MustCompile(`rollout (\w{26})`).FindAllStringSubmatch(e.output, -1)
	if len(all) == 0 {
		e.t.Fatalf("no rollout is named:\n%s", e.output)
	}
	return all[len(all)-1][1]
}

// records returns the file with the records of a host.
func (f *fleet) records(host string) string {
	return filepath.Join(f.hosts[host].StateDir, "failed-rollouts.json")
}

func runAll(t *testing.T, cases map[string]func(*fleet), hosts ...string) {
	for _, name := range fewerIfShort(t, slices.Sorted(maps.Keys(cases))) {
		t.Run(name, func(t *testing.T) { withFleet(t, cases[name], hosts...) })
	}
}

func TestAFailedHostGoesFirst(t *testing.T) {
	// failOnB makes b fail, although a is the canary of later rollouts.
	failOnB := func(f *fleet, resources ...string) {
		f.declare(resources...)
		f.makeCanary("b")
		f.apply().want(drift.ExitError, "a and c were not started").changed("b")
		f.makeCanary("a")
	}
	runAll(t, map[string]func(*fleet){
		"a repeat fails on the same host, whatever the limit": func(f *fleet) {
			failOnB(f, site(changetest.Broken))
			f.apply(tolerant).want(drift.ExitError, "✗ b").changed("b")
			f.handOver()
			f.apply(tolerant).want(drift.ExitError).changed("b")
		},
		"a fix is proved there, and then the usual order returns": func(f *fleet) {
			failOnB(f, site(changetest.Broken))
			f.declare(site("fixed"))
			f.apply().want(drift.ExitOK).changed("b a c")
			f.declare(site("later"))
			f.handOver()
			f.apply(on("host:c")).want(drift.ExitOK)
			f.apply().want(drift.ExitOK).changed("a b")
		},
		"a fix in another resource needs no flag": func(f *fleet) {
			failOnB(f, file(changetest.AppKey, changetest.Broken), site("new"))
			f.declare(file(changetest.AppKey, "fixed"), site("new"))
			f.apply().want(drift.ExitOK).changed("b a c")
		},
		"an undone lock-out is tried there again": func(f *fleet) {
			failOnB(f, lockout)
			f.apply().want(drift.ExitError, "undone through the first connection, and a new login works").changed("b").lacks("To undo")
			f.check("host:b").want(drift.ExitDrift, "was undone or repaired: a new login failed")
			f.relay("status", "host:b").want(drift.ExitOK, "a new login failed")
			f.apply(on("host:a")).want(drift.ExitRefused, "b must pass first, but it is not selected").lacks("converged")
			f.declare(stricter)
			f.apply(on("host:b")).want(drift.ExitOK)
			f.check("host:b").want(drift.ExitOK).lacks("earlier attempt")
			f.handOver()
			f.apply().want(drift.ExitOK).changed("a c")
		},
		"a plan for a part of it does not mention an undone failure": func(f *fleet) {
			failOnB(f, file(motd, "new"), lockout)
			f.declare(file(motd, "other"))
			f.check("host:b").want(drift.ExitDrift).lacks("earlier attempt")
		},
		"nor does a plan after another change, but the host still goes first": func(f *fleet) {
			failOnB(f, lockout)
			f.declare(file(motd, "new"))
			f.apply().want(drift.ExitOK).lacks("earlier attempt")
			f.declare(file(motd, "new"), stricter)
			f.check("host:b").want(drift.ExitDrift).lacks("earlier attempt")
			f.apply().want(drift.ExitOK).changed("b a c")
		},
		"another change that passes there proves nothing": func(f *fleet) {
			failOnB(f, file(motd, "new"), lockout)
			f.apply(on("host:b"), only("file:"+motd)).want(drift.ExitOK)
			f.apply().want(drift.ExitError).changed("b")
		},
		"a change whose cause is gone needs no flag": func(f *fleet) {
			f.at = func(_ *fakeHost, point string) error { return map[string]error{"before an action": errInjected}[point] }
			failOnB(f, file(motd, "new"))
			f.at = nil
			f.relay("status", "host:b").want(drift.ExitOK, errInjected.Error())
			f.apply().want(drift.ExitOK).changed("b a c")
		},
	}, "a", "b", "c")
}

func TestARefusalNeedsAHostThatCannotGiveTheProof(t *testing.T) {
	// failLate fails the service of a during the soak, and leaves the host without drift.
	late := file(changetest.AppConfig, leaky)
	failLate := func(f *fleet) {
		f.declare(late)
		f.apply(soak(time.Minute)).want(drift.ExitError, "after the soak: app.service has failed", "b was not started")
	}
	runAll(t, map[string]func(*fleet){
		"it is still broken with nothing to apply": func(f *fleet) {
			failLate(f)
			f.check("host:a").want(drift.ExitError, "app.service has failed", "gyrum ssh undo a --rollout")
			f.apply().want(drift.ExitRefused, "still broken and has nothing to apply").changed("")
			f.declare(late, file(motd, "new"))
			f.apply().want(drift.ExitError, "has not recovered", "b was not started").changed("a")
			f.must(f.hosts["a"].Units.Set(changetest.App, true))
			f.apply(on("host:a")).want(drift.ExitOK)
			f.apply(on("host:b")).want(drift.ExitRefused, "a must pass first")
		},
		"it is unreachable, which blocks no other change": func(f *fleet) {
			failLate(f)
			f.hosts["a"].down = true
			f.apply().want(drift.ExitRefused, "cannot be reached", "--retry-failed")
			f.relay("status", "host:a").want(drift.ExitError, "failed on a")
			f.handOver()
			f.apply().want(drift.ExitRefused, "failed on a")
			f.declare(file(motd, "new"))
			f.apply().want(drift.ExitError, "1 host converged. a was left out because of errors").changed("b")
		},
		"it was selected alone": func(f *fleet) {
			f.declare(site(changetest.Broken))
			f.apply(on("host:a")).want(drift.ExitError, "b is not selected, and only gets the record").changed("a")
			author := f.home
			f.handOver()
			f.apply(on("host:b")).want(drift.ExitRefused, "a must pass first, but it is not selected")
			f.hosts["a"].down = true
			f.apply().want(drift.ExitRefused, "a must pass first, but it cannot be reached")
			f.hosts["a"].down = false
			f.home = author
			f.declare(site("fixed"))
			f.apply(on("host:a")).want(drift.ExitOK)
			f.handOver()
			f.apply(on("host:b")).want(drift.ExitOK).changed("b").lacks("not selected")
		},
		"it was selected alone, and has left the network": func(f *fleet) {
			f.declare(file(motd, "new"))
			f.once("a", "after apply", func() { f.hosts["a"].down = true })
			f.apply(on("host:a")).want(drift.ExitError).changed("a")
			author := f.home
			f.handOver()
			f.apply().want(drift.ExitRefused, "a must pass first, but it cannot be reached")
			f.hosts["a"].down = false
			f.home = author
			f.apply(on("host:a")).want(drift.ExitOK)
			f.apply(on("host:b")).want(drift.ExitOK).changed("b")
		},
		"it is paused": func(f *fleet) {
			failLate(f)
			f.send("host:a", change.Request{Kind: change.Pause, PauseFor: time.Hour, Reason: "lunch"}).want(drift.ExitOK)
			f.declare(site("fixed"))
			f.apply().want(drift.ExitRefused, "a must pass first, but it is blocked", "lunch").changed("")
			f.send("host:a", change.Request{Kind: change.Pause, EndPause: true}).want(drift.ExitOK)
			f.apply().want(drift.ExitOK).changed("a b")
		},
		"it has left the catalog": func(f *fleet) {
			failLate(f)
			f.must(os.Remove(filepath.Join(f.catalog, "hosts/a.yaml")))
			f.apply().want(drift.ExitOK).changed("b")
		},
		"the flag overrules it, and is needed once": func(f *fleet) {
			failLate(f)
			f.apply(on("host:b"), retryFailed).want(drift.ExitOK, "warning: rollout")
			f.hosts["b"].FS.AddFile(changetest.AppConfig, "edited", 0o644)
			f.handOver()
			f.apply(on("host:b")).want(drift.ExitOK).changed("b")
			f.check("host:a").want(drift.ExitError, "app.service has failed")
		},
		"a lock-out that stays is known to the other hosts": func(f *fleet) {
			f.settings = "undo_on: never"
			f.declare(file(motd, "new"))
			f.apply().want(drift.ExitOK)
			f.declare(lockout)
			f.apply().want(drift.ExitError, "a new login failed", "the changes stay", "b was not started")
			f.handOver()
			f.apply().want(drift.ExitRefused, "failed on a")
			f.undo("last").want(drift.ExitError, "may have changed only a")
			f.hosts["a"].FS.AddFile(changetest.AccessConfig, "repaired", 0o644)
			f.declare(file(changetest.AccessConfig, "repaired"))
			f.handOver()
			f.apply().want(drift.ExitOK).changed("b")
		},
		"a lock-out at the next boot outlasts other changes": func(f *fleet) {
			f.settings = "undo_on: never"
			closed := file(changetest.BootFirewall, changetest.Broken)
			f.declare(closed)
			f.apply().want(drift.ExitError, "at the latest after a reboot").changed("a")
			f.declare(closed, file(motd, "new"))
			f.apply().want(drift.ExitError, "has not recovered").changed("a")
			f.apply().want(drift.ExitRefused, "still broken")
			f.declare(file(changetest.BootFirewall, "fixed"))
			f.apply().want(drift.ExitOK).changed("a b")
			f.check("").want(drift.ExitOK)
		},
		"release 0.5.0 has recorded the failure": func(f *fleet) {
			stored := `{"format":1,"failures":[{"rollout":"01KBCD","host":"a","at":"2000-01-01T00:00:00Z","why":"that host has the details",
				"changes":{"file:/etc/motd":["sha256:0"]}}]}`
			f.must(os.WriteFile(f.records("b"), []byte(stored), 0o600))
			f.declare(file(motd, "new"))
			f.makeCanary("b")
			f.apply(on("host:b")).want(drift.ExitRefused, "rollout 01KBCD failed on a")
			f.apply().want(drift.ExitOK).changed("a b")
		},
	})
}

func TestARepeatFinishesARollout(t *testing.T) {
	abandon := func(f *fleet, resources string, flags ...flag) {
		f.declare(resources)
		f.once("a", "before confirm", f.killController)
		f.apply(flags...).changed("a")
	}
	crash := func(f *fleet, content string) {
		f.declare(site(content))
		f.once("a", "after an action", f.hosts["a"].kill)
		f.apply(soak(time.Minute)).want(drift.ExitError).changed("a")
	}
	interruptSoak := func(f *fleet, content string) {
		f.declare(site(content))
		f.once("a", "after confirm", func() { time.AfterFunc(time.Second, f.killController) })
		f.apply(soak(time.Hour)).changed("a")
	}
	runAll(t, map[string]func(*fleet){
		"it confirms the first host": func(f *fleet) {
			abandon(f, stricter)
			f.check("host:a").want(drift.ExitError, "awaiting confirmation", "gyrum ssh apply a confirms it")
			f.apply(on("host:b")).want(drift.ExitRefused, "no new login has confirmed it")
			f.handOver()
			f.apply().want(drift.ExitOK, "confirming rollout").changed("b")
			wait(time.Hour)
			f.wantContents(changetest.AccessConfig, "stricter", "stricter")
		},
		"it waits for a change that is still running": func(f *fleet) {
			f.declare(stricter)
			f.once("a", "after an action", func() {
				f.apply().want(drift.ExitRefused, "a must pass first, but it is busy").changed("")
				f.apply(on("host:a")).want(drift.ExitLocked, "has been running")
			})
			f.apply()
		},
		"it does not confirm a lock-out at the next boot": func(f *fleet) {
			f.declare(file(changetest.BootFirewall, changetest.Broken))
			f.once("a", "after apply", f.killController)
			f.apply()
			f.apply().want(drift.ExitError, "at the latest after a reboot", "was undone").changed("")
			f.wantContents(changetest.BootFirewall, changetest.Working, changetest.Working)
		},
		"it leaves a failed apply to the timer of --confirm-within": func(f *fleet) {
			f.declare(site(changetest.Broken))
			f.apply(within(time.Minute)).want(drift.ExitError, "not confirmed: the host undoes this apply after 1m0s")
			f.apply().want(drift.ExitRefused, "is blocked")
			f.apply(on("host:a")).want(drift.ExitRefused, "a was left out because applies are blocked")
			wait(time.Hour)
			f.wantContents(changetest.AppConfig, changetest.Working, changetest.Working)
		},
		"a person can confirm or reject instead": func(f *fleet) {
			abandon(f, stricter)
			f.send("host:a", change.Request{Kind: change.Confirm, Reject: true}).want(drift.ExitOK)
			f.wantContents(changetest.AccessConfig, changetest.Working, changetest.Working)
			abandon(f, stricter)
			f.send("host:a", change.Request{Kind: change.Confirm}).want(drift.ExitOK)
			f.apply().want(drift.ExitOK).changed("b").lacks("confirming")
		},
		"a confirmation that comes too late fails the host": func(f *fleet) {
			f.declare(stricter)
			f.once("a", "before confirm", func() { wait(time.Hour) })
			f.apply().want(drift.ExitError, "came too late").changed("a")
			f.apply().want(drift.ExitOK).changed("a b")
		},
		"it waits for the rest of a soak": func(f *fleet) {
			began := time.Now()
			interruptSoak(f, "new")
			f.check("host:a").want(drift.ExitOK, "has not passed its soak on a")
			f.handOver()
			f.declare(site("new"), file(motd, "drift that the soak must not count"))
			f.apply().want(drift.ExitOK, "waiting 59m59s for the soak").changed("a b")
			if took := time.Since(began); took != time.Hour {
				f.t.Errorf("the soak has lasted %s", took)
			}
		},
		"a soak without a verdict has not passed": func(f *fleet) {
			interruptSoak(f, "new")
			f.once("a", "before record", func() { f.hosts["a"].down = true })
			f.apply().want(drift.ExitError, "after the soak: unreachable").changed("")
			f.apply().want(drift.ExitRefused, "has not passed its soak on a")
		},
		"a soak fails while nobody watches": func(f *fleet) {
			interruptSoak(f, leaky)
			f.apply().want(drift.ExitError, "after the soak: app.service has failed").changed("")
		},
		"a host that has crashed with the change still has its soak": func(f *fleet) {
			crash(f, leaky)
			f.apply(soak(time.Minute)).want(drift.ExitError, "after the soak: app.service has failed").changed("a")
			f.apply(soak(time.Minute)).want(drift.ExitError).changed("a")
		},
		"the others follow when it has passed that soak": func(f *fleet) {
			crash(f, "new")
			f.apply(soak(time.Minute)).want(drift.ExitOK).changed("a b")
			f.apply(soak(time.Minute)).want(drift.ExitOK).changed("")
		},
		"a new version replaces a soak": func(f *fleet) {
			interruptSoak(f, leaky)
			f.declare(site("fixed"))
			f.apply().want(drift.ExitOK).changed("a b").lacks("waiting")
		},
	})
}

func TestAnUndoCoversWhatAnEarlierRunHasLeftUnloaded(t *testing.T) {
	changetest.NeedRoot(t)
	network := func(f *fleet, content string) { edit{file: networkSource, content: content}.begin(f) }
	crash := func(f *fleet) {
		f.once("a", "after an action", f.hosts["a"].kill)
		f.apply().want(drift.ExitError).changed("a")
	}
	wantReopened := func(f *fleet, content string) {
		f.apply().want(drift.ExitError).changed("a")
		wait(time.Hour)
		f.wantContents(networkSource, content, content)
		f.wantContents(changetest.NetworkConfig, content, content)
	}
	runAll(t, map[string]func(*fleet){
		"the repeat runs only the command": func(f *fleet) {
			network(f, changetest.Broken)
			crash(f)
			wantReopened(f, changetest.Working)
		},
		"the repeat has another mistake": func(f *fleet) {
			network(f, changetest.Broken)
			crash(f)
			network(f, changetest.Broken+" too")
			wantReopened(f, changetest.Working)
		},
		"a run that has loaded its file stays": func(f *fleet) {
			network(f, "new")
			crash(f)
			f.apply().want(drift.ExitOK)
			network(f, changetest.Broken)
			wantReopened(f, "new")
		},
		"the file is a secret": func(f *fleet) {
			declareKey := func(key string) {
				for _, h := range f.hosts {
					h.FS.Add("/etc/secret", fsys.Info{Kind: fsys.KindFile, Mode: 0o600, UID: uint32(os.Geteuid())}, key)
				}
				f.declare(`- {type: file, path: ` + changetest.AppKey + `, mode: "0600", content: {secret_ref: "file:/etc/secret"}}` + "\n" +
					`- {type: systemd_unit, name: app.service, state: started, restart_on: ["file:` + changetest.AppKey + `"]}` + "\n")
			}
			declareKey("the first key")
			f.apply().want(drift.ExitOK)
			declareKey(changetest.Broken + " key")
			f.once("a", "after an action", f.hosts["a"].killProcess)
			f.apply().want(drift.ExitError).changed("a")
			f.apply(undoOn(change.OnOutage)).want(drift.ExitError, "and was undone").changed("a")
			f.wantContents(changetest.AppKey, "the first key", "the first key")
		},
		"the repeat only restarts a service": func(f *fleet) {
			f.declare(site("new"))
			f.apply().want(drift.ExitOK)
			f.declare(site(changetest.Broken))
			f.once("a", "after an action", f.hosts["a"].killProcess)
			f.apply().want(drift.ExitError).changed("a")
			f.apply(undoOn(change.OnOutage)).want(drift.ExitError, "and was undone").changed("a")
			f.wantContents(changetest.AppConfig, "new", "new")
		},
	})
}

func TestARepeatCanStillUndoWhatTheHostHasKept(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.hosts["a"].FS.AddFile("/srv/tree/sub/leaf", "kept", 0o644)
		f.declare("- {type: directory, path: /srv/tree, state: absent, force: true}\n", file(changetest.BootFirewall, changetest.Broken))
		f.once("a", "after apply", f.killController)
		f.apply()
		f.wantContents("/srv/tree/sub/leaf", "", "")
		f.apply().want(drift.ExitError, "the change was undone")
		f.wantContents("/srv/tree/sub/leaf", "kept", "")
	})
}

func TestAHostJudgesItsSoak(t *testing.T) {
	during := func(f *fleet, after time.Duration, do func(a *fakeHost)) {
		f.declare(site("new"), file(motd, "new"))
		time.AfterFunc(after, func() { do(f.hosts["a"]) })
	}
	edit := func(a *fakeHost) { a.FS.AddFile(motd, "edited", 0o644) }
	runAll(t, map[string]func(*fleet){
		"new drift fails it": func(f *fleet) {
			during(f, time.Second, edit)
			f.apply(soak(time.Minute)).want(drift.ExitError, "after the soak: file:/etc/motd is not as declared").changed("a")
		},
		"the first host is judged after each wave": func(f *fleet) {
			during(f, 90*time.Second, (*fakeHost).crashApp)
			f.apply(soak(time.Minute), undoOnFailure).want(drift.ExitError, "app.service has failed", "was undone").changed("a b")
			f.wantContents(motd, "", "new")
		},
		"a login that fails by then is undone": func(f *fleet) {
			during(f, time.Second, func(a *fakeHost) { a.FS.AddFile(changetest.AccessConfig, changetest.Broken, 0o644) })
			f.apply(soak(time.Minute)).want(drift.ExitError, "after the soak: a new login failed", "the change was undone").changed("a")
			f.wantContents(motd, "", "")
		},
	})
}

func TestAnUndoTakesBackOneRollout(t *testing.T) {
	runAll(t, map[string]func(*fleet){
		"on the hosts that it has changed": func(f *fleet) {
			f.declare(file(motd, "first"))
			first := f.apply().want(drift.ExitOK).rollout()
			f.declare(file(motd, "first"), site(changetest.Broken))
			advised := f.apply().want(drift.ExitError, "To undo: gyrum ssh undo a --rollout").rollout()
			f.handOver()
			f.undo("last").want(drift.ExitOK, "1 host converged", "not changed by").lacks("To reverse")
			f.wantContents(changetest.AppConfig, changetest.Working, changetest.Working)
			repeat := f.undo("last").want(drift.ExitOK, "already undone")
			undo := regexp.MustCompile(`undone by (\w{26})`).FindStringSubmatch(repeat.output)[1]
			f.undo(advised).want(drift.ExitOK, "already undone")
			f.wantContents(motd, "first", "first")

			f.undo(undo).changed("a")
			f.wantContents(changetest.AppConfig, changetest.Broken, changetest.Working)
			f.undo(first).want(drift.ExitOK, "2 hosts converged")
			f.wantContents(motd, "", "")
		},
		"a repeat finishes it": func(f *fleet) {
			f.declare(file(motd, "first"))
			f.undo("last").want(drift.ExitError, "no apply has changed anything")
			f.apply().want(drift.ExitOK)
			f.declare(file(motd, "second"))
			f.apply().want(drift.ExitOK)
			f.once("a", "after an action", func() { f.cancel() })
			f.undo("last").want(drift.ExitError, "still running on a").lacks("failed")
			f.undo("last").want(drift.ExitOK).changed("b")
			f.wantContents(motd, "first", "first")
		},
	})
}

func TestACleanupFollowsTheSameOrder(t *testing.T) {
	changetest.NeedRoot(t)
	withFleet(t, func(f *fleet) {
		dir := f.t.TempDir() // a cleanup examines files on the disk
		for _, name := range f.names {
			f.declare(file(filepath.Join(dir, name), "new"))
			f.apply(on("host:" + name)).want(drift.ExitOK)
		}
		f.declare(file(motd, "new"), site(changetest.Broken))
		f.apply(on("host:b")).want(drift.ExitError)
		f.cleanup(func(o *options) { o.DryRun = true }).want(drift.ExitDrift).changed("")
		f.cleanup(on("host:b")).want(drift.ExitOK, "has not recovered").changed("b")
		f.cleanup(retryFailed).want(drift.ExitOK).changed("a")
		if left, err := os.ReadDir(dir); len(left) > 0 || err != nil {
			f.t.Errorf("the cleanup has left %v, %v", left, err)
		}
	})
}

func TestARejectedChangeIsNotUndoneButCleanedUpHostByHost(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.declare(file(motd, "new"))
		f.hosts["a"].script = func(r *remote.Request) *remote.Reply {
			if r.Ledger.Attempt == nil {
				reply := f.hosts["a"].handleItself(r)
				reply.Dropped = []string{"file /etc/old"}
				return reply
			}
			failure := r.Ledger.Attempt.Unfinished("duplicate default server")
			failure.Unchanged = true
			return &remote.Reply{Exit: drift.ExitError, Run: "01KBCD", Ledger: ledger.Answer{Failed: &failure, Failures: ledger.Failures{failure}}}
		}
		f.apply().want(drift.ExitError, "gyrum ssh cleanup a && gyrum ssh apply a").lacks("undo")
		f.apply(on("host:b")).want(drift.ExitRefused, "is not selected").lacks("undo")
	})
}

func TestAPausedHostIsNoCanary(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.declare(file(motd, "new"))
		f.send("host:a", change.Request{Kind: change.Pause, PauseFor: time.Hour, Reason: "lunch"}).want(drift.ExitOK)
		f.apply().want(drift.ExitRefused, "2 hosts converged. a was left out because applies are blocked")
		f.wantContents(motd, "", "new", "new")
	}, "a", "b", "c")
}

// The two plain hosts share a plan. Each of the others has a plan of its own.
func TestAConditionalResourceHasACanary(t *testing.T) {
	const conditional = "when: {host:name: {not: [plain-1, plain-2]}}"
	for _, path := range []string{"/etc/tls.conf", "/etc/tls-${host:name}.conf"} {
		withFleet(t, func(f *fleet) {
			f.declare(file(motd, "new"),
				`- {type: file, path: "`+path+`", content: "${host:name}", `+conditional+"}\n")
			f.makeCanary("")

			var starts []time.Time
			f.starting = func() { starts = append(starts, time.Now()) }
			ended := f.apply(soak(time.Minute)).want(drift.ExitOK)

			var withTLS []time.Time
			for i, name := range f.started {
				if strings.HasPrefix(name, "tls") {
					withTLS = append(withTLS, starts[i])
				}
			}
			if len(withTLS) != 3 || withTLS[1].Sub(withTLS[0]) < time.Minute {
				f.t.Fatalf("two hosts have got %s before one had passed:\n%s", path, ended.output)
			}
		}, "plain-1", "plain-2", "tls-1", "tls-2", "tls-3")
	}
}

func TestOnlyAConfirmedPlanIsRolledOut(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.declare(file(motd, "new"))
		unconfirmed := func(o *options) { o.AutoConfirm = false }
		f.apply(unconfirmed).want(drift.ExitRefused, "not confirmed").changed("")
		f.apply(unconfirmed, func(o *options) { o.ConfirmPlan = "sha256:0" }).want(drift.ExitRefused, "is not the one").changed("")
		f.run(func(c *controller.Controller) error {
			c.Ask = func(context.Context, string) (bool, error) {
				f.hosts["a"].FS.AddFile(motd, "edited while the question is open", 0o644)
				return true, nil
			}
			o := parse(change.Apply, []flag{unconfirmed})
			return c.Apply("", o.Request, o.Rollout)
		}).want(drift.ExitRefused, "Nothing has changed on a, and b was not started")
		f.apply(on("host:b")).want(drift.ExitOK)
	})
}

func TestFiltersSelectHosts(t *testing.T) {
	withFleet(t, func(f *fleet) {
		f.declare(file(motd, "new"))
		f.apply(on("-host:typo")).want(drift.ExitUsage, "excludes no host")
		f.apply(only("typo")).want(drift.ExitUsage, "is not a role")
		f.apply(on("role:site -label.rollout=first")).want(drift.ExitOK).changed("b")
		f.cleanup(on("state:drift")).want(drift.ExitUsage, "needs a check")
		f.apply(on("differs:file:" + motd)).want(drift.ExitOK).changed("a")
	})
}
