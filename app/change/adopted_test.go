package change_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
)

// adopt declares resources that the machine has, and records them as gyrum adopt does.
func (b *bench) adopt(settings string, resources ...string) {
	b.t.Helper()
	b.declareWith(settings, resources...)
	adoptAll(b.t, b.Runner(b.catalog, terminal).Config)
}

func adoptAll(t *testing.T, c engine.Config) {
	t.Helper()
	e, err := engine.Open(c)
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()

	var ids []string
	for _, r := range e.Target().Resources {
		ids = append(ids, r.ID)
	}
	if err := e.RecordAdopted(t.Context(), ids); err != nil {
		t.Fatal(err)
	}
}

func cleanupOf(adopted ...string) change.Request {
	q := confirmed(change.Cleanup)
	q.Adopted = adopted
	return q
}

const (
	oldConf = "/srv/old/a.conf"
	oldDir  = "- {type: directory, path: /srv/old}\n"
	oldUnit = "[Service]\nExecStart=/usr/sbin/daemon old\n"
)

func settingIn(file, key, value string) string {
	return "- {type: setting, path: " + file + ", format: ini, key: " + key + ", value: '" + value + "'}\n"
}

func keyedLine(file, key, line string) string {
	return "- {type: line, path: " + file + ", key: " + key + ", line: '" + line + "'}\n"
}

// inBothModes runs a test on a machine with oldConf, with and without the setting prune.
func inBothModes(t *testing.T, test func(b *bench, settings string)) {
	for _, settings := range []string{prunes, "prune: false\n"} {
		t.Run(settings, func(t *testing.T) {
			onServer(t, annsRule, func(b *bench) {
				b.FS.AddFile(oldConf, "a=1\n", 0o644)
				test(b, settings)
			})
		})
	}
}

func (b *bench) runOldUnit() {
	b.FS.AddFile("/etc/systemd/system/old.service", oldUnit, 0o644)
	if err := b.Units.Set("old.service", true); err != nil {
		b.t.Fatal(err)
	}
}

func TestACleanupRemovesOnlyTheNamedAdoptedResources(t *testing.T) {
	inBothModes(t, func(b *bench, settings string) {
		b.FS.AddFile("/srv/other", "b=1\nc=1\nd=1\n", 0o644)
		b.adopt(settings, oldDir, changetest.File(oldConf, "a=1\n"),
			keyedLine("/srv/other", "b", "b=1"), settingIn("/srv/other", "c", "1"), settingIn("/srv/other", "d", "1"))
		b.converge(settings)
		if left := b.leftovers(); !left.HasAdopted {
			b.t.Errorf("the note lacks the flag: %+v", left)
		}

		listed := b.do(cleanupOf()).
			want(drift.ExitOK, "each of these 5, because it was adopted; to remove it, add --adopted")
		if strings.Count(listed.text, "it was adopted") != 1 {
			b.t.Errorf("a reason is repeated:\n%s", listed.text)
		}
		b.do(cleanupOf("directory:/srv/old")).want(drift.ExitOK, "it contains a.conf")
		b.wantContent(oldConf, "a=1\n")

		named := cleanupOf("directory:/srv/old", "file:"+oldConf, "line:/srv/other#b", "setting:/srv/other#c")
		removal := b.do(named).want(drift.ExitOK)
		b.wantFacts(false, "/srv/old")
		b.wantContent("/srv/other", "d=1\n")
		b.do(cleanupOf()).want(drift.ExitOK, "setting:/srv/other#d: it was adopted").lacks("other#c").lacks("other#b")

		b.do(undoOf(removal.run())).want(drift.ExitOK)
		b.converge(settings)
		b.do(cleanupOf()).want(drift.ExitOK, "other#b", "other#c")
		b.wantContent(oldConf, "a=1\n")
		b.wantContent("/srv/other", "b=1\nc=1\nd=1\n")

		b.do(named).want(drift.ExitOK)
		b.wantFacts(false, "/srv/old")
		b.do(named).want(drift.ExitOK, "nothing to clean up")
	})
}

func TestACleanupRemovesAnAdoptedCronJob(t *testing.T) {
	const job = "- {type: cron_job, name: report, schedule: '0 3 * * *', command: /bin/true}\n"
	onServer(t, annsRule, func(b *bench) {
		b.FS.AddDir("/etc/cron.d", 0o755, 0, 0)
		b.converge("", job)
		if err := os.RemoveAll(b.StateDir); err != nil { // so the job was there before
			b.t.Fatal(err)
		}
		b.adopt("", job)
		b.converge("")

		b.do(cleanupOf("cron_job:report")).want(drift.ExitOK, "applied file:/etc/cron.d/")
	})
}

