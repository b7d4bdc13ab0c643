package change_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"gyrum.ai/app/change/changetest"
	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
)

const (
	bobsRule   = "bob ALL=(ALL) NOPASSWD: ALL"
	bobsDropIn = "/etc/sudoers.d/bob"
)

// keyOf declares the key with a name for a user.
func keyOf(user, name, state string) string {
	return fmt.Sprintf("- {type: ssh_key, user: %s, name: %s, key: %s, state: %s}\n", user, name, publicKey(name), state)
}

func lineIn(file, line, state string) string {
	return fmt.Sprintf("- {type: line, path: %s, key: k, line: %q, state: %s}\n", file, line, state)
}

func absentFile(file string) string { return "- {type: file, path: " + file + ", state: absent}\n" }

// wantText asserts whether a file has a text.
func (b *bench) wantText(present bool, file, text string) {
	b.t.Helper()
	if strings.Contains(b.Content(file), text) != present {
		b.t.Fatalf("%s should have %q: %t; it has %q", file, text, present, b.Content(file))
	}
}

func TestWhatAFailureLeavesOfAbsentAccess(t *testing.T) {
	changetest.NeedRoot(t)
	const installs = "- {type: command, id: \"command:successor\", run: successor, creates: /srv/done}\n"
	one, two := keyOf("ann", "one", "absent"), keyOf("ann", "two", "absent")
	annsLine := lineIn("/etc/sudoers", strings.TrimSpace(annsRule), "absent")
	for name, c := range map[string]struct {
		before, resources, skip string
		file, text              string
		stays                   bool
	}{
		"a key":                  {resources: one, file: annsKeys, text: "one"},
		"a file of rules":        {resources: absentFile(bobsDropIn), file: bobsDropIn, text: "bob"},
		"a rule":                 {resources: lineIn(bobsDropIn, bobsRule, "absent"), file: bobsDropIn, text: "bob"},
		"the last keys":          {resources: one + two, file: annsKeys, text: "one", stays: true},
		"the last rule":          {resources: annsLine, file: "/etc/sudoers", text: "ann", stays: true},
		"the last file of keys":  {resources: absentFile(annsKeys), file: annsKeys, text: "two", stays: true},
		"the other key skipped":  {resources: one + two, skip: "ssh_key:ann#two", file: annsKeys, text: "one"},
		"a successor is in time": {before: installs, resources: one + two, file: annsKeys, text: "one"},
	} {
		t.Run(name, func(t *testing.T) {
			onServer(t, annsRule, func(b *bench) {
				appendTo(b.Machine, annsKeys, publicKey("one")+"\n"+publicKey("two")+"\n")
				b.FS.AddFile(bobsDropIn, bobsRule+"\n", 0o440)
				b.Commands.Scripts["successor"] = func([]string) (host.CommandOutcome, error) {
					appendTo(b.Machine, annsKeys, publicKey("successor")+"\n")
					b.FS.AddFile("/srv/done", "", 0o644)
					return host.CommandOutcome{}, nil
				}
				b.declareWith("", kept, c.before, failingCommand, c.resources)

				q := apply()
				q.Selection.Skip = strings.Fields(c.skip)
				b.do(q).want(drift.ExitError)
				b.wantText(c.stays, c.file, c.text)
			})
		})
	}
}

func TestTheLastKeyStaysIfItsDeclaredSuccessorFails(t *testing.T) {
	changetest.NeedRoot(t)
	onServer(t, annsRule+bobsRule+"\n", func(b *bench) {
		appendTo(b.Machine, annsKeys, publicKey("old")+"\n")
		b.declareWith("", kept, keyOf("nobody-yet", "new", "present"), keyOf("ann", "old", "absent"))
		b.do(apply()).want(drift.ExitError)
		b.wantText(true, annsKeys, "old")

		b.converge("", keyOf("bob", "new", "present"), keyOf("ann", "old", "absent"))
		b.wantText(false, annsKeys, "old")
	})
}

