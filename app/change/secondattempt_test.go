package change_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/engine"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
)

// These tests are about what a failed apply puts back, and about what an undo leaves alone.

const failingCommand = `- {type: command, id: "command:late", run: fail, creates: /never}` + "\n"

func TestARemovalStandsAfterAnUnrelatedFailure(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.converge(prunes, lines(entry{kind: "unit", name: "old"}, entry{kind: "site", name: "old"}))

		b.declareWith(prunes, kept, lines(entry{kind: "unit", name: "new"}), failingCommand)
		b.do(apply()).want(drift.ExitError)
		b.wantFacts(false, "old.service", changetest.Sites+"/old.conf")
		b.wantFacts(true, "new.service")

		b.converge(prunes, lines(entry{kind: "unit", name: "new"}))
		b.wantFacts(false, "/etc/systemd/system/old.service", "/srv/old")
		if left := b.leftovers(); len(left.Dropped)+len(left.Access) > 0 {
			b.t.Errorf("the check names %+v", left)
		}
	})
}

func TestAPrunedUnitReturnsIfItsSuccessorIsHeldBack(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.converge(prunes, lines(entry{kind: "unit", name: "old"}))

		b.declareWith(prunes, kept, failingCommand, lines(entry{kind: "unit", name: "new"}))
		b.do(apply()).want(drift.ExitError)
		if !b.Runs("old.service") || b.Runs("new.service") {
			b.t.Error("only the old service must run")
		}
	})
}

func TestAPathReturnsIfWhatReplacesItFails(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.converge(prunes, lines(entry{kind: "path", name: "a", shape: "link"}))
		before := factsOf(b.Machine)

		b.declareWith(prunes, kept, "- {type: file, path: /srv/path-a/page, content: a, parents: true, owner: nobody}\n")
		b.do(apply()).want(drift.ExitError, "is back: symlink:/srv/path-a")
		if changed := differences(before, factsOf(b.Machine)); len(changed) > 0 {
			b.t.Errorf("%v have changed", changed)
		}
	})
}

func TestAnOlderUndoDoesNotGoThroughALaterLink(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		created := b.converge(prunes, lines(entry{kind: "path", name: "a", shape: "directory"})).run()
		b.converge(prunes, lines(entry{kind: "path", name: "a", shape: "link"}))

		b.do(undoOf(created)).want(drift.ExitDrift, "has become a symlink")
		b.wantContent(linkTarget+"/page", "page")
	})
}

func TestAnUndoDoesNotGoThroughALinkThatAPersonHasMade(t *testing.T) {
	s := newSite(t, changetest.Plugins(t))
	for _, step := range []string{"put other/f mine", "role a: dir d; file d/f", "apply", "rm d/f", "rm d"} {
		s.do(step)
	}
	s.must(os.Symlink("other", s.root+"/d"))

	s.change("failed-undo", nil)
	s.do("is other/f mine")
}

func TestAPrunedUnitDoesNotReturnBesideANewDownload(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.Downloads = map[string]string{"https://example.com/v2": "v2"}
		download := fmt.Sprintf("- {type: download, path: /etc/app/v2, url: 'https://example.com/v2', sha256: '%x'}\n",
			sha256.Sum256([]byte("v2")))
		b.converge(prunes, lines(entry{kind: "unit", name: "old"}))

		b.declareWith(prunes, kept, download, lines(entry{kind: "unit", name: "new", hasTypo: true}))
		b.do(apply()).want(drift.ExitError, "old.service: it may run an earlier version of a program")
		if b.Runs("old.service") {
			b.t.Error("the old program runs on data that the new one may have converted")
		}
	})
}

func TestPruningNeverStopsSSHD(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		if err := b.Units.Set("ssh.service", false); err != nil {
			b.t.Fatal(err)
		}
		b.Units.SetEnabled("ssh.service", false)
		b.converge(prunes, "- {type: systemd_unit, name: ssh.service, state: started, enabled: true}\n")

		b.converge(prunes)
		b.do(confirmed(change.Cleanup)).want(drift.ExitOK)
		if !b.AdmitsLogin() {
			b.t.Error("sshd has stopped")
		}
	})
}

func TestAnUndoDemandsTheEarlierProbe(t *testing.T) {
	onMachine(t, func(b *bench) {
		site := func(port string) string {
			return strings.Replace(changetest.Site(port), "started,", "started, health: {tcp: "+port+"},", 1)
		}
		b.converge("", site("8001"))
		b.converge("", site("8002"))

		var probe string
		runner := b.Runner(b.catalog, terminal)
		runner.Ask = func(o *change.Outcome) (bool, error) {
			unit, _ := o.Engine.Resource("systemd_unit:" + changetest.App)
			probe = string(unit.Field("health"))
			return false, nil
		}
		b.doWith(runner, change.Request{Kind: change.Undo, Run: "last"}).want(drift.ExitRefused)
		if !strings.Contains(probe, "8001") {
			b.t.Errorf("the undo has the probe %q", probe)
		}
	})
}

