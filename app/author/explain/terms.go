package explain

import (
	_ "embed"
	"slices"
	"strings"
)

// termList has a line for each definition of the manual: its terms, a tab, and its text. It is generated from docs/reference/glossary.md
// and docs/how-it-works.md by go test ./cmd/gyrum -run Reference -update.
//
//go:embed terms.txt
var termList string

// terms returns the terms of the manual. Their names have hyphens in place of spaces.
func terms() []Topic {
	var all []Topic
	for line := range strings.Lines(termList) {
		names, doc, _ := strings.Cut(strings.TrimSpace(line), "\t")
		for name := range strings.FieldsSeq(names) {
			all = append(all, Topic{Kind: KindTerm, Name: name, Doc: doc})
		}
	}
	return all
}

// IsTerm reports whether some words are one term of the manual, such as new login. The word host is followed by a host's name instead.
func IsTerm(words []string) bool {
	if len(words) == 0 || words[0] == "host" {
		return false
	}
	return slices.ContainsFunc(terms(), func(t Topic) bool { return t.Name == strings.Join(words, "-") })
}
