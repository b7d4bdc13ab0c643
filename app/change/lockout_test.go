package change_test

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/engine"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
	"gyrum.ai/internal/system/fsys"
)

const (
	sshdDefaults = "UsePAM yes\nKbdInteractiveAuthentication no\n"
	lockedOut    = "locked every administrator out"
	lastWayIn    = "no administrator could log in by SSH without it"
	annsPassword = "root:*:1::::::\nann:$y$hash:1::::::\nbob:*:1::::::\n"
)

func sshdWith(lines string) string {
	return changetest.File(changetest.SSHDConfig, sshdDefaults+lines+"\n")
}

// onAnnsServer runs a test on a host whose only administrator is ann, with the key own. files
// replace those of that host.
func onAnnsServer(t *testing.T, files map[string]string, test func(*bench)) {
	changetest.NeedRoot(t)
	onServer(t, annsRule, func(b *bench) {
		all := map[string]string{changetest.SSHDConfig: sshdDefaults, "/usr/bin/sudo": ""}
		all["/usr/lib/systemd/system/ssh.service"] = "[Service]\nExecStart=/usr/sbin/daemon\nExecReload=/bin/echo\n"
		maps.Copy(all, files)
		for file, content := range all {
			b.FS.AddFile(file, content, 0o644)
		}
		appendTo(b.Machine, annsKeys, publicKey("own")+"\n")
		test(b)
	})
}

func (b *bench) tryApply(settings string, resources ...string) result {
	b.declareWith(settings, append(resources, kept)...)
	return b.do(apply())
}

func annsFileWith(mode string, names ...string) string {
	content := ""
	for _, name := range names {
		content += publicKey(name) + "\n"
	}
	return fmt.Sprintf("- {type: file, path: %s, owner: ann, mode: %q, content: %q}\n", annsKeys, mode, content)
}

