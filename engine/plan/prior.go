package plan

import (
	"cmp"
	"errors"

	"gyrum.ai/engine/journal"
)

// PriorState is what earlier applies recorded and a plan builds on.
type PriorState struct {
	journal.State
	// Unknown is the reason why it could not be read. There is no plan hash then.
	Unknown error
}

// ReadPrior reads the state folder.
func (o *Options) ReadPrior() PriorState {
	state, err := journal.Load(o.State, o.StateDir)
	if err != nil {
		return PriorState{Unknown: err}
	}
	running := cmp.Or[journal.Peeker](o.Running, journal.KernelLock{})
	// While an apply runs, its open intent is no interrupted action.
	if len(state.Interrupted) > 0 && errors.Is(running.Peek(o.LockPath()), journal.ErrLocked) {
		state.Interrupted = nil
	}
	return PriorState{State: state}
}

func (o *Options) prior() PriorState {
	if o.Prior != nil {
		return o.Prior()
	}
	return o.ReadPrior()
}
