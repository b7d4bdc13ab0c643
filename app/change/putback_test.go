package change_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/internal/drift"
)

var siteWithTypo = lines(entry{kind: "site", name: "new", port: 1, hasTypo: true})

func unitFile(name, text string) string { return changetest.File("/etc/systemd/system/"+name, text) }

func startedUnit(name string) string {
	return "- {type: systemd_unit, name: '" + name + "', state: started}\n"
}

const blockedFile = "- {type: file, path: /srv/client, content: a, owner: nobody}\n"

// daemon declares a service. Further lines of its file may follow the arguments.
func daemon(name, arguments string) string {
	return unitFile(name+".service", "[Service]\nExecStart=/usr/sbin/daemon "+arguments+"\n") +
		startedUnit(name+".service")
}

// wantRunning fails unless exactly these units run, besides those of the machine itself.
func (b *bench) wantRunning(want string, r result) {
	b.t.Helper()
	var running []string
	for _, unit := range slices.Sorted(maps.Keys(b.Units.State())) {
		name := strings.TrimSuffix(unit, ".service")
		if b.Runs(unit) && !slices.Contains([]string{"app", "ssh", "nginx"}, name) {
			running = append(running, name)
		}
	}
	if strings.Join(running, " ") != want {
		b.t.Errorf("%q run, and not %q:\n%s", running, want, r.text)
	}
}

func TestWhichUnitsRunAfterAFailedApply(t *testing.T) {
	const oneshot = "\nType=oneshot\nRemainAfterExit=yes"
	blue := daemon("blue", "--port=1")
	green := daemon("green", "--port=2")
	samePort := daemon("green", "--port=1")
	old := daemon("old", "work")
	renamed := daemon("new", "work")
	exits := daemon("other", changetest.Broken)
	firewall := daemon("wall", oneshot+"\nExecStop=/usr/sbin/daemon open")
	timer := func(name string) string {
		return unitFile(name+".service", "[Service]\nExecStart=/usr/sbin/daemon\n") +
			unitFile(name+".timer", "[Timer]\nOnCalendar=daily\n") + startedUnit(name+".timer")
	}

	for name, c := range map[string]struct{ before, after, failure, running string }{
		"a vacant port and a refused site":           {blue, green, siteWithTypo, "blue green"},
		"a vacant port and a blocked file":           {blue, green, blockedFile, "blue green"},
		"a vacant port and a command":                {old + blue, old, failingCommand, "blue old"},
		"a port that is taken":                       {blue, samePort, siteWithTypo, "green"},
		"a port that is taken and a unit that exits": {blue, samePort + renamed, exits, "green new"},
		"a renamed worker":                           {old, renamed, siteWithTypo, "new"},
		"a renamed worker beside a backend":          {old + blue, renamed, siteWithTypo, "blue new"},
		"a renamed worker and a unit that exits":     {old, renamed, exits, "old"},
		"a renamed worker and a unit that waits":     {old, renamed, failingCommand + green, "old"},
		"a worker that has stopped":                  {blue + old, blue, failingCommand, "blue old"},
		"a firewall that a command replaces":         {blue + firewall, blue, failingCommand, "blue wall"},
		"a job that a command replaces":              {blue + daemon("seed", oneshot), blue, failingCommand, "blue"},
		"a worker whose stop is held back":           {old, "", siteWithTypo, "old"},
		"a renamed timer":                            {timer("a"), timer("b"), siteWithTypo, "b.timer"},
		"a renamed timer and a unit that exits":      {timer("a"), timer("b"), exits, "a.timer"},
		"a job":                                      {daemon("seed", oneshot) + blue, green, siteWithTypo, "blue green"},
		"a job whose successor exits":                {daemon("seed", oneshot), "", exits, "seed"},
		"the socket of a backend": {
			blue + unitFile("blue.socket", "[Socket]\nListenStream=1\n") + startedUnit("blue.socket"),
			green, siteWithTypo, "blue blue.socket green",
		},
		"a worker that a backend pulls in": {
			old + daemon("api", "\n[Unit]\nRequires=old.service") + daemon("web", "--port=1\n[Unit]\nWants=api.service"),
			green, siteWithTypo, "api green old web",
		},
		"a worker that a backend only follows": {
			old + daemon("web", "--port=1\n[Unit]\nAfter=old.service"), green, siteWithTypo, "green web",
		},
	} {
		t.Run(name, func(t *testing.T) {
			onServer(t, annsRule, func(b *bench) {
				b.converge(prunes, c.before)
				b.declareWith(prunes, kept, c.after, c.failure)
				b.wantRunning(c.running, b.do(apply()).want(drift.ExitError))
				b.wantRunning("", b.converge(prunes))
			})
		})
	}
}

