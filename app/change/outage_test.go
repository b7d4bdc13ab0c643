package change_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/fsys"
)

const (
	onOutage = "undo_on: outage\n"
	// keepsOutage leaves a service down for what a test does next.
	keepsOutage = "undo_on: lockout\n"
	keys        = "/root/.ssh/authorized_keys"
	annsKey     = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl"
	bobsKey     = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAfuCHKVTjquxvt6CM6tdG4SLp1Btn/nOeHHE5UOzRdf"
)

// brokenSite brings the service down, and failingFile only fails.
var (
	brokenSite  = changetest.Site(changetest.Broken)
	failingFile = changetest.File("/missing/directory/file", "new")
)

func (b *bench) wantUndone(want bool) {
	b.t.Helper()
	isUndone := b.Content(motd) == ""
	if isUndone != want {
		b.t.Fatalf("undone is %t, want %t", isUndone, want)
	}
	if want && !b.Runs(changetest.App) {
		b.t.Fatal("the service is down after the undo")
	}
}

func TestEachPolicyIncludesTheOneBefore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := changetest.Plugins(t)
		for _, c := range fewerIfShort(t, []struct {
			settings string
			flag     change.UndoOn
			oldFlag  bool
			// undoes is what the policy undoes besides lock-outs.
			undoes string
		}{
			{undoes: "outage"},
			{settings: "undo_on: never"},
			{settings: "strict: false", undoes: "outage"},
			{settings: "undo_on: lockout"},
			{settings: onOutage, undoes: "outage"},
			{settings: "undo_on: Outage", undoes: "outage"},
			{settings: "undo_on: failure", undoes: "outage, failure"},
			{flag: change.OnOutage, undoes: "outage"},
			{flag: change.OnFailure, undoes: "outage, failure"},
			{settings: "undo_on: failure", flag: change.OnOutage, undoes: "outage"},
			{settings: "undo_on: failure", flag: change.Never},
			{settings: "undo_on: lockout", oldFlag: true, undoes: "outage, failure"},
		}) {
			for harm, resources := range map[string]string{"outage": brokenSite, "failure": failingFile} {
				t.Logf("%+v, %s", c, harm)
				b := newBench(t, store)
				b.declareWith(c.settings, changetest.File(motd, "new"), resources)
				q := apply()
				q.UndoOn = c.flag
				q.UndoOnFailure = c.oldFlag
				b.do(q).want(drift.ExitError)
				b.wantUndone(strings.Contains(c.undoes, harm))
				b.wantSettled()
			}
		}
	})
}

func TestWhatKeepsAnOutageFromBeingUndone(t *testing.T) {
	changetest.NeedRoot(t)
	synctest.Test(t, func(t *testing.T) {
		store := changetest.Plugins(t)
		for _, c := range fewerIfShort(t, []struct{ resource, objection string }{
			{`{type: command, id: "command:migrate", run: migrate, run_on: ["file:/etc/motd"]}`, "it cannot restore command:migrate"},
			{`{type: package, name: db, version: "3"}`, "it would downgrade package db from 3 to 2"},
			{`{type: package, name: db, version: "1"}`, ""},
			{`{type: package, name: tool}`, ""},
			{`{type: package, name: db, state: absent, purge: true}`, "which were purged"},
			{`{type: ssh_key, name: k, user: root, key: "` + annsKey + `", state: absent}`, ""},
			{`{type: ssh_key, name: k, user: root, key: "` + bobsKey + `"}`, ""},
			{`{type: file, path: ` + keys + `, mode: "0600", content: "` + bobsKey + `\n"}`, "revoked through file " + keys},
			{`{type: file, path: /etc/app/htpasswd, content: "ann:x\n"}`, "revoked through file /etc/app/htpasswd"},
			{`{type: file, path: /etc/app/htpasswd, content: "# users\nbob:y\ncid:z\nann:x\n"}`, ""},
			{`{type: file, path: /etc/app/htpasswd, state: absent}`, "revoked through file /etc/app/htpasswd"},
			{`{type: file, path: /etc/app/shop.users, content: ""}`, "revoked through file /etc/app/shop.users"},
			{`{type: file, path: /etc/app/pg_hba.conf, content: "host all bob all reject\n"}`, "revoked through"},
			{`{type: file, path: /etc/app/pg_hba.conf, content: "host all bob all md5\n"}`, ""},
			{`{type: file, path: /etc/hosts.deny, content: "ALL: 192.0.2.9\n"}`, "revoked through file /etc/hosts.deny"},
			{`{type: membership, user: bob, group: admin, state: absent}`, "revoked through membership:"},
			{`{type: membership, user: root, group: admin}`, ""},
			{`{type: user, name: bob, shell: /usr/sbin/nologin}`, "revoked through user bob"},
			{`{type: user, name: root, comment: Admin}`, ""},
			{`{type: user, name: bob, state: absent}`, "does not recreate a removed user"},
		}) {
			t.Log(c.resource)
			b := newBench(t, store)
			b.Packages.Offer(hosttest.Package{Name: "db", Version: "1"}, hosttest.Package{Name: "db", Version: "2"},
				hosttest.Package{Name: "db", Version: "3"}, hosttest.Package{Name: "tool", Version: "1"})
			b.Packages.Set("db", "2")
			b.FS.AddFile(keys, annsKey+"\n", 0o600)
			b.FS.AddFile("/usr/sbin/nologin", "", 0o755)
			b.FS.AddFile("/etc/app/htpasswd", "ann:x\nbob:y\n", 0o644)
			b.FS.AddFile("/etc/app/shop.users", "bob:$apr1$salt$hash\n", 0o644)
			b.FS.AddFile("/etc/passwd", "root:x:0:0::/root:/bin/sh\nbob:x:1000:1000::/home/bob:/bin/sh\n", 0o644)
			b.FS.AddFile("/etc/shadow", "root:*:1::::::\nbob:*:1::::::\n", 0o600)
			b.FS.AddFile("/etc/group", "root:x:0:\nbob:x:1000:\nadmin:x:27:bob\n", 0o644)
			b.declareWith(onOutage, changetest.File(motd, "new"), "- "+c.resource+"\n", brokenSite)
			r := b.do(apply()).want(drift.ExitError, "the change has brought down "+changetest.App, c.objection)
			if c.objection != "" {
				r.want(drift.ExitError, "The undo is not automatic", "gyrum undo "+r.run())
			} else {
				r.want(drift.ExitError, "and was undone")
			}
			b.wantUndone(c.objection == "")
		}
	})
}

