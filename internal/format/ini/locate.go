package ini

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/format"
	"gyrum.ai/internal/format/lines"
	"gyrum.ai/internal/util/lazy"
)

// relation is what a line has to do with a key.
type relation int

const (
	unrelated relation = iota
	sameKey
	// similarKey is the key for some programs only.
	similarKey
	// switchedKey is the MySQL option with or without skip-, disable- or enable-.
	switchedKey
)

// assignment is a line with the key.
type assignment struct {
	*line
	relation
	keyEnd int
	// value is the rest of the line. If the key is bare, that is a comment.
	value string
	bare  bool
}

// to returns the offset behind the value.
func (a assignment) to() int { return a.start + len(a.indent) + len(a.content) }

// place is what a file has of an entry.
type place struct {
	Entry
	lines.State
	file      *file
	in        section
	found     []assignment
	separator string
	note      string
}

// mysqlName returns an option's name without the differences that MySQL ignores.
func mysqlName(name string) string {
	return strings.TrimPrefix(strings.ReplaceAll(name, "_", "-"), "loose-")
}

// relate compares a line with a key.
func (d *dialect) relate(l *line, key string) assignment {
	if name := before(l.content, "=# \t"); d == mysql && mysqlName(name) == mysqlName(key) {
		key = name
	}
	a := assignment{line: l, keyEnd: l.start + len(l.indent) + len(key)}
	if after, ok := strings.CutPrefix(l.content, key); ok {
		rest := strings.TrimLeft(after, blank)
		switch spaced, equals := rest != after, strings.Contains(rest, "="); {
		case rest == "", strings.ContainsAny(rest[:1], "#;") && d != python && (spaced || !equals || d == mysql):
			a.relation, a.bare, a.value = sameKey, true, rest
		case rest[0] == '=', rest[0] == ':' && d.colons && (d == python || strings.HasPrefix(rest, ": ") || d == unknown && !equals):
			a.relation, a.value = sameKey, strings.TrimLeft(rest[1:], blank)
		case rest[0] == ':' && d == unknown, spaced && !equals && rest[0] != ':' && d != python:
			a.relation = similarKey
		}
	}
	ends := "=" + d.comments
	if d.colons && !strings.Contains(key, ":") {
		ends += ":"
	}
	switch name := before(l.content, ends); {
	case a.relation == sameKey && strings.Trim(l.indent, " \t") != "":
		a.relation = similarKey
	case a.relation != unrelated:
	case d == plain && (strings.TrimFunc(name, invisible) != key || strings.TrimRight(name, blank) == key):
	case fold(name) == fold(key):
		a.relation = similarKey
	case (d == mysql || d == unknown) && stem(name) == stem(key):
		a.relation = switchedKey
	}
	return a
}

// guess is the key under which a text keeps the dialect that its sections identify at a path.
type guess string

// parsed returns a text in the entry's dialect. All entries of a file share the scans.
func (e Entry) parsed(text *format.Text) *file {
	d := e.dialect(e.Section)
	if d == unknown {
		d = format.Memo(text, guess(e.Path), func() *dialect { return Entry{Path: e.Path}.dialect(scanned(text, unknown).headers...) })
	}
	return scanned(text, d)
}

func scanned(text *format.Text, d *dialect) *file {
	return format.Memo(text, d, func() *file { return scan(text.Bytes, d) })
}

// locate finds the lines of the entry. It returns an error if the program may read the key from other lines.
func (e Entry) locate(text *format.Text) (p place, err error) {
	f := e.parsed(text)
	p = place{Entry: e, file: f}
	if in := f.sections[e.Section]; in != nil {
		p.in = *in
	}
	if p.separator = cmp.Or(p.in.separator, f.separator); p.sourced() {
		p.separator = "="
	}
	if p.note, err = f.judge(e); f.err != nil || err != nil || p.in.unclear != nil {
		return p, cmp.Or(f.err, err, p.in.unclear)
	}
	for _, l := range f.broken {
		if e.Section != "" && strings.HasPrefix(strings.TrimLeft(l.content, "[ \t"), e.Section) {
			return p, malformed(l)
		}
	}
	var others []assignment
	for _, i := range f.named[stem(e.Key)] {
		a := f.relate(f.lines[i], e.Key)
		switch inside := a.section == e.Section; {
		case a.relation == unrelated, (a.joined || a.deeper) && (f.dialect == python || f.isPHP()):
		case a.relation == switchedKey && f.dialect != mysql && bySuffix[path.Ext(e.Path)] != mysql:
		case inside && a.relation == sameKey:
			if f.several(i) {
				return p, p.severalLines(i)
			}
			p.found = append(p.found, a)
		case a.relation != switchedKey && (inside || e.Section != "" && f.dialect != plain && strings.EqualFold(a.section, e.Section)):
			return p, e.otherSpelling(a)
		default:
			others = append(others, a)
		}
	}
	err = cmp.Or(p.checkFormat(), p.checkSection(), p.checkOthers(others), p.checkSambaInclude(), p.count())
	p.noteRepeatedSection()
	p.note = cmp.Or(p.unread(), p.note)
	return p, err
}

