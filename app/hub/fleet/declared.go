package fleet

import (
	"maps"
	"slices"
	"strings"
	"unique"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/drift"
)

// Why the hub lacks the states of a host's resources.
const (
	noReport = "the host has not reported a check"
	tooLarge = "the host's report was too large, so it left its resources out"
	noStates = "the host's gyrum is too old to report them"
)

const (
	// terminator follows each entry of a list in declared.
	terminator = "\x00"
	// hasVersion follows the word of a resource that has a version.
	hasVersion = "="
)

// declared has the resources of a host for the search. Most hosts have the same ids and words as
// others, but few have all the same versions, so these three are shared separately.
type declared struct {
	// ids and words are lists with one entry for each resource. They are zero if the resources are
	// unknown.
	ids, words unique.Handle[string]
	versions   []unique.Handle[string]
	// unknown says why the hub lacks the states.
	unknown string
}

func declaredIn(r *message.Report) declared {
	var d declared
	switch {
	case len(r.Resources) > 0 && r.States == nil:
		d.unknown = noStates
	case len(r.Resources) > 0:
	case r.Status == nil:
		return declared{unknown: noReport}
	case r.Status.Resources > 0:
		return declared{unknown: tooLarge}
	}

	var ids, words strings.Builder
	ids.Grow(2 << 10) // enough for most hosts
	words.Grow(1 << 9)
	versions := make([]unique.Handle[string], 0, 64)
	for _, role := range slices.Sorted(maps.Keys(r.Resources)) {
		for id, found := range r.DeclaredBy(role) {
			ids.WriteString(strings.ReplaceAll(id, terminator, "?"))
			ids.WriteString(terminator)
			words.WriteString(strings.ReplaceAll(short(found.Word), terminator, "?")) // a word has no "="
			if found.Version != "" {
				words.WriteString(hasVersion)
				versions = append(versions, unique.Make(short(found.Version)))
			}
			words.WriteString(terminator)
		}
	}
	d.ids, d.words = unique.Make(ids.String()), unique.Make(words.String())
	d.versions = append(d.versions, versions...) // without the spare capacity
	return d
}

// isListed reports whether the hub knows which resources the host declares.
func (d *declared) isListed() bool { return d.ids != unique.Handle[string]{} }

// all yields each resource with its reported state.
func (d *declared) all(yield func(id string, found drift.State) bool) {
	if !d.isListed() {
		return
	}

	ids, words, versions := d.ids.Value(), d.words.Value(), d.versions
	for ids != "" {
		var id string
		var found drift.State
		id, ids, _ = strings.Cut(ids, terminator)
		found.Word, words, _ = strings.Cut(words, terminator)
		if word, has := strings.CutSuffix(found.Word, hasVersion); has {
			found, versions = drift.State{Word: word, Version: versions[0].Value()}, versions[1:]
		}
		if !yield(id, found) {
			return
		}
	}
}

// withoutStates yields each resource with an unknown state.
func (d *declared) withoutStates(yield func(id string, found drift.State) bool) {
	d.all(func(id string, _ drift.State) bool { return yield(id, drift.State{}) })
}

// has reports whether the host declares a matching resource.
func (d *declared) has(like func(id string) bool) bool {
	for id := range d.all {
		if like(id) {
			return true
		}
	}
	return false
}

// isCurrent reports whether the newest report of a host still describes it.
func isCurrent(row *view.Host) bool {
	return row.State != filter.Silent && row.State != filter.New && row.Stale == ""
}

// describe says when a host has reported its resources, and how far that can be trusted.
func (h *Host) describe(row *view.Host) *view.Declared {
	d := &view.Declared{Unknown: h.declared.unknown, Resources: []view.Resource{}}
	if h.Found == nil {
		d.Unknown = noReport
	}
	if h.declared.isListed() {
		d.At, d.LastKnown = row.Reported, !isCurrent(row)
	}
	return d
}

// Declared returns all resources of a host. report is its newest one, or nil if the store lacks it.
func (h *Host) Declared(row *view.Host, report *message.Report) *view.Declared {
	d := h.describe(row)
	if report != nil {
		d.Resources = view.ResourcesOf(report)
	} else if h.Found != nil {
		d.Unknown = "the hub no longer has the host's report"
	}
	return d
}
