package undo

import (
	"slices"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history"
)

// endedOn is the day on which a dropped account expires. Unlike a locked password, an expiry also refuses SSH keys.
const endedOn = "1970-01-02"

// loginSwitch is the field by which an account loses its login, and gets it back.
type loginSwitch struct {
	field   string
	off, on any
}

// switchOf returns the switch of an account. Its field is empty for any other resource.
func switchOf(r *drift.Resource) loginSwitch {
	if history.KindOf(r) == history.OtherKind {
		return loginSwitch{}
	}
	isRole := slices.ContainsFunc(r.Traits().Makes, func(m drift.Thing) bool { return m.Kind == drift.LiveDatabaseRole })
	switch access := baseline.AccessOf(r); {
	case access == baseline.Account:
		return loginSwitch{field: "expires", off: endedOn, on: "never"}
	case access == baseline.DatabaseAccount && isRole:
		return loginSwitch{field: "login", off: false, on: true}
	case access == baseline.DatabaseAccount:
		return loginSwitch{field: "locked", off: true, on: false}
	}
	return loginSwitch{}
}

// hasEnded reports whether the thing was last declared without a login.
func (t *thing) hasEnded() bool {
	s := switchOf(t.builtIn())
	return s.field != "" && fieldsOf(t.Declared)[s.field] == s.off
}

// withoutLogin returns the declaration that ends the login of an account.
func (t *thing) withoutLogin() map[string]any {
	declared := fieldsOf(t.Declared)
	if t.Kind == drift.User { // its other fields may name what has gone too
		declared = map[string]any{"type": declared["type"], "name": t.Name}
	}
	delete(declared, "password")
	delete(declared, "member_of")
	s := switchOf(t.builtIn())
	declared[s.field] = s.off
	return declared
}
