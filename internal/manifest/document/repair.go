package document

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/internal/util/lazy"
)

var (
	versionDirective = lazy.Regexp(`^%YAML[ \t]+1\.[12]([ \t]+|$)`)
	// separatingTabs matches the start of a line in which tabs do not indent: before a comment or the end of the line, after a dash,
	// or before a scalar or a flow collection.
	separatingTabs = lazy.Regexp(`^(?: *-[ \t]+)+|^[ \t]*`)
	// escapes matches an escaped backslash and the escapes of JSON that yaml.v3 lacks: a slash and a surrogate pair.
	escapes = lazy.Regexp(`\\\\|\\/|\\u[dD][89abAB][[:xdigit:]]{2}\\u[dD][c-fC-F][[:xdigit:]]{2}`)
)

// dropVersion removes a %YAML directive, since yaml.v3 refuses version 1.2. Line numbers stay as they are.
func (f *File) dropVersion() {
	for n := 1; n <= len(f.starts); n++ {
		line := f.line(n)
		if strings.HasPrefix(line, "%") {
			f.Plain = false
			if directive := versionDirective().FindString(line); directive != "" {
				f.source = newSource(f.apply([]edit{{f.start(n), f.start(n) + len(directive), ""}}))
				f.note(n, "a %YAML directive", "delete the line")
				f.Forms[len(f.Forms)-1].edits = func() []edit { return []edit{f.cut(f.start(n), f.start(n))} }
				return
			}
		} else if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			return
		}
	}
}

// repair parses valid YAML that yaml.v3 refuses because of a tab or an escape. Whether those are syntax or content depends on
// their context, so it first parses a draft in which all of them are masked, and then changes only those that are syntax.
func (f *File) repair(failure error) ([]*yaml.Node, error) {
	tabs := map[int]edit{}
	for n := range f.tabbed {
		line := f.line(n)
		lead := separatingTabs().FindString(line)
		if strings.Trim(line, " \t") == "" {
			tabs[n] = edit{f.start(n), f.start(n) + len(line), ""}
		} else if strings.Contains(lead, "\t") && (lead[0] != '\t' || strings.IndexAny(line[len(lead):], "#{[") == 0) {
			tabs[n] = edit{f.start(n), f.start(n) + len(lead), strings.ReplaceAll(lead, "\t", " ")}
		}
	}
	draft := escapes().ReplaceAllStringFunc(f.apply(slices.Collect(maps.Values(tabs))), func(e string) string { return strings.Repeat("_", len(e)) })
	if draft == f.text {
		return nil, failure
	}
	docs, err := documents(draft)
	if err != nil {
		for n, e := range tabs {
			if rest := f.line(n)[e.to-e.from:]; rest != "" && !strings.ContainsAny(rest[:1], `#{["`) {
				return nil, failure // this tab may indent
			}
		}
		f.source = newSource(draft) // it has the same positions
		return nil, err
	}
	r := repairs{File: f, tabs: tabs, begins: map[int]bool{}}
	for _, doc := range docs {
		r.visit(doc)
	}
	for _, n := range slices.Sorted(maps.Keys(tabs)) {
		rest := f.line(n)[tabs[n].to-tabs[n].from:]
		if r.begins[n] || rest == "" || rest[0] == '#' { // any other line continues a scalar
			r.edits = append(r.edits, tabs[n])
			f.note(n, "a tab", "write a space")
		}
	}
	f.source = newSource(f.apply(r.edits))
	return documents(f.text)
}

// repairs collects the edits of repair from the nodes of the draft.
type repairs struct {
	*File
	tabs   map[int]edit // the candidates, by line
	begins map[int]bool // the lines in which a node begins
	edits  []edit
}

func (r *repairs) visit(y *yaml.Node) {
	r.begins[y.Line] = true
	at, _ := r.value(r.offset(y.Line, y.Column))
	switch {
	case y.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0:
		indent, last := r.block(r.lineAt(at), y.Value)
		for n := y.Line + 1; n <= last; n++ {
			if spaces(r.line(n)) >= indent {
				delete(r.tabs, n)
			}
		}
	case y.Style&(yaml.DoubleQuotedStyle|yaml.SingleQuotedStyle) != 0:
		end := r.scalarEnd(at, y.Value)
		for n := y.Line + 1; n <= r.lineAt(end); n++ {
			delete(r.tabs, n)
		}
		if text := escapes().ReplaceAllStringFunc(r.text[at:end], unescape); text != r.text[at:end] && y.Style&yaml.DoubleQuotedStyle != 0 {
			r.edits = append(r.edits, edit{at, end, text})
			r.note(y.Line, "an escaped slash or surrogate pair", "write the character itself")
		}
	}
	for i, child := range y.Content {
		// The structure would depend on the width of a tab before a key or a dash.
		if y.Style&yaml.FlowStyle == 0 && len(r.tabs) > 0 {
			line := r.line(child.Line)
			key := y.Kind == yaml.MappingNode && i%2 == 0
			if _, after, _ := strings.Cut(separatingTabs().FindString(line), "\t"); key || strings.Contains(after, "-") || y.Kind == yaml.SequenceNode && !strings.Contains(r.tabs[child.Line].text, "-") {
				delete(r.tabs, child.Line)
			}
		}
		r.visit(child)
	}
}

func unescape(escape string) string {
	var char string
	if escape == `\\` || json.Unmarshal([]byte(`"`+escape+`"`), &char) != nil {
		return escape
	}
	return char
}
