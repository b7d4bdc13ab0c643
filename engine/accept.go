package engine

import (
	"context"
	"errors"
	"os"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
)

// AcceptInputs records that some commands and units have taken effect with their inputs as they are now, without running them. It
// exists for gyrum adopt, which has observed that: a table is compiled, or the saved firewall rules are the loaded ones.
func (e *Engine) AcceptInputs(ctx context.Context, ids []string) (err error) {
	writing := e.machine.Writing()
	var locker journal.Locker = journal.KernelLock{}
	if e.config.Locker != nil {
		locker = e.config.Locker
	}
	if err := journal.Prepare(writing.FS, e.StateDir()); err != nil {
		return err
	}
	options := e.planOptions(ctx, CheckOptions{})
	release, err := locker.Lock(options.LockPath(), journal.Owner{PID: os.Getpid(), StartedAt: e.now()})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, release()) }()
	defer e.reader.Forget()
	return host.NewWriter(e.reader, writing, nil).AcceptInputs(ctx, ids)
}