func TestAnUndoDoesNotRecreateARemovedAccount(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		run := b.converge("", "- {type: user, name: bob, shell: /bin/echo}\n").run()
		if err := b.Accounts.RemoveUser(b.t.Context(), "bob", true); err != nil {
			b.t.Fatal(err)
		}

		b.do(undoOf(run)).want(drift.ExitOK, "user bob: somebody has removed it since that run")
		b.wantFacts(false, "user:bob")
	})
}

func TestALogFileDoesNotPreventTheAutomaticUndo(t *testing.T) {
	onMachine(t, func(b *bench) {
		const log = "/srv/logs/app/log"
		b.FS.AddDir("/srv", 0o755, 0, 0)
		b.declareWith(onOutage, "- {type: directory, path: /srv/logs/app, parents: true}\n", brokenSite)
		runner := b.Runner(b.catalog, terminal)
		runner.Observer = &changetest.Transcript{AfterAction: func(it drift.Item) {
			if it.Resource.ID == "file:"+changetest.AppConfig {
				b.FS.AddFile(log, "one line", 0o644)
			}
		}}

		b.doWith(runner, apply()).want(drift.ExitError, "and was undone")
		b.wantContent(log, "one line")
		if !b.Runs(changetest.App) {
			b.t.Error("the service is down")
		}
	})
}

func TestAnUndoLeavesANewFileWithData(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.converge("", "- {type: directory, path: /srv/app}\n- {type: file, path: /srv/app/db, content: '', once: true}\n")
		appendTo(b.Machine, "/srv/app/db", "an order")

		b.do(undoOf("last")).want(drift.ExitOK, "written to since that run: /srv/app/db")
		b.wantContent("/srv/app/db", "an order")
		b.wantFacts(false, motd)
	})
}

func TestADirectoryThatFillsDuringAnUndoStays(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.converge("", "- {type: directory, path: /srv/logs}\n")

		runner := b.Runner(b.catalog, terminal)
		runner.Ask = func(*change.Outcome) (bool, error) {
			b.FS.AddFile("/srv/logs/log", "one line", 0o644)
			return true, nil
		}
		b.doWith(runner, change.Request{Kind: change.Undo, Run: "last"}).want(drift.ExitOK, "it stays, because")
		b.wantContent("/srv/logs/log", "one line")
	})
}

func (b *bench) wantAccess(want ...leftover.Access) {
	b.t.Helper()
	if got := b.leftovers().Access; !slices.Equal(got, want) {
		b.t.Fatalf("the check warns of %+v, want %+v", got, want)
	}
}

func TestAKeyThatAnOlderUndoRestoresIsReported(t *testing.T) {
	changetest.NeedRoot(t)
	for _, settings := range []string{prunes, ""} {
		onServer(t, annsRule, func(b *bench) {
			appendTo(b.Machine, annsKeys, publicKey("own")+"\n")
			bob := lines(entry{kind: "guest", name: "bob"})
			cy := lines(entry{kind: "guest", name: "cy"})
			b.converge(settings, bob)
			second := b.converge(settings, bob, cy).run()
			b.converge(settings, cy)
			b.do(confirmed(change.Cleanup)).want(drift.ExitOK)
			b.converge(settings, cy)
			b.wantAccess()

			b.do(overruling(second)).want(drift.ExitOK)
			b.wantFacts(true, bobsKeys+" bob0")
			left := b.leftovers().Access
			if len(left) != 1 || left[0].ID != "ssh_key:bob#bob" {
				b.t.Fatalf("the check warns of %+v", left)
			}
			if settings == prunes && left[0].EndedBy != leftover.Apply {
				b.t.Errorf("%q is to end it", left[0].EndedBy)
			}
		})
	}
}

func TestADeletedSudoRuleIsReportedAfterAnEdit(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		const rule = "bob ALL=(ALL) NOPASSWD: "
		b.converge(prunes, "- {type: line, path: /etc/sudoers, key: bob, line: '"+rule+"/bin/echo', match: '^bob '}\n")
		b.FS.AddFile("/etc/sudoers", annsRule+rule+"ALL\n", 0o440)

		b.converge(prunes)
		b.wantAccess(leftover.Access{ID: "line:/etc/sudoers#bob", Line: rule + "ALL", IsInFile: true})
	})
}

