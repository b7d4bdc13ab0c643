// Package sshdconfig evaluates sshd_config(5) for one user, and reads the lines of authorized_keys.
//
// sshd -T cannot do this for a check: it needs root, host keys and /run/sshd, and it answers for one client address only.
package sshdconfig

import (
	"fmt"
	"iter"
	"path"
	"slices"
	"strings"
)

// Main is the file that sshd reads by default.
const Main = "/etc/ssh/sshd_config"

// Source provides the files and the groups of the user.
type Source struct {
	// Read returns the content of a file, or nil if there is none.
	Read func(path string) ([]byte, error)
	// Glob returns the sorted paths that match a pattern.
	Glob func(pattern string) ([]string, error)
	// Groups is called only if the configuration mentions groups.
	Groups func() ([]string, error)
}

// Setting is one line of the configuration.
type Setting struct {
	// At is the zero value for a default too.
	At   Position
	Args []string
	// Personal reports whether the line is in a Match block that names only this user.
	Personal bool
}

// Config is the configuration that applies to a user. Keywords are in lower case.
type Config struct {
	// Found reports whether the main file exists.
	Found bool

	source                       Source
	user                         string
	files                        int
	global, matched, conditional map[string][]Setting
	// everyone receives the directives instead, if it is set.
	everyone *Directives
}

// scope describes the Match blocks around a line.
type scope struct {
	inMatch, never, conditional, personal bool
	// match and criteria are those of a Directive.
	match    Position
	criteria string
}

// maxDepth is sshd's limit on nested includes, and maxFiles bounds the work for files that include each other.
const maxDepth, maxFiles = 16, 4096

// Load reads the configuration. options are sshd's command line options, of which -f and -o count.
func Load(source Source, options, user string) (*Config, error) {
	c := &Config{source: source, user: user, global: map[string][]Setting{}, matched: map[string][]Setting{}, conditional: map[string][]Setting{}}
	return c, c.load(options)
}

func (c *Config) load(options string) error {
	file := Main
	for args := words(options); len(args) > 0; args = args[1:] {
		if flags, ok := strings.CutPrefix(args[0], "-"); ok {
			args[0] = "-" + strings.TrimLeft(flags, "46Ddeiq") // as in -Df FILE
		}
		flag, value := args[0][:min(2, len(args[0]))], args[0][min(2, len(args[0])):]
		if flag != "-f" && flag != "-o" {
			continue
		}
		if value == "" && len(args) > 1 {
			value, args = args[1], args[1:]
		}
		if flag == "-f" {
			file = path.Join("/", value)
		} else if keyword, values := split(value); len(values) > 0 {
			c.add(Position{}, keyword, values, scope{})
		}
	}
	return c.read(file, scope{}, 0)
}

