package change

import (
	"context"
	"errors"
	"os"
	"time"

	"gyrum.ai/engine/undo"
)

// reopen finishes the undo of a lock-out if the restored files have not taken effect, because a command such as netplan apply loads
// them. It runs the change's commands with run_on again, the last one first, and stops as soon as the connection is served as before.
func (r *run) reopen(ctx context.Context, u unconfirmedRun, undoBegan time.Time) error {
	recorded, err := r.state.Run(u.Run)
	if err != nil {
		return err
	}
	dir, err := r.workDir()
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	var failures error
	for number := 0; ctx.Err() == nil; number++ {
		id, err := undo.WriteHandler(dir, recorded.Log, number)
		if id == "" || err != nil || r.settlesAsBefore(ctx, u, undoBegan) {
			return errors.Join(failures, err)
		}
		r.Observer.Note("the restored files have not taken effect; running %s again", id)
		failures = errors.Join(failures, r.unattended(u.Run).apply(ctx, r.partial(dir, recorded.Log.Start.Host)))
	}
	return failures
}

// restoreFirewall is the last step of the undo of a lock-out. It loads the kernel's earlier rules where they differ for the connection.
func (r *run) restoreFirewall(ctx context.Context, u unconfirmedRun) error {
	if ctx.Err() != nil {
		return nil
	}
	tables, orphans, err := r.login().RestoreFirewall(ctx, u.KernelRules, u.Connection, u.Carrier, u.CarrierAfter)
	for _, table := range tables {
		r.Observer.Note("the firewall was not as before; the kernel has its earlier rules of table %s again", table)
	}
	for _, table := range orphans {
		r.Observer.Note("the firewall's table %s had outlasted its program, and was deleted", table)
	}
	return err
}

// settlesAsBefore reports whether the connection is served as before the change. It gives daemons a few seconds for that.
func (r *run) settlesAsBefore(ctx context.Context, u unconfirmedRun, undoBegan time.Time) bool {
	const attempts = 5
	for range attempts {
		isCarried := r.login().Carrier(ctx, u.Connection).Difference(u.Carrier) == ""
		sshdIsCurrent := !u.SSHDReloaded || r.login().SSHDHasRead(ctx, u.SSHD, u.Connection, undoBegan)
		if isCarried && sshdIsCurrent {
			return true
		}
		_ = sleep(ctx, time.Second) // the caller notices the end of the context
	}
	return false
}
