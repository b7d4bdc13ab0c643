package filter

import (
	"iter"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/drift"
)

// Unknown is the state that a filter can ask for if nobody knows that of a resource now.
const Unknown = "unknown"

// Answer says whether a host matches a filter.
type Answer int

// The answers. That of several words is the lowest one.
const (
	No Answer = iota
	// Undecided is the answer if it depends on a state that is unknown. Negation keeps it.
	Undecided
	Yes
)

// Term is a word that asks for declared resources, such as package:nginx or -package:nginx=absent.
type Term struct {
	// Word is the whole word, and Not is set if it begins with a hyphen.
	Word string
	Not  bool
	// ID is the pattern of the resources' ids, and Like reports whether an id matches it.
	ID   string
	Like func(id string) bool
	// State is the pattern of a state or a version. It is empty if the term asks only whether the
	// resource is declared.
	State     string
	likeState func(string) bool
	// differs is set for a word with that key, which cannot have a state.
	differs bool
}

// idTerm returns the term of a word that ends with the pattern of an id.
func idTerm(word, id string) *Term {
	return &Term{Word: word, Not: strings.HasPrefix(word, "-"), ID: id, Like: pattern(id)}
}

// split reads the end of a term as a state. It returns nil if the term has no such end.
func (t *Term) split() *Term {
	id, state, found := strings.CutLast(t.ID, "=")
	if !found || t.differs || !strings.Contains(id, ":") || state == "" || strings.ContainsAny(state, "/#") {
		return nil
	}
	return &Term{Word: t.Word, Not: t.Not, ID: id, Like: pattern(id), State: state, likeState: pattern(state)}
}

// MayAskState reports whether the term ends like one that asks for a state. It can also be an id.
func (t *Term) MayAskState() bool { return t.State != "" || t.split() != nil }

// Accepts reports whether a resource has the state or the version for which the term asks.
func (t *Term) Accepts(found drift.State) bool {
	if found.Word == "" {
		return t.State == Unknown
	}
	return t.likeState(found.Word) || found.Version != "" && t.likeState(found.Version)
}

// decide answers a term that has a state. Nothing is known of a resource that a host does not
// declare, so such a host matches neither the term nor its negation.
func (t *Term) decide(resources iter.Seq2[string, drift.State]) Answer {
	declared, accepted, unknown := false, false, false
	note := func(found drift.State) {
		declared = true
		accepted = accepted || t.Accepts(found)
		unknown = unknown || found.Word == ""
	}
	if resources == nil {
		note(drift.State{})
	} else {
		for id, found := range resources {
			if t.Like(id) {
				note(found)
			}
		}
	}

	switch {
	case unknown && !accepted:
		return Undecided
	case declared && accepted != t.Not:
		return Yes
	}
	return No
}

// Terms returns the words that ask for declared resources.
func (f Filter) Terms() (terms []*Term) {
	for _, w := range f.words {
		if w.term != nil {
			terms = append(terms, w.term)
		}
	}
	return terms
}

// WithoutTerms returns the filter of all other words.
func (f Filter) WithoutTerms() Filter {
	return Filter{words: slices.DeleteFunc(slices.Clone(f.words), func(w word) bool { return w.term != nil })}
}

// WithStates returns the filter in which ID=STATE asks for a state. Without this step, the whole
// word is an id. declared reports whether any host declares a matching resource.
//
// An id can contain "=" itself, as directory:/etc/ldap/slapd.d/cn=config does. A word stays an id
// if that is declared, and the part before the "=" is not or has a wildcard.
func (f Filter) WithStates(declared func(like func(id string) bool) bool) Filter {
	f.words = slices.Clone(f.words)
	for i, w := range f.words {
		if w.term == nil {
			continue
		}
		split := w.term.split()
		if split == nil {
			continue
		}
		isID := declared(w.term.Like) && (strings.Contains(split.ID, "*") || !declared(split.Like))
		if !isID {
			f.words[i].term = split
		}
	}
	return f
}

// Decide says whether a host matches all words at a time.
func (f Filter) Decide(h *Host, now time.Time) Answer {
	answer := Yes
	for _, w := range f.words {
		if w.term != nil && w.term.State != "" {
			answer = min(answer, w.term.decide(h.Resources))
		} else if w.match(h, now) == w.not {
			answer = No
		}
		if answer == No {
			break
		}
	}
	return answer
}