func TestWhichLocalAppliesAreUndoneAsLockOuts(t *testing.T) {
	type files = map[string]string
	const (
		typo       = "AllowUsers rooot"
		noKeys     = "PubkeyAuthentication no"
		stopped    = "- {type: systemd_unit, name: ssh.service, state: stopped}\n"
		nsswitch   = "/etc/nsswitch.conf"
		homeOfMode = "- {type: directory, path: /home/ann, owner: ann, group: %s, mode: %q}\n"
	)
	sudoers := func(text string) string { return changetest.File("/etc/sudoers", text+"\n") }
	bobsKey := keyOf("bob", "new", "present")
	for name, c := range map[string]struct {
		files     files
		resources string
		isUndone  bool
	}{
		"a typo":                 {resources: sshdWith(typo), isUndone: true},
		"a denied user":          {resources: sshdWith("DenyUsers a*"), isUndone: true},
		"another group":          {resources: sshdWith("AllowGroups sudo"), isUndone: true},
		"no keys":                {resources: sshdWith(noKeys), isUndone: true},
		"a second factor":        {resources: sshdWith("AuthenticationMethods publickey,password"), isUndone: true},
		"other key files":        {resources: sshdWith("AuthorizedKeysFile /etc/keys/%u"), isUndone: true},
		"a missing list":         {resources: sshdWith("RevokedKeys /etc/ssh/none"), isUndone: true},
		"an open home":           {resources: fmt.Sprintf(homeOfMode, "ann", "0777"), isUndone: true},
		"another group's home":   {resources: fmt.Sprintf(homeOfMode, "bob", "0775"), isUndone: true},
		"a closed /home":         {resources: "- {type: directory, path: /home, mode: \"0700\"}\n", isUndone: true},
		"no sudo":                {resources: sudoers("root ALL=(ALL) ALL"), isUndone: true},
		"sudo needs a password":  {resources: sudoers("ann ALL=(ALL) ALL"), isUndone: true},
		"a user without sudo":    {resources: bobsKey + sshdWith("AllowUsers bob"), isUndone: true},
		"a successor's password": {resources: bobsKey + sudoers("bob ALL=(ALL) ALL"), isUndone: true},
		"a refused password": {files: files{"/etc/shadow": annsPassword}, isUndone: true,
			resources: sshdWith(noKeys + "\nPasswordAuthentication no")},

		"a harmless change":    {resources: sshdWith("PermitRootLogin no\nPasswordAuthentication no")},
		"her own group's home": {resources: fmt.Sprintf(homeOfMode, "ann", "0775")},
		"no StrictModes":       {resources: fmt.Sprintf(homeOfMode, "ann", "0777") + sshdWith("StrictModes no")},
		"a handover":           {resources: bobsKey + sudoers(bobsRule) + sshdWith("AllowUsers bob")},
		"sshd stops":           {resources: sshdWith(typo) + stopped},
		"an address":           {resources: sshdWith("AllowUsers ann@192.0.2.1")},
		"a Match":              {resources: sshdWith(noKeys + "\nMatch Address 10.*\nPubkeyAuthentication yes")},
		"certificates":         {resources: sshdWith("AuthorizedKeysFile none\nTrustedUserCAKeys /etc/ssh/ca")},
		"a command for keys":   {resources: sshdWith("AuthorizedKeysFile none\nAuthorizedKeysCommand /bin/echo")},
		"an alias":             {resources: sudoers("User_Alias A = ann\nA ALL=(ALL) NOPASSWD: ALL")},
		"an included file":     {resources: sudoers("@include /etc/team")},
		"a password":           {files: files{"/etc/shadow": annsPassword}, resources: sshdWith(noKeys)},
		"a directory service":  {files: files{nsswitch: "passwd: files sss\n"}, resources: sshdWith(typo)},
		"another PAM module": {files: files{"/etc/pam.d/sudo": "auth sufficient pam_ssh_agent_auth.so\n"},
			resources: sudoers("ann ALL=(ALL) ALL")},
		"su": {files: files{"/etc/shadow": strings.Replace(annsPassword, "root:*", "root:$y$x", 1)},
			resources: sudoers("root ALL=(ALL) ALL")},
		"closed before": {files: files{changetest.SSHDConfig: "DenyUsers ann\n"}, resources: sshdWith(typo)},
	} {
		t.Run(name, func(t *testing.T) {
			onAnnsServer(t, c.files, func(b *bench) {
				done := b.tryApply("", c.resources)
				if !c.isUndone {
					done.want(drift.ExitOK)
					return
				}

				done.want(drift.ExitError, lockedOut, "it was undone")
				b.wantContent(motd, "")
				b.wantContent("/etc/sudoers", annsRule)
				b.wantContent(changetest.SSHDConfig, sshdDefaults)
				b.wantSettled()

				q := apply()
				q.UndoOn = change.Never
				b.do(q).want(drift.ExitOK)
			})
		})
	}
}

func TestTheHostOfAHubUndoesALockOut(t *testing.T) {
	onAnnsServer(t, nil, func(b *bench) {
		b.declare(sshdWith("AllowUsers rooot"))
		approved := b.Runner(b.catalog, terminal)
		approved.Confirmer.Approval = "approval"
		b.doWith(approved, apply()).want(drift.ExitError, lockedOut)
		b.wantContent(changetest.SSHDConfig, sshdDefaults)
	})
}

func TestTheUndoOfALockOutRestoresNoKey(t *testing.T) {
	typo := sshdWith("AllowUsers rooot")
	absent := keyOf("ann", "guest", "absent")
	for name, resources := range map[string]string{
		"an absent key":       absent + typo,
		"a pruned key":        typo,
		"beside a new key":    keyOf("ann", "new", "present") + absent + typo,
		"an absent line":      lineIn(annsKeys, publicKey("guest"), "absent") + keyOf("bob", "new", "present") + typo,
		"deleted from a file": annsFileWith("0600", "own") + typo,
		"a rotated file":      annsFileWith("0600", "new") + typo,
		"an open file":        annsFileWith("0666", "own"),
	} {
		t.Run(name, func(t *testing.T) {
			onAnnsServer(t, nil, func(b *bench) {
				b.converge(prunes, keyOf("ann", "guest", "present"))
				done := b.tryApply(prunes, resources)
				done.want(drift.ExitError, "it was undone", "has not restored the revoked")
				b.wantText(false, annsKeys, "guest")
				b.wantText(true, annsKeys, "ssh-")
			})
		})
	}
}

