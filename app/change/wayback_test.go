package change_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/fsys"
)

const (
	prunes   = "prune: true\n"
	annsRule = "ann ALL=(ALL) NOPASSWD: ALL\n"
)

// kept keeps a role from being empty.
var kept = changetest.File(motd, "hello")

// onServer runs a test with newServer's machine.
func onServer(t *testing.T, sudoers string, test func(*bench)) {
	synctest.Test(t, func(t *testing.T) {
		test(&bench{Machine: newServer(t, changetest.Plugins(t), sudoers, ""), t: t})
	})
}

func lines(entries ...entry) (resources string) {
	for _, e := range entries {
		declared, _ := e.declare()
		resources += declared
	}
	return resources
}

// converge applies a catalog that must succeed.
func (b *bench) converge(settings string, resources ...string) result {
	b.t.Helper()
	b.declareWith(settings, append(resources, kept)...)
	return b.do(apply()).want(drift.ExitOK)
}

func (b *bench) wantFacts(present bool, subjects ...string) {
	b.t.Helper()
	facts := factsOf(b.Machine)
	for _, subject := range subjects {
		if (facts[subject] != "") != present {
			b.t.Fatalf("%s is %q", subject, facts[subject])
		}
	}
}

func (b *bench) open() *engine.Engine {
	b.t.Helper()
	e, err := engine.Open(b.Runner(b.catalog, terminal).Config)
	if err != nil {
		b.t.Fatal(err)
	}
	b.t.Cleanup(e.Close)
	return e
}

func (b *bench) leftovers() leftover.Report {
	b.t.Helper()
	left, err := b.open().Pruner().Leftovers(b.t.Context())
	if err != nil {
		b.t.Fatal(err)
	}
	return left
}

func TestTheLastAdministratorKeepsHerKey(t *testing.T) {
	for name, sudoers := range map[string]string{"a rule": annsRule, "an alias": "User_Alias A = ann\nA ALL=(ALL) ALL\n"} {
		t.Run(name, func(t *testing.T) {
			onServer(t, sudoers, func(b *bench) {
				b.converge(prunes, lines(entry{kind: "key", name: "old"}))
				b.converge(prunes)
				b.do(confirmed(change.Cleanup)).want(drift.ExitOK, "no administrator is known")
				b.wantFacts(true, annsKeys+" old0")
				if left := b.leftovers(); len(left.Access) != 1 {
					b.t.Errorf("the check warns of %+v", left.Access)
				}

				b.declareWith(prunes, kept, lines(entry{kind: "key", name: "new"}))
				q := apply()
				q.Selection.Skip = []string{"ssh_key:ann#new"}
				b.do(q).want(drift.ExitOK)
				b.wantFacts(true, annsKeys+" old0")
				b.do(apply()).want(drift.ExitOK)
				b.wantFacts(false, annsKeys+" old0")
			})
		})
	}
}

func TestPruningSparesHomesAndTheFilesOfUnitsThatStay(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.converge(prunes, "- {type: directory, path: /srv/carl}\n- {type: directory, path: /srv/other}\n", lines(entry{kind: "unit", name: "iptables"}))
		appendTo(b.Machine, "/etc/passwd", "carl:x:1002:1002::/srv/carl:/bin/sh\n")
		b.converge(prunes)
		b.wantFacts(true, "/srv/carl", "/etc/systemd/system/iptables.service", "iptables.service")
		b.wantFacts(false, "/srv/other")
	})
}

// pretendCreated applies a catalog without a resource that the model lacks, and adds a run that has created it to the journal.
func (b *bench) pretendCreated(id string, resources ...string) {
	b.declareWith(prunes, append(resources, kept)...)
	q := apply()
	q.Selection.Skip = []string{id}
	run := b.do(q).want(drift.ExitOK).run()
	r, _ := b.open().Resource(id)
	record := fmt.Sprintf(`{"kind":"start","start":{"host":"web-1"}}
{"kind":"plan","plan":{"items":[{"role":"site","resource":{"type":%q,"id":%q},"declared":%s,"observed":null}]}}
{"kind":"effect","effect":{"phase":"before","name":"write","target":%[2]q}}
{"kind":"effect","effect":{"phase":"after","name":"write","target":%[2]q}}
{"kind":"end","end":{"executed":1}}
`, r.Type, id, r.Declared)
	if err := os.WriteFile(filepath.Join(b.StateDir, "runs", run[:10]+strings.Repeat("Z", 16)+".jsonl"), []byte(record), 0o600); err != nil {
		b.t.Fatal(err)
	}
}

