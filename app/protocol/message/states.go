package message

import (
	"strings"

	"gyrum.ai/internal/drift"
)

// Declare adds a declared resource to the report, with the state in which the host has found it.
func (r *Report) Declare(role, id string, state drift.State) {
	if r.Resources == nil {
		r.Resources = map[string][]string{}
	}
	if r.States == nil {
		r.States = map[string][]string{}
	}

	r.Resources[role] = append(r.Resources[role], id)
	r.States[role] = append(r.States[role], strings.TrimSuffix(state.Word+"="+state.Version, "="))
}

// StateOf returns the state of a declared resource. It is empty if the host has not sent it.
func (r *Report) StateOf(id string) drift.State {
	for role, ids := range r.Resources {
		for i, declared := range ids {
			if declared == id && i < len(r.States[role]) {
				word, version, _ := strings.Cut(r.States[role][i], "=")
				return drift.State{Word: word, Version: version}
			}
		}
	}
	return drift.State{}
}
