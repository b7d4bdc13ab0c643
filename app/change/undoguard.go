package change

import (
	"cmp"
	"path"
	"slices"

	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// This file has what an undo needs to be protected against lock-outs like an apply.

// mayRefuse reports whether the undo of a run may be refused, or taken back after a lock-out. It
// may not if it only ends a failed change, or if the timer would undo that run anyway.
func (r *run) mayRefuse(id string) bool {
	if r.endsFailedChange() {
		return false
	}

	pending, err := undo.ReadPending(r.Config.StateDir)
	if err != nil { // a damaged record must not prevent an undo
		return false
	}
	return pending == nil || pending.Run != id
}

func (r *run) endsFailedChange() bool {
	return !r.attended || (r.Confirmer.Via == ViaSSH && r.AutoConfirm)
}

// isOfPerson reports whether a person has asked for the undo, locally or over SSH.
func (r *run) isOfPerson() bool { return !r.endsFailedChange() && r.Confirmer.Approval == "" }

// isFinal reports whether the run is an undo that nothing takes back.
func (r *run) isFinal() bool { return r.Kind == Undo && !r.isGuardedUndo }

// restoredAccounts returns the other accounts that an undo may let in again: the one that has made
// the run, and those whose keys or entries the plan restores.
func restoredAccounts(undone *journal.Summary, plan *drift.Report) []string {
	accounts := []string{cmp.Or(undone.Confirmed.SudoUser, undone.Confirmed.User)}
	for _, it := range plan.Items {
		declared := canonical.Members(it.Declared)
		switch {
		case it.Severity != drift.SeverityDrift || declared.Text("state") == "absent":
		case it.Resource.Type == string(drift.User):
			accounts = append(accounts, declared.Text("name"))
		case path.Base(declared.Text("path")) == "authorized_keys":
			accounts = append(accounts, declared.Text("owner"))
		}
	}
	return slices.DeleteFunc(accounts, func(account string) bool { return account == "" || account == LoginUser() })
}
