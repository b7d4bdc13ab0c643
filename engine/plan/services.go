package plan

import (
	"slices"

	"gyrum.ai/internal/drift"
)

// needService is the kind of need for a running server. Its name is what the names of the server's units begin with.
const needService = "service"

// starterOf returns the last step that starts a unit of a service, or nil.
func (p *providers) starterOf(service string) *Step {
	for _, s := range slices.Backward(p.started) {
		if beginsWith(s.footprint.unit, service) {
			return s
		}
	}
	return nil
}

func (s *Step) needsService() bool {
	return s.Decision != nil && slices.ContainsFunc(s.Decision.Needs, func(n drift.Need) bool { return n.Kind == needService })
}

// isLiveState reports whether the resource has inputs, and is neither a thing that the engine knows nor part of an account.
func (s *Step) isLiveState() bool {
	isLive := s.Resource.Traits().Redeclares() || s.footprint.inDaemon
	return len(s.Observation.Inputs) > 0 && s.footprint.kind == "" && len(s.footprint.belongsTo) == 0 && isLive
}