func TestAFailedSuccessorEndsEachAttempt(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.converge(prunes, daemon("old", "work"))

		b.declareWith(prunes, kept, daemon("new", changetest.Broken), changetest.File("/srv/client", "new"))
		for _, parallel := range []int{1, 4} {
			q := apply()
			q.Parallel = parallel
			b.wantRunning("old", b.do(q).want(drift.ExitError))
			b.wantFacts(false, "/srv/client")
		}
	})
}

func TestAnApplyGoesOnIfTheOldStateIsGone(t *testing.T) {
	reading := func(name, arguments, settings string) string {
		return changetest.File("/srv/settings", settings) +
			strings.Replace(daemon(name, arguments), "started", "started, restart_on: ['file:/srv/settings']", 1)
	}
	before := daemon("api", "--port=1") + reading("old", "work", "a")
	api := startedUnit("api.service")
	apiFile := strings.TrimSuffix(daemon("api", "--port=2"), api)

	for name, after := range map[string]string{
		"a restart and a unit that exits": daemon("api", "--port=2") + daemon("new", changetest.Broken),
		"a restart and a blocked unit":    daemon("api", "--port=2") + startedUnit("missing.service"),
		"an input of the old unit":        daemon("api", "--port=1") + reading("new", changetest.Broken, "b"),
		"an input and a unit that exits":  apiFile + daemon("new", changetest.Broken) + api,
		"an input and a blocked unit":     apiFile + startedUnit("missing.service") + api,
	} {
		t.Run(name, func(t *testing.T) {
			onServer(t, annsRule, func(b *bench) {
				b.converge(prunes, before)
				b.declareWith(prunes, kept, after, changetest.File("/srv/client", "new"))
				b.wantRunning("api old", b.do(apply()).want(drift.ExitError))
				b.wantFacts(true, "/srv/client")
			})
		})
	}
}

func TestAUnitThatHadFailedIsNoSuccessor(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		broken := daemon("other", changetest.Broken)
		b.declareWith(prunes, kept, broken, daemon("old", "work"))
		b.do(apply()).want(drift.ExitError)

		b.declareWith(prunes, kept, broken, daemon("new", "work"))
		b.wantRunning("new", b.do(apply()).want(drift.ExitError))
	})
}

func TestANewWorkerStartsAgainIfTheOldOneCannotReturn(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.converge(prunes, daemon("old", "work"))

		b.Units.Exits = func(unit string) bool { return unit != "new.service" }
		b.declareWith(prunes, kept, daemon("new", "work"), daemon("other", ""))
		b.wantRunning("new", b.do(apply()).want(drift.ExitError, "could not be put back"))
	})
}

func TestASelectionWarnsIfItPrunesAUnit(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.converge(prunes, daemon("old", "work"))

		b.declareWith(prunes, kept)
		q := change.New(change.Apply)
		b.wantWarnings(q)
		q.Selection.Skip = []string{"file:" + motd}
		b.wantWarnings(q, "prunes-in-selection")
	})
}

