package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plan"
)

// Run brings the host to what is declared for it, once the plan is confirmed, and reports what was done and what the host is like
// then. It returns an error only when nothing was done: one that wraps journal.ErrLocked when another apply runs, others when the
// host cannot be observed or the run cannot be recorded. When ctx is cancelled, the present action finishes, the rest is skipped,
// and the result says so.
func Run(ctx context.Context, o *Options) (*Result, error) {
	started := o.Now()
	o = o.withDefaults()
	if err := o.Locker.Peek(o.LockPath()); errors.Is(err, journal.ErrLocked) {
		return nil, err
	}
	p, err := plan.Make(ctx, &o.Options, o.Observer)
	if err != nil {
		return nil, err
	}
	if err := p.Prior.CheckHost(journal.Machine(o.State), o.Target.Host); err != nil && !o.Rename {
		return nil, err
	}
	how, why, err := o.confirm(p)
	if err != nil {
		return nil, err
	}
	if how == "" {
		// The plan may differ because another apply is changing the host at this moment. That is the better message.
		if err := o.Locker.Peek(o.LockPath()); errors.Is(err, journal.ErrLocked) {
			return nil, err
		}
		return &Result{Refused: true, Why: why, Plan: p.Report}, nil
	}
	if p.Acts() {
		o.BeforeAction(ctx).Warm(actingTypes(p.Steps)...) // while the lock is taken and the journal opened
	}
	if err := journal.Prepare(o.StateFS, o.StateDir); err != nil {
		return nil, err
	}
	release, err := o.Locker.Lock(o.LockPath(), journal.Owner{PID: os.Getpid(), StartedAt: plan.Stamp(started)})
	if err != nil {
		return nil, err
	}
	defer release()
	p, why, err = o.confirmUnderLock(ctx, p, how)
	if err != nil {
		return nil, err
	}
	if why != "" {
		return &Result{Refused: true, Why: why, Plan: p.Report}, nil
	}
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("stopped before anything was done: %w", context.Cause(ctx))
	}
	return o.executePlan(ctx, p, how, started)
}

// withDefaults returns a copy in which what may be left out is filled in.
func (o *Options) withDefaults() *Options {
	c := *o
	c.Locker = cmp.Or[journal.Locker](c.Locker, journal.KernelLock{})
	c.Running = cmp.Or[journal.Peeker](c.Running, c.Locker)
	c.Simulate = true
	if c.NewObserver == nil {
		c.NewObserver = func(context.Context) plan.Observer { return c.Observer }
	}
	if c.BeforeAction == nil {
		c.BeforeAction = c.NewObserver
	}
	return &c
}
