// Package filter selects hosts with a few words, the same on the command line, on web pages and in approvals:
//
//	state:drift role:web label.site=fra seen:>2h package:nginx=installed differs:file:/etc/ssh/* -host:web-1
//
// A host has to match all words. A word that begins with a hyphen excludes what it matches. In a value, * stands for any text.
package filter

import (
	"cmp"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"gyrum.ai/internal/drift"
)

// State is what a fleet knows about a host, in one word.
type State string

// The states of a host, the most important one first. A host has the first one that is true.
const (
	// Silent is a host that has not reported for some time. Nobody knows its state.
	Silent State = "silent"
	// Error is a host on which something could not be checked, or cannot be applied.
	Error State = "error"
	// Drift is a host that differs from the catalog, or whose check has found a problem.
	Drift State = "drift"
	// New is a host that has not reported yet, or whose newest report the hub lacks, as after a restore.
	New State = "new"
	// OldCatalog is a host that is as an older release of the catalog declares.
	OldCatalog State = "old-catalog"
	// Paused is a host on which somebody has paused all applies.
	Paused State = "paused"
	// InSync is a host that is as declared.
	InSync State = "in-sync"
)

// States lists all states.
func States() []State { return []State{Silent, Error, Drift, New, OldCatalog, Paused, InSync} }

// Name returns the word for one host with this state.
func (s State) Name() string {
	switch s {
	case Drift:
		return "differs"
	case New:
		return "no report yet"
	}
	return strings.ReplaceAll(string(s), "-", " ")
}

// Count returns how many hosts have a state, such as 3 differ.
func (s State) Count(n int) string {
	words := map[State][2]string{Error: {"with an error", "with errors"}, Drift: {"differs", "differ"}, New: {"without a report", "without a report"}, OldCatalog: {"with an old catalog", "with an old catalog"}}[s]
	switch {
	case words[0] == "":
		return fmt.Sprintf("%d %s", n, s.Name())
	case n == 1:
		return "1 " + words[0]
	}
	return fmt.Sprintf("%d %s", n, words[1])
}

// Host is what a filter can ask about a host. An approval knows only its name, its roles and its labels.
type Host struct {
	Name   string
	Roles  []string
	Labels map[string]string
	State  State
	// Drifts is set if the host has drift, even if its State is a more important one.
	Drifts bool
	// Seen is when the host last reported.
	Seen time.Time
	// Has reports whether a resource is declared whose id is like something, and Differs whether such a one differs. Both may be nil.
	Has, Differs func(like func(id string) bool) bool
	// Resources yields the id and the current state of each declared resource. It is nil if they are
	// unknown.
	Resources iter.Seq2[string, drift.State]
	// Catalog is the commit that the host has.
	Catalog string
	// Pool is the pool to which the host belongs, if any.
	Pool string
	// Health is healthy or degraded. It is empty if unknown.
	Health string
}

// Filter is a parsed list of words. The zero value matches every host.
type Filter struct {
	text  string
	words []word
}

type word struct {
	not   bool
	fixed bool // it asks only for what the catalog says
	match func(h *Host, now time.Time) bool
	term  *Term // nil unless it asks for declared resources
}

// Keys lists the keys of words, apart from the types of resources.
func Keys() []string {
	return []string{"host", "role", "pool", "state", "health", "catalog", "seen", "differs"}
}

// Parse parses the words of a filter.
func Parse(text string) (Filter, error) {
	f := Filter{text: strings.Join(strings.Fields(text), " ")}
	for _, w := range strings.Fields(text) {
		parsed, err := parse(w)
		if err != nil {
			return Filter{}, fmt.Errorf("%s: %w", w, err)
		}
		parsed.not = strings.HasPrefix(w, "-")
		f.words = append(f.words, parsed)
	}
	return f, nil
}

