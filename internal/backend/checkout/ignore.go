package checkout

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// rule is a line of a .gitignore file.
type rule struct {
	// pattern is compiled at the first untracked file. It is nil if the line is malformed.
	pattern              func() *regexp.Regexp
	negated, directories bool
}

func parseIgnore(text string) (rules []rule) {
	for line := range strings.SplitSeq(strings.TrimPrefix(text, "\ufeff"), "\n") {
		line = strings.TrimSuffix(line, "\r")
		for strings.HasSuffix(line, " ") && !strings.HasSuffix(line, `\ `) {
			line = line[:len(line)-1]
		}
		if line == "" || line[0] == '#' {
			continue
		}
		var r rule
		line, r.negated = strings.CutPrefix(line, "!")
		line, r.directories = strings.CutSuffix(line, "/")
		r.pattern = sync.OnceValue(func() *regexp.Regexp { return compileGlob(line) })
		rules = append(rules, r)
	}
	return rules
}

func compileGlob(glob string) *regexp.Regexp {
	var re strings.Builder
	if !strings.Contains(glob, "/") {
		re.WriteString("(?:.*/)?")
	}
	if !translateGlob(&re, []rune(strings.TrimPrefix(glob, "/"))) {
		return nil
	}
	compiled, _ := regexp.Compile("(?s)^" + re.String() + "$")
	return compiled
}

// translateGlob writes the regular expression for a glob, and reports whether the glob is well-formed.
func translateGlob(re *strings.Builder, glob []rune) bool {
	class := -1 // where the members of the open character class begin
	for i := 0; i < len(glob); i++ {
		switch c := glob[i]; {
		case c == '\\':
			if i++; i == len(glob) {
				return false
			}
			fmt.Fprintf(re, `\x{%x}`, glob[i])
		case class < 0 && c == '*':
			first := i
			for i+1 < len(glob) && glob[i+1] == '*' {
				i++
			}
			switch deep := i > first && (first == 0 || glob[first-1] == '/'); {
			case deep && i+1 == len(glob):
				re.WriteString(".+")
			case deep && glob[i+1] == '/':
				re.WriteString("(?:.*/)?")
				i++
			default:
				re.WriteString("[^/]*")
			}
		case class >= 0 && c == '/': // a class never matches a slash
		case class < 0 && c == '?':
			re.WriteString("[^/]")
		case class < 0 && c == '[':
			re.WriteByte('[')
			if i+1 < len(glob) && (glob[i+1] == '!' || glob[i+1] == '^') {
				re.WriteString("^/")
				i++
			}
			class = i + 1
		case c == '[' && i+1 < len(glob) && glob[i+1] == ':': // such as [:digit:]
			end := slices.Index(glob[i:], ']')
			if end < 0 {
				return false
			}
			re.WriteString(string(glob[i : i+end+1]))
			i += end
		case class >= 0 && i > class && c == ']':
			re.WriteByte(']')
			class = -1
		case class >= 0 && i > class && c == '-':
			re.WriteByte('-')
		default:
			fmt.Fprintf(re, `\x{%x}`, c)
		}
	}
	return class < 0
}

// ignores reports whether the commit's .gitignore files cover a path or a directory above it.
// Only committed files count, so .git/info/exclude and global ignore files have no effect.
func (t *tree) ignores(name string, isDirectory bool) bool {
	if parent := path.Dir(name); parent != "." && t.ignores(parent, true) {
		return true
	}
	for dir := name; dir != "."; {
		dir = path.Dir(dir)
		for _, r := range slices.Backward(t.rules[dir]) {
			if re := r.pattern(); re != nil && (isDirectory || !r.directories) && re.MatchString(strings.TrimPrefix(name, dir+"/")) {
				return !r.negated
			}
		}
	}
	return false
}