func (c *Config) read(file string, outer scope, depth int) error {
	if c.files++; depth > maxDepth || c.files > maxFiles {
		return fmt.Errorf("%s: too many nested includes", file)
	}
	text, err := c.source.Read(file)
	if err != nil {
		return err
	}
	c.Found = c.Found || text != nil
	if c.everyone != nil && text != nil {
		c.everyone.Files = append(c.everyone.Files, file)
	}
	in, at := outer, Position{File: file}
	for line := range strings.Lines(string(text)) {
		at.Line++
		switch keyword, args := split(line); {
		case len(args) == 0:
		case keyword == "match" && c.everyone != nil:
			in = outer.restrict(at, args)
		case keyword == "match":
			in, err = c.match(outer, args)
		case in.never:
		case keyword == "include":
			err = c.include(args, in, depth)
		default:
			c.add(at, keyword, args, in)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *Config) include(patterns []string, in scope, depth int) error {
	for _, pattern := range patterns {
		if !path.IsAbs(pattern) {
			pattern = "/etc/ssh/" + pattern
		}
		files, err := c.source.Glob(path.Clean(pattern))
		if err != nil {
			return err
		}
		for _, file := range files {
			if err := c.read(file, in, depth+1); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *Config) add(at Position, keyword string, args []string, in scope) {
	into := c.global
	switch {
	case c.everyone != nil:
		c.everyone.add(at, keyword, args, in)
		return
	case in.conditional && len(c.matched[keyword]) > 0:
		return // the earlier block always wins
	case in.conditional:
		into = c.conditional
	case in.inMatch:
		into = c.matched
	}
	into[keyword] = append(into[keyword], Setting{at, args, in.personal})
}

// criteria yields the criteria of a Match line in lower case, each with its list of patterns.
func criteria(args []string) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for ; len(args) > 0; args = args[1:] {
			criterion, list, joined := strings.Cut(args[0], "=")
			if criterion = strings.ToLower(criterion); criterion == "all" {
				continue
			}
			if !joined && len(args) > 1 {
				list, args = args[1], args[1:]
			}
			if !yield(criterion, list) {
				return
			}
		}
	}
}

func (c *Config) match(in scope, args []string) (scope, error) {
	in.inMatch = true
	for criterion, list := range criteria(args) {
		switch criterion {
		case "user":
			in.never = in.never || !matchesList(strings.Split(list, ","), c.user)
			in.personal = in.personal || list == c.user
		case "group":
			groups, err := c.source.Groups()
			if err != nil {
				return in, err
			}
			in.never = in.never || !matchesList(strings.Split(list, ","), groups...)
		case "invalid-user":
			in.never = true
		default: // it depends on the connection
			in.conditional = in.conditional || list != "*"
		}
	}
	return in, nil
}

// lines returns the lines of a keyword that apply whatever the connection is.
func (c *Config) lines(keyword string) []Setting {
	if lines := c.matched[keyword]; len(lines) > 0 {
		return lines
	}
	return c.global[keyword]
}

// Possible returns the effective setting of a keyword, followed by those that replace it for some connections.
func (c *Config) Possible(keyword string, byDefault ...string) []Setting {
	effective := Setting{Args: byDefault}
	if lines := c.lines(keyword); len(lines) > 0 {
		effective = lines[0]
	}
	return append([]Setting{effective}, c.conditional[keyword]...)
}

// Sources returns the lines that decide about a keyword whatever the connection is.
func (c *Config) Sources(keyword string) (all []Position) {
	lines := c.lines(keyword)
	if !slices.Contains(notFirst, keyword) {
		lines = lines[:min(1, len(lines))]
	}
	for _, line := range lines {
		all = append(all, line.At)
	}
	return all
}

// Always reports whether a keyword has a value for every connection.
func (c *Config) Always(keyword, value, byDefault string) bool {
	return !slices.ContainsFunc(c.Possible(keyword, byDefault), func(s Setting) bool { return !strings.EqualFold(s.Args[0], value) })
}

// Excluded returns the keyword that keeps the user out from every address, such as AllowUsers, or "".
func (c *Config) Excluded() (string, error) {
	for _, keyword := range []string{"DenyUsers", "AllowUsers", "DenyGroups", "AllowGroups"} {
		lower, allows := strings.ToLower(keyword), strings.HasPrefix(keyword, "Allow")
		if len(c.lines(lower)) == 0 || len(c.conditional[lower]) > 0 {
			continue
		}
		names, ofUsers := []string{c.user}, strings.HasSuffix(keyword, "Users")
		if !ofUsers {
			var err error
			if names, err = c.source.Groups(); err != nil {
				return "", err
			}
		}
		listed := false
		for _, line := range c.lines(lower) {
			for _, pattern := range line.Args {
				if at := strings.LastIndexByte(pattern, '@'); at >= 0 && allows && ofUsers {
					pattern = pattern[:at]
				}
				listed = listed || matchesList([]string{pattern}, names...)
			}
		}
		if listed != allows {
			return keyword, nil
		}
	}
	return "", nil
}
