package undo

import (
	"encoding/json"
	"maps"
	"slices"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
)

// outagesOf returns the units that a run has brought down. Containers come back with their projects.
func outagesOf(log *journal.Log) []string {
	if log.After == nil || log.After.Verdict == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(log.After.Verdict.Outages), verdict.IsContainer)
}

// broughtDown returns the services that a run has brought down without an action on their units. All restored paths are their inputs,
// since they may be in a loop, or have reached their limit of starts.
func (result *Result) broughtDown(f *facts, things []*thing, restored map[string]bool) (services []*thing) {
	var inputs []string
	for _, p := range slices.Sorted(maps.Keys(restored)) {
		inputs = append(inputs, string(drift.File)+":"+p)
	}
	declared, _ := json.Marshal(map[string][]string{"restart_on": inputs}) // strings always encode
	for _, name := range result.outages {
		isRestored := slices.ContainsFunc(things, func(t *thing) bool { return t.Kind == drift.Unit && t.Name == name })
		if !isRestored {
			services = append(services, &thing{on: f, Changed: host.Changed{Kind: drift.Unit, Name: name, Declared: declared}, isDown: true})
		}
	}
	return services
}
