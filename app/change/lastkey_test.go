package change_test

import (
	"slices"
	"strings"
	"testing"

	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/ui/text"
)

// wantLastKeys asserts whose copies of revoked keys are problems, and whose of these get the advice
// for the last administrator in place of that to delete them.
func (b *bench) wantLastKeys(copies, last string) {
	b.t.Helper()
	var gotCopies, gotLast []string
	for _, access := range b.leftovers().Access {
		if access.Opens == "" || !access.IsProblem() {
			continue
		}
		gotCopies = append(gotCopies, access.Opens)

		warning := access.Warning(access.Name(), "", text.EndingCommand)
		isLast := strings.Contains(warning, "may lock out the last administrator")
		advisesRemoval := strings.Contains(warning, "delete its line") || strings.Contains(warning, "state: absent")
		if isLast == advisesRemoval {
			b.t.Errorf("the warning is %q", warning)
		}
		if isLast {
			gotLast = append(gotLast, access.Opens)
		}
	}

	slices.Sort(gotCopies)
	slices.Sort(gotLast)
	if !slices.Equal(gotCopies, strings.Fields(copies)) || !slices.Equal(gotLast, strings.Fields(last)) {
		b.t.Fatalf("%q have copies, and %q need them; want %q and %q", gotCopies, gotLast, copies, last)
	}
}

// The operator logs in as ann, with a key that the catalog has given only to bob.
func TestEveryWayToTakeTheOperatorsKeyFromAnotherAccount(t *testing.T) {
	changetest.NeedRoot(t)
	key := publicKey("op")
	given := keyOf("bob", "op", "present")
	for name, c := range map[string]struct{ settings, before, after string }{
		"pruned":          {settings: prunes, before: given},
		"dropped":         {before: given},
		"absent":          {before: given, after: keyOf("bob", "op", "absent")},
		"replaced":        {settings: prunes, before: given, after: strings.Replace(given, key, publicKey("new"), 1)},
		"a pruned line":   {settings: prunes, before: lineIn(bobsKeys, key, "present")},
		"a dropped line":  {before: lineIn(bobsKeys, key, "present")},
		"an absent line":  {before: lineIn(bobsKeys, key, "present"), after: lineIn(bobsKeys, key, "absent")},
		"an emptied file": {before: changetest.File(bobsKeys, key+"\n"), after: changetest.File(bobsKeys, "#\n")},
		"a dropped file":  {before: changetest.File(bobsKeys, key+"\n")},
		"an absent file":  {before: changetest.File(bobsKeys, key+"\n"), after: absentFile(bobsKeys)},
	} {
		sudoers := []string{annsRule}
		if name != "replaced" { // bob's new key would be another way in
			sudoers = append(sudoers, annsRule+bobsRule+"\n")
		}

		for _, rules := range sudoers {
			t.Run(name, func(t *testing.T) {
				onServer(t, rules, func(b *bench) {
					appendTo(b.Machine, annsKeys, key+"\n")
					b.converge(c.settings, c.before)

					if c.after != absentFile(bobsKeys) { // until the apply, bob's line is a copy too
						b.declareWith(c.settings, c.after, kept)
						b.wantLastKeys("ann", "ann")
					}
					b.converge(c.settings, c.after)
					b.wantLastKeys("ann", "ann")

					b.converge(c.settings, c.after, keyOf("ann", "own", "present"))
					b.wantLastKeys("ann", "")
					b.converge(c.settings, c.after, keyOf("ann", "op", "present"))
					b.wantLastKeys("", "")
				})
			})
		}
	}
}