// removals returns the state that an apply would declare for each pruned resource.
func (b *bench) removals() map[string]string {
	states := map[string]string{}
	runner := b.Runner(b.catalog, terminal)
	runner.Ask = func(o *change.Outcome) (bool, error) {
		for _, r := range o.Engine.Target().Resources {
			if r.Pruned != "" {
				states[r.Pruned] = r.Text("state")
			}
		}
		return false, nil
	}
	b.doWith(runner, change.New(change.Apply)).want(drift.ExitRefused)
	return states
}

func TestPruningSparesMountPoints(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.pretendCreated("mount:/srv/data", "- {type: directory, path: /srv/data}\n- {type: directory, path: /srv/other}\n",
			"- {type: mount, path: /srv/data, device: tmpfs, fstype: tmpfs}\n")
		b.declareWith(prunes, kept)
		if got := b.removals(); !maps.Equal(got, map[string]string{"directory:/srv/other": "absent"}) {
			b.t.Errorf("the removals are %v", got)
		}
	})
}

func TestPruningStopsAProjectAndKeepsItsContainers(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.pretendCreated("compose:/srv/shop", "- {type: compose, path: /srv/shop}\n")
		b.declareWith(prunes, changetest.File(motd, "other"))
		if got := b.removals(); got["compose:/srv/shop"] != "stopped" {
			b.t.Errorf("the removals are %v", got)
		}
	})
}

func TestPruningSparesAFileWithASecret(t *testing.T) {
	changetest.NeedRoot(t)
	onServer(t, annsRule, func(b *bench) {
		b.setSecret("the only copy")
		b.converge(prunes, `- {type: file, path: /etc/app/tls.key, mode: "0600", content: {secret_ref: "file:/etc/secret"}}`+"\n")
		b.converge(prunes)
		b.wantContent("/etc/app/tls.key", "the only copy")
	})
}

func (b *bench) setSecret(value string) {
	b.FS.Add("/etc/secret", fsys.Info{Kind: fsys.KindFile, Mode: 0o600, UID: uint32(os.Geteuid())}, value)
}

func TestALateOutageUndoesOnlyTheNewestRun(t *testing.T) {
	onMachine(t, func(b *bench) {
		q := change.New(change.Recover)
		q.Run = b.converge(onOutage, changetest.Site("first")).run()
		q.Harm = []verdict.Finding{{Kind: verdict.Failed, Subject: changetest.App, Resource: "systemd_unit:" + changetest.App}}
		b.converge(onOutage, changetest.Site("second"))
		b.crash()
		b.do(q).want(drift.ExitOK)
		b.wantContent(changetest.AppConfig, "second")
	})
}

func TestNothingChangesWithoutTheCopyForItsUndo(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.converge("")
		contents := filepath.Join(b.StateDir, "contents")
		if err := errors.Join(os.RemoveAll(contents), os.WriteFile(contents, nil, 0o600)); err != nil {
			b.t.Fatal(err)
		}
		b.declareWith(onOutage, changetest.Site("new"))
		b.do(apply()).want(drift.ExitError, "cannot keep the old content")
		b.wantContent(changetest.AppConfig, changetest.Working)
	})
}

func TestAFailedApplyPutsBackWhatHadToGoFirst(t *testing.T) {
	changetest.NeedRoot(t)
	onServer(t, annsRule, func(b *bench) {
		appendTo(b.Machine, annsKeys, publicKey("own")+"\n")
		b.converge(prunes, lines(entry{kind: "unit", name: "old"}, entry{kind: "site", name: "old"}, entry{kind: "guest", name: "old"}))
		before := factsOf(b.Machine)
		b.declareWith(prunes, kept, lines(entry{kind: "unit", name: "new", hasTypo: true}))
		failed := b.do(apply()).want(drift.ExitError, "is back: systemd_unit:old.service", "is back: file:/etc/nginx/conf.d/old.conf")
		if got := differences(before, factsOf(b.Machine)); !slices.Equal(got, []string{"/etc/systemd/system/new.service", bobsKeys + " old0"}) {
			b.t.Fatalf("%v differ:\n%s", got, failed.text)
		}
		if undone := b.do(undoOf("last")).want(drift.ExitOK); undone.Undoes.RunID != failed.run() || strings.Contains(undone.text, "changed again") {
			b.t.Errorf("it has undone run %s:\n%s", undone.Undoes.RunID, undone.text)
		}
		b.converge(prunes, lines(entry{kind: "unit", name: "new"}))
		b.wantFacts(false, "old.service", "/srv/old", changetest.Sites+"/old.conf", bobsKeys+" old0")
	})
}

