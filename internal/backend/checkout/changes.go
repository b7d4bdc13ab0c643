package checkout

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/util/advice"
)

// report adds a change of a path to Local.
func (s *State) report(kind, name, cause string) {
	text := kind + " " + name + cause
	s.Local, s.paths[text] = append(s.Local, text), name
}

// Summary returns Local. Above limit elements, it names directories in place of their files, as deep as the limit allows.
func (s *State) Summary(limit int) []string {
	texts := s.Local
	for depth := 4; depth > 0 && len(texts) > limit; depth-- {
		texts = s.byDirectory(depth)
	}
	return texts
}

func (s *State) byDirectory(depth int) (texts []string) {
	position, count := map[string]int{}, map[string]int{}
	for _, text := range s.Local {
		elements := strings.Split(s.paths[text], "/")
		dir := strings.Join(elements[:min(depth, len(elements)-1)], "/")
		if count[dir]++; dir == "" || count[dir] == 1 {
			position[dir], texts = len(texts), append(texts, text)
		} else {
			texts[position[dir]] = fmt.Sprintf("%d changes in %s/", count[dir], dir)
		}
	}
	return texts
}

// unplanned returns what an update would lose although the survey before the fetch, on which the plan rests, did not show it.
func (s *State) unplanned(before *State) []string {
	named := map[string]bool{}
	for _, name := range before.paths {
		named[name] = true
	}
	return slices.DeleteFunc(slices.Clone(s.Local), func(text string) bool {
		name, isPath := s.paths[text]
		switch {
		case !isPath:
			return slices.Contains(before.Local, text)
		case named[name], strings.HasPrefix(text, "deleted "):
			return true
		}
		// Without HEAD's tree, the plan says that all local changes go. That never includes ignored files.
		return before.Unusable != "" && (s.have.entries[name].mode != 0 || s.have.damaged && !s.have.ignores(name, false))
	})
}

func brief(changes []string) string { return strings.ToValidUTF8(advice.Some(changes, 3), "?") }