func TestALocalApplyKeepsTheLastWayIn(t *testing.T) {
	const list = "/etc/ssh/revoked_keys"
	absent := keyOf("ann", "own", "absent")
	successor := keyOf("bob", "new", "present") + changetest.File(bobsDropIn, bobsRule+"\n")
	withoutRule := lineIn("/etc/sudoers", strings.TrimSpace(annsRule), "absent")
	withList := map[string]string{changetest.SSHDConfig: sshdDefaults + "RevokedKeys " + list + "\n", list: ""}
	for name, c := range map[string]struct {
		files     map[string]string
		resources string
		isKept    bool
	}{
		"an absent key":           {resources: absent, isKept: true},
		"an absent line":          {resources: lineIn(annsKeys, publicKey("own"), "absent"), isKept: true},
		"an absent file":          {resources: absentFile(annsKeys), isKept: true},
		"an emptied file":         {resources: annsFileWith("0600"), isKept: true},
		"an absent rule":          {resources: withoutRule, isKept: true},
		"a list":                  {files: withList, resources: changetest.File(list, publicKey("own")), isKept: true},
		"a user's key is new":     {resources: absent + keyOf("bob", "new", "present"), isKept: true},
		"a successor is kept out": {resources: absent + successor + sshdWith("DenyUsers bob"), isKept: true},
		"an absent directory": {isKept: true,
			resources: "- {type: directory, path: /home/ann/.ssh, state: absent, force: true}\n"},

		"a later key":       {resources: absent + keyOf("ann", "new", "present")},
		"a later successor": {resources: absent + successor},
		"a rotated file":    {resources: annsFileWith("0600", "new")},
		"a password":        {files: map[string]string{"/etc/shadow": annsPassword}, resources: absent},
		"new certificates":  {resources: absent + sshdWith("TrustedUserCAKeys /etc/ssh/ca")},
		"sshd stops":        {resources: absent + "- {type: systemd_unit, name: ssh.service, state: stopped}\n"},
	} {
		t.Run(name, func(t *testing.T) {
			onAnnsServer(t, c.files, func(b *bench) {
				appendTo(b.Machine, bobsKeys, publicKey("guest")+"\n")
				done := b.tryApply("", c.resources, keyOf("bob", "guest", "absent"))
				b.wantText(false, bobsKeys, "guest")
				b.wantText(c.isKept, annsKeys, "own")
				if !c.isKept {
					done.want(drift.ExitOK)
					return
				}

				done.want(drift.ExitError)
				last := done.Result.Executed.Items[len(done.Result.Executed.Items)-1].Result
				if last.Status != drift.Blocked || !strings.Contains(last.Error, lastWayIn) {
					b.t.Fatalf("the last result is %+v", last)
				}

				q := apply()
				q.UndoOn = change.Never
				b.do(q).want(drift.ExitOK)
			})
		})
	}
}

func TestAPrunedKeyStaysIfItsSuccessorIsKeptOut(t *testing.T) {
	onAnnsServer(t, nil, func(b *bench) {
		b.converge(prunes, keyOf("ann", "own", "present"))
		successor := keyOf("bob", "new", "present") + changetest.File(bobsDropIn, bobsRule+"\n")
		b.converge(prunes, keyOf("ann", "own", "present"), changetest.File(bobsDropIn, bobsRule+"\n"))
		b.tryApply(prunes, successor, sshdWith("AllowUsers bbob")).want(drift.ExitError, "it was undone")
		b.wantText(true, annsKeys, "own")
	})
}