func TestANamedAdoptedResourceStaysForEveryOtherReason(t *testing.T) {
	file := changetest.File(oldConf, "a=1\n")
	once := strings.Replace(file, "}", ", once: true}", 1)
	onlyOwner := "- {type: file, path: " + oldConf + ", owner: root}\n"
	edit := func(b *bench) { b.overwrite(oldConf, "a=2\n") }
	ship := func(b *bench) { b.overwrite("/var/lib/dpkg/info/app.list", oldConf+"\n") }
	register := func(b *bench) { b.overwrite("/var/lib/ucf/registry", "configured \t "+oldConf+"\n") }
	for why, c := range map[string]struct {
		resource, id string
		then         func(*bench)
	}{
		"it is not as the catalog last declared it": {file, "file:" + oldConf, edit},
		"not as the catalog last declared it":       {settingIn(oldConf, "a", "1"), "setting:" + oldConf + "#a", edit},
		"it belongs to the package app":             {file, "file:" + oldConf, ship},
		"it belongs to the package configured":      {file, "file:" + oldConf, register},
		"did not keep its content":                  {once, "file:" + oldConf, edit},
		"its content, so it may hold data":          {onlyOwner, "file:" + oldConf, edit},
		"it may hold data, or an undo":              {"- {type: user, name: ann}\n", "user:ann", edit},
		"logins, a firewall or a file system":       {startedUnit("ssh.service"), "systemd_unit:ssh.service", edit},
	} {
		t.Run(why, func(t *testing.T) {
			onServer(t, annsRule, func(b *bench) {
				b.FS.AddFile(oldConf, "a=1\n", 0o644)
				b.adopt(prunes, c.resource)
				b.declareWith(prunes, kept)
				c.then(b)

				b.do(cleanupOf()).want(drift.ExitOK, c.id+": it was adopted").lacks("add --adopted")
				b.do(cleanupOf(c.id)).want(drift.ExitOK, why, "nothing to clean up")
			})
		})
	}
}

func TestANamedAdoptedFileWithASecretStays(t *testing.T) {
	changetest.NeedRoot(t)
	onServer(t, annsRule, func(b *bench) {
		b.FS.AddFile("/root/token", "only here", 0o600)
		b.FS.AddFile(oldConf, "only here", 0o600)
		b.adopt("", "- {type: file, path: "+oldConf+", mode: '0600', content: {secret_ref: 'file:/root/token'}}\n")
		b.declare(kept)

		b.do(cleanupOf("file:"+oldConf)).want(drift.ExitOK, "it has a secret", "nothing to clean up")
	})
}

func TestTheLastAdministratorKeepsANamedAdoptedKey(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		appendTo(b.Machine, annsKeys, publicKey("one")+"\n"+publicKey("two")+"\n")
		b.adopt("", keyOf("ann", "one", "present"), keyOf("ann", "two", "present"))
		b.declare(kept)

		b.do(cleanupOf("ssh_key:ann#one")).want(drift.ExitOK)
		b.do(cleanupOf("ssh_key:ann#two")).want(drift.ExitOK, "no administrator is known")
		b.wantContent(annsKeys, publicKey("two")+"\n")
	})
}

func TestAdoptedRefusesOtherIDs(t *testing.T) {
	onServer(t, annsRule, func(b *bench) {
		b.FS.AddFile(oldConf, "a=1\n", 0o644)
		b.FS.AddFile("/srv/dropped", "x", 0o644)
		b.adopt("", oldDir, changetest.File(oldConf, "a=1\n"), changetest.File("/srv/dropped", "x"))
		b.declare(changetest.File(oldConf, "a=1\n"))

		for id, why := range map[string]string{
			"file:" + oldConf:    "the catalog still declares it",
			"directory:/srv/old": "file:" + oldConf + " still needs it",
			"file:/srv/*":        "takes no pattern",
			"/srv/dropped":       "as in file:/srv/dropped",
			"file:/etc/passwd":   "no resource with this id was adopted here",
			"":                   "no resource with this id was adopted here",
		} {
			b.do(cleanupOf("file:/srv/dropped", id)).want(drift.ExitUsage, why)
		}
		b.wantContent("/srv/dropped", "x")
	})
}

func TestAnAdoptedUnitStopsBeforeItsFileGoes(t *testing.T) {
	inBothModes(t, func(b *bench, settings string) {
		const file = "file:/etc/systemd/system/old.service"
		b.runOldUnit()
		b.adopt(settings, unitFile("old.service", oldUnit), startedUnit("old.service"))
		b.converge(settings)

		b.do(cleanupOf(file)).want(drift.ExitOK, "its unit old.service was adopted", "nothing to clean up")
		removal := b.do(cleanupOf(file, "systemd_unit:old.service")).want(drift.ExitOK)
		b.wantRunning("", removal)
		b.wantContent("/etc/systemd/system/old.service", "")
		b.do(cleanupOf()).want(drift.ExitOK).lacks("systemd_unit:old.service")

		b.wantRunning("old", b.do(undoOf(removal.run())).want(drift.ExitOK))
		b.do(cleanupOf()).want(drift.ExitOK, "systemd_unit:old.service")
	})
}