func TestRevokedAccessDoesNotComeBackAfterAFailure(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		const users = "/etc/nginx/htpasswd"
		b.converge(prunes, changetest.File(users, "bob:x\n"))
		b.declareWith(prunes, kept, lines(entry{kind: "unit", name: "new", hasTypo: true}))
		b.do(apply()).want(drift.ExitError, "they govern access: file "+users)
		b.wantFacts(false, users)
	})
}

func TestASecondRejectedSiteIsTakenBackToo(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.declare(changetest.File(changetest.Sites+"/a.conf", "listen 1;\nbroken"), lines(entry{kind: "account", name: "carl"}),
			changetest.File(changetest.Sites+"/b.conf", "listen 2;\nbroken"))
		r := b.do(apply()).want(drift.ExitError)
		if why := b.NginxError(); why != "" || strings.Count(r.text, "would not start") != 1 {
			b.t.Errorf("nginx says %q:\n%s", why, r.text)
		}
	})
}

func TestTheUndoOfARefusedApplyNamesTheChangeBeforeIt(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		good := b.converge("", lines(entry{kind: "site", name: "red", port: 8001}))
		b.declare(kept, lines(entry{kind: "site", name: "red", port: 8001, hasTypo: true}))
		b.do(apply()).want(drift.ExitError)
		b.do(apply()).want(drift.ExitError)
		b.do(undoOf("last")).want(drift.ExitOK, "changed nothing; to undo the change before it, run gyrum undo "+good.run())
		b.wantFacts(true, changetest.Sites+"/red.conf")
	})
}

func TestAnUndoThatLeavesAFileDoesNotBreakItsService(t *testing.T) {
	changetest.NeedRoot(t)
	onServer(t, annsRule, func(b *bench) {
		const plain = changetest.Sites + "/plain.conf"
		secret := "- {type: file, path: " + changetest.Sites + `/secret.conf, mode: "0600", content: {secret_ref: "file:/etc/secret"}}` + "\n"
		b.setSecret("listen 1;\n")
		b.converge("", secret, changetest.File(plain, "listen 2;\n"))
		b.setSecret("listen 2;\n")
		b.converge("", secret, changetest.File(plain, "listen 3;\n"))
		b.dropSealedCopies()
		b.do(undoOf("last")).want(drift.ExitError, "would not start")
		b.wantContent(plain, "listen 3;\n")
	})
}

func TestARevokedKeyConflictsWithTheFileThatHasIt(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		file := func(key string) string {
			return fmt.Sprintf("- {type: file, path: %s, owner: bob, mode: '0600', content: %q}\n", bobsKeys, publicKey(key)+"\n")
		}
		revoked := fmt.Sprintf("- {type: ssh_key, user: bob, name: old, state: absent, key: %q}\n", publicKey("old"))
		b.converge("", file("old"))
		b.declare(kept, file("old"), revoked)
		b.do(apply()).want(drift.ExitError, "delete the key's line")
		b.converge("", file("new"))
		b.converge("", file("new"), revoked)
		b.wantContent(bobsKeys, publicKey("new")+"\n")
	})
}

func TestAUnitThatAnUndoHasOnlyEnabledIsPruned(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.declareWith(prunes, kept, lines(entry{kind: "unit", name: "app2", hasTypo: true}))
		b.do(apply()).want(drift.ExitError)
		b.converge(prunes)
		b.do(overruling("last")).want(drift.ExitOK)
		b.wantFacts(true, "app2.service")
		b.converge(prunes)
		b.wantFacts(false, "app2.service")
	})
}

func TestAKeyWhoseRevocationWasUndoneIsPruned(t *testing.T) {
	changetest.NeedRoot(t)
	onServer(t, annsRule, func(b *bench) {
		appendTo(b.Machine, annsKeys, publicKey("own")+"\n")
		key := lines(entry{kind: "guest", name: "red"})
		b.converge(prunes, key)
		b.converge(prunes, strings.Replace(key, "}", ", state: absent}", 1))
		b.do(undoOf("last")).want(drift.ExitOK)
		b.converge(prunes, lines(entry{kind: "guest", name: "red", version: 1}))
		b.wantFacts(false, bobsKeys+" red0")
	})
}

