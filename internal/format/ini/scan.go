package ini

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"gyrum.ai/internal/format/lines"
	"gyrum.ai/internal/util/lazy"
)

// line is a line that is neither blank nor a comment.
type line struct {
	number, start, end int
	indent, content    string
	section            string
	header             bool
	// separator is the first = or : that can assign, or 0.
	separator byte
	// joined is set if a backslash or an open quote continues an earlier line here, and deeper if the indentation does.
	joined, deeper bool
	// continues is set if the value does not end on this line.
	continues bool
	// padded is set if spaces end the file here, which PHP takes for a part of the value.
	padded bool
	// loose is set below a header whose name some programs read with more characters.
	loose bool
	// scoped is set from the first [PATH=…] or [HOST=…] of a php.ini on.
	scoped bool
}

// section sums up all sections of one name.
type section struct {
	// last is the last line, or nil before the first header of a file without top-level keys.
	last *line
	// indent and separator are what a new key gets.
	indent, separator string
	// unclear is set if programs disagree where the section begins or ends.
	unclear error
}

// file is a text as one dialect reads it. It does not depend on an entry, and does not change after the scan.
type file struct {
	*dialect
	lines    []*line
	sections map[string]*section
	headers  []string
	// named has the indexes of the lines that may have a key, by its stem.
	named map[string][]int
	// tightExamples is set if those comments have an assignment without spaces around its equals sign.
	tightExamples bool
	// examples has the stems of the assignments in the comments before the first header.
	examples map[string]bool
	// broken has the lines that begin like a header and are none.
	broken []*line
	// include is the number of the last line that includes other files.
	include int
	// foreign is set if the lines look like those of another format, such as YAML.
	foreign   bool
	separator string // of the last assignment
	flaw      flaw
	err       error
}

var (
	header = lazy.Regexp(`^\[[ \t]*(.*?)[ \t]*\][ \t]*([#;].*)?$`)
	// tightExample matches an assignment of a shell that is commented out.
	tightExample = lazy.Regexp(`^#\s*[A-Z][A-Z0-9_]*=`)
	directive    = lazy.Regexp(`^[!.]include(dir)?\s`)
)

// invisible reports whether a rune is a space of any kind.
func invisible(r rune) bool { return unicode.IsSpace(r) || r == '\u200b' || r == '\ufeff' }

// fold returns a name without the differences that some programs ignore.
func fold(name string) string {
	for _, prefix := range []string{"export ", "loose-", "loose_"} {
		name = strings.TrimPrefix(name, prefix)
	}
	return strings.Map(func(r rune) rune {
		if invisible(r) || r == '-' || r == '_' {
			return -1
		}
		return unicode.ToLower(r)
	}, name)
}

// before returns a text up to the first of some characters.
func before(text, chars string) string {
	if i := strings.IndexAny(text, chars); i >= 0 {
		return text[:i]
	}
	return text
}

// stem returns what all spellings of the key at the start of a text have in common.
func stem(text string) string {
	name := fold(before(text, "=:#;"))
	for _, prefix := range mysqlSwitches {
		name = strings.TrimPrefix(name, prefix)
	}
	return name
}

// binary reports whether a text has a control character other than white space and the escape that begins a colour code.
func binary(text string) bool {
	return strings.ContainsFunc(text, func(r rune) bool { return r < ' ' && !unicode.IsSpace(r) && r != '\x1b' })
}

// notINI returns an error for a text that is binary or a document of another format.
func notINI(text string) error {
	switch first := strings.TrimLeft(text, blank); {
	case binary(text):
		return errors.New("this file has NUL or other control characters, so it is binary or UTF-16; convert it to UTF-8, or declare the whole file")
	case strings.HasPrefix(first, "{"):
		return errors.New("this is a JSON document; write format: json")
	case strings.HasPrefix(first, "<"):
		return errors.New("this is XML or code, not an INI file; declare a line or the whole file")
	}
	return nil
}

// scanner is the state between two lines.
type scanner struct {
	*file
	current line // has the section and its flags
	level   int  // the indentation of the last key in this section, or -1
	joined  bool
	open    byte
	// assignments and others count the lines with = and those of another form.
	assignments, others int
}

func scan(raw []byte, d *dialect) *file {
	text := strings.TrimPrefix(string(raw), lines.BOM)
	f := &file{dialect: d, sections: map[string]*section{"": {}}, named: map[string][]int{}, examples: map[string]bool{}, separator: " = ", err: notINI(text)}
	s, at, number := scanner{file: f, level: -1}, len(raw)-len(text), 0
	lastQuote := bytes.LastIndexByte(raw, '"')
	for whole := range strings.Lines(text) {
		l := s.current
		number++
		l.number, l.start, l.end = number, at, at+len(whole)
		at, l.content = l.end, strings.TrimRight(strings.TrimLeftFunc(whole, invisible), blank)
		l.indent = whole[:len(whole)-len(strings.TrimLeftFunc(whole, invisible))]
		l.padded = (d.isPHP() || d == unknown) && strings.TrimRight(whole, " \t") != whole
		switch {
		case f.err != nil:
			return f
		case strings.Contains(strings.TrimRight(whole, blank), "\r"):
			f.err = fmt.Errorf("line %d has a carriage return without a line feed; convert the line endings", number)
		case l.content == "":
			s.joined = false
		case s.open == 0 && (l.content[0] == ';' || l.content[0] == '#'):
			if len(f.headers) == 0 && strings.Contains(l.content, "=") {
				f.examples[stem(strings.TrimLeft(l.content, "#; \t"))] = true
				f.tightExamples = f.tightExamples || tightExample().MatchString(l.content)
			}
		default:
			s.add(&l, at <= lastQuote)
		}
	}
	f.foreign = len(f.headers) == 0 && s.others > 0 && s.others >= s.assignments
	if s.assignments == 0 && f.tightExamples {
		f.separator = "="
	}
	f.flaw = f.firstFlaw()
	return f
}

