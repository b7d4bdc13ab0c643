package message

import (
	"iter"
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

// DeclaredBy yields the id and the state of each resource of a role. A state is empty if the host has
// not sent it.
func (r *Report) DeclaredBy(role string) iter.Seq2[string, drift.State] {
	return func(yield func(string, drift.State) bool) {
		states := r.States[role]
		for i, id := range r.Resources[role] {
			var state drift.State
			if i < len(states) {
				state.Word, state.Version, _ = strings.Cut(states[i], "=")
			}
			if !yield(id, state) {
				return
			}
		}
	}
}

// StateOf returns the state of a declared resource. It is empty if the host has not sent it.
func (r *Report) StateOf(id string) drift.State {
	for role := range r.Resources {
		for declared, state := range r.DeclaredBy(role) {
			if declared == id {
				return state
			}
		}
	}
	return drift.State{}
}
