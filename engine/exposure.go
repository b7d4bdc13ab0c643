package engine

import (
	"errors"
	"io/fs"
	"maps"
	"slices"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/exposure"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/canonical"
)

const reasonOpenSecret = "open-secret"

// guardExposure lets a plan block what would open secrets or private data, and report the secrets
// that are open already.
func (e *Engine) guardExposure(o *plan.Options) {
	h := &exposure.Host{
		Tree: files.Own(e.machine.Reading().FS), Resources: e.target.Resources,
		IsSelected: o.Selection.Keeper(), HasApplied: e.hasAppliedMode, HadSecrets: e.hadSecrets,
	}
	o.Exposure = h

	otherWarnings := o.Warnings
	o.Warnings = func(s *plan.Step, unloaded []drift.Reason) []drift.Reason {
		warnings := otherWarnings(s, unloaded)
		if !s.IsInSync() {
			return warnings
		}

		text := h.Problem(&s.Resource)
		if text != "" {
			warnings = append(warnings, drift.Reason{Code: reasonOpenSecret, Text: text})
		}
		return warnings
	}
}

// hasAppliedMode implements exposure.Host.HasApplied. An apply must have changed the path, and the
// path must have had the declared mode when it was last in sync.
func (e *Engine) hasAppliedMode(r *drift.Resource) bool {
	b, err := e.baseline.Read(e.machine.Reading().FS, e.StateDir())
	if err != nil {
		return errors.Is(err, fs.ErrPermission) // this user cannot apply either
	}

	applied := b.Records[r.ID]
	last, wasSeen := e.seen().Read(b)[r.ID]
	if !wasSeen {
		last = applied
	}
	if canonical.Members(last.Observed).Text("mode") != r.Text("mode") || e.isMountedSince(r, applied.Run, b) {
		return false
	}
	if applied.Run != "" {
		return true
	}

	isTracked, err := e.applied().Tracked() // a record forgets its run when the declaration changes
	return err == nil && isTracked(r)
}

// hadSecrets implements exposure.Host.HadSecrets.
func (e *Engine) hadSecrets(r *drift.Resource) bool {
	b, err := e.baseline.Read(e.machine.Reading().FS, e.StateDir())
	if err != nil {
		return false
	}

	last, wasSeen := e.seen().Read(b)[r.ID]
	if !wasSeen {
		last = b.Records[r.ID]
	}
	return last.Secrets != nil && !last.Dropped && maps.Equal(last.Secrets.Refs, r.Secrets)
}

// isMountedSince reports whether a declared mount may have put another file system at the path of
// a resource after a run.
func (e *Engine) isMountedSince(r *drift.Resource, run string, b *baseline.Baseline) bool {
	return slices.ContainsFunc(e.target.Resources, func(mount drift.Resource) bool {
		if !livestate.IsMount(&mount) || mount.Text("path") != r.Text("path") {
			return false
		}

		record, isKnown := b.Records[mount.ID]
		return !isKnown || record.Touched || record.Run > run
	})
}
