// Package livestate has what the handlers of live state, such as kernel parameters and firewall rules, share with engine/host.
package livestate

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// Misuse is the error for a request that a working plugin never sends.
type Misuse struct{ error }

// Misusef returns a Misuse.
func Misusef(format string, args ...any) error { return &Misuse{fmt.Errorf(format, args...)} }

// Decode reads the declared record of a resource.
func Decode(res *drift.Resource, into any) error {
	if err := json.Unmarshal(res.Declared, into); err != nil {
		return Misusef("declared record of %s: %w", res.ID, err)
	}
	return nil
}

// Readback is how the kernel reported what an apply gave it.
type Readback struct {
	Input  string `json:"input"` // the Digest of what was loaded
	Output string `json:"output"`
}

// Loaded returns the Readback of an input.
func Loaded(input, output string) Readback { return Readback{Digest(input), output} }

// Digest returns the SHA-256 digest of a text.
func Digest(text string) string { return canonical.Digest([]byte(text)) }

// LineChanges describes how to get from one list of rules to another.
func LineChanges(have, want string) (changes []string) {
	missing := func(verb, text, from string) {
		count := map[string]int{}
		for line := range strings.Lines(from) {
			count[strings.TrimSpace(line)]++
		}
		for line := range strings.Lines(text) {
			line = strings.TrimSpace(line)
			if count[line]--; count[line] < 0 && line != "" && line != "}" {
				changes = append(changes, verb+line)
			}
		}
	}
	missing("delete ", have, want)
	missing("add ", want, have)
	if changes == nil && !slices.Equal(strings.Fields(have), strings.Fields(want)) {
		return []string{"reorder the rules"}
	}
	return changes
}

// Abridged returns a list of changes that fits into a report.
func Abridged(changes []string) []string {
	const most = 20
	short := []string{}
	for _, c := range changes[:min(len(changes), most)] {
		short = append(short, Shown(c))
	}
	if len(changes) > most {
		short = append(short, fmt.Sprintf("and %d more changes", len(changes)-most))
	}
	return short
}

// Shown returns a value from a file as valid UTF-8 of a length that fits into a report.
func Shown(value string) string { return fmt.Sprintf("%.200s", strings.ToValidUTF8(value, "?")) }
