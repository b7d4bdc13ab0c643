package engine

import (
	"context"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/secret"
)

// Secret resolves a reference as an apply on this machine would.
func (e *Engine) Secret(ctx context.Context, ref drift.SecretRef) (secret.Value, error) {
	return e.machine.Reading().Secrets.Resolve(ctx, ref)
}
