package passwords

import (
	"slices"
	"strings"

	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/util/lazy"
)

// Compose is how Docker Compose reads a file. It is zero for other files.
type Compose struct {
	// Filter is placeholder.Compose or placeholder.ComposeEnv.
	Filter string
	// Passwords are the variables that the project's files use as passwords.
	Passwords []string
}

// Variable is a use of a variable in one of Compose's files.
type Variable struct {
	Name string
	// IsPassword is set if it stands for a password.
	IsPassword bool
}

var (
	substitution = lazy.Regexp(`\$\$|\$([A-Za-z_]\w*)|\$\{([A-Za-z_]\w*)[^}]*\}`)
	definition   = lazy.Regexp(`^\s*(?:export\s+)?([\w.-]+)\s*[=:]\s*`)
)

func (f File) syntax() syntax {
	switch f.Compose.Filter {
	case placeholder.Compose:
		return settings
	case placeholder.ComposeEnv:
		return environment
	}
	return syntaxOf(f.Path, f.Content)
}

// Variables returns the variables that one of Compose's files uses, and those that it defines.
func (f File) Variables() (used []Variable, defined []string) {
	const probe = "probe1x"
	for text := range strings.Lines(f.Content) {
		l := line{text: strings.TrimRight(text, "\r\n"), path: f.Path, syntax: f.syntax(), compose: f.Compose}
		if l.isComment() {
			continue
		}
		assigned := definition().FindStringSubmatch(l.text)
		if assigned != nil && l.syntax == environment {
			defined = append(defined, assigned[1])
		}
		for _, at := range substitution().FindAllStringIndex(l.text, -1) {
			match := substitution().FindStringSubmatch(l.text[at[0]:at[1]])
			name := match[1] + match[2]
			if name == "" { // it is an escaped dollar sign
				continue
			}
			probed := l
			probed.text = l.text[:at[0]] + probe + l.text[at[1]:]
			isPassword := slices.ContainsFunc(probed.passwords(), func(p Place) bool { return p.Value == probe })
			used = append(used, Variable{Name: name, IsPassword: isPassword})
		}
	}
	return used, defined
}

// passedOn returns the values and the defaults of the variables that a project uses as passwords.
func (l line) passedOn() []Place {
	if len(l.compose.Passwords) == 0 {
		return nil
	}
	places := l.inForms(assignmentForms)
	match := definition().FindStringSubmatchIndex(l.text)
	if match != nil && l.syntax == environment {
		p, _ := l.valueAt(match[1], true) // an empty place is not literal
		p.Name = l.text[match[2]:match[3]]
		places = append(places, p)
	}
	return slices.DeleteFunc(places, func(p Place) bool {
		return !slices.Contains(l.compose.Passwords, p.Name) || !meansSecret("PASSWORD", l.text[p.from:p.to])
	})
}

// inScalar ends a place in a Compose file where YAML ends its value. It is empty if a list or a mapping begins there.
func (l line) inScalar(p Place) Place {
	if l.compose.Filter != placeholder.Compose {
		return p
	}
	s, value := placeholder.ScalarAt(l.text[:p.from]), l.text[p.from:p.to]
	end := strings.IndexAny(value, ",]}")
	switch {
	case s.Quote != 0:
	case s.Text == "" && strings.IndexAny(value, "[{") == 0:
		p.to = p.from
	case s.Depth > 0 && end >= 0:
		p.to = p.from + end
	}
	return p
}

// Unguarded returns the number of the first line in one of Compose's files whose password could be rotated to a value that Compose
// misreads, or 0.
func (t *Text) Unguarded() int {
	isUnguarded := func(p Place) bool {
		return !p.IsDoubtful && p.filter != t.Compose.Filter && p.filter != placeholder.URL
	}
	return 1 + slices.IndexFunc(t.lines, func(l markedLine) bool { return t.Compose.Filter != "" && slices.ContainsFunc(l.places, isUnguarded) })
}
