package plan

import (
	"gyrum.ai/internal/drift"
)

// Paths returns the paths that the host's resources manage.
func (t Target) Paths() []string {
	var paths []string
	for _, r := range t.Resources {
		if kind, name := r.Owned(); kind.IsPath() {
			paths = append(paths, name)
		}
	}
	return paths
}

// MadePaths returns the paths that come into being with the host's resources although these do not manage them, such as what a command
// creates.
func (t Target) MadePaths() []string {
	var paths []string
	for _, r := range t.Resources {
		for _, made := range r.Traits().Makes { // few types have any
			if p := r.Text(made.Field); p != "" && made.Kind.IsPath() {
				paths = append(paths, p)
			}
		}
	}
	return paths
}

// Units returns the names of the units that the host's resources manage.
func (t Target) Units() []string {
	var units []string
	for _, r := range t.Resources {
		if kind, name := r.Owned(); kind == drift.Unit && name != "" {
			units = append(units, name)
		}
	}
	return units
}
