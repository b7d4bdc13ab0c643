package ansiblerun

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
)

// edit is a task, or a line of one, in the terms of the type line.
type edit struct {
	step   *step
	line   string
	match  *regexp.Regexp
	remove bool
	// anchor selects the line after or before which a new one goes.
	anchor *regexp.Regexp
	before bool
}

func (e edit) selects(line string) bool {
	return e.line != "" && line == e.line || e.match != nil && e.match.MatchString(line)
}

func (e edit) resource(path, key string) discover.Resource {
	r := discover.NewResource("line", "path", path)
	if r.Set("key", key); e.line != "" {
		r.Set("line", e.line)
	}
	if e.match != nil {
		r.Set("match", e.match.String())
	}
	if e.anchor != nil {
		r.Set(map[bool]string{true: "before", false: "after"}[e.before], e.anchor.String())
	}
	if e.remove {
		r.Set("state", "absent")
	}
	return r
}

// declareLines declares single lines if that reproduces the final content. Otherwise it returns nil, and the whole file is declared.
func (d *deriver) declareLines(path string, final []byte, writers []*step) (items []*item) {
	edits := d.edits(writers, string(final))
	if edits == nil {
		return nil
	}
	if original := string(writers[0].Original); !reproduces(edits, original, string(final)) {
		tight := func(text string) string { return assignment().ReplaceAllString(text, "$1=") } // sysctl rewrites the lines of others
		if !writers[0].is("sysctl") || !reproduces(edits, tight(original), tight(string(final))) {
			return nil
		}
		d.respelled[path] = true
	}
	for _, e := range edits {
		it := d.declare(e.step, e.resource(path, d.lineKey(path, e)))
		if e.step.is("blockinfile") {
			d.notCompared = append(d.notCompared, e.step.finding(path, "on a host with another version of the block, its other lines stay; a line that is elsewhere in the file is not added"))
		} else if e.step.is("cron") && !e.step.setsCronVariable() {
			d.notCompared = append(d.notCompared, Finding{Subject: path, Detail: otherJobStays})
		} else if e.step.placed() && e.anchor == nil && !e.remove {
			d.notCompared = append(d.notCompared, e.step.finding(path, "on a host that lacks the line, it goes to the end of the file"))
		}
		if !e.remove && (e.step.yes("create") || !e.step.is("lineinfile blockinfile") && path != fstab) {
			it.Set("create", d.State.Files[path].Mode)
		}
		d.setValidator(it, e.step)
		items = append(items, it)
	}
	return items
}

// lineKey returns a free key for an edit.
func (d *deriver) lineKey(path string, e edit) string {
	var expression string
	if e.match != nil {
		expression = e.match.String()
	}
	name, _, _ := strings.Cut(cmp.Or(e.line, expression), "=")
	if words := strings.Fields(name); len(words) == 2 && e.match != nil {
		name = words[0]
	}
	return d.freeName("line:"+path+"#", name)
}

func (s *step) placed() bool {
	return cmp.Or(s.arg("insertbefore"), s.arg("insertafter"), "EOF") != "EOF"
}

// place sets the anchor of an edit to that of its task, if it matches one line on the correct side. It reports whether the place of a new line is known.
func (e *edit) place(final string) bool {
	expression, before := cmp.Or(e.step.arg("insertbefore"), e.step.arg("insertafter")), e.step.arg("insertbefore") != ""
	anchor, err := regexp.Compile(expression)
	if err != nil || expression == "BOF" {
		return false
	}
	lines := strings.Split(strings.TrimSuffix(final, "\n"), "\n")
	at, own := onlyMatch(lines, anchor), slices.Index(lines, e.line)
	if at >= 0 && at != own && before == (own < at) {
		e.anchor, e.before = anchor, before
	}
	return e.anchor != nil || !slices.ContainsFunc(lines, anchor.MatchString) // without a match, Ansible appends too
}

// onlyMatch returns the index of the one line that matches, or -1.
func onlyMatch(lines []string, expression *regexp.Regexp) int {
	at := slices.IndexFunc(lines, expression.MatchString)
	if slices.ContainsFunc(lines[at+1:], expression.MatchString) {
		return -1
	}
	return at
}

// edits returns nil unless all steps manage known lines without secrets.
func (d *deriver) edits(steps []*step, final string) (edits []edit) {
	for _, s := range steps {
		own := s.ownLines(final)
		if s.is("lineinfile") {
			own = s.lineEdit()
		}
		if own == nil || s.NoLog || s.is("lineinfile") && s.Original == nil && s.User != "" && s.User != "root" {
			return nil
		}
		for _, e := range own {
			misplaced := s.placed() && !e.remove && e.anchor == nil && !e.place(final)
			if misplaced && (!s.Changed || e.match == nil) || e.line == "" && !e.remove ||
				len(d.Vault.Split(e.line)) > 1 || d.Vault.FoundIn(e.line) || discover.HasSecret([]byte(e.line)) ||
				slices.ContainsFunc(edits, func(other edit) bool { return other.selects(e.line) || e.selects(other.line) }) {
				return nil
			}
			edits = append(edits, e)
		}
	}
	return edits
}

// lineEdit returns the edit of a plain lineinfile task, or nil.
func (s *step) lineEdit() []edit {
	e := edit{step: s, line: s.arg("line", "value"), remove: s.arg("state") == "absent"}
	if s.yes("backrefs") || s.arg("search_string") != "" || strings.ContainsAny(e.line, "\r\n") {
		return nil
	}
	if expression := s.arg("regexp", "regex"); expression != "" {
		var err error
		if e.match, err = regexp.Compile(expression); err != nil {
			return nil
		}
		if e.remove {
			e.line = "" // Ansible ignores it
		}
	}
	return []edit{e}
}

// reproduces reports whether the edits are unambiguous and turn one text into the other.
func reproduces(edits []edit, from, to string) bool {
	var lines []string
	for line := range strings.Lines(from) {
		lines = append(lines, strings.TrimSuffix(line, "\n"))
	}
	for _, e := range edits {
		switch at := slices.IndexFunc(lines, e.selects); {
		case e.remove:
			lines = slices.DeleteFunc(lines, e.selects)
		case at < 0 && e.anchor != nil:
			if at = onlyMatch(lines, e.anchor); at < 0 {
				return false
			} else if !e.before {
				at++
			}
			lines = slices.Insert(lines, at, e.line)
		case at < 0:
			lines = append(lines, e.line)
		case slices.ContainsFunc(lines[at+1:], e.selects):
			return false
		default:
			lines[at] = e.line
		}
	}
	return strings.Join(append(lines, ""), "\n") == to
}

// freeName returns a slug for a text such that no resource has the id prefix+slug.
func (d *deriver) freeName(prefix, text string) string {
	base := slug(d.hidden.Redact(text), "task")
	name := base
	for i := 2; d.byID[prefix+name] != nil; i++ {
		name = fmt.Sprintf("%s-%d", base, i)
	}
	return name
}

// slug joins the first words of a text with hyphens.
func slug(text, fallback string) string {
	base := cmp.Or(strings.ToLower(strings.Join(alphanumeric().FindAllString(text, 6), "-")), fallback)
	return strings.TrimRight(base[:min(len(base), 60)], "-")
}
