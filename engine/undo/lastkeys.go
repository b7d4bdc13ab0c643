package undo

import (
	"slices"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/internal/format/authorizedkeys"
	"gyrum.ai/engine/internal/history/baseline"
	"gyrum.ai/internal/passwd"
)

// MarkLastKeys sets IsLastKey in those copies among some remains that the last administrator may
// need. It judges all remains and absent resources together, since each of two copies may be
// needless alone. A declared key counts only once the host has it.
func (a Applied) MarkLastKeys(remains []Remains, declared []drift.Resource) {
	copies := slices.DeleteFunc(slices.Clone(remains), func(r Remains) bool {
		return r.Copy == nil || r.Copy.Line == ""
	})
	if len(copies) == 0 {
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
	if len(administrators) == 0 { // anybody may be one
		administrators = after.users
	}

	for _, r := range copies {
		owners := after.keyOwners()[r.Copy.File]
		r.Copy.IsLastKey = slices.ContainsFunc(administrators, func(u passwd.User) bool {
			return slices.Contains(owners, u.Name) && hasShell(u) && !after.hasKey(u)
		})
	}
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
			after.blobs[authorizedkeys.Blob(r.Copy.Line)] = true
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
