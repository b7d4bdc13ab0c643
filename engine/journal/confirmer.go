package journal

import (
	"cmp"
	"fmt"
)

// Ways in which a plan can be confirmed.
const (
	// ByHash is a plan hash given on the command line.
	ByHash = "plan-hash"
	// ByYes is a yes that a user typed at a terminal.
	ByYes = "interactive"
	// ByFlag is the flag --auto-confirm, as timers and the bootstrap use it.
	ByFlag = "auto-confirm"
	// ByNothing is an apply that had nothing to execute and so needed no confirmation.
	ByNothing = "nothing-to-confirm"
)

// Confirmer identifies who confirmed a plan.
type Confirmer struct {
	// How is one of the ways above. The engine sets it.
	How string `json:"how"`
	// User is the account that runs the apply.
	User string `json:"user,omitempty"`
	// SudoUser is the account behind sudo(8).
	SudoUser string `json:"sudo_user,omitempty"`
	// ClaimedUser is git's user.email or the local account of whoever gave the command, on the
	// machine where they gave it. Nothing verifies it.
	ClaimedUser string `json:"claimed_user,omitempty"`
	// Via is terminal, timer, unit, ssh or script.
	Via string `json:"via,omitempty"`
	// Approval is the id of the approval that allowed the apply, and People has the names of those who signed it.
	Approval string `json:"approval,omitempty"`
	People   string `json:"people,omitempty"`
}

// ClaimClause returns the words that follow the account in a sentence, or "" if the claim adds
// nothing.
func (c Confirmer) ClaimClause() string {
	if c.ClaimedUser == "" || c.ClaimedUser == cmp.Or(c.SudoUser, c.User) {
		return ""
	}
	return fmt.Sprintf(", who claims to be %q", c.ClaimedUser)
}