func TestAnAbsentKeyGoesAfterAnEarlyEnd(t *testing.T) {
	changetest.NeedRoot(t)
	onServer(t, annsRule, func(b *bench) {
		appendTo(b.Machine, annsKeys, publicKey("own")+"\n")
		b.converge(prunes, lines(entry{kind: "unit", name: "old"}), keyOf("bob", "guest", "present"))

		b.declareWith(prunes, kept, lines(entry{kind: "unit", name: "new", hasTypo: true}), failingCommand,
			keyOf("bob", "guest", "absent"))
		b.do(apply()).want(drift.ExitError)
		b.wantText(false, bobsKeys, "guest")
	})
}

func TestTheUndoOfAnOutageLeavesAbsentAccessRevoked(t *testing.T) {
	changetest.NeedRoot(t)
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, changetest.Plugins(t))
		b.FS.AddFile(keys, publicKey("own")+"\n"+publicKey("guest")+"\n", 0o600)
		b.FS.AddFile(bobsDropIn, bobsRule+"\n", 0o440)

		b.declareWith(onOutage, changetest.File(motd, "new"), keyOf("root", "guest", "absent"), absentFile(bobsDropIn),
			brokenSite)
		b.do(apply()).want(drift.ExitError, "and was undone", "has not restored the revoked ssh_key:root#guest")
		b.wantUndone(true)
		b.wantText(false, keys, "guest")
		b.wantText(false, bobsDropIn, "bob")
	})
}

func TestWhichCopiesOfARevokedKeyAreAProblem(t *testing.T) {
	changetest.NeedRoot(t)
	const (
		sshd    = "/etc/ssh/sshd_config"
		expired = "root:*:1::::::\nann:*:1::::::\nbob:*:1:::::1:\n"
		message = `no-port-forwarding,command="echo 'Please login as the user \"debian\".';echo;sleep 10;exit 142" `
	)
	key := publicKey("dave")
	wholeFile := fmt.Sprintf("- {type: file, path: %s, content: %q}\n", bobsKeys, key+"\n")
	for name, c := range map[string]struct {
		// line is what bob has, and file with text is another file of the host.
		line, file, text, resources string
		isProblem                   bool
	}{
		"a copy":              {line: key, isProblem: true},
		"a forced command":    {line: `command="gitea serv key-1",restrict ` + key},
		"other options":       {line: `from="10.0.0.1" ` + key, isProblem: true},
		"a cloud image":       {line: message + key},
		"a comment":           {line: "# " + key},
		"another key":         {line: publicKey("own")},
		"a moved key":         {line: key, resources: keyOf("bob", "dave", "present")},
		"a declared line":     {line: key, resources: lineIn(bobsKeys, key, "present")},
		"a declared file":     {line: key, resources: wholeFile},
		"an expired account":  {line: key, file: "/etc/shadow", text: expired},
		"a denied user":       {line: key, file: sshd, text: "DenyUsers bob\n"},
		"an unread file":      {line: key, file: sshd, text: "Match User bob\nAuthorizedKeysFile /etc/keys/%u\n"},
		"a list that revokes": {line: key, file: sshd, text: "RevokedKeys /srv/revoked\n"},
	} {
		for _, revocation := range []string{"", keyOf("ann", "dave", "absent")} {
			t.Run(name, func(t *testing.T) {
				onServer(t, annsRule, func(b *bench) {
					appendTo(b.Machine, annsKeys, publicKey("ann")+"\n")
					b.converge(prunes, keyOf("ann", "dave", "present"))
					appendTo(b.Machine, bobsKeys, c.line+"\n")
					b.FS.AddFile("/srv/revoked", key+"\n", 0o644)
					if c.file != "" {
						b.FS.AddDir("/etc/ssh", 0o755, 0, 0)
						b.FS.AddFile(c.file, c.text, 0o600)
					}

					b.converge(prunes, revocation, c.resources)
					if !c.isProblem {
						b.wantAccess()
						return
					}

					b.wantAccess(leftover.Access{ID: "ssh_key:ann#dave", Opens: "bob", KeyFile: bobsKeys})
					b.converge(prunes, revocation, keyOf("bob", "dave", "absent"))
					b.wantText(false, bobsKeys, "dave")
					b.wantAccess()
				})
			})
		}
	}
}