func TestWhichServicesCountAsAnOutage(t *testing.T) {
	const dropIn = "/etc/systemd/system/" + changetest.App + ".d/local.conf"
	synctest.Test(t, func(t *testing.T) {
		store := changetest.Plugins(t)
		for _, c := range []struct {
			about, resources string
			wasDown, crashes bool
			code             int
			undone           bool
		}{
			{about: "it was down before", resources: brokenSite, wasDown: true, code: drift.ExitError},
			{about: "the plan stops it", resources: changetest.File(changetest.AppConfig, changetest.Broken) +
				"- {type: systemd_unit, name: " + changetest.App + ", state: stopped}\n"},
			{about: "it crashes for another reason", crashes: true, code: drift.ExitError},
			{about: "it is undeclared, and reads a changed file", resources: changetest.File(changetest.AppConfig, changetest.Broken), crashes: true,
				code: drift.ExitError, undone: true},
		} {
			t.Log(c.about)
			b := newBench(t, store)
			b.FS.AddFile(dropIn, "[Service]\nEnvironmentFile="+changetest.AppConfig+"\n", 0o644)
			if err := b.Units.Set(changetest.App, !c.wasDown); err != nil {
				t.Fatal(err)
			}
			b.declareWith(onOutage, c.resources, changetest.File(motd, "new"))
			runner := b.Runner(b.catalog, terminal)
			runner.Observer = &changetest.Transcript{AfterAction: func(it drift.Item) {
				if c.crashes && it.Resource.ID == "file:"+motd && b.Content(motd) != "" {
					b.crash()
				}
			}}
			b.doWith(runner, apply()).want(c.code)
			b.wantUndone(c.undone)
			b.wantSettled()
		}
	})
}

// crash lets the service fail once.
func (b *bench) crash() {
	usual := b.Units.Exits
	defer func() { b.Units.Exits = usual }()
	b.Units.Exits = func(string) bool { return true }
	for _, up := range []bool{false, true} {
		if err := b.Units.Set(changetest.App, up); err != nil {
			b.t.Error(err)
		}
	}
}

// declareKey declares the service with a key that is a secret.
func (b *bench) declareKey(settings, key string, more ...string) {
	b.FS.Add("/etc/secret", fsys.Info{Kind: fsys.KindFile, Mode: 0o600, UID: uint32(os.Geteuid())}, key)
	b.declareWith(settings, fmt.Sprintf("- {type: file, path: %s, mode: \"0600\", content: {secret_ref: \"file:/etc/secret\"}}\n"+
		"- {type: systemd_unit, name: %s, state: started, restart_on: [\"file:%[1]s\"]}\n", changetest.AppKey, changetest.App), strings.Join(more, ""))
}

func TestAReplacedKeyIsKeptUntilTheVerdict(t *testing.T) {
	changetest.NeedRoot(t)
	onMachine(t, func(b *bench) {
		b.declareKey(onOutage, "the first key")
		b.do(apply()).want(drift.ExitOK)
		b.declareKey(onOutage, "the second key")
		b.do(apply()).want(drift.ExitOK)
		b.wantSettled()

		b.declareKey(onOutage, changetest.Broken+" key")
		b.do(apply()).want(drift.ExitError, "and was undone")
		b.wantContent(changetest.AppKey, "the second key")
		b.wantSettled()

		b.declareKey(keepsOutage, changetest.Broken+" key")
		b.do(apply()).want(drift.ExitError)
		b.wantSettled()
	})
}