// otherSpelling returns the error for a line that has the key or its section in another form. The file's spelling is more likely right.
func (e Entry) otherSpelling(a assignment) error {
	const problem = "line %d has %s or its section in another case or spelling, which only some programs accept; "
	name := strings.TrimSpace(before(a.content, "=:#;"))
	switch {
	case a.section != e.Section:
		return fmt.Errorf(problem+"declare section: %.60q, unless the file is wrong", a.number, e.Key, a.section)
	case name != e.Key && fold(name) == fold(e.Key) && !strings.ContainsFunc(name, invisible):
		return fmt.Errorf(problem+"declare key: %s, unless the file is wrong", a.number, e.Key, name)
	}
	return fmt.Errorf(problem+"write that line as %[2]s = VALUE", a.number, e.Key)
}

// several reports whether the line at an index may be one of several that hold a value.
func (f *file) several(i int) bool {
	l := f.lines[i]
	if l.joined || l.deeper || l.continues {
		return true
	}
	if i+1 == len(f.lines) || f.lines[i+1].header || f.dialect == mysql || f.dialect == git || f.isPHP() {
		return false
	}
	next := f.lines[i+1]
	opens := f.colons && f.dialect != python && strings.ContainsAny(l.content[len(l.content)-1:], "[{")
	return opens || next.deeper || next.separator != '=' && len(next.indent) > len(l.indent) || l.separator == ':' && strings.HasPrefix(next.content, "- ")
}

func (p *place) severalLines(i int) error {
	l, advice := p.file.lines[i], "join them, or declare the whole file"
	if !l.joined && !l.deeper && !l.continues {
		l = p.file.lines[i+1]
	}
	if l.deeper && l.separator == '=' && p.file.dialect == unknown {
		advice = "if the program ignores indentation, write dialect: plain; otherwise " + advice
	}
	return fmt.Errorf("line %d: %s belongs to a value of several lines; %s", l.number, p.Key, advice)
}

var otherFormat = lazy.Regexp(`\.(ya?ml|xml|json)$`)

// checkFormat refuses a file of another format. Only the value of an existing "key: value" can be changed there.
func (p *place) checkFormat() error {
	foreign := p.Dialect == "" && (p.file.foreign && p.file.colons || otherFormat().MatchString(p.Path) && len(p.file.headers) == 0)
	if !foreign || len(p.found) > 0 && (p.Absent || len(p.Values) == 1) || p.Absent && len(p.file.named[stem(p.Key)]) == 0 {
		return nil
	}
	return errors.New("this does not look like an INI file, which has [sections] or lines of the form key = value; declare a line or the whole file")
}

// last returns the last line with the key, or else the line after which it would go.
func (p *place) last() *line {
	switch n := len(p.file.lines); {
	case len(p.found) > 0:
		return p.found[len(p.found)-1].line
	case p.in.last == nil && p.Section != "":
		return &line{number: math.MaxInt, scoped: n > 0 && p.file.lines[n-1].scoped}
	}
	return cmp.Or(p.in.last, &line{})
}

// checkSection checks that the program takes the section for the declared one, and reads nothing after it.
func (p *place) checkSection() error {
	switch l := p.last(); {
	case l.scoped && !p.Absent && !phpScope().MatchString(p.Section):
		return errors.New("the key would follow a [PATH=…] or [HOST=…] section, after which PHP sets nothing globally; name a section above that")
	case l.loose && p.file.dialect != unknown:
		return fmt.Errorf("the header of the section has spaces or brackets that are part of its name in the INI dialect %s; write it as [%s]", p.file.name, p.Section)
	case l.loose:
		p.note = "some programs read the extra spaces or brackets in the header as part of the section's name" + nameDialect
	case p.file.include > 0 && !p.file.includes(p.Section) && (p.Absent || p.file.include > l.number):
		p.note = fmt.Sprintf("line %d includes other files, which can set the key too; declare it in the last of them", p.file.include)
	case p.file.dialect == systemd && p.Key == "ExecStart" && strings.HasSuffix(p.Path, ".conf") && !p.Absent && p.Values[0] != "":
		p.note = `in a drop-in, ExecStart adds to the unit's command; write value: ["", COMMAND] to replace it`
	}
	return nil
}

// noteRepeatedSection notes a key that only some of several sections with one name have. WireGuard, for example, reads each on its own.
func (p *place) noteRepeatedSection() {
	networkd := p.file.dialect == systemd && slices.Contains([]string{".network", ".netdev"}, path.Ext(p.Path))
	if p.Absent || p.Section == "" || p.file.dialect != unknown && !networkd {
		return
	}
	sections := 0
	for _, name := range p.file.headers {
		if name == p.Section {
			sections++
		}
	}
	if sections > 1 && len(p.found) < sections {
		p.note = fmt.Sprintf("the file has %d sections [%s], and not all have the key; if the program reads each on its own, declare the whole file", sections, p.Section)
	}
}

