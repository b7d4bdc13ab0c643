// Package expand renders a YAML role that has values into the plain manifest of one host. It substitutes in the parsed tree, once, and
// has no expressions. The caller validates the result like any other manifest.
package expand

import (
	"errors"
	"slices"
	"strings"

	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
)

// The scopes of a reference.
const (
	scopeValue = "value"
	scopeHost  = "host"
	scopeEach  = "each"
	// scopeSelection is only for for_each and when. In a text, ${selection:a} is not a placeholder.
	scopeSelection = "selection"
)

// spliceMark ends the name of a list whose entries are spliced into another list.
const spliceMark = "..."

// toCUE ends the hint for whatever needs an expression.
const toCUE = "for more, convert the role with gyrum role to-cue"

var (
	// opening also matches the likely misspellings ${values:a} and ${value.a}, but not the shell's ${host:-a} and ${value:0:3}.
	opening   = lazy.Regexp(`(\$+)\{(?:values?|host|each)[:.](?:[^-=?+0-9]|$)`)
	reference = lazy.Regexp(`^(values?|host|each)([:.])([\w/-]+(?:\.[\w/-]+)*)$`)
)

// ref names a value, a fact of the host or a part of a loop's entry.
type ref struct {
	scope string
	path  []string
	// up is the number of loops between a reference to an entry and its loop. Its path then begins with key or value.
	up int
	// decl describes what the reference yields.
	decl *decl
	// element is its place in a path.
	element element
	// filter is the name of the filter that the value goes through, or "".
	filter string
	// splice is set if the entries of a list replace the placeholder.
	splice bool
	// wantsSplice is set if a list is not spliced, although the list around it takes no lists.
	wantsSplice bool
}

// isFact reports whether a reference names something in the host's record, and not a shared value.
func (r *ref) isFact() bool { return r.scope == scopeHost && r.path[0] != sharedField }

func (r *ref) String() string {
	return schema.Clip(r.scope + ":" + strings.Repeat("parent.", r.up) + strings.Join(r.path, "."))
}

// parseRef parses SCOPE:PATH. It returns nil for other text, and exact is false for a misspelled scope or separator.
func parseRef(text string) (r *ref, exact bool) {
	m := reference().FindStringSubmatch(text)
	if m == nil {
		return nil, false
	}
	r = &ref{scope: strings.TrimSuffix(m[1], "s"), path: strings.Split(m[3], ".")}
	if label, is := strings.CutPrefix(m[3], "labels."); is && r.scope == scopeHost {
		r.path = []string{"labels", label} // a label's name can have dots
	}
	for r.scope == scopeEach && len(r.path) > 1 && r.path[0] == "parent" {
		r.up, r.path = r.up+1, r.path[1:]
	}
	return r, r.scope == m[1] && m[2] == ":"
}

// text is a string with placeholders. It has one more literal than references, and they alternate.
type text struct {
	literals []string
	refs     []*ref
}

// whole reports whether the text is one placeholder and nothing else.
func (t text) whole() bool { return len(t.refs) == 1 && t.literals[0] == "" && t.literals[1] == "" }

// parseText finds the placeholders in a string. Dollar signs directly before one pair up, as they do before ${secret:.
func parseText(s string) (text, error) {
	var t text
	var literal strings.Builder
	for {
		m := opening().FindStringSubmatchIndex(s)
		if m == nil {
			t.literals = append(t.literals, literal.String()+s)
			return t, nil
		}
		dollars := m[3] - m[2]
		literal.WriteString(s[:m[0]+dollars/2])
		if s = s[m[3]:]; dollars%2 == 0 {
			continue
		}
		inside, rest, closed := strings.Cut(s[1:], "}")
		name, filter, hasFilter := strings.Cut(inside, "|")
		if hasFilter {
			name, filter = strings.TrimRight(name, " "), strings.TrimSpace(filter)
		}
		name, splice := strings.CutSuffix(name, spliceMark)
		r, exact := parseRef(name)
		switch {
		case !closed:
			return text{}, errors.New("a placeholder lacks its }; for the literal text, double the $")
		case r == nil:
			return text{}, errors.New("a placeholder takes only a name, such as ${value:a.b}, and no expression; " + toCUE)
		case hasFilter && !slices.Contains(filters(), filter):
			return text{}, errors.New("there is no such filter; a placeholder can have one of " + strings.Join(filters(), ", ") + "; " + toCUE)
		case hasFilter && splice:
			return text{}, errors.New("a list that is spliced cannot have a filter; delete the filter")
		case !exact:
			return text{}, errors.New("a misspelled placeholder; write ${" + r.String() + "}, or double the $ for the literal text")
		}
		r.filter, r.splice = filter, splice
		t.literals, t.refs, s = append(t.literals, literal.String()), append(t.refs, r), rest
		literal.Reset()
	}
}

// Placeholder returns the first placeholder in a string, or "" if it has none or a malformed one.
func Placeholder(s string) string {
	if t, _ := parseText(s); len(t.refs) > 0 {
		return "${" + t.refs[0].String() + "}"
	}
	return ""
}
