package definitions

import (
	"regexp/syntax"
	"slices"
	"strings"
)

// needs returns a list of strings. Every text that the expression matches contains at least one of them. It returns nil
// if there is no useful list. With the list, a program searches long texts for a few plain strings before it tries the
// slower expression.
func needs(expr string) []string {
	re, err := syntax.Parse(expr, syntax.Perl)
	if err != nil {
		return nil
	}
	found := literals(re.Simplify())
	if shortest(found) < 3 {
		return nil
	}
	return found
}

// literals returns the best list of needed strings for one node, or nil if there is none.
func literals(re *syntax.Regexp) []string {
	switch re.Op {
	case syntax.OpLiteral, syntax.OpCharClass:
		return exact(re)
	case syntax.OpCapture, syntax.OpPlus:
		return literals(re.Sub[0])
	case syntax.OpAlternate:
		return union(re.Sub, literals)
	case syntax.OpConcat:
		var best, run []string
		for _, sub := range re.Sub {
			e := exact(sub)
			if e == nil || len(run)*len(e) > 32 {
				best, run = longer(best, run), nil
				if e == nil {
					best = longer(best, literals(sub))
					continue
				}
			}
			run = cross(run, e)
		}
		return longer(best, run)
	}
	return nil
}

// exact returns all texts that a node matches, or nil if there are too many.
func exact(re *syntax.Regexp) []string {
	switch re.Op {
	case syntax.OpLiteral:
		if re.Flags&syntax.FoldCase == 0 {
			return []string{string(re.Rune)}
		}
	case syntax.OpCharClass:
		var out []string
		for i := 0; i < len(re.Rune); i += 2 {
			for c := re.Rune[i]; c <= re.Rune[i+1]; c++ {
				if len(out) == 8 {
					return nil
				}
				out = append(out, string(c))
			}
		}
		return out
	case syntax.OpCapture:
		return exact(re.Sub[0])
	case syntax.OpAlternate:
		return union(re.Sub, exact)
	case syntax.OpConcat:
		var out []string
		for _, sub := range re.Sub {
			e := exact(sub)
			if e == nil || len(out)*len(e) > 32 {
				return nil
			}
			out = cross(out, e)
		}
		return out
	case syntax.OpWordBoundary:
		return []string{""}
	}
	return nil
}

// cross returns every combination of a text of a, followed by a text of b.
func cross(a, b []string) []string {
	if len(a) == 0 {
		return b
	}
	out := make([]string, 0, len(a)*len(b))
	for _, x := range a {
		for _, y := range b {
			out = append(out, x+y)
		}
	}
	return out
}

// longer returns the list whose shortest text is longer.
func longer(a, b []string) []string {
	if shortest(b) > shortest(a) {
		return b
	}
	return a
}

func shortest(list []string) int {
	if len(list) == 0 {
		return 0
	}
	return len(slices.MinFunc(list, func(a, b string) int { return len(a) - len(b) }))
}

// quoteAll returns the strings as the elements of a Go slice literal.
func quoteAll(list []string, separator string) string {
	out := make([]string, len(list))
	for i, s := range list {
		out[i] = quote(s)
	}
	return strings.Join(out, separator)
}

// union returns the strings of all alternatives, or nil if one of them has none.
func union(alternatives []*syntax.Regexp, of func(*syntax.Regexp) []string) (all []string) {
	for _, sub := range alternatives {
		found := of(sub)
		if found == nil {
			return nil
		}
		all = append(all, found...)
	}
	return all
}
