package drift

import (
	_ "embed"
	"strings"
	"sync"
)

// Word is a stable word of reports with its meaning. `gyrum explain` and the reference pages show it.
type Word struct {
	Name string
	// Title is the meaning in a few words.
	Title string
	// Doc describes the meaning in a few sentences, and what to do about it.
	Doc string
	// Class is set for a reason code.
	Class Class
}

// Class is what a reason code means for a host.
type Class string

// The classes of reason codes.
const (
	// ClassDifference explains an action or an error.
	ClassDifference Class = "difference"
	// ClassProblem states as a fact that a declaration is without effect, so the host is
	// not in sync.
	ClassProblem Class = "problem"
	// ClassNote is a guess, or something that the catalog intends or does not speak of.
	ClassNote Class = "note"
)

// wordList has a section for each kind of word: "# reasons". A word has a line with its name and
// title, and its Doc below. The name of a reason code is followed by its class in parentheses.
//
//go:embed words.txt
var wordList string

// Reasons returns every code that the reason of an item can have: first those of all types, then those of single types. Codes are
// stable: a published code keeps its meaning.
func Reasons() []Word { return wordsOf("reasons") }

var classes = sync.OnceValue(func() map[string]Class {
	all := map[string]Class{}
	for _, w := range Reasons() {
		all[w.Name] = w.Class
	}
	return all
})

// IsProblemCode reports whether a warning with a code is a problem. An unknown code, such as one of
// a custom type, is that of a note.
func IsProblemCode(code string) bool { return classes()[code] == ClassProblem }

// VerbWords returns the verbs of actions with their meaning, in the order of the schema.
func VerbWords() []Word { return wordsOf("verbs") }

// SeverityWords returns the severities of items with their meaning.
func SeverityWords() []Word { return wordsOf("severities") }

// StatusWords returns the results that an item can have in an apply, with their meaning.
func StatusWords() []Word { return wordsOf("statuses") }

func wordsOf(section string) []Word {
	_, list, _ := strings.Cut(wordList, "# "+section+"\n\n")
	list, _, _ = strings.Cut(list, "\n# ")
	var words []Word
	for entry := range strings.SplitSeq(strings.TrimSpace(list), "\n\n") {
		head, doc, _ := strings.Cut(entry, "\n")
		name, title, _ := strings.Cut(head, ": ")
		name, class, _ := strings.Cut(strings.TrimSuffix(name, ")"), " (")
		words = append(words, Word{name, title, strings.Join(strings.Fields(doc), " "), Class(class)})
	}
	return words
}
