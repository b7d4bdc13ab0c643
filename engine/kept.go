package engine

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/services"
)

// This file has the warnings about files that stay as the host has them.

// onceWarnings returns the warning about an existing file with once: true whose declared content has
// changed since the last apply.
func (e *Engine) onceWarnings(ctx context.Context, s *plan.Step) []drift.Reason {
	r := &s.Resource
	willBeWritten := s.Acts() && s.Decision.Verb == drift.Write
	if !r.Enables("once") || willBeWritten || !e.hasBaseline() {
		return nil
	}

	b, err := e.baseline.Read(e.machine.Reading().FS, e.StateDir())
	if err != nil {
		return nil // the report says that the state cannot be read
	}
	record, isKnown := b.Records[r.ID]
	earlier := record.Resource(r.ID)
	isSame := contentDigest(&earlier) == contentDigest(r) && record.Secrets.Same(e.secretsOf(ctx, r))
	if !isKnown || isSame || bytes.Equal(e.smallFile(r.Text("path")), e.smallContent(ctx, r)) {
		return nil
	}

	const text = "its content has changed in the catalog, but the host will not get it, because of once: true; " +
		"to overwrite the host's file, apply once without that field"
	return []drift.Reason{{Code: "once-changed", Text: text}}
}

func contentDigest(r *drift.Resource) string {
	if r.Content == nil {
		return ""
	}
	return r.Content.SHA256
}

// skippedInputWarnings returns the warning about a step that starts or reloads a service with files
// whose ids a selection skips.
func (e *Engine) skippedInputWarnings(s *plan.Step, skipped []string) []drift.Reason {
	if !s.Acts() || s.Decision.Verb != drift.Start {
		return nil
	}

	var loaded []string
	runsInUnit := func(service services.Service) bool { return service.RunsIn(s.Resource.Text("name")) }
	for _, id := range skipped {
		r, _ := e.Resource(id)
		file := r.Text("path")
		isInput := slices.Contains(s.Observation.Inputs, id) || slices.Contains(s.Observation.Inputs, file)
		if file != "" && (isInput || slices.ContainsFunc(services.Readers(file), runsInUnit)) {
			loaded = append(loaded, file)
		}
	}
	if len(loaded) == 0 {
		return nil
	}

	slices.Sort(loaded)
	text := "the service will load what the host has in " + strings.Join(slices.Compact(loaded), ", ") +
		", which this plan leaves out"
	return []drift.Reason{{Code: "loads-skipped", Text: text}}
}