func parse(whole string) (word, error) {
	text := strings.TrimPrefix(whole, "-")
	if !utf8.ValidString(text) {
		return word{}, fmt.Errorf("it is not valid UTF-8")
	}
	if label, ok := strings.CutPrefix(text, "label."); ok {
		name, value, ok := strings.Cut(label, "=")
		if !ok || name == "" {
			return word{}, fmt.Errorf("write label.NAME=VALUE")
		}
		like := pattern(value)
		return word{fixed: true, match: func(h *Host, _ time.Time) bool { v, has := h.Labels[name]; return has && like(v) }}, nil
	}
	key, value, ok := strings.Cut(text, ":")
	if !ok {
		like := pattern("*" + strings.ToLower(text) + "*") // the name of a host has no capitals
		return word{fixed: true, match: func(h *Host, _ time.Time) bool { return like(h.Name) }}, nil
	}
	like := pattern(value)
	switch key {
	case "host":
		like = pattern(strings.ToLower(value))
		return word{fixed: true, match: func(h *Host, _ time.Time) bool { return like(h.Name) }}, nil
	case "role":
		return word{fixed: true, match: func(h *Host, _ time.Time) bool { return slices.ContainsFunc(h.Roles, like) }}, nil
	case "pool":
		return word{fixed: true, match: func(h *Host, _ time.Time) bool { return h.Pool != "" && like(h.Pool) }}, nil
	case "state":
		if !slices.Contains(States(), State(value)) {
			return word{}, fmt.Errorf("the states are %v", States())
		}
		state := State(value)
		has := func(h *Host, _ time.Time) bool { return h.State == state || state == Drift && h.Drifts }
		return word{match: has}, nil
	case "health":
		if !slices.Contains([]string{"healthy", "degraded", "unknown"}, value) {
			return word{}, fmt.Errorf("write health:healthy, health:degraded or health:unknown")
		}
		return word{match: func(h *Host, _ time.Time) bool { return cmp.Or(h.Health, "unknown") == value }}, nil
	case "catalog":
		return word{match: func(h *Host, _ time.Time) bool { return value != "" && strings.HasPrefix(h.Catalog, value) }}, nil
	case "seen":
		age, err := ParseDuration(strings.TrimLeft(value, "<>"))
		if err != nil || value[0] != '<' && value[0] != '>' {
			return word{}, fmt.Errorf("write seen:>2h for hosts that have been silent for 2 hours, or seen:<1d12h")
		}
		return word{match: func(h *Host, now time.Time) bool { return (now.Sub(h.Seen) > age) == (value[0] == '>') }}, nil
	case "differs":
		term := idTerm(whole, value)
		term.differs = true
		differs := func(h *Host, _ time.Time) bool { return h.Differs != nil && h.Differs(like) }
		return word{term: term, match: differs}, nil
	}
	term := idTerm(whole, text)
	return word{term: term, match: func(h *Host, _ time.Time) bool { return h.Has != nil && h.Has(term.Like) }}, nil
}

// pattern returns a function that reports whether a text is like a pattern.
func pattern(text string) func(string) bool {
	if !strings.Contains(text, "*") {
		return func(s string) bool { return s == text }
	}
	parts := strings.Split(text, "*")
	for i, p := range parts {
		parts[i] = regexp.QuoteMeta(p)
	}
	return regexp.MustCompile("(?s)^" + strings.Join(parts, ".*") + "$").MatchString
}

// Match reports whether a host matches all words at a time.
func (f Filter) Match(h *Host, now time.Time) bool { return f.Decide(h, now) == Yes }

// Fixed reports whether the filter asks only for the name, the roles and the labels of a host. The catalog has these, so a host can verify
// them. An approval accepts no other filter.
func (f Filter) Fixed() bool {
	return !slices.ContainsFunc(f.words, func(w word) bool { return !w.fixed })
}

// IsEmpty reports whether the filter has no words, so that it matches every host.
func (f Filter) IsEmpty() bool { return len(f.words) == 0 }

// String returns the words.
func (f Filter) String() string { return f.text }

// Exact lets each word without a colon stand for one host. In other commands it also finds longer names.
// It writes names in lower case, as the hosts that verify a signed filter have them.
func Exact(words string) string {
	all := strings.Fields(words)
	for i, word := range all {
		if name, not := strings.CutPrefix(word, "-"); !strings.ContainsAny(word, ":=") {
			all[i] = map[bool]string{true: "-"}[not] + "host:" + name
		}
		if strings.HasPrefix(strings.TrimPrefix(all[i], "-"), "host:") {
			all[i] = strings.ToLower(all[i])
		}
	}
	return strings.Join(all, " ")
}
