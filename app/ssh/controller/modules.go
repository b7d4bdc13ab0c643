package controller

import (
	"encoding/json"
	"slices"
	"strings"

	"gyrum.ai/app/change"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// noModules is the value of remote.Target.Types for a command that runs no plugin.
var noModules = []string{}

// checkedTypes returns the types of the host's resources, including those that its schedule adds.
func (h *host) checkedTypes() []string {
	types := []string{}
	if h.schedule.IsSet() {
		types = append(types, "file", "systemd_unit")
	}
	if h.declared != nil {
		for _, res := range h.declared.Resources {
			types = append(types, res.Type)
		}
	}
	slices.Sort(types)
	return slices.Compact(types)
}

// appliedTypes returns the types that an apply and its undo need, or nil for all of them. An undo restores most changes as files,
// directories and symlinks, whatever type has made them. That of a custom type can need any type.
func (h *host) appliedTypes() []string {
	types := h.checkedTypes()
	if slices.ContainsFunc(types, isCustom) {
		return nil
	}
	return append(types, "directory", "file", "symlink")
}

// patchedTypes returns the types that a patch needs, or nil for all of them. It restarts units that
// the catalog need not declare.
func (h *host) patchedTypes() []string {
	if types := h.appliedTypes(); types != nil {
		return append(types, "package", "systemd_unit")
	}
	return nil
}

// mayFetch reports whether a change may fetch a URL. Only then does the host get gyrum-link, and
// without it a download falls back on apt.
//
// A later pass of an apply can act on any declared download. Any other change is judged by its plan,
// in which an undo has a URL for a package whose .deb file was not kept.
func (h *host) mayFetch(kind change.Kind) bool {
	if kind == change.Apply {
		return h.declared == nil || slices.ContainsFunc(h.declared.Resources, func(res drift.Resource) bool {
			return fetches(res.Type, res.Declared)
		})
	}

	if h.planned == nil || h.planned.Plan == nil {
		return false
	}
	return slices.ContainsFunc(h.planned.Plan.Items, func(it drift.Item) bool {
		return fetches(it.Resource.Type, it.Declared)
	})
}

// fetches reports whether the action of a resource may fetch a URL. git does that by itself.
func fetches(typeName string, declared json.RawMessage) bool {
	fields := canonical.Members(declared)
	return isCustom(typeName) || typeName != "git" && fields.Text("url") != "" && fields.Text("state") != "absent"
}

func isCustom(typeName string) bool { return strings.HasPrefix(typeName, catalog.OwnPrefix) }
