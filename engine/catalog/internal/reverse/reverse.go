// Package reverse traces an edit of a rendered text back to the template and the values that the text was made of. It only proposes
// changes. The caller renders each proposal, and accepts the first one that yields the edited text.
package reverse

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/internal/manifest/document"
)

// Text is a rendered text with the origin of each byte.
type Text struct {
	// Source is the template, or the string with placeholders.
	Source string
	Spans  []Span
	// Escape returns the source that yields a literal text between two other parts of the source.
	Escape func(before, text, after string) string
	// Lists are those to which an edit may have added entries.
	Lists []List
}

// Span is a part of a rendered text.
type Span struct {
	Text string
	// From and To are the offsets in the source of the literal text or the action that printed it.
	From, To int
	// Literal is set for the source's own text.
	Literal bool
	// Value is set if the span prints a value that a host can set.
	Value *Value
	// Depth counts the conditions and loops of the template around the span.
	Depth int
	// Entry is the entry of the template's innermost loop around the span, or nil.
	Entry *Entry
}

// Entry is one pass through a loop of a template.
type Entry struct {
	// Item is the entry's value if the loop is over a list that a host can set.
	Item *Value
}

// String returns the rendered text.
func (t *Text) String() string {
	var text strings.Builder
	for _, span := range t.Spans {
		text.WriteString(span.Text)
	}
	return text.String()
}

// Proposal is one way to get an edited text.
type Proposal struct {
	Source string
	Values []Assignment
}

// Assignment sets a value in a host's record, or removes it if To is nil.
type Assignment struct {
	Value *Value
	To    *document.Node
	// Inserts is set if the value is a new entry of a list, before the one that has its index.
	Inserts bool
}

// ErrUntraceable is the error for an edit that is neither in a value nor in literal text.
var ErrUntraceable = errors.New("the edit changes text that is neither a value of its role nor literal, such as " +
	"the key of a loop's entry, a fact of the host or a shared value; change that by hand")

// ErrInconsistent is the error for a text that is printed several times, and not edited in the same way everywhere.
var ErrInconsistent = errors.New("the edited text or value is printed several times, and the edit does not change all of them alike")

// maxProposals limits the work for a text with many edits.
const maxProposals = 40

// Propose returns the ways in which the text may become the edited one, the best first.
func (t *Text) Propose(edited string) ([]Proposal, error) {
	grown := (&grower{edited: edited}).withNewEntries(t, t.Lists)
	others, err := t.proposeEdits(edited)
	if len(grown) == 0 {
		return others, err
	}
	return append(grown, others...), nil
}

// proposeEdits is Propose without new entries of lists.
func (t *Text) proposeEdits(edited string) ([]Proposal, error) {
	l := newLayout(t)
	var choices [][]option
	for _, hunk := range lineHunks(l.text, edited) {
		options := l.options(hunk)
		if len(options) == 0 {
			return nil, ErrUntraceable
		}
		choices = append(choices, options)
	}

	var proposals []Proposal
	for _, ranks := range rankings(choices) {
		var all option
		for i, rank := range ranks {
			all.add(choices[i][rank])
		}
		proposal, ok := t.proposal(all.changes)
		if ok {
			proposal.Values = append(proposal.Values, inOrder(all.entries)...)
			proposals = append(proposals, proposal)
		}
	}
	if len(proposals) == 0 {
		return nil, ErrInconsistent
	}
	return proposals, nil
}

// rankings returns which option to take for each hunk: first the same rank everywhere, then another one for a single hunk.
func rankings(choices [][]option) [][]int {
	var all [][]int
	add := func(ranks []int) {
		isKnown := slices.ContainsFunc(all, func(other []int) bool { return slices.Equal(other, ranks) })
		if !isKnown && len(all) < maxProposals {
			all = append(all, ranks)
		}
	}
	most := 1
	for _, options := range choices {
		most = max(most, len(options))
	}
	for rank := range most {
		ranks := make([]int, len(choices))
		for i, options := range choices {
			ranks[i] = min(rank, len(options)-1)
		}
		add(ranks)
	}
	for i, options := range choices {
		for rank := 1; rank < len(options) && len(all) < maxProposals; rank++ {
			ranks := make([]int, len(choices))
			ranks[i] = rank
			add(ranks)
		}
	}
	return all
}

// proposal turns changes of spans into changes of the source and of values. It reports false if they contradict each other.
func (t *Text) proposal(changes []change) (Proposal, bool) {
	bySpan := map[int][]replacement{}
	dropped := map[int]bool{}
	for _, c := range changes {
		bySpan[c.span] = append(bySpan[c.span], c.replacement)
		dropped[c.span] = dropped[c.span] || c.drops
	}

	var values []Assignment
	var patches []replacement
	for _, index := range slices.Sorted(maps.Keys(bySpan)) {
		span := t.Spans[index]
		text, ok := replace(span.Text, bySpan[index])
		switch {
		case !ok:
			return Proposal{}, false
		case dropped[index]:
			patches = append(patches, replacement{span.From, span.To, ""})
		case span.Literal:
			patches = append(patches, replacement{span.From, span.To, t.Escape(t.Source[:span.From], text, t.Source[span.To:])})
		default:
			values = append(values, Assignment{Value: span.Value, To: span.Value.Parse(text)})
		}
	}
	source, ok := replace(t.Source, patches)
	return Proposal{Source: source, Values: values}, ok
}

// replacement replaces a range of a text.
type replacement struct {
	from, to int
	text     string
}

// replace returns a text with replacements. Equal ones count once. It reports false if others overlap.
func replace(text string, replacements []replacement) (string, bool) {
	slices.SortStableFunc(replacements, func(a, b replacement) int { return cmp.Or(a.from-b.from, a.to-b.to) })
	var out strings.Builder
	at := 0
	for _, r := range slices.Compact(replacements) {
		if r.from < at {
			return "", false
		}
		out.WriteString(text[at:r.from])
		out.WriteString(r.text)
		at = r.to
	}
	return out.String() + text[at:], true
}