func TestAPrunedUnitReturnsIfItsSuccessorExitsBeforeTheEnd(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.converge(prunes, lines(entry{kind: "unit", name: "old"}))
		b.declareWith(prunes, kept, lines(entry{kind: "unit", name: "new"}))
		runner := b.Runner(b.catalog, terminal)
		runner.Observer = &changetest.Transcript{AfterAction: func(it drift.Item) {
			if it.Resource.ID == "systemd_unit:new.service" {
				_ = b.Units.Set("new.service", false) // stopping cannot fail
			}
		}}
		runner.Ask = func(*change.Outcome) (bool, error) { return true, nil }
		b.doWith(runner, change.New(change.Apply)).want(drift.ExitError, "new.service has not stayed up")
		if !b.Runs("old.service") {
			b.t.Error("the old service is down")
		}
	})
}

func TestTheFileOfAUnitStaysIfTheRunLeavesOutItsStop(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.converge(prunes, lines(entry{kind: "unit", name: "old"}))
		b.declareWith(prunes, kept)
		q := apply()
		q.Selection.Only = []string{"file"}
		b.do(q).want(drift.ExitOK)
		b.wantFacts(true, "/etc/systemd/system/old.service")
	})
}

func TestAFileWithLinesOfOthersStays(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		const file = "/etc/app/lines"
		line := func(key string) string {
			return fmt.Sprintf("- {type: line, path: %s, key: %s, line: %[2]s, create: '0644'}\n", file, key)
		}
		b.converge(prunes, line("one"))
		appendTo(b.Machine, file, "mine\n")
		b.converge(prunes, line("one"), line("two"))
		b.converge(prunes)
		b.wantContent(file, "mine\n")
	})
}

func TestOnlyTheCatalogThatLastDeclaredAThingRemovesIt(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		const first, second = prunes + "id: first\n", prunes + "id: second\n"
		key, file, moved := lines(entry{kind: "guest", name: "red"}), lines(entry{kind: "file", name: "red"}), lines(entry{kind: "file", name: "moved"})
		appendTo(b.Machine, annsKeys, publicKey("own")+"\n")
		b.converge(first, key, file, moved)
		for _, other := range []string{prunes, second} {
			b.converge(other, moved)
			if left := b.leftovers(); len(left.Dropped)+len(left.Access) > 0 {
				b.t.Errorf("%q is told about %+v", other, left)
			}
			b.do(confirmed(change.Cleanup)).want(drift.ExitOK, "there is nothing to clean up")
		}
		b.wantFacts(true, bobsKeys+" red0", "/etc/app/red.txt")

		b.converge(first)
		b.wantFacts(false, bobsKeys+" red0", "/etc/app/red.txt")
		b.wantFacts(true, "/etc/app/moved.txt")
		b.converge(second)
		b.wantFacts(false, "/etc/app/moved.txt")
	})
}

func TestAnEarlierVersionOfAProgramDoesNotReturnByItself(t *testing.T) {
	download := func(file, version string) string {
		return fmt.Sprintf("- {type: download, path: %s, url: 'https://example.com/%s', sha256: '%x', mode: '0755'}\n", file, version, sha256.Sum256([]byte(version)))
	}
	link := func(target string) string {
		return "- {type: symlink, path: /etc/app/current, target: " + target + "}\n"
	}
	const stays = "it would return to an earlier version of /etc/app/"
	for name, c := range map[string]struct{ settings, before, after, want string }{
		"in place":           {onOutage, download("/etc/app/bin", "v1"), download("/etc/app/bin", "v2"), stays + "bin"},
		"behind a link":      {onOutage, download("/etc/app/old", "v1") + link("old"), download("/etc/app/new", "v2") + link("new"), stays + "new"},
		"beside the old one": {onOutage, download("/etc/app/v1", "v1"), download("/etc/app/v2", "v2"), stays + "v2"},
		"another program":    {onOutage, "", download("/etc/app/tool", "v1"), "and was undone"},
		"any failure":        {"undo_on: failure", download("/etc/app/bin", "v1"), download("/etc/app/bin", "v2"), "and was undone"},
	} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(b *bench) {
				b.Downloads = map[string]string{"https://example.com/v1": "v1", "https://example.com/v2": "v2"}
				b.converge(c.settings, c.before)
				b.declareWith(c.settings, kept, c.after, brokenSite)
				b.do(apply()).want(drift.ExitError, c.want)
				if b.Runs(changetest.App) == strings.HasPrefix(c.want, stays) {
					b.t.Errorf("the service runs: %t", b.Runs(changetest.App))
				}
			})
		})
	}
}

