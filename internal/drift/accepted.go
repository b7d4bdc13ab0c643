package drift

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// ProblemPrefix begins the id of each problem.
const ProblemPrefix = "problem:"

// ProblemID returns the name by which a host record accepts a problem.
func ProblemID(code, resource string) string { return ProblemPrefix + code + ":" + resource }

// Accepted has the accepted differences of a host record, which are reasons by id.
type Accepted map[string]string

// Reason returns why a problem is accepted, or "". A * matches any text only in the place of the
// resource, so that no pattern accepts a kind of problem that its author did not know.
func (a Accepted) Reason(code, resource string) string {
	for _, id := range slices.Sorted(maps.Keys(a)) {
		pattern, hasCode := strings.CutPrefix(id, ProblemID(code, ""))
		if hasCode && matches(pattern, resource) {
			return a[id]
		}
	}
	return ""
}

// AcceptsLoss reports whether an id such as data:PATH names some data, or a directory above it.
func (a Accepted) AcceptsLoss(name string) bool {
	for pattern := range a {
		if matches(pattern, "data:"+name) {
			return true
		}
	}

	parent := path.Dir(name)
	return len(parent) > 1 && a.AcceptsLoss(parent)
}

func matches(pattern, text string) bool {
	expression := `(?s)^` + strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, `.*`) + `$`
	isMatch, _ := regexp.MatchString(expression, text) // only invalid UTF-8 fails, and matches nothing
	return isMatch
}
