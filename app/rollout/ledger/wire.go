package ledger

import (
	"time"

	"gyrum.ai/engine/catalog"
)

// Question is the part of a controller's request that is about rollouts.
type Question struct {
	// Failures are for the host to keep.
	Failures Failures
	// Review asks for Answer.Failures and, with a plan, Answer.Sources. Position asks for Answer.Position. ReviewAfter is Review after a confirmation.
	Review, ReviewAfter, Position bool
	// FindUndo asks for Answer.ToUndo and Answer.Sources. With OnlyRollout, the ID in the request is not that of a run.
	FindUndo, OnlyRollout bool
	// Attempt is the record that the host stores before its change, and completes afterwards. SoakTime is how long that change soaks.
	Attempt  *Failure
	SoakTime time.Duration
	// Soak makes the review judge a soak.
	Soak Soak
}

// Soak names a soak whose time is over for the controller.
type Soak struct {
	Rollout string
	// SameCatalog is set if the request has the catalog that the rollout has applied. The drift of the resources in Ignore never counts.
	SameCatalog bool
	Ignore      []string
}

// Answer is the part of a host's reply that is about rollouts.
type Answer struct {
	Failures Failures `json:"failures,omitempty"`
	Position Position `json:"position,omitzero"`
	// Sources are those of Journal.Sources.
	Sources map[string]Source `json:"sources,omitempty"`
	// LastApply is that of Journal.LastApply. It accompanies Sources.
	LastApply *catalog.Ancestry `json:"last_apply,omitempty"`
	// ToUndo is the run that the undo is about. It is nil if the host has none, or if the request names a run itself.
	ToUndo *Run `json:"to_undo,omitempty"`
	// Objections and IsRefused are those of the change.Outcome of an undo.
	Objections []string `json:"objections,omitempty"`
	IsRefused  bool     `json:"is_refused,omitempty"`
	// Relapses covers the rollout of the request, and those from which the host has not recovered.
	Relapses Relapses `json:"relapses,omitempty"`
	// Failed is the record of a change that has failed. Only replies of 0.5.0 have Harmless.
	Failed   *Failure `json:"failed,omitempty"`
	Harmless bool     `json:"harmless,omitempty"`
	// Interrupted has the kind of each run that the plan reports as interrupted.
	Interrupted map[string]string `json:"interrupted,omitempty"`
}
