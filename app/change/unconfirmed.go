package change

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"gyrum.ai/app/change/loginpath"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/record/unconfirmed"
)

// unconfirmedRun records the last change until it is confirmed or undone, or the next one begins. For that long, the host keeps the
// secrets that the change has replaced. Unlike undo.Pending, it neither undoes nor blocks anything.
type unconfirmedRun struct {
	Format int    `json:"format"`
	Run    string `json:"run"`
	// Connection is that of the login that made the change, and Carrier is what carried it before.
	Connection loginpath.Connection `json:"connection,omitzero"`
	Carrier    loginpath.Carrier    `json:"carrier,omitzero"`
	// CarrierAfter is what carried it at the end of the change.
	CarrierAfter loginpath.Carrier `json:"carrier_after,omitzero"`
	// KernelRules is the firewall as it was before.
	KernelRules loginpath.KernelRules `json:"kernel_rules,omitzero"`
	// Sandbox is the command that runs a trial with the new settings of ssh.service. It is empty if those have not changed.
	Sandbox []string `json:"sandbox,omitempty"`
	// Login is what a later controller needs to confirm the change. It is nil until the change has ended.
	Login *LoginReport `json:"login,omitempty"`
	// GuardLogin is that of the request.
	GuardLogin time.Duration `json:"guard_login,omitempty"`
	// SSHD is the command line of sshd after the change, and SSHDReloaded is set if sshd has read a new configuration during it.
	SSHDReloaded bool      `json:"sshd_reloaded,omitempty"`
	SSHD         []string  `json:"sshd,omitempty"`
	EndedAt      time.Time `json:"ended_at,omitzero"`
	// Outage is set if the change has brought a service down, and was not undone.
	Outage bool `json:"outage,omitempty"`
	// Revokes is set if the change was undone except for its revocations.
	Revokes bool `json:"revokes,omitempty"`
	// Undoes is the run that the change undoes, if the host still has the copies of that run too.
	Undoes string `json:"undoes,omitempty"`
}

// hasCopiesOf reports whether the host still has what a run has replaced.
func (u unconfirmedRun) hasCopiesOf(run string) bool {
	return run != "" && (run == u.Run || run == u.Undoes)
}

// readUnconfirmed returns the zero value if no change is unconfirmed.
func readUnconfirmed(stateDir string) (u unconfirmedRun, err error) {
	if _, err := state.Unconfirmed.Read(state.OS, stateDir, &u); err != nil {
		return unconfirmedRun{}, err
	}
	return u, nil
}

func (u unconfirmedRun) write(stateDir string) error {
	u.Format = state.Unconfirmed.Format
	return state.Unconfirmed.Write(state.OS, stateDir, u)
}

// markUnconfirmed edits the record of a run, if there is one.
func markUnconfirmed(stateDir, run string, edit func(*unconfirmedRun)) error {
	u, err := readUnconfirmed(stateDir)
	if err != nil || u.Run != run {
		return err
	}
	edit(&u)
	return u.write(stateDir)
}

// forgetUnconfirmed deletes the record of a run, and the secrets that the run has replaced. An empty run stands for any.
// If the run is an undo, the copies of the run that it was to undo stay for the next attempt.
func forgetUnconfirmed(stateDir, run string) error {
	u, err := readUnconfirmed(stateDir)
	isDamaged := err != nil && !errors.Is(err, drift.ErrNewer)
	matches := u.Run != "" && (run == "" || run == u.Run)
	if !matches && !isDamaged {
		return nil
	}
	if run != "" && u.Undoes != "" {
		return unconfirmedRun{Run: u.Undoes, Outage: true}.write(stateDir)
	}
	if err := unconfirmed.DeleteCopies(stateDir); err != nil {
		return err
	}
	return state.Unconfirmed.Remove(state.OS, stateDir)
}

// lockDecision waits until no other process is confirming or rejecting a change. The lock of an apply would not do: an undo takes that
// only after it has made its plan, and a confirmation in the meantime would report changes as kept that are about to go.
func lockDecision(ctx context.Context, stateDir string) (unlock func() error, err error) {
	file, err := os.OpenFile(filepath.Join(stateDir, "confirm.lock"), os.O_RDONLY|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	for {
		err := state.LockFile(file, state.Exclusive|state.NoWait)
		if err == nil {
			return file.Close, nil
		}
		if errors.Is(err, state.ErrLocked) {
			err = sleep(ctx, 100*time.Millisecond)
		}
		if err != nil {
			return nil, errors.Join(err, file.Close())
		}
	}
}

// sleep waits for a duration, and returns an error if the context ends first.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}
