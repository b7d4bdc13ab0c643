package text

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
)

// This file leads from a failure to the places in the catalog that may have caused it.

// maxSuspects limits the places that one failure names.
const maxSuspects = 5

func hasFailed(it drift.Item) bool {
	return it.Result != nil && (it.Result.Status == drift.Failed || it.Result.Status == drift.Blocked)
}

// Suspects returns the ids of the resources to look at after a failed apply: those that have failed, and the changes that these have
// loaded or complain about. If no action has failed, they are those that still differ, or else all that have changed.
func Suspects(executed, after *drift.Report) (ids []string) {
	add := func(id string) {
		if !slices.Contains(ids, id) && len(ids) < maxSuspects {
			ids = append(ids, id)
		}
	}
	failed := slices.DeleteFunc(slices.Clone(executed.Items), func(it drift.Item) bool { return !hasFailed(it) })
	if len(failed) == 0 && after != nil {
		failed = slices.DeleteFunc(slices.Clone(after.Items), func(it drift.Item) bool { return it.Severity == drift.SeverityWarn })
	}
	failed = failed[:min(len(failed), maxSuspects)]
	for _, it := range failed {
		add(it.Resource.ID)
	}
	for _, it := range executed.Items {
		if slices.ContainsFunc(failed, func(other drift.Item) bool { return other.Resource == it.Resource }) {
			for _, input := range it.BecauseOf {
				add(input)
			}
		}
		isBlamed := slices.ContainsFunc(failed, func(other drift.Item) bool { return blames(other, it) })
		if isBlamed || (len(failed) == 0 && wasApplied(it)) {
			add(it.Resource.ID)
		}
	}
	return ids
}

// blames reports whether the error of an item names the file that another one writes.
func blames(it, other drift.Item) bool {
	path := name(other.Resource)
	return it.Result != nil && other.Action.Verb == drift.Write && strings.HasPrefix(path, "/") && strings.Contains(it.Result.Error, path)
}

// Places are the resources of a host's catalog, as the user has written it.
type Places []drift.Resource

// Of returns the role's file and line that declare a resource, with the file that has its content. It returns "" if that is unknown.
func (p Places) Of(id string) string {
	at := slices.IndexFunc(p, func(r drift.Resource) bool { return r.ID == id })
	if at < 0 || p[at].Pos.File == "" || p[at].Pruned != "" {
		return ""
	}
	res := p[at]
	place := drift.Position{File: res.Pos.File, Line: res.Pos.Line}.String()
	if res.Content != nil && res.Text("source") != "" {
		place += ", with the content of " + res.Content.Source
	}
	if res.Template != "" {
		place += ", with the template " + res.Template
	}
	return place
}

// Lines returns a line with the place of each resource.
func (p Places) Lines(ids []string) string {
	var b strings.Builder
	for _, id := range ids {
		if place := p.Of(id); place != "" {
			fmt.Fprintf(&b, "%s is declared in %s\n", Clean(id), Clean(place))
		}
	}
	return b.String()
}

// place writes where the resource of an item is declared.
func (s Style) place(b *strings.Builder, it drift.Item, places Places) {
	if place := places.Of(it.Resource.ID); place != "" {
		s.words(b, dim, "", "declared in "+place)
	}
}
