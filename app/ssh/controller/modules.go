package controller

import (
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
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

// mayFetch reports whether an apply of the host's catalog, or its undo, may fetch a URL. Only then does the host need gyrum-link.
func (h *host) mayFetch() bool {
	if h.declared == nil {
		return true
	}
	for _, res := range h.declared.Resources {
		if res.Text("url") != "" || isCustom(res.Type) {
			return true
		}
	}
	return false
}

func isCustom(typeName string) bool { return strings.HasPrefix(typeName, catalog.OwnPrefix) }