func TestAccessThatNeedsNoChangeIsRecorded(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.converge("", "- {type: user, name: bob}\n")
		if err := b.Accounts.SetMember(b.t.Context(), "bob", "sudo", true); err != nil {
			b.t.Fatal(err)
		}

		b.declare(kept, "- {type: user, name: bob, groups: [sudo]}\n")
		if !b.open().NeedsRecord() {
			b.t.Error("gyrum ssh would skip the apply that records the group")
		}
		b.do(apply()).want(drift.ExitOK)
		if b.open().NeedsRecord() {
			b.t.Error("each later apply would run too")
		}
	})
}

// savedStatus returns the status after a scheduled check.
func (b *bench) savedStatus() *status.Status {
	e := b.open()
	report, err := e.Check(b.t.Context(), engine.CheckOptions{})
	if err != nil {
		b.t.Fatal(err)
	}

	_, unsaved := e.UpdateCheck(b.FS, report, plan.Selection{}, nil)
	saved, err := status.Read(b.FS, b.StateDir)
	err = errors.Join(unsaved, err)
	if err != nil {
		b.t.Fatal(err)
	}
	return saved
}

func TestDeletedGroupsAreReportedAndStay(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		const plain = "- {type: user, name: cy, shell: /bin/sh}\n"
		warning := leftover.Access{ID: "user:cy", Field: "membership in sudo", Revocation: "groups: []"}
		b.converge(prunes, "- {type: user, name: cy, shell: /bin/sh, groups: [sudo]}\n")
		b.wantAccess()

		b.converge(prunes, plain)
		b.wantFacts(true, "sudo:cy")
		b.wantAccess(warning)
		if !slices.Contains(b.savedStatus().DroppedAccess, warning) {
			b.t.Error("status and alerts do not know of the group")
		}

		b.converge(prunes, plain, "- {type: membership, user: cy, group: sudo}\n")
		b.wantAccess()

		b.converge(prunes, "- {type: user, name: cy, shell: /bin/sh, groups: []}\n")
		b.converge(prunes, plain)
		b.wantAccess()
	})
}

func TestARenewedAccountIsReportedWithItsGroups(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		key := "- {type: ssh_key, user: cy, name: laptop, key: " + publicKey("cy") + "}\n"
		user := "- {type: user, name: cy, shell: /bin/sh, home: /home/cy, create_home: true%s}\n"
		b.converge(prunes, fmt.Sprintf(user, ", groups: [sudo]"))
		b.converge(prunes)

		b.declareWith(prunes, kept, fmt.Sprintf(user, ""), key)
		b.wantAccess(leftover.Access{ID: "user:cy", Field: "membership in sudo", Revocation: "groups: []"})

		plan, err := b.open().Check(b.t.Context(), engine.CheckOptions{})
		if err != nil || strings.Contains(fmt.Sprint(plan.Items), "has expired") {
			b.t.Errorf("the plan that renews the account warns of it: %v, %+v", err, plan.Items)
		}
	})
}

func TestADeletedPasswordIsReportedWhileItWorks(t *testing.T) {
	changetest.NeedRoot(t)
	onServer(t, annsRule, func(b *bench) {
		const plain = "- {type: user, name: cy, shell: /bin/sh}\n"
		warning := leftover.Access{ID: "user:cy", Field: "password", Revocation: "locked: true"}
		b.setSecret("$6$salt$declared")
		b.converge(prunes, `- {type: user, name: cy, shell: /bin/sh, password: {secret_ref: "file:/etc/secret"}}`+"\n")
		b.converge(prunes, plain)
		b.converge(prunes, plain, changetest.File("/srv/other", "a later change"))
		b.wantAccess(warning)

		shadow := b.Content("/etc/shadow")
		for _, hash := range []string{"!$6$salt$declared", "$6$salt$own"} {
			b.FS.AddFile("/etc/shadow", strings.Replace(shadow, "$6$salt$declared", hash, 1), 0o600)
			b.wantAccess()
		}
	})
}

func TestTheAccountOfADeletedServiceIsNotNamed(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.FS.AddFile("/usr/sbin/nologin", "", 0o755)
		b.converge(prunes, "- {type: group, name: app, system: true}\n",
			"- {type: user, name: app, group: app, system: true, shell: /usr/sbin/nologin}\n")

		b.converge(prunes)
		if left := b.leftovers(); len(left.Dropped)+len(left.Access) > 0 {
			b.t.Errorf("the check names %+v", left)
		}
	})
}