func TestAFailureKeepsAKeyOnlyBesideAGrant(t *testing.T) {
	const rule = "/etc/sudoers.d/bob"
	for name, c := range map[string]struct {
		rest  string
		stays bool
	}{
		"a refused site":            {daemon("api", "") + siteWithTypo, false},
		"a failed command":          {daemon("api", "") + failingCommand, false},
		"a failed successor":        {daemon("new", changetest.Broken), false},
		"an undone outage":          {daemon("api", changetest.Broken), false},
		"a new user without groups": {failingCommand + lines(entry{kind: "account", name: "cy"}), false},
		"a new key":                 {failingCommand + lines(entry{kind: "guest", name: "new"}), true},
		"a new rule":                {failingCommand + changetest.File(rule+"2", "bob ALL=(ALL) ALL\n"), true},
		"a new group":               {failingCommand + lines(entry{kind: "account", name: "cy", hasGroups: true}), true},
	} {
		t.Run(name, func(t *testing.T) {
			onServer(t, annsRule, func(b *bench) {
				appendTo(b.Machine, annsKeys, publicKey("own")+"\n")
				access := lines(entry{kind: "guest", name: "old"}) + changetest.File(rule, "bob ALL=(ALL) ALL\n")
				b.converge(prunes, daemon("api", "--port=1"), access)

				b.declareWith(prunes+onOutage, kept, c.rest)
				b.wantRunning("api", b.do(apply()).want(drift.ExitError))
				b.wantFacts(c.stays, bobsKeys+" old0", rule)

				b.declareWith(prunes, kept, access)
				b.do(keepingEdits()).want(drift.ExitOK)
				b.wantFacts(true, bobsKeys+" old0", rule)
			})
		})
	}
}

func TestAFailedSuccessorKeepsNoAccessThatIsDeclaredAbsent(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		const rule = "/etc/sudoers.d/bob"
		appendTo(b.Machine, annsKeys, publicKey("own")+"\n")
		key := lines(entry{kind: "guest", name: "old"})
		b.converge(prunes, daemon("old", "work"), key, changetest.File(rule, "bob ALL=(ALL) ALL\n"))

		b.declareWith(prunes, kept, daemon("new", changetest.Broken), changetest.File("/srv/client", "new"),
			strings.Replace(key, "}", ", state: absent}", 1), "- {type: file, path: "+rule+", state: absent}\n")
		b.wantRunning("old", b.do(apply()).want(drift.ExitError))
		b.wantFacts(false, bobsKeys+" old0", rule, "/srv/client")
	})
}

func TestAFailedRepairInAnEnvironmentFileLeadsToTheFirstAttempt(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		declare := func(argument, variable string) {
			api := daemon("api", argument+"\nEnvironmentFile=/srv/env")
			b.declareWith(keepsOutage, changetest.File("/srv/env", variable), api)
		}
		declare("", "A=1")
		b.do(apply()).want(drift.ExitOK)
		declare(changetest.Broken, "A=1")
		first := b.do(apply()).want(drift.ExitError).run()
		declare(changetest.Broken, "A=2")
		b.do(apply()).want(drift.ExitError)

		b.do(undoOf("last")).want(drift.ExitRefused, first)
		b.wantRunning("api", b.do(undoOf(first)).want(drift.ExitOK))
	})
}

func TestAWorkerReturnsIfItExitsUnderItsNewName(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		const work = "[Service]\nExecStart=/usr/sbin/daemon work\n"
		b.converge(prunes, unitFile("a.service", work), startedUnit("a.service"))

		b.Units.Exits = func(unit string) bool { return unit == "b.service" }
		b.declareWith(prunes, kept, unitFile("b.service", work), startedUnit("b.service"))
		b.do(apply()).want(drift.ExitError)
		if !b.Runs("a.service") {
			b.t.Error("no worker runs")
		}
	})
}

func TestAListOfAllowedClientsDoesNotReturn(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		const list, site = changetest.Sites + "/guest.conf", changetest.Sites + "/internal.conf"
		b.converge(prunes, changetest.File(list, "allow 192.0.2.1;\n"),
			changetest.File(site, "listen 1;\nallow 192.0.2.2;\n"))

		b.declareWith(prunes, kept, lines(entry{kind: "unit", name: "other", hasTypo: true}))
		b.do(apply()).want(drift.ExitError, "they govern access: file "+list)
		b.wantFacts(false, list)
		b.wantFacts(true, site)
	})
}
