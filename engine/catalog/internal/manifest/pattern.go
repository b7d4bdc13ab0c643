package manifest

import (
	"regexp"
	"strings"
	"sync"
)

// IsPattern reports whether an entry of restart_on, reload_on or run_on stands for all resources that it matches.
func IsPattern(id string) bool { return strings.Contains(id, "*") }

// Glob is a parsed pattern of ids.
type Glob struct {
	// prefix is the text before the first star, and rest the remainder.
	prefix, rest string
	// whole is compiled only if the prefix does not decide.
	whole func() *regexp.Regexp
}

// Pattern parses a pattern. * stands for any text without a slash, and ** for any text.
func Pattern(id string) *Glob {
	prefix, _, _ := strings.Cut(id, "*")
	return &Glob{prefix: prefix, rest: id[len(prefix):], whole: sync.OnceValue(func() *regexp.Regexp {
		stars := strings.NewReplacer(`/\*\*/`, `/(?:.*/)?`, `\*\*`, `.*`, `\*`, `[^/]*`)
		return regexp.MustCompile(`(?s)^` + stars.Replace(regexp.QuoteMeta(id)) + `$`)
	})}
}

// MatchString reports whether the pattern matches all of an id.
func (g *Glob) MatchString(id string) bool {
	tail, hasPrefix := strings.CutPrefix(id, g.prefix)
	switch {
	case !hasPrefix:
		return false
	case g.rest == "":
		return tail == ""
	case g.rest == "*":
		return !strings.Contains(tail, "/")
	}
	return g.rest == "**" || g.whole().MatchString(id)
}
