package member

import (
	"context"

	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
)

// diffs returns the lines that the items would change. It compares only what is new.
func (m *Member) diffs(ctx context.Context, e *engine.Engine, items []drift.Item, changes map[string]string) map[string]string {
	shown := map[string]string{}
	next := map[string]string{}
	for _, it := range items {
		digest := changes[it.Resource.ID]
		if digest == "" {
			continue
		}
		lines, known := m.compared[digest]
		if !known {
			lines = m.Diff(ctx, e, it)
		}
		if next[digest] = lines; lines != "" {
			shown[it.Resource.ID] = lines
		}
	}
	m.compared = next
	return shown
}
