package baseline

import (
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/gates"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/util/canonical"
)

// Revocations returns the ids of the SSH keys and sudo rules that a plan prunes or declares absent,
// and that must go whatever else fails. There are none if the plan also grants access, which may be
// their replacement.
func Revocations(items []drift.Item) (ids []string) {
	for _, it := range items {
		r := drift.Resource{Type: it.Resource.Type, Declared: it.Declared}
		isLogin := IsKeyOrRule(&r)
		isRemoval := it.Pruned != "" || r.Text("state") == "absent"
		hasGroups := canonical.Members(it.Declared).Get("groups") != nil
		mayGiveSudo := AccessOf(&r) == Membership || AccessOf(&r) == Account && hasGroups

		switch {
		case it.Severity == drift.SeverityWarn:
		case isRemoval && isLogin:
			ids = append(ids, it.Resource.ID)
		case isRemoval:
		case isLogin || mayGiveSudo:
			return nil
		}
	}
	return ids
}

// GovernsLogins reports whether a resource is an SSH key, a sudo rule, a user or a membership,
// whatever state it declares.
func GovernsLogins(r *drift.Resource) bool {
	return IsKeyOrRule(r) || history.KindOf(r) == history.Account || history.KindOf(r) == history.Membership
}

// IsKeyOrRule reports whether a resource is an SSH key, or a file or a line that may have keys or
// sudo rules, whatever state it declares.
func IsKeyOrRule(r *drift.Resource) bool {
	kind, name := r.Owned()
	holdsLogins := kind == drift.File && gates.Has(name, gates.HoldsLogins) && !gates.Has(name, gates.Restricts)
	return holdsLogins || history.KindOf(r) == history.SSHKey
}