// add takes the next line. closable reports whether a double quote follows it.
func (s *scanner) add(l *line, closable bool) {
	if i := strings.IndexAny(l.content, "=:"); i >= 0 && s.colons {
		l.separator = l.content[i]
	} else if strings.Contains(l.content, "=") {
		l.separator = '='
	}
	width := len([]rune(l.indent))
	l.joined = s.joined || s.open != 0
	// configparser reads no keys before the first header, but YAML nests those with a colon.
	l.deeper = s.level >= 0 && width > s.level && (s.indents && l.section != "" || s.colons && l.section == "" && l.separator == ':')
	s.follow(l, closable)
	if m := header().FindStringSubmatch(l.content); m != nil {
		s.enter(l, m[1], m[2])
	} else if !l.joined && !l.deeper && l.indent == "" && l.content[0] == '[' {
		s.broken = append(s.broken, l)
		s.doubt(l.section, malformed(l))
	}
	in := s.sections[l.section]
	switch {
	case l.header:
	case directive().MatchString(l.content):
		s.include = l.number
	default:
		if s.index(l); s.includes(l.section) {
			s.include = l.number
		}
		if !l.joined && !l.deeper {
			s.level = width
			s.imitate(l, in)
		}
	}
	in.last, s.lines = l, append(s.lines, l)
}

// follow finds out whether the next line continues this one.
func (s *scanner) follow(l *line, closable bool) {
	_, value, _ := strings.Cut(l.content, "=")
	if s.open != 0 {
		value = l.content
	}
	// Other programs than PHP may take a single quote as text.
	if s.isPHP() || s.dialect == unknown && (s.open != 0 || closable && strings.HasPrefix(strings.TrimLeft(value, blank), `"`)) {
		if _, _, s.open = s.split(value, s.open); !s.isPHP() && (s.open != '"' || !closable) {
			s.open = 0
		}
	}
	s.joined = s.backslashes && strings.HasSuffix(l.content, `\`)
	l.continues = s.joined || s.open != 0
}

// enter begins a section, unless the header is a part of a value.
func (s *scanner) enter(l *line, name, comment string) {
	odd := strings.Trim(l.indent, " \t") != ""
	if odd || (l.joined || l.deeper) && s.dialect == unknown {
		err := fmt.Errorf("line %d is a section header for some programs, and not for others; remove its indentation or end the line before it, or name the dialect", l.number)
		s.doubt(l.section, err)
		s.doubt(name, err)
	} else if l.joined || l.deeper {
		return
	} else {
		s.level = -1
	}
	if s.sections[name] == nil {
		s.sections[name] = &section{}
	}
	s.headers = append(s.headers, name)
	s.current.section = name
	s.current.loose = s.exactHeaders && (!strings.HasPrefix(l.content, "["+name+"]") || s.indents && strings.Contains(comment, "]"))
	s.current.scoped = s.current.scoped || s.dialect == php && phpScope().MatchString(name)
	l.section, l.loose, l.scoped, l.header = name, s.current.loose, s.current.scoped, true
}

func malformed(l *line) error {
	return fmt.Errorf("line %d is not a section header of the form [name]; correct it, or declare the whole file", l.number)
}

func (s *scanner) doubt(name string, err error) {
	if s.sections[name] == nil {
		s.sections[name] = &section{}
	}
	if in := s.sections[name]; in.unclear == nil {
		in.unclear = err
	}
}

// index makes a line findable by its key.
func (s *scanner) index(l *line) {
	stems := []string{stem(l.content)}
	if words := strings.Fields(before(l.content, "#;")); l.separator != '=' && len(words) > 1 {
		stems = append(stems, stem(words[0]))
	}
	for _, stem := range slices.Compact(stems) {
		s.named[stem] = append(s.named[stem], len(s.lines))
	}
}

// imitate keeps the indentation and the separator of a key for a new one, and counts the forms of lines.
func (s *scanner) imitate(l *line, in *section) {
	if strings.Trim(l.indent, " \t") == "" {
		in.indent = l.indent
	}
	name, _, assigns := strings.Cut(l.content, "=")
	switch {
	case assigns && !strings.Contains(name, ": "):
		if s.assignments++; name == strings.TrimRight(name, blank) {
			s.separator = "="
		} else {
			s.separator = " = "
		}
		in.separator = s.separator
	case l.content == "---" || strings.ContainsAny(strings.TrimRight(before(l.content, "#;"), blank), ": \t"):
		s.others++
	}
}