// checkSambaInclude refuses a new key after an include, where it belongs to the last section of the included file. It notes an existing one.
func (p *place) checkSambaInclude() error {
	if p.file.dialect != samba || p.Absent || fold(p.Key) == "include" {
		return nil
	}
	var include *line
	for _, l := range p.file.lines {
		switch {
		case l.number > p.last().number:
		case l.header:
			include = nil
		case l.section == p.Section && stem(l.content) == "include":
			include = l
		}
	}
	if include == nil || p.in.last == nil {
		return nil
	}
	text := fmt.Sprintf("after the include in line %d, a key belongs to the last section of the included file", include.number)
	if len(p.found) == 0 {
		return fmt.Errorf("%s; add %s above that line, or repeat the header [%s] below it", text, p.Key, p.Section)
	}
	p.note = text + "; move it above that line"
	return nil
}

// checkOthers checks the lines that have the key in another section, or as a MySQL switch.
func (p *place) checkOthers(others []assignment) error {
	d := p.file.dialect
	for _, a := range others {
		merged := a.section == p.Section || d.merges(a.section, p.Section) && !a.scoped
		switch {
		case p.Absent && (a.relation == switchedKey || !p.names(a)):
		case p.Section == "" && p.in.last == nil && d != plain:
			return fmt.Errorf("the file has no keys outside its sections, and line %d has %s in [%.60s]; name that section", a.number, p.Key, a.section)
		case p.Absent && a.section == "DEFAULT" && d.indents:
			p.note = fmt.Sprintf("some programs take the key from line %d in [DEFAULT]%s", a.number, nameDialect)
		case !merged, !p.Absent && (a.number < p.last().number || d.repeats(p.Key) || a.relation == sameKey && !p.List && p.is(a, 0)):
		case a.relation == switchedKey:
			return fmt.Errorf("line %d overrides %s with or without skip-, disable- or enable-; remove that line first", a.number, p.Key)
		default:
			return fmt.Errorf("the program also reads %s from line %d in [%.60s]; name that section, or remove that line first", p.Key, a.number, a.section)
		}
	}
	return nil
}

// firstAtTop returns an error if the entry would be the first key outside the sections of a file, which some programs reject.
func (p *place) firstAtTop() error {
	f := p.file
	if p.Section != "" || p.in.last != nil || len(f.headers) == 0 || f.dialect != unknown || f.examples[stem(p.Key)] {
		return nil
	}
	return errors.New("the file has no keys outside its sections, and some programs reject such a key; name the section, or write dialect: plain")
}

// is reports whether a line has the value at an index.
func (p *place) is(a assignment, i int) bool {
	if len(p.Values) == 0 {
		d := p.file.dialect
		return a.bare && (a.value == "" || d != unknown && strings.Contains(d.comments, a.value[:1]))
	}
	return !a.bare && !a.padded && a.value == p.Values[i]
}

// secret reports whether a value has a placeholder. Those of an absent entry are not resolved.
func secret(value string) bool { return strings.Contains(value, "${secret:") }

// names reports whether an absent entry applies to a line with its key.
func (p *place) names(a assignment) bool {
	return len(p.Values) == 0 || !a.bare && slices.ContainsFunc(p.Values, func(value string) bool {
		return secret(value) || p.file.meaning(p.Key, value) == p.file.meaning(p.Key, a.value)
	})
}

// count compares the lines with the values. Of an absent entry, it keeps only the lines to remove.
func (p *place) count() error {
	n, repeats := len(p.found), p.file.repeats(p.Key)
	if p.Absent {
		if (n > 1 || n == 1 && (p.List || repeats)) && slices.ContainsFunc(p.Values, secret) {
			return fmt.Errorf("%s repeats, and the secrets of an absent key are not compared; omit value to remove all its lines, or declare the values to keep", p.Key)
		}
		p.found = slices.DeleteFunc(p.found, func(a assignment) bool { return !p.names(a) })
		if p.Managed = len(p.found); p.Managed < n && !p.List && !repeats {
			p.note = format.OtherValueStays + ", or write the value as a list if the key repeats"
		}
		return nil
	}
	for i, a := range p.found {
		if !p.List && p.is(a, 0) || p.List && n == len(p.Values) && p.is(a, i) {
			p.Same++
		}
	}
	switch p.Managed = n; {
	case p.List || n != 1 || p.Same == 1 || len(p.Values) == 0:
	case p.found[0].bare && p.Values[0] == "":
		return fmt.Errorf("line %d has %s without a value, which is not the same as an empty one; write value: null to keep it so", p.found[0].number, p.Key)
	case repeats && (p.file.dialect != unknown || p.Section == "") && p.file.meaning(p.Key, p.found[0].value) != p.file.meaning(p.Key, p.Values[0]):
		return fmt.Errorf("line %d has another value for %s, which can repeat; list all the values that it should have, as in value: [a, b]", p.found[0].number, p.Key)
	}
	return nil
}
