// Package sieve has regular expressions that reject most texts by their literal parts alone. It is
// for those that run on each path or each line of a host, and rarely match.
package sieve

import (
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"gyrum.ai/internal/util/lazy"
)

// Pattern has the same results as its expression.
type Pattern struct {
	*regexp.Regexp
	literals literals
}

// Regexp is like lazy.Regexp.
func Regexp(alternatives ...string) func() *Pattern { return of(lazy.Regexp(alternatives...)) }

// Whole is like lazy.Whole.
func Whole(alternatives ...string) func() *Pattern { return of(lazy.Whole(alternatives...)) }

func of(compiled func() *regexp.Regexp) func() *Pattern {
	return sync.OnceValue(func() *Pattern {
		tree, _ := syntax.Parse(compiled().String(), syntax.Perl) // it has been compiled
		return &Pattern{compiled(), literalsOf(tree)}
	})
}

// MatchString reports whether a text has a match.
func (p *Pattern) MatchString(text string) bool {
	return p.mayMatch(text) && p.Regexp.MatchString(text)
}

// FindAllStringSubmatchIndex returns the positions of up to n matches, and of their groups.
func (p *Pattern) FindAllStringSubmatchIndex(text string, n int) [][]int {
	if !p.mayMatch(text) {
		return nil
	}
	return p.Regexp.FindAllStringSubmatchIndex(text, n)
}

func (p *Pattern) mayMatch(text string) bool {
	for i := range len(text) {
		if text[i] >= utf8.RuneSelf { // (?i)s also matches ſ, which is in lower case already
			return true
		}
	}
	return p.literals.areIn(strings.ToLower(text))
}

// literals is what each match of an expression contains. Its zero value is in every text.
type literals struct {
	// text is in lower case.
	text         string
	allOf, oneOf []literals
}

func literalsOf(re *syntax.Regexp) literals {
	var parts []literals
	for _, sub := range re.Sub {
		parts = append(parts, literalsOf(sub))
	}

	switch re.Op {
	case syntax.OpLiteral:
		return literals{text: strings.ToLower(string(re.Rune))}
	case syntax.OpConcat, syntax.OpCapture, syntax.OpPlus:
		return literals{allOf: slices.DeleteFunc(parts, func(part literals) bool { return part.areIn("") })}
	case syntax.OpAlternate:
		return literals{oneOf: parts}
	}
	return literals{}
}

func (l *literals) areIn(text string) bool {
	for i := range l.allOf {
		if !l.allOf[i].areIn(text) {
			return false
		}
	}
	for i := range l.oneOf {
		if l.oneOf[i].areIn(text) {
			return true
		}
	}
	return len(l.oneOf) == 0 && strings.Contains(text, l.text)
}