// Adopt declares whole files of keys, so that is where most keys are deleted.
func TestACopyOfAKeyThatWasDeletedFromAFile(t *testing.T) {
	changetest.NeedRoot(t)
	annsFile := func(names ...string) string {
		content := ""
		for _, name := range names {
			content += "no-pty " + publicKey(name) + "\n"
		}
		return changetest.File(annsKeys, content)
	}
	for name, c := range map[string]struct {
		resources string
		isProblem bool
	}{
		"deleted":             {resources: annsFile("ann"), isProblem: true},
		"still there":         {resources: annsFile("ann", "dave", "new")},
		"moved to an ssh_key": {resources: annsFile("ann") + keyOf("bob", "dave", "present")},
		"left to its owner":   {resources: "- {type: file, path: " + annsKeys + ", mode: \"0644\"}\n"},
	} {
		t.Run(name, func(t *testing.T) {
			onServer(t, annsRule, func(b *bench) {
				b.converge(prunes, annsFile("ann", "dave"))
				appendTo(b.Machine, bobsKeys, publicKey("dave")+"\n"+publicKey("own")+"\n")
				b.wantAccess()

				b.converge(prunes, c.resources)
				if !c.isProblem {
					b.wantAccess()
					return
				}

				b.wantAccess(leftover.Access{ID: "file:" + annsKeys + "#dave", Opens: "bob", KeyFile: bobsKeys})
				b.converge(prunes, c.resources, keyOf("bob", "dave", "absent"))
				b.wantText(false, bobsKeys, "dave")
				b.wantAccess()
			})
		})
	}
}

func TestOnlyTheOldKeysOfAPrunedFileAreRemembered(t *testing.T) {
	changetest.NeedRoot(t)
	onServer(t, annsRule, func(b *bench) {
		appendTo(b.Machine, annsKeys, publicKey("ann")+"\n")
		const second = bobsKeys + "2"
		b.converge(prunes, changetest.File(second, publicKey("dave")+"\n"))
		b.converge(prunes)
		b.converge(prunes, changetest.File("/srv/later", "change"))

		b.FS.AddFile(second, publicKey("own")+"\n", 0o600)
		b.wantAccess()
		b.FS.AddFile(second, publicKey("dave")+"\n", 0o600)
		b.wantAccess(leftover.Access{ID: "file:" + second + "#dave", Opens: "bob", KeyFile: second})
	})
}

func TestACopyOfADeletedLineIsNamedOnce(t *testing.T) {
	changetest.NeedRoot(t)
	onServer(t, annsRule, func(b *bench) {
		key := publicKey("dave")
		appendTo(b.Machine, bobsKeys, key+"\n")
		b.converge("", lineIn(annsKeys, key, "present"))
		b.converge("")

		left := b.leftovers().Access
		if len(left) != 2 || left[0].Line != key || left[1].Opens != "bob" {
			b.t.Fatalf("the check warns of %+v", left)
		}
	})
}

func TestAPrunedFileOfSudoRulesIsRemembered(t *testing.T) {
	changetest.NeedRoot(t)
	onServer(t, annsRule, func(b *bench) {
		appendTo(b.Machine, annsKeys, publicKey("ann")+"\n")
		b.converge(prunes, changetest.File(bobsDropIn, bobsRule+"\n"))
		b.converge(prunes)
		b.converge(prunes, changetest.File("/srv/later", "change"))
		b.wantAccess()

		b.FS.AddFile(bobsDropIn, "# "+bobsRule+"\nDefaults lecture\n", 0o440)
		b.wantAccess()

		b.FS.AddFile(bobsDropIn, bobsRule+"\n", 0o440)
		b.wantAccess(leftover.Access{ID: "file:" + bobsDropIn, HasReturned: true})

		b.converge(prunes, absentFile(bobsDropIn))
		b.wantAccess()

		b.converge("id: other\n", changetest.File(bobsDropIn, bobsRule+"\n"))
		b.declareWith(prunes, kept)
		b.wantAccess()
	})
}