func TestWhichCopiesTheLastAdministratorNeeds(t *testing.T) {
	changetest.NeedRoot(t)
	const (
		both      = annsRule + bobsRule + "\n"
		byAlias   = "User_Alias OPS = ann\nOPS ALL=(ALL) NOPASSWD: ALL\n"
		bobsGroup = "- {type: membership, group: sudo, user: bob}\n"
		byGroup   = annsRule + "%sudo ALL=(ALL) NOPASSWD: ALL\n"
	)
	op := publicKey("op") + "\n"
	dave := publicKey("dave") + "\n"
	own := publicKey("own") + "\n"
	bobsFile := changetest.File(bobsDropIn, bobsRule+"\n")
	for name, c := range map[string]struct {
		// ann and bob are the keys of these accounts. The catalog drops before, and declares after.
		sudoers, ann, bob, before, after string
		copies, last                     string
	}{
		"the only key":           {sudoers: annsRule, ann: op, copies: "ann", last: "ann"},
		"a second key":           {sudoers: annsRule, ann: op + own, copies: "ann"},
		"the same key twice":     {sudoers: annsRule, ann: op + "no-pty " + op, copies: "ann", last: "ann"},
		"two revoked keys":       {sudoers: annsRule, ann: op + dave, copies: "ann ann", last: "ann ann"},
		"a key for one command":  {sudoers: annsRule, ann: op + `command="x" ` + own, copies: "ann", last: "ann"},
		"another administrator":  {sudoers: both, ann: op, bob: own, copies: "ann"},
		"another user":           {sudoers: annsRule, ann: op, bob: own, copies: "ann", last: "ann"},
		"two administrators":     {sudoers: both, ann: op, bob: op, copies: "ann bob", last: "ann bob"},
		"each has another copy":  {sudoers: both, ann: op, bob: dave, copies: "ann bob", last: "ann bob"},
		"only one is needed":     {sudoers: annsRule, ann: op, bob: op, copies: "ann bob", last: "ann"},
		"a user's only key":      {sudoers: annsRule, ann: own, bob: op, copies: "bob"},
		"unknown administrators": {sudoers: byAlias, ann: op, bob: op + own, copies: "ann bob", last: "ann"},
		"a key that is to come": {sudoers: annsRule, ann: op, after: keyOf("ann", "own", "present"),
			copies: "ann", last: "ann"},
		"a key that is to go": {sudoers: annsRule, ann: op + own, after: keyOf("ann", "own", "absent"),
			copies: "ann", last: "ann"},
		"a dropped second key": {sudoers: annsRule, ann: op, before: keyOf("ann", "own", "present"),
			copies: "ann", last: "ann"},
		"a declared sudo rule": {sudoers: annsRule, ann: op, bob: own, before: bobsFile, after: bobsFile,
			copies: "ann"},
		"a dropped sudo rule": {sudoers: annsRule, ann: op, bob: own, before: bobsFile,
			copies: "ann", last: "ann"},
		"a dropped sudo group": {sudoers: byGroup, ann: op, bob: own, before: bobsGroup,
			copies: "ann", last: "ann"},
	} {
		t.Run(name, func(t *testing.T) {
			onServer(t, c.sudoers, func(b *bench) {
				appendTo(b.Machine, annsKeys, c.ann)
				appendTo(b.Machine, bobsKeys, c.bob)
				revoked := keyOf("root", "op", "absent") + keyOf("root", "dave", "absent")
				b.converge("", revoked, c.before)

				b.declareWith("", revoked, c.after, kept)
				b.wantLastKeys(c.copies, c.last)
			})
		})
	}
}

// An operator who has declared the last key, as the advice says, may delete it again later.
func TestDroppedAccessThatTheLastAdministratorNeeds(t *testing.T) {
	changetest.NeedRoot(t)
	key := keyOf("ann", "op", "present")
	rule := changetest.File("/etc/sudoers.d/ann", annsRule)
	for name, c := range map[string]struct {
		sudoers, before, after string
		isLast                 bool
	}{
		"the only key":         {sudoers: annsRule, before: key, isLast: true},
		"a line with that key": {sudoers: annsRule, before: lineIn(annsKeys, publicKey("op"), "present"), isLast: true},
		"the only sudo rule":   {before: key + rule, after: key, isLast: true},
		"one of two keys":      {sudoers: annsRule, before: key + keyOf("ann", "own", "present"), after: key},
		"another user's key":   {sudoers: annsRule, before: key + keyOf("bob", "own", "present"), after: key},
		"no administrator":     {before: key},
	} {
		t.Run(name, func(t *testing.T) {
			onServer(t, c.sudoers, func(b *bench) {
				b.converge("", c.before)
				b.converge("", c.after)

				found := b.leftovers().Access
				if len(found) != 1 {
					t.Fatalf("the dropped access is %+v", found)
				}
				warning := found[0].Warning(found[0].Name(), "", text.EndingCommand)
				if strings.Contains(warning, "may lock out the last administrator") != c.isLast {
					t.Errorf("the warning is %q", warning)
				}
			})
		})
	}
}

func TestTheLastKeyInAFileOfSeveralAccounts(t *testing.T) {
	changetest.NeedRoot(t)
	onServer(t, bobsRule+"\n", func(b *bench) {
		const common = "/srv/keys"
		b.FS.AddDir("/etc/ssh", 0o755, 0, 0)
		b.FS.AddFile("/etc/ssh/sshd_config", "Match User ann,bob\nAuthorizedKeysFile "+common+"\n", 0o600)
		b.FS.AddFile(common, publicKey("op")+"\n", 0o644)
		b.converge("", keyOf("root", "op", "absent"))
		b.wantLastKeys("ann", "ann")

		appendTo(b.Machine, common, publicKey("own")+"\n")
		b.wantLastKeys("ann", "")
	})
}