func TestWhichDeletedKeysThatGyrumHasNotCreatedArePruned(t *testing.T) {
	guest := keyOf("ann", "guest", "present")
	replaced := strings.Replace(guest, publicKey("guest"), publicKey("new"), 1)
	renamed := strings.Replace(guest, "name: guest", "name: x", 1)
	for name, c := range map[string]struct {
		settings, after string
		stays, isNamed  bool
	}{
		"deleted":             {settings: prunes},
		"replaced":            {settings: prunes, after: replaced},
		"beside a line":       {settings: prunes, after: lineIn(annsKeys, publicKey("own"), "present")},
		"beside a mode":       {settings: prunes, after: "- {type: file, path: " + annsKeys + ", owner: ann}\n"},
		"without the setting": {stays: true, isNamed: true},
		"renamed":             {settings: prunes, after: renamed, stays: true},
		"moved into a line":   {settings: prunes, after: lineIn(annsKeys, publicKey("guest"), "present"), stays: true},
		"moved into a file":   {settings: prunes, after: annsFileWith("0600", "own", "guest"), stays: true},
	} {
		for _, seenBy := range []string{"an adopt", "an idle apply"} {
			t.Run(name+" after "+seenBy, func(t *testing.T) {
				onAnnsServer(t, nil, func(b *bench) {
					appendTo(b.Machine, annsKeys, publicKey("guest")+"\n")
					b.declareWith(c.settings, guest)
					if !b.open().NeedsRecord() {
						b.t.Fatal("gyrum ssh apply would leave the host out")
					}
					if seenBy == "an idle apply" {
						b.do(apply()).want(drift.ExitOK)
					} else if err := b.open().RecordAdopted(b.t.Context(), []string{"ssh_key:ann#guest"}); err != nil {
						b.t.Fatal(err)
					}

					run := b.converge(c.settings, c.after).run()
					b.wantText(c.stays, annsKeys, "guest")
					named := b.leftovers().Access
					if len(named) > 0 != c.isNamed {
						b.t.Fatalf("the dropped access is %+v", named)
					}

					if !c.stays {
						b.do(undoOf(run)).want(drift.ExitOK)
						b.wantText(true, annsKeys, "guest")
						b.converge(c.settings, c.after)
						b.wantText(false, annsKeys, "guest")
					}
				})
			})
		}
	}
}

func TestAKeyThatOnlyAnEarlierReleaseHasSeenIsNotPruned(t *testing.T) {
	onAnnsServer(t, nil, func(b *bench) {
		appendTo(b.Machine, bobsKeys, publicKey("guest")+"\n")
		b.converge(prunes, keyOf("bob", "guest", "present"))
		file := filepath.Join(b.StateDir, "declared.json")
		record, err := os.ReadFile(file)
		if err == nil {
			err = os.WriteFile(file, bytes.ReplaceAll(record, []byte(`,"revocable":true`), nil), 0o600)
		}
		if err != nil {
			b.t.Fatal(err)
		}

		b.converge(prunes)
		b.converge(prunes)
		b.wantAccess(leftover.Access{ID: "ssh_key:bob#guest"})
	})
}

func TestAnAdoptedKeyOfTheLastAdministratorStays(t *testing.T) {
	onAnnsServer(t, nil, func(b *bench) {
		b.converge(prunes, keyOf("ann", "own", "present"))
		b.converge(prunes)
		b.wantText(true, annsKeys, "own")
		b.wantAccess(leftover.Access{ID: "ssh_key:ann#own", IsLastLogin: true})
	})
}

func TestASavedCheckRecordsAccessButAllowsNoRemoval(t *testing.T) {
	onAnnsServer(t, nil, func(b *bench) {
		appendTo(b.Machine, bobsKeys, publicKey("guest")+"\n")
		b.declareWith(prunes, keyOf("bob", "guest", "present"))
		e := b.open()
		report, err := e.Check(b.t.Context(), engine.CheckOptions{})
		if err == nil {
			err = e.SaveCheck(fsys.System("/"), report, plan.Selection{})
		}
		if err != nil {
			b.t.Fatal(err)
		}

		b.converge(prunes)
		b.wantAccess(leftover.Access{ID: "ssh_key:bob#guest"})
	})
}

func TestACleanupKeepsAKeyWhoseRotationHasFailed(t *testing.T) {
	onAnnsServer(t, nil, func(b *bench) {
		b.converge("", keyOf("bob", "old", "present"))
		b.tryApply("", failingCommand, keyOf("bob", "new", "present")).want(drift.ExitError)
		b.do(confirmed(change.Cleanup)).want(drift.ExitOK, "ssh_key:bob#new may be its replacement")
		b.wantText(true, bobsKeys, "old")

		b.converge("", keyOf("bob", "new", "present"))
		b.do(confirmed(change.Cleanup)).want(drift.ExitOK)
		b.wantText(false, bobsKeys, "old")
	})
}
