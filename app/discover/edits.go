package discover

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/internal/format/lines"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/linediff"
)

const (
	// maxEdits is the largest number of line resources that stand for one file.
	maxEdits = 12
	// minEditedLines is the length below which a whole file is easier to read than its edits.
	minEditedLines = 500
)

// lineEdit is a difference between a packaged file and its edited version. An empty string means that one side lacks the line.
type lineEdit struct {
	old, new string
	// above is the line above an added one, and atEnd is set if no line of the package follows it.
	above string
	atEnd bool
}

// keepOnlyEdits replaces each packaged file of a role by line resources, if a few of them turn the package's version into exactly this
// one. It runs after the inputs were chosen, because file:PATH also stands for the lines of a file.
func (p *proposal) keepOnlyEdits(r *Role) {
	for _, f := range r.added {
		at, found := r.indexed().byID["file:"+f.path]
		if !found || f.whole || !isOrdinaryText(r.Resources[at], f) {
			continue
		}
		original := p.m.original(f)
		if !original.isExact || section().Match(original.raw) {
			continue
		}
		edits, exact := editResources(f.path, original.raw, f.raw)
		if !exact {
			continue
		}
		whole := r.Resources[at]
		if validator := whole.Value("validate"); validator != nil {
			for i := range edits {
				edits[i].Set("validate", validator)
			}
		}
		delete(r.Files, whole.Text("source"))
		r.Resources = slices.Replace(r.Resources, at, at+1, edits...)
		r.index = index{}
	}
}

// section matches a line after which the meaning of a setting depends on its place: a heading, the start of a block, or an indented line.
var section = lazy.Regexp(`(?m)^(\[.*\]|<\w|(?i:match|host)[ \t]+\S+|[ \t]+[^\s#;]|[^#;\n].*\{[ \t]*$)`)

// isOrdinaryText reports whether a very long file has no sections and no secrets, and root's default mode and owner, which line
// resources do not declare.
func isOrdinaryText(x Resource, f *file) bool {
	hasOwnFields := x.Value("mode") != nil || x.Value("owner") != nil || x.Value("group") != nil || x.Value("secrets") != nil
	return x.Text("source") != "" && !hasOwnFields && bytes.Count(f.raw, []byte("\n")) >= minEditedLines && !section().Match(f.raw)
}

// editResources returns line resources for a file, and whether applying them to the original reproduces the edited text.
func editResources(path string, original, edited []byte) (resources []Resource, exact bool) {
	edits, few := diffLines(strings.Split(string(original), "\n"), strings.Split(string(edited), "\n"))
	if !few {
		return nil, false
	}
	text := original
	var rules []lines.Rule
	keys := map[string]int{}
	for _, edit := range edits {
		rule, found := edit.rule(original, text, edited)
		if !found {
			return nil, false
		}
		x := lineResource(path, edit.name(keys), rule)
		if edit.new == "" {
			x.Set("state", "absent")
			text = rule.Remove(text)
		} else {
			var err error
			if text, err = rule.Put(text); err != nil {
				return nil, false
			}
		}
		overlaps := slices.ContainsFunc(rules, func(other lines.Rule) bool { return manages(other, rule.Line) || manages(rule, other.Line) })
		if overlaps || x.Invalid() != "" {
			return nil, false
		}
		rules = append(rules, rule)
		resources = append(resources, x)
	}
	return resources, len(resources) > 0 && bytes.Equal(text, edited)
}

func manages(rule lines.Rule, line string) bool { return rule.Inspect([]byte(line+"\n")).Managed > 0 }

func lineResource(path, key string, rule lines.Rule) Resource {
	x := NewResource("line", "path", path)
	x.Set("key", key)
	x.Set("line", rule.Line)
	if rule.Match != nil {
		x.Set("match", rule.Match.String())
	}
	if rule.After != nil {
		x.Set("after", rule.After.String())
	}
	return x
}

// keyOfLine matches the name of the setting in a line, which may be commented out. The name is either all the words before an equals
// sign, as in "map to guest = never" and "export LANG=C", or the first word with its subscripts, as in "env[PATH] = /bin".
var keyOfLine = lazy.Regexp(`^[ \t]*([#;]*)[ \t]*(?:([A-Za-z]\w*(?:[ :]+[A-Za-z*][\w-]*)+)[ \t]*=|([A-Za-z_$][\w./$-]*(?:\[[^\]]*\])*))`)

// key returns the name of the setting that the edit concerns, or "", and whether its line is a comment.
func (e lineEdit) key() (name string, isComment bool) {
	line := e.new
	if line == "" {
		line = e.old
	}
	found := keyOfLine().FindStringSubmatch(line)
	if found == nil {
		return "", false
	}
	return found[2] + found[3], found[1] != ""
}

// name returns a key for the line resource that no earlier one in taken has.
func (e lineEdit) name(taken map[string]int) string {
	name, _ := e.key()
	name = strings.Trim(secretName(name), "-._")
	if name == "" {
		name = "line"
	}
	taken[name]++
	if taken[name] > 1 {
		return fmt.Sprintf("%s-%d", name, taken[name])
	}
	return name
}

// rule returns the rule that makes the edit in text. Its match selects the setting by name, so that a later change of the value in the
// manifest replaces the line instead of adding another.
func (e lineEdit) rule(original, text, edited []byte) (rule lines.Rule, found bool) {
	if e.new == "" {
		return lines.Rule{Line: e.old}, true
	}
	rule.Line = e.new
	if e.old == "" && !e.atEnd {
		rule.After = regexp.MustCompile("^" + regexp.QuoteMeta(strings.ToValidUTF8(e.above, "?")) + "$")
	}
	name, isComment := e.key()
	if e.old == "" && isComment {
		return rule, rule.Inspect(original).Managed == 0
	}
	if name == "" {
		return rule, false
	}
	before := 1
	if e.old == "" {
		before = 0
	}
	for _, prefix := range []string{`^\s*`, `^[#;]?`, `^\s*[#;]?`, `^\s*[#;]*\s*`} {
		for _, suffix := range []string{`\s*=`, `\s`, `([\s=:]|$)`, `\b`} { // the last one also matches longer names, such as bind-source
			rule.Match = regexp.MustCompile(prefix + regexp.QuoteMeta(name) + suffix)
			selectsEdit := rule.Match.MatchString(e.new) && (e.old == "" || rule.Match.MatchString(e.old))
			if selectsEdit && rule.Inspect(text).Managed == before && rule.Inspect(edited).Managed == 1 {
				return rule, true
			}
		}
	}
	return rule, false
}

// diffLines returns the edits between two texts, and false if there are too many or one concerns a blank line.
func diffLines(old, new []string) (edits []lineEdit, few bool) {
	for _, h := range linediff.Hunks(old, new) {
		removed, added := old[h.From:h.To], new[h.NewFrom:h.NewTo]
		if slices.Contains(removed, "") || slices.Contains(added, "") {
			return nil, false
		}
		for k := range max(len(removed), len(added)) {
			edit := lineEdit{atEnd: h.To >= len(old)-1}
			if k < len(removed) {
				edit.old = removed[k]
			}
			if k < len(added) {
				edit.new = added[k]
			}
			if k < len(added) && h.NewFrom+k > 0 {
				edit.above = new[h.NewFrom+k-1]
			}
			edits = append(edits, edit)
		}
	}
	return edits, len(edits) <= maxEdits
}
