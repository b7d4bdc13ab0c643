package doctor

import (
	"context"

	"gyrum.ai/engine/containers"
	"gyrum.ai/internal/util/lazy"
)

// containerScope matches the unit in which a container runs. The container itself is judged instead.
var containerScope = lazy.Regexp(`^docker-[0-9a-f]{64}\.scope$`)

// brokenContainers finds containers that have failed, loop, or do not pass their health check.
func brokenContainers(ctx context.Context, m Machine) (found []Finding) {
	if m.Containers == nil {
		m.Containers = new(containers.Host{Docker: m.Endpoints.Docker}.Examine(ctx))
	}
	for _, p := range m.Containers.Problems() {
		found = append(found, Finding{Kind: p.Kind, Subject: p.Subject, What: p.Text, Next: p.Next})
	}
	return found
}
