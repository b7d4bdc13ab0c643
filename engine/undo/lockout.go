package undo

import (
	"maps"
	"slices"
	"strings"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/util/subpath"
)

// Administrators judges by a machine's files whether somebody can log in by SSH and become root.
// Between one who is known to be able to and the proof that nobody is lies all that it cannot tell.
type Administrators struct {
	// Machine is the host. The default is this machine.
	Machine Machine
	// SSHDOptions are those on sshd's command line.
	SSHDOptions string
}

func (a Administrators) read() losses {
	l := factsOf(a.Machine).readLogins()
	l.sshdOptions = a.SSHDOptions
	return l.newLosses()
}

// CanLogIn reports whether an administrator is known to be able to log in.
func (a Administrators) CanLogIn() bool { return a.read().hasWayIn() }

// AreLockedOut reports whether provably no administrator can log in after the actions of some
// resources, as far as these take access away.
func (a Administrators) AreLockedOut(acting []drift.Resource) bool {
	after := a.read()
	defer after.on.hold()()
	after.addActions(acting)
	return after.isProvablyClosed()
}

// LastWayIn returns the ids of those acting resources that take SSH keys or sudo rules without
// which provably no administrator can log in, although one can now.
func (a Administrators) LastWayIn(acting []drift.Resource) (ids []string) {
	now := a.read()
	defer now.on.hold()()
	after := now.newLosses()
	revoking := after.addActions(acting)
	if len(revoking) == 0 || !after.isProvablyClosed() || !now.hasWayIn() {
		return nil
	}

	administrators, _ := after.lockedOut()
	for _, r := range revoking {
		if !baseline.IsKeyOrRule(r) || after.mayNeed(administrators, r) {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

func (l losses) hasWayIn() bool {
	doors := l.readDoors()
	return slices.ContainsFunc(l.users, func(u passwd.User) bool {
		if !l.isAdministrator(u, doors.rules) {
			return false
		}

		config, _ := l.sshdFor(u) // an administrator's is known
		return config.Found && (l.hasKey(u) || l.mayUsePassword(u)) && doors.mayAdminister(u)
	})
}

// addActions counts what the actions of some resources take away as gone. It returns those that
// take SSH keys or sudo rules.
func (l *losses) addActions(acting []drift.Resource) (revoking []*drift.Resource) {
	l.blobs = map[string]bool{}
	loginFiles := slices.AppendSeq(slices.Collect(maps.Keys(l.keyOwners())), maps.Keys(l.sudoers))
	for i := range acting {
		r := &acting[i]
		if l.addAction(r, loginFiles) {
			revoking = append(revoking, r)
		}
	}
	return revoking
}

func (l losses) addAction(r *drift.Resource, loginFiles []string) (revokes bool) {
	kind, name := r.Owned()
	isAbsent := r.Text("state") == "absent"
	if !kind.IsPath() {
		if isAbsent {
			l.add(r)
		}
		return isAbsent && baseline.IsKeyOrRule(r)
	}

	name = l.on.realPath(name)
	switch {
	case isAbsent:
		for _, file := range loginFiles {
			if subpath.Within(file, name) && l.on.mayExist(file) {
				l.ofFile[file] = append(l.ofFile[file], r)
				revokes = true
			}
		}
	case l.isRevocationList(name):
		for _, blob := range blobsIn(declaredText(r)) {
			l.blobs[blob] = true
			revokes = true
		}
	case r.Content != nil && r.Field("secrets") == nil && !r.Enables("once") && len(l.keyOwners()[name]) > 0:
		revokes = !slices.ContainsFunc(strings.Split(declaredText(r), "\n"), mayOpenShell)
		if revokes {
			l.add(r)
		}
	}
	return revokes
}

// declaredText returns the content, the line or the block of a resource.
func declaredText(r *drift.Resource) string {
	if r.Content == nil {
		return r.Text("line") + r.Text("block")
	}
	content, _ := r.Content.Open() // its observation reports an error
	return string(content)
}

// isRevocationList reports whether a real path is that of sshd's RevokedKeys.
func (l *logins) isRevocationList(file string) bool {
	root, _ := l.user("root")
	config, _ := l.sshdFor(root) // what could be read counts
	return slices.ContainsFunc(config.Possible("revokedkeys", "none"), func(s sshdconfig.Setting) bool {
		return s.Args[0] != "none" && l.on.realPath(s.Args[0]) == file
	})
}

// blobsIn returns the SSH keys in a text.
func blobsIn(text string) (blobs []string) {
	for line := range strings.Lines(text) {
		if isKeyLine(line) {
			blobs = append(blobs, sshdconfig.KeyBlob(line))
		}
	}
	return blobs
}
