package fleet

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unique"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/util/suggest"
	"gyrum.ai/internal/util/words"
)

const (
	// shownMatches is how many of the resources that a search asks for are listed with each host.
	shownMatches = 5
	// shownStates is how many states a note names.
	shownStates = 8

	onlyDeclared = "The hub knows only declared resources, not what else is on a host."
)

// search follows a filter that asks for resources through the hosts, in order to explain its result.
type search struct {
	words filter.Filter
	terms []*filter.Term
	// others has the words that are no terms.
	others filter.Filter
	// lists has each different list of ids in the fleet.
	lists []*declared
	// selected has the hosts that the other words select, and unlisted counts those of them whose
	// resources are unknown.
	selected []*filter.Host
	unlisted int
	// undecided is as in view.Search.
	undecided int
}

// newSearch returns nil if the words ask for no resource.
func (f *Fleet) newSearch(words filter.Filter) *search {
	if len(words.Terms()) == 0 {
		return nil
	}

	lists := map[unique.Handle[string]]*declared{}
	for _, h := range f.order {
		lists[h.declared.ids] = &h.declared
	}
	s := &search{others: words.WithoutTerms(), lists: slices.Collect(maps.Values(lists))}
	s.words = words.WithStates(s.isDeclared)
	s.terms = s.words.Terms()
	return s
}

// isDeclared reports whether any host declares a matching resource.
func (s *search) isDeclared(like func(id string) bool) bool {
	return slices.ContainsFunc(s.lists, func(d *declared) bool { return d.has(like) })
}

// finds reports whether a host matches. It then adds the resources that are asked for to its row.
func (s *search) finds(h *Host, row *view.Host, now time.Time) bool {
	about := h.about(row)
	if !s.others.Match(about, now) {
		return false
	}
	h.addResources(about, row)
	s.selected = append(s.selected, about)
	if !h.declared.isListed() {
		s.unlisted++
	}

	answer := s.words.Decide(about, now)
	if answer == filter.Undecided {
		s.undecided++
	}
	if answer != filter.Yes {
		return false
	}

	if d := s.matches(h, row); len(d.Resources) > 0 || !h.declared.isListed() {
		row.Declared = d
	}
	return true
}

// matches returns the resources of a host that the terms ask for, first those that have made it match.
func (s *search) matches(h *Host, row *view.Host) *view.Declared {
	d := h.describe(row)
	var rest []view.Resource
	for id, found := range h.declared.all {
		isAsked, isCause := false, false
		for _, t := range s.terms {
			if t.Like(id) {
				isAsked = true
				isCause = isCause || t.State == "" || t.Accepts(found) != t.Not
			}
		}

		switch {
		case isCause && len(d.Resources) < shownMatches:
			d.Resources = append(d.Resources, view.NewResource(id, found))
		case isAsked && len(rest) < shownMatches:
			rest = append(rest, view.NewResource(id, found))
		case isAsked:
			d.More++
		}
	}

	room := min(len(rest), shownMatches-len(d.Resources))
	d.Resources = append(d.Resources, rest[:room]...)
	d.More += len(rest) - room
	return d
}

// explain says what the search could not decide, and why a term finds or excludes nothing.
func (s *search) explain(found int) *view.Search {
	result := &view.Search{Undecided: s.undecided}
	for _, t := range s.terms {
		if note := s.explainTerm(t); note.Text != "" && (found == 0 || t.Not) {
			result.Notes = append(result.Notes, note)
		}
	}

	var note view.SearchNote
	asksState := slices.ContainsFunc(s.terms, func(t *filter.Term) bool { return t.State != "" })
	switch {
	case s.undecided > 0:
		note.Text = "The search leaves out " + words.Count(s.undecided, "host") + " on which the state is unknown."
	case s.unlisted > 0 && !asksState:
		note.Text = "The hub does not know the resources of " + words.Count(s.unlisted, "host") + "."
	default:
		return result
	}
	if t := s.terms[0]; len(s.terms) == 1 && t.State != filter.Unknown && s.isDeclared(t.Like) {
		note.Try = s.replace(t, t.ID+"="+filter.Unknown)
	}
	result.Notes = append(result.Notes, note)
	return result
}

// explainTerm says why no host has what a term names. The note is empty if some host has it.
func (s *search) explainTerm(t *filter.Term) view.SearchNote {
	if !s.isDeclared(t.Like) {
		return s.explainUndeclared(t)
	}

	declaring, isAccepted, states := 0, false, map[string]bool{}
	for _, h := range s.selected {
		if !h.Has(t.Like) {
			continue
		}
		declaring++
		for id, found := range h.Resources {
			if t.State != "" && t.Like(id) {
				isAccepted = isAccepted || t.Accepts(found)
				states[strings.TrimSpace(view.NewResource(id, found).State+" "+found.Version)] = true
			}
		}
	}

	var text string
	switch undeclared := len(s.selected) - s.unlisted - declaring; {
	case declaring == 0 && undeclared > 0:
		text = fmt.Sprintf("Only other hosts declare %s. %s", t.ID, onlyDeclared)
	case declaring == 0 || t.State == "":
	case !isAccepted:
		text = fmt.Sprintf("No selected host reports %s as %s. It is %s.", t.ID, t.State, alternatives(states))
	case t.Not && undeclared > 0:
		text = fmt.Sprintf("The search leaves out %s on which %s is not declared. %s",
			words.Count(undeclared, "host"), t.ID, onlyDeclared)
	}
	return view.SearchNote{Text: text}
}

// alternatives joins some states with "or".
func alternatives(states map[string]bool) string {
	sorted := slices.Sorted(maps.Keys(states))
	if len(sorted) > shownStates {
		sorted = append(sorted[:shownStates], "something else")
	}
	return strings.Join(sorted, " or ")
}

// explainUndeclared looks for what people may have meant by a resource that no host declares.
func (s *search) explainUndeclared(t *filter.Term) view.SearchNote {
	types, longer := map[string]bool{}, map[string]bool{}
	withSuffix := t.ID + "."
	for _, d := range s.lists {
		for id := range d.all {
			typ, _, _ := strings.Cut(id, ":")
			types[typ] = true
			if suffix, has := strings.CutPrefix(id, withSuffix); has && !strings.Contains(suffix, "/") {
				longer[id] = true
			}
		}
	}

	if len(longer) > 0 {
		id := slices.Min(slices.Collect(maps.Keys(longer)))
		return view.SearchNote{Text: fmt.Sprintf("No host declares %s, but %s is declared.", t.ID, short(id)),
			Try: s.replace(t, strings.Replace(t.Word, t.ID, short(id), 1))}
	}

	key, name, hasKey := strings.Cut(t.ID, ":")
	if !hasKey || types[key] || strings.Contains(key, "*") {
		return view.SearchNote{Text: fmt.Sprintf("No host declares %s. %s", t.ID, onlyDeclared)}
	}

	note := view.SearchNote{Text: fmt.Sprintf("The key %s: is unknown: no host declares a resource of this type.", key)}
	if near := suggest.Nearest(key, slices.Concat(filter.Keys(), slices.Sorted(maps.Keys(types)))); near != "" {
		note.Try = s.replace(t, strings.Replace(t.Word, t.ID, near+":"+name, 1))
	} else {
		note.Text += " " + onlyDeclared
	}
	return note
}

// replace returns the words of the search with another one in place of a term.
func (s *search) replace(t *filter.Term, word string) string {
	all := strings.Fields(s.words.String())
	all[slices.Index(all, t.Word)] = word
	return strings.Join(all, " ")
}