func TestTheRecommendedUndoStillHasTheKeyAfterTheNewLogin(t *testing.T) {
	changetest.NeedRoot(t)
	onMachine(t, func(b *bench) {
		b.declareKey("", "the first key")
		b.do(apply()).want(drift.ExitOK)
		b.declareKey("", changetest.Broken+" key", changetest.File(changetest.AccessConfig, "stricter"))
		q := apply()
		q.UndoOn = change.OnOutage
		run := b.overSSH(q).want(drift.ExitError, "The undo is not automatic").Pending
		b.overSSH(confirm(run)).want(drift.ExitOK)
		wait(time.Hour)
		b.wantContent(changetest.AppKey, changetest.Broken+" key")

		b.do(undoOf(run)).want(drift.ExitOK)
		b.wantContent(changetest.AppKey, "the first key")
		b.wantSettled()
	})
}

func TestAnUndoRestoresWhatAnAuthorMayNotDeclare(t *testing.T) {
	onMachine(t, func(b *bench) {
		const literal = "password=${secret:db}"
		b.FS.AddFile(motd, literal, 0o644)
		b.declare(changetest.File(motd, "new"), brokenSite)
		b.do(apply()).want(drift.ExitError, "and was undone")
		b.wantContent(motd, literal)
	})
}

func TestTheUndoOfAnOutageStopsTheTimer(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.declareWith(onOutage, brokenSite)
		r := b.do(applyWithin(time.Minute)).want(drift.ExitError, "and was undone")
		if r.Pending != "" || !r.Outage.Undone {
			b.t.Errorf("pending is %q, and the outage %+v", r.Pending, r.Outage)
		}
		b.wantSettled()
	})
}

func TestAPersonIsAskedOnlyAboutThePlan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := changetest.Plugins(t)
		for _, c := range []struct {
			settings, resources string
			undone              bool
		}{
			{resources: brokenSite, undone: true},
			{resources: failingFile},
			{settings: "undo_on: never", resources: brokenSite},
		} {
			b := newBench(t, store)
			b.declareWith(c.settings, changetest.File(motd, "new"), c.resources)
			runner := b.Runner(b.catalog, terminal)
			questions := 0
			runner.Ask = func(*change.Outcome) (bool, error) {
				questions++
				return true, nil
			}
			b.doWith(runner, change.New(change.Apply)).want(drift.ExitError)
			if questions != 1 {
				t.Fatalf("%+v: %d questions", c, questions)
			}
			b.wantUndone(c.undone)
		}
	})
}

func TestAnOutageThatTheUndoDoesNotEndIsReported(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.FS.AddFile(changetest.AppKey, changetest.Broken, 0o644) // the service has not read it yet
		b.declareWith(onOutage, changetest.Site("new"))
		if r := b.do(apply()).want(drift.ExitError, "its undo has failed"); r.Outage.Undone {
			b.t.Error("the outage counts as undone")
		}
	})
}

func TestTheSettingDoesNotOverruleTheApproversOfARollout(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.declareWith("undo_on: failure", changetest.File(motd, "new"), brokenSite)
		runner := b.Runner(b.catalog, "unit")
		runner.Confirmer.Approval = "01KBCDEFGHJKMNPQRSTVWXYZ00"
		b.doWith(runner, apply()).want(drift.ExitError)
		b.wantUndone(false)
	})
}

func TestTheSettingIsNoPartOfThePlan(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.declare(changetest.Site("new"))
		q := change.New(change.Apply)
		q.ConfirmPlan = b.do(q).want(drift.ExitRefused).Plan.PlanHash
		if err := os.WriteFile(filepath.Join(b.catalog, "catalog.yaml"), []byte(onOutage), 0o644); err != nil {
			b.t.Fatal(err)
		}
		b.do(q).want(drift.ExitOK)
	})
}

func TestAnOutageDuringTheSoakIsUndone(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.declare(changetest.File(motd, "new"), changetest.Site("new"))
		run := b.overSSH(apply()).want(drift.ExitOK).run()
		b.overSSH(confirm(run)).want(drift.ExitOK)
		b.crash()
		q := change.New(change.Recover)
		q.Run = run
		q.UndoOn = change.OnOutage
		q.Harm = []verdict.Finding{{Kind: verdict.Failed, Subject: "other.service"}, {Kind: verdict.Probe, Subject: changetest.App}}
		b.overSSH(q).want(drift.ExitOK)
		b.wantUndone(false)

		q.Harm = []verdict.Finding{{Kind: verdict.Failed, Subject: changetest.App, Resource: "systemd_unit:" + changetest.App}}
		b.overSSH(q).want(drift.ExitError, "and was undone")
		b.wantUndone(true)
	})
}
