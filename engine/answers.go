package engine

import (
	"bytes"
	"context"
	"slices"

	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/livestate"
)

// answerWarnings returns the warning about an answer that its installed package has not read.
func (e *Engine) answerWarnings(ctx context.Context, s *plan.Step) []drift.Reason {
	switch owner := e.lacksAnswer(s); {
	case owner != "":
		text := owner + " was configured with another answer, so this one has no effect; run dpkg-reconfigure " +
			owner + ", and if that resets the answer, replace this resource with the package's configuration files"
		return []drift.Reason{{Code: "answer-unread", Text: text}}
	case s.IsInSync() && e.hasRotatedAnswer(ctx, &s.Resource) && string(plan.OrNull(s.Observation.Observed)) == "null":
		const text = "the secret has changed, but the service still has the password with which it was installed; " +
			"change that with the service's own tools, because an apply only ends this note"
		return []drift.Reason{{Code: "password-unconfirmed", Text: text}}
	}
	return nil
}

// hasRotatedAnswer reports whether a resource answers a package's question with another secret than
// at the last apply.
func (e *Engine) hasRotatedAnswer(ctx context.Context, r *drift.Resource) bool {
	isPassword := len(r.Secrets) > 0 && livestate.Field(r.Traits(), drift.LivePackageInput) != ""
	if !isPassword || e.tape != nil || !e.hasBaseline() {
		return false
	}

	b, err := e.baseline.Read(e.machine.Reading().FS, e.StateDir())
	if err != nil {
		return false // the report says that the state cannot be read
	}
	earlier := b.Records[r.ID].Secrets
	return earlier != nil && !earlier.Same(e.secretsOf(ctx, r))
}

// lacksAnswer returns the installed package that has not read the input which a resource declares
// for it, or "". A command that follows the action may make the package read it.
func (e *Engine) lacksAnswer(s *plan.Step) string {
	field := livestate.Field(s.Resource.Traits(), drift.LivePackageInput)
	isBlocked := s.Decision != nil && s.Decision.Severity == drift.SeverityError
	if field == "" || isBlocked || !bytes.Contains(s.Observation.Facts, []byte(`"unread":true`)) {
		return ""
	}
	if s.Resource.Text(field) == "debconf" { // it reads its own answers whenever it runs
		return ""
	}

	follows := func(r drift.Resource) bool { return bytes.Contains(r.Field("run_on"), []byte(`"`+s.Resource.ID+`"`)) }
	if s.Acts() && slices.ContainsFunc(e.target.Resources, follows) {
		return ""
	}
	return s.Resource.Text(field)
}
