package prune

import (
	"context"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
)

// Obstacles implements undo.Applied.Obstacles.
func (p *Pruner) Obstacles(ctx context.Context, last []drift.Resource) map[string]undo.Obstacle {
	reading := p.Machine.Reading()
	reading.Unconfirmed = false // a plan and its execution must agree
	reader := host.NewReader(reading, last)
	defer reader.CloseFolders()

	obstacles := map[string]undo.Obstacle{}
	var ids []string
	var compared []drift.Resource
	for _, r := range last {
		ids = append(ids, r.ID)
		switch kind, name := r.Owned(); {
		case len(r.Secrets) > 0 || kind == drift.File && !r.Traits().Shared && reader.Seals(name):
			obstacles[r.ID] = undo.Obstacle{Lost: "it has a secret, of which gyrum keeps no lasting copy"}
		case kind != drift.Package: // a patch changes its version
			compared = append(compared, r)
		}
	}

	for _, look := range p.observeEarlier(ctx, compared) {
		if !look.isKnown() || !look.decision.IsMatch() {
			obstacles[look.Resource.ID] = undo.Obstacle{IsChanged: true}
		}
	}
	for id, why := range reader.Unkept(ctx, ids) {
		obstacles[id] = undo.Obstacle{Lost: why}
	}
	return obstacles
}
