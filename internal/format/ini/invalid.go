package ini

import (
	"fmt"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// flaw is the first line at which a program stops reading a file.
type flaw struct {
	number int
	text   string
}

// phpError matches what cannot be a value outside quotes: an equals sign, or an operator or a parenthesis in the wrong place.
var phpError = lazy.Regexp(`=|[\w")] *[(!~]|[|&^~!] *$|^ *[|&^]`)

// firstFlaw finds the errors that people commonly make in the dialects of PHP and Python.
func (f *file) firstFlaw() flaw {
	seen := map[[2]string]bool{}
	for _, l := range f.lines {
		switch _, value, assigns := strings.Cut(l.content, "="); {
		case l.joined || l.deeper:
		case f.isPHP() && assigns && !l.header && !l.continues && !strings.Contains(before(l.content, "="), ";"):
			_, unquoted, _ := f.split(variable().ReplaceAllString(value, "x"), 0)
			if phpError().MatchString(unquoted) || strings.Count(unquoted, "(") != strings.Count(unquoted, ")") {
				return flaw{l.number, fmt.Sprintf("PHP stops reading at line %d, whose value is a syntax error; put double quotes around that value", l.number)}
			}
		case f.dialect == python && l.section == "":
			return flaw{l.number, fmt.Sprintf("configparser rejects the file, because line %d precedes the first section; move that line", l.number)}
		case f.dialect == python:
			name := [2]string{l.section, strings.ToLower(strings.TrimSpace(before(l.content, "=:")))}
			if l.header {
				name[1] = ""
			}
			if seen[name] && name != [2]string{"DEFAULT"} {
				return flaw{l.number, fmt.Sprintf("configparser rejects the file, because line %d repeats a key or a section; merge the two", l.number)}
			}
			seen[name] = true
		}
	}
	return flaw{}
}

var (
	shellFile = lazy.Regexp(`^/etc/(default|sysconfig)/[^/]+$`)
	// shellWord matches a value that a shell reads as one word.
	shellWord = lazy.Regexp("^([^\\s;&|<>()'\"`\\\\$]|\\\\.|'[^']*'|\"(\\\\.|[^\"\\\\])*\"|`[^`]*`|\\$(\\(.*\\)|\\{[^}]*\\})?)*(\\s+#.*)?$")
)

// sourced reports whether the file is one that shell scripts read.
func (p *place) sourced() bool {
	return p.file.dialect == unknown && p.Section == "" && len(p.file.headers) == 0 && shellFile().MatchString(p.Path)
}

// unread returns why the program may not get the entry although its lines are right, or "".
func (p *place) unread() string {
	if p.Absent {
		return ""
	}
	// Only php.ini keeps the keys before an error. An apply replaces the entry's own lines.
	if flaw := p.file.flaw; flaw.number > 0 && (p.file.dialect != php || flaw.number <= p.last().number) &&
		(len(p.found) == 0 || flaw.number != p.found[0].number) {
		return flaw.text
	}
	if !p.sourced() {
		return ""
	}
	for _, a := range p.found {
		if !a.bare && a.content != p.Key+"="+a.value {
			return fmt.Sprintf("a shell does not read line %d as an assignment; remove the spaces around its equals sign, or write dialect: plain", a.number)
		}
	}
	for _, value := range p.Values {
		if !shellWord().MatchString(value) {
			return `a shell reads only a part of the value; put quotes into it, as in '"text"', or write dialect: plain`
		}
	}
	return ""
}
