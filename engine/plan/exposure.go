package plan

import (
	"gyrum.ai/internal/effect/exposure"
)

// blockExposing blocks the steps that would open a secret or private data to other users.
func (o *Options) blockExposing(ordered []*Step) {
	for s, objection := range o.exposing(ordered) {
		if objection.IsTentative {
			s.remark("unless an earlier action brings a private directory, this is blocked: " + objection.Text)
		} else {
			s.blocked = objection.Text
		}
	}
}

// BlockExposingNow blocks those results of Recheck that would open a secret or private data. Only
// then are the modes known that earlier packages, commands and mounts have brought.
func (o *Options) BlockExposingNow(rechecked []*Step) {
	for s, objection := range o.exposing(rechecked) {
		if !objection.IsTentative { // otherwise a directory is missing, which blocks it too
			blocked := *s.Decision // the plan may share it
			blocked.Blocked = objection.Text
			s.Decision = &blocked
		}
	}
}

// exposing returns the objections to some steps, which are in the order of execution.
func (o *Options) exposing(steps []*Step) map[*Step]exposure.Objection {
	var judged []*Step
	var actions []exposure.Action
	for _, s := range steps {
		if s.Acts() && !isGenerated(&s.Resource) {
			judged = append(judged, s)
			d := s.Decision
			actions = append(actions, exposure.Action{Resource: &s.Resource, Verb: d.Verb, Params: d.Params})
		}
	}
	if o.Exposure == nil || len(actions) == 0 {
		return nil
	}

	objections := map[*Step]exposure.Objection{}
	for i, objection := range o.Exposure.Objections(actions) {
		if objection.Text != "" {
			objections[judged[i]] = objection
		}
	}
	return objections
}
