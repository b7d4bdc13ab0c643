package change_test

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/internal/drift"
)

// declareTwoRoles is declareWith for a host on which a second role follows the usual one.
func (b *bench) declareTwoRoles(settings, first, second string) {
	b.declareWith(settings, kept, first)
	for name, content := range map[string]string{
		"host-roles/later.yaml":     "role: later\nversion: 1\nresources:\n" + cmp.Or(second, " []\n"),
		"hosts/" + b.Name + ".yaml": "name: " + b.Name + "\nroles: [site, later]\n",
	} {
		err := os.WriteFile(filepath.Join(b.catalog, name), []byte(content), 0o644)
		if err != nil {
			b.t.Fatal(err)
		}
	}
}

// announcedEnds returns the resources under which the plan says that their failure ends the apply.
func (b *bench) announcedEnds() (ids []string) {
	q := change.New(change.Apply)
	q.ConfirmPlan = "another plan"
	for _, it := range b.do(q).want(drift.ExitRefused).Plan.Items {
		if strings.Contains(it.Note, "if this fails, the apply ends here") {
			ids = append(ids, it.Resource.ID)
		}
	}
	return ids
}

func TestThePlanSaysWhetherAFailedSuccessorEndsTheApply(t *testing.T) {
	api := daemon("api", "--port=1")
	exits := daemon("new", changetest.Broken)
	client := changetest.File("/srv/client", "new")

	for name, c := range map[string]struct{ first, second, endsAt string }{
		"it is in the deleted unit's role": {api + exits, client, "systemd_unit:new.service"},
		"it is in another role":            {api, exits + client, ""},
		"a running service has changed":    {daemon("api", "--port=2") + exits, client, ""},
		"the old unit stays":               {api + daemon("old", "work") + exits, client, ""},
	} {
		t.Run(name, func(t *testing.T) {
			onServer(t, annsRule, func(b *bench) {
				b.declareTwoRoles(prunes, api+daemon("old", "work"), "")
				b.do(apply()).want(drift.ExitOK)

				b.declareTwoRoles(prunes, c.first, c.second)
				announced := strings.Join(b.announcedEnds(), " ")
				if announced != c.endsAt {
					b.t.Errorf("the plan announces an end at %q, want %q", announced, c.endsAt)
				}

				b.wantRunning("api old", b.do(apply()).want(drift.ExitError))
				b.wantFacts(c.endsAt == "", "/srv/client")
			})
		})
	}
}

func TestANewUnitOfAnotherRoleGetsItsSecondStart(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.declareTwoRoles(prunes, daemon("exporter", "--port=1"), "")
		b.do(apply()).want(drift.ExitOK)

		const password = "/srv/password"
		b.Units.Exits = func(unit string) bool { return unit == "shop.service" && b.Content(password) == "" }
		b.declareTwoRoles(prunes, "", daemon("shop", "")+changetest.File(password, "set"))
		b.wantRunning("shop", b.do(apply()).want(drift.ExitOK))
	})
}

func TestAWorkerThatMovesToAnotherRoleDoesNotRunTwice(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.declareTwoRoles(prunes, daemon("old", "work"), "")
		b.do(apply()).want(drift.ExitOK)

		b.declareTwoRoles(prunes, "", daemon("new", "work")+failingCommand)
		b.wantRunning("new", b.do(apply()).want(drift.ExitError, "stay stopped: systemd_unit:old.service"))
	})
}

// exitAfterPauses lets each run of a unit end when the apply has paused that often to watch it.
func (b *bench) exitAfterPauses(unit string, limit int) {
	pauses := 0
	b.Units.Slept = func() {
		if !b.Runs(unit) {
			return
		}

		pauses++
		if pauses < limit {
			return
		}
		pauses = 0
		err := b.Units.Set(unit, false)
		if err != nil {
			b.t.Error(err)
		}
	}
}

func TestASuccessorIsWatchedAsLongAsARestartedService(t *testing.T) {
	const pausesInFourSeconds = 7
	old := daemon("old", "work")
	renamed := daemon("new", "work")
	stopped := strings.Replace(old, "started", "stopped", 1)

	for name, c := range map[string]struct {
		policy, first, second string
		code                  int
		running               string
	}{
		"a rename":                  {onOutage, renamed, "", drift.ExitError, "old"},
		"a move to another role":    {onOutage, "", daemon("other", "") + renamed, drift.ExitError, "old"},
		"a second start":            {onOutage, "", renamed + changetest.File("/srv/x", ""), drift.ExitError, "old"},
		"the first of two renames":  {onOutage, renamed + daemon("other", ""), "", drift.ExitError, "old"},
		"a declared stop":           {onOutage, stopped + renamed, "", drift.ExitError, "old"},
		"no successor":              {onOutage, old + renamed, "", drift.ExitOK, "new old"},
		"no policy that would undo": {keepsOutage, renamed, "", drift.ExitOK, "new"},
	} {
		t.Run(name, func(t *testing.T) {
			onServer(t, annsRule, func(b *bench) {
				b.declareTwoRoles(prunes, old, "")
				b.do(apply()).want(drift.ExitOK)

				b.exitAfterPauses("new.service", pausesInFourSeconds)
				b.declareTwoRoles(prunes+c.policy, c.first, c.second)
				b.wantRunning(c.running, b.do(apply()).want(c.code))
			})
		})
	}
}

func TestSuccessorsDoNotWaitForEachOthersLongWatch(t *testing.T) {
	const pause = time.Second
	const ordinaryWatch = 5 * pause
	const longWatch = 13 * pause

	onServer(t, annsRule, func(b *bench) {
		b.declareTwoRoles(prunes, daemon("a1", "")+daemon("a2", ""), "")
		b.do(apply()).want(drift.ExitOK)

		began := time.Now()
		started := map[string]time.Duration{}
		b.Units.Slept = func() { time.Sleep(pause) }
		b.Units.Exits = func(unit string) bool {
			started[unit] = time.Since(began)
			return false
		}
		b.declareTwoRoles(prunes+onOutage, daemon("b1", "")+daemon("b2", ""), daemon("client", ""))
		b.wantRunning("b1 b2 client", b.do(apply()).want(drift.ExitOK))

		if started["b2.service"] != ordinaryWatch || started["client.service"] != ordinaryWatch+longWatch {
			b.t.Errorf("the units have started after %v", started)
		}
	})
}
