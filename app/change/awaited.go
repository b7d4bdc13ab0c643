package change

import (
	"errors"
	"time"

	"gyrum.ai/app/change/local"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
)

// Unconfirmed is the last change of a host while a timer or a controller awaits its confirmation. It is zero if there is none.
type Unconfirmed struct {
	Run string `json:"run"`
	// UndoneAt is when the timer undoes the run. It is zero if the run stays anyway.
	UndoneAt time.Time `json:"undone_at,omitzero"`
	// Login is set if a new login of the present user can confirm the run, as it would have right after it. Rollout is that of the run.
	Login   *LoginReport `json:"login,omitempty"`
	Rollout string       `json:"rollout,omitempty"`
	// Undoes is the run that Run reverts, if it is an undo.
	Undoes string `json:"undoes,omitempty"`
}

// WillRevert reports whether the host undoes the run unless somebody confirms it.
func (u Unconfirmed) WillRevert() bool { return !u.UndoneAt.IsZero() }

// Unconfirmed returns the change that awaits a confirmation.
func (r Runner) Unconfirmed() (u Unconfirmed, err error) {
	pending, err := undo.ReadPending(r.Config.StateDir)
	if err != nil {
		return u, err
	}
	if pending != nil {
		u = Unconfirmed{Run: pending.Run, UndoneAt: pending.Deadline}
	}
	record, err := readUnconfirmed(r.Config.StateDir)
	if errors.Is(err, drift.ErrNewer) { // a damaged record only has nothing to offer, and the next change replaces it
		return u, err
	}
	if pending == nil && record.Login != nil {
		u.Run = record.Run
	}
	if u.Run == "" {
		return u, nil
	}

	run, err := local.State(r.Config.StateDir).Run(u.Run)
	if err != nil || run.Log == nil || run.Log.Start == nil {
		return u, nil
	}
	u.Undoes = run.Log.Start.Origin.Undoes
	hasLogin := record.Run == u.Run && record.Login != nil
	if !hasLogin || run.Summary.ExitCode == nil { // no login confirms a run whose end is unknown
		return u, nil
	}

	isLeftToTimer := pending != nil && record.GuardLogin == 0 && *run.Summary.ExitCode != drift.ExitOK // as --confirm-within promises
	if record.Login.User == LoginUser() && !isLeftToTimer {
		u.Login = record.Login
		u.Rollout = run.Log.Start.Origin.Rollout
	}
	return u, nil
}
