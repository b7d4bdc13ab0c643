package checkout

import (
	"maps"
	"slices"
)

// Tracks reports whether HEAD has a file or a directory, by its relative path.
func (s *State) Tracks(name string) bool { return s.have != nil && s.have.entries[name].mode != 0 }

// Changed returns the paths that Local is about, sorted.
func (s *State) Changed() []string { return slices.Compact(slices.Sorted(maps.Values(s.paths))) }

// Unpushed reports whether HEAD is neither the target commit nor reachable from what was fetched.
func (s *State) Unpushed() bool { return s.localHead != "" }
