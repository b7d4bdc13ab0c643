// Package lazy makes values when they are first used, so that a command does not pay at its start for what it never needs.
//
//	var slug = lazy.Regexp(`^[a-z0-9-]+$`)
//	ok := slug().MatchString(name)
package lazy

import (
	"regexp"
	"strings"
	"sync"
)

// Regexp returns a function that returns a compiled expression, which matches any of the alternatives. They must be valid.
func Regexp(alternatives ...string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(strings.Join(alternatives, "|"))
	})
}

// Whole is like Regexp, but an alternative must match the whole text, and a dot also matches a newline.
func Whole(alternatives ...string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?s)^(` + strings.Join(alternatives, "|") + `)$`)
	})
}
