package host

import (
	"context"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/internal/history/edits"
	"gyrum.ai/internal/manualedit"
)

// ManualEdit returns the fields with which a resource would declare what the host has. item is the resource's item in a check. The
// result has a secret only in its field Secret. With plain, it may have a new line that resembles one with a secret.
func (r *Reader) ManualEdit(ctx context.Context, res *drift.Resource, item drift.Item, plain bool) manualedit.Edit {
	return edits.Find(ctx, editsHost{liveReader{r}}, res, item, plain)
}

// editsHost implements edits.Host.
type editsHost struct{ liveReader }

func (r editsHost) SecretValues(ctx context.Context, res *drift.Resource) (map[string]string, error) {
	return r.secretValues(ctx, res)
}

func (r editsHost) Variables(ctx context.Context, res *drift.Resource) (map[string]edits.Variable, error) {
	declared, err := r.variables(ctx, res)
	if err != nil {
		return nil, err
	}
	vars := map[string]edits.Variable{}
	for name, v := range declared {
		vars[name] = edits.Variable{IsSecret: v.secret != nil, Matches: v.matches}
	}
	return vars, nil
}