func TestACleanupEndsTheNoteAboutAnAdoptedUnit(t *testing.T) {
	for _, wasStarted := range []bool{false, true} {
		inBothModes(t, func(b *bench, settings string) {
			b.runOldUnit()
			b.adopt(settings, startedUnit("old.service"))
			if wasStarted { // the journal then knows it too
				if err := b.Units.Set("old.service", false); err != nil {
					b.t.Fatal(err)
				}
				b.converge(settings, startedUnit("old.service"))
			}
			b.converge(settings)
			left := b.leftovers()
			if len(left.Access) != 1 {
				b.t.Fatalf("the check notes %+v", left)
			}
			note := text.Style{}.StillWorks(left.Access[0], "", text.EndingCommand)
			if !strings.Contains(note, "gyrum cleanup --adopted systemd_unit:old.service") {
				b.t.Error(note)
			}

			b.wantRunning("old", b.do(cleanupOf()).want(drift.ExitOK, "old.service: it was adopted, and keeps running"))
			b.converge(settings)
			if left := b.leftovers(); len(left.Access)+len(left.Dropped) > 0 {
				b.t.Errorf("the note outlasts the cleanup: %+v", left)
			}
			b.do(cleanupOf()).want(drift.ExitOK, "old.service: it was adopted")
		})
	}
}

func TestARefactoringLeavesNoNote(t *testing.T) {
	whole := changetest.File(oldConf, "a = 1\n")
	line := "- {type: line, path: " + oldConf + ", key: k, line: a = 1, match: ^a}\n"
	key := keyOf("ann", "one", "present")
	renamedKey := strings.Replace(key, "name: one", "name: laptop", 1)
	keys := "- {type: file, path: " + annsKeys + ", content: \"" + publicKey("one") +
		"\\n\", owner: ann, group: keep, mode: keep}\n"

	// The forms of each case declare the same.
	for _, c := range []struct{ origins, forms []string }{
		{[]string{"adopted", "changed", "added"},
			[]string{settingIn(oldConf, "a", "1"), whole, line, strings.Replace(line, "key: k", "key: renamed", 1)}},
		{[]string{"adopted"},
			[]string{oldDir + whole, whole, strings.Replace(whole, "}", ", parents: true}", 1)}},
		{[]string{"adopted", "added"},
			[]string{key, renamedKey, keyedLine(annsKeys, "k", publicKey("one")), keys}},
	} {
		for _, before := range fewerIfShort(t, c.forms) {
			isSame := func(form string) bool { return form == before }
			for _, after := range slices.DeleteFunc(slices.Clone(c.forms), isSame) {
				for _, origin := range c.origins {
					inBothModes(t, func(b *bench, settings string) { b.refactor(settings, origin, before, after) })
				}
			}
		}
	}
}

// refactor declares one form and then another. origin is how the machine has got the first one.
func (b *bench) refactor(settings, origin, before, after string) {
	b.t.Logf("%s:\n%sbecomes\n%s", origin, before, after)
	b.overwrite(oldConf, map[string]string{"adopted": "a = 1\n", "changed": "a = 0\n"}[origin])
	if origin == "adopted" {
		appendTo(b.Machine, annsKeys, publicKey("one")+"\n")
		b.adopt(settings, before)
	} else {
		appendTo(b.Machine, annsKeys, "")
	}
	b.converge(settings, before)

	b.declareWith(settings, kept)
	b.leftovers() // the verdict of a check in between must not last
	if r := b.converge(settings, after); r.Changed {
		b.t.Fatalf("it is no refactoring:\n%s", r.text)
	}
	if left := b.leftovers(); len(left.Dropped)+len(left.Access) > 0 {
		b.t.Errorf("the check notes %+v", left)
	}
	b.do(cleanupOf()).want(drift.ExitOK, "nothing to clean up").lacks("it was adopted")
}

func TestReorganizedRolesLeaveNoNote(t *testing.T) {
	const (
		owned  = "owner: keep, group: keep"
		tree   = "role c: {type: directory, path: @/d, source: d, " + owned + "}"
		single = "role c: {type: file, path: @/d/f, source: d/f, " + owned + "}; file d/g"
		loop   = "catalog host-roles/c.yaml {role: c, version: 1, values: {names: [f, g]}, resources: [{for_each: names, " +
			`resources: [{type: file, path: "@/d/${each:value}", content: declared, ` + owned + "}]}]}"
	)
	store := changetest.Plugins(t)
	for _, begin := range [][]string{{"apply"}, {"put d/f declared", "put d/g declared", "adopt"}} {
		s := newSite(t, store)
		s.do("role a: dir d; file d/f; file d/g")
		s.do("catalog host-roles/c/files/d/f declared")
		s.do("catalog host-roles/c/files/d/g declared")
		for _, step := range begin {
			s.do(step)
		}

		for _, steps := range [][]string{
			{"leave a", "role b: dir d; file d/f; file d/g"},
			{"role a: dir d; file d/f", "role b: file d/g"},
			{"leave a", "leave b", tree},
			{single},
			{strings.Replace(loop, "@", s.root, 1)},
			{tree},
		} {
			for _, step := range slices.Concat(steps, []string{"left", "apply", "left", "has d d/f d/g"}) {
				t.Log(step)
				s.do(step)
			}
		}
	}
}