func TestAnUndoNamesTheAccessAndTheSecretsThatComeBack(t *testing.T) {
	changetest.NeedRoot(t)
	onServer(t, annsRule, func(b *bench) {
		env := func(level string) string {
			return `- {type: env, path: /etc/app/env, vars: {LEVEL: ` + level + `, TOKEN: {secret_ref: "file:/etc/secret"}}}` + "\n"
		}
		appendTo(b.Machine, annsKeys, publicKey("own")+"\n")
		b.setSecret("the leaked token")
		b.converge(prunes, env("low"), lines(entry{kind: "guest", name: "laptop"}))
		b.declareWith(prunes, kept, env("high"), lines(entry{kind: "guest", name: "laptop"}))
		b.do(applyWithin(time.Hour)).want(drift.ExitOK) // the host keeps a secret only until the confirmation
		if plan := b.do(change.Request{Kind: change.Undo, Run: "last"}).want(drift.ExitRefused); strings.Contains(plan.text, "the undo restores") {
			b.t.Errorf("the secret is the same:\n%s", plan.text)
		}

		b.do(confirm("")).want(drift.ExitOK)
		b.setSecret("the new token")
		b.declareWith(prunes, kept, env("high"))
		b.do(applyWithin(time.Hour)).want(drift.ExitOK)
		const key, secret = " the access that may have been revoked through file " + bobsKeys + " (SSH key laptop0)", " the earlier secret in /etc/app/env"
		b.do(change.Request{Kind: change.Undo, Run: "last"}).want(drift.ExitRefused, "the undo restores"+key, "the undo restores"+secret)
		b.do(undoOf("last")).want(drift.ExitOK, "has restored"+key, "has restored"+secret)
	})
}

func TestARestartIsWatchedLongerWhereAnOutageIsUndone(t *testing.T) {
	for settings, code := range map[string]int{"undo_on: lockout": drift.ExitOK, onOutage: drift.ExitError} {
		onMachine(t, func(b *bench) {
			const looksInFourSeconds = 7
			looks := 0
			b.Units.Slept = func() {
				if looks++; looks == looksInFourSeconds {
					b.crash()
				}
			}
			b.declareWith(settings, changetest.File(motd, "new"), changetest.Site("new"))
			b.do(apply()).want(code)
			b.wantUndone(code == drift.ExitError)
		})
	}
}

func TestThePlanOfARemovalNamesWhatRefersToIt(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.converge(prunes, lines(entry{kind: "unit", name: "db"}), changetest.File("/srv/nightly", "#!/bin/sh"), changetest.File("/srv/night", ""),
			changetest.File("/etc/systemd/system/hand.service", "[Service]\nExecStart=/usr/sbin/daemon\n"))
		b.FS.AddLink("/etc/systemd/system/multi-user.target.wants/hand.service", "/etc/systemd/system/hand.service", 0)
		b.FS.AddFile("/etc/systemd/system/front.service", "[Unit]\nRequires=db.service\n[Service]\nExecStart=/usr/sbin/daemon\n", 0o644)
		b.FS.AddLink("/etc/systemd/system/multi-user.target.wants/front.service", "/etc/systemd/system/front.service", 0)
		b.FS.AddFile("/etc/cron.d/own", "# /srv/night\n@daily root cd / && /srv/nightly>/dev/null\n", 0o644)
		b.declareWith(prunes, kept)
		var warnings []string
		for _, it := range b.do(change.New(change.Apply)).want(drift.ExitRefused).Plan.Items {
			for _, w := range it.Warnings {
				needed, _, _ := strings.Cut(w.Text, ";")
				warnings = append(warnings, it.Resource.ID+": "+needed)
			}
		}
		want := []string{"systemd_unit:db.service: it is needed by front.service (Requires=db.service)",
			"file:/etc/systemd/system/hand.service: it is needed by hand.service (this is its unit file)",
			"file:/srv/nightly: it is needed by /etc/cron.d/own (a job uses /srv/nightly)"}
		if !slices.Equal(warnings, want) {
			b.t.Errorf("the warnings are %q", warnings)
		}
	})
}
