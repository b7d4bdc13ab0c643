//go:build !linux

package preview

import (
	"context"

	"gyrum.ai/engine/host"
)

// Copy is a process that waits to make one copy of the machine and to run commands on it.
type Copy struct{}

// Serve returns at once: only Linux can make a copy.
func Serve() {}

// Start returns host.ErrNoPreview.
func Start() (*Copy, error) { return nil, host.ErrNoPreview }

// Close does nothing.
func (c *Copy) Close() {}

// Run returns host.ErrNoPreview.
func (c *Copy) Run(context.Context, []host.PathChange, []host.CommandSpec) ([]host.CommandOutcome, error) {
	return nil, host.ErrNoPreview
}

// Run returns host.ErrNoPreview.
func Run(context.Context, []host.PathChange, []host.CommandSpec) ([]host.CommandOutcome, error) {
	return nil, host.ErrNoPreview
}

// InPlace returns host.ErrNoPreview.
func InPlace(context.Context, host.CommandSpec) (host.CommandOutcome, error) {
	return host.CommandOutcome{}, host.ErrNoPreview
}
