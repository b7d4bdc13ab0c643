package undo

import (
	"slices"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/record/leftover"
)

// MarkLastLogins sets IsLastLogin in those of some remains that the last administrator may need. It
// judges all remains and absent resources together, since each of two keys may be needless alone. A
// declared key counts only once the host has it.
func (a Applied) MarkLastLogins(remains []Remains, declared []drift.Resource) {
	if len(remains) == 0 {
		return
	}

	after := a.facts().logins().withoutRemains(remains)
	for i := range declared {
		if declared[i].Text("state") == "absent" {
			after.add(&declared[i])
		}
	}

	administrators, isLockedOut := after.lockedOut()
	if !isLockedOut {
		return
	}

	for i := range remains {
		switch r := &remains[i]; {
		case r.Copy != nil:
			r.IsLastLogin = after.mayNeedCopy(administrators, r.Copy)
		case len(administrators) > 0: // otherwise, every account and membership would count
			r.IsLastLogin = after.mayNeed(administrators, &r.Earlier)
		}
	}
}

// mayNeedCopy reports whether a copy of a key opens an administrator's account that keeps no other
// key. If no administrator is known, anybody may be one.
func (l losses) mayNeedCopy(administrators []passwd.User, key *leftover.KeyCopy) bool {
	if len(administrators) == 0 {
		administrators = l.users
	}

	owners := l.keyOwners()[key.File]
	return key.Line != "" && slices.ContainsFunc(administrators, func(u passwd.User) bool {
		return slices.Contains(owners, u.Name) && hasShell(u) && !l.hasKey(u)
	})
}

// withoutRemains returns the losses of somebody who revokes all of some remains.
func (l *logins) withoutRemains(remains []Remains) losses {
	after := l.newLosses()
	after.lines = map[fileLine]bool{}
	after.blobs = map[string]bool{}
	for i := range remains {
		r := &remains[i]
		switch {
		case r.Copy != nil:
			after.blobs[sshdconfig.KeyBlob(r.Copy.Line)] = true
		case baseline.AccessOf(&r.Earlier) == baseline.LoginLines: // its other lines may be declared
			for _, line := range r.Lines {
				after.lines[fileLine{l.on.realPath(r.Earlier.Text("path")), line}] = true
			}
		case !r.IsClosed:
			after.add(&r.Earlier)
		}
	}
	return after
}
