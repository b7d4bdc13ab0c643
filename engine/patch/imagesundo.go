package patch

import (
	"encoding/json"
	"slices"

	"gyrum.ai/internal/backend/compose"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/docker"
)

// decideUndo is decideImages for an undo. Its plan starts from the images that run, which a later
// change may have replaced.
func (p *Images) decideUndo(in drift.DiffInput, now docker.State,
	pending []drift.ImageUpdate) (*drift.Decision, error) {
	if !slices.ContainsFunc(pending, isPlanned) {
		return p.decideIdleUndo(in, pending)
	}
	p.reverted.Store(in.Resource.ID, true)

	var warnings []string
	project := now.Project(pending[0].Project)
	for i, u := range pending {
		at := slices.IndexFunc(project, func(c docker.Container) bool {
			return c.Compose.Service == u.Service && c.ImageID != u.From.ID && c.ImageID != u.To.ID
		})
		if at >= 0 && isPlanned(u) {
			pending[i].From = drift.ImageVersion{ID: project[at].ImageID}
			warnings = append(warnings, "this also takes back a later change of the image of "+u.Service)
		}
	}

	// Any container counts, since an application may have migrated the database next to it.
	if slices.ContainsFunc(project, func(c docker.Container) bool { return c.WritableData() != "" }) {
		warnings = append(warnings, "the running version may have converted the data of "+pending[0].Project+
			", which an undo does not restore")
	}

	d, err := decideImages(pending)
	if d.Note != "" && len(warnings) > 0 {
		d.Note += "; "
	}
	d.Note += asWarnings(warnings)
	return d, err
}

// decideIdleUndo returns an error for a project that had its old images already, and does not work.
// The verdict judges one that this undo has changed.
func (p *Images) decideIdleUndo(in drift.DiffInput, held []drift.ImageUpdate) (*drift.Decision, error) {
	var state compose.Reply
	err := json.Unmarshal(in.Observation.Facts, &state)
	if err != nil {
		return nil, err
	}

	_, isReverted := p.reverted.Load(in.Resource.ID)
	why := compose.WhyDown(state)
	if isReverted || why == "" {
		return decideImages(held)
	}
	reason := drift.Reason{Code: "not-running", Text: "there is no image left to restore, but " + why}
	return &drift.Decision{Verb: drift.Noop, Severity: drift.SeverityError, Reason: reason}, nil
}

func isPlanned(u drift.ImageUpdate) bool { return u.HeldBack == "" }
