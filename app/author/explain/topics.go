// Package explain has the topics of gyrum explain.
package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/app/author/typeset"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/lint"
	"gyrum.ai/internal/drift"
)

// The kinds of topic.
const (
	KindType     = "type"
	KindRecord   = "record"
	KindField    = "field"
	KindRule     = "rule"
	KindReason   = "reason"
	KindVerb     = "verb"
	KindSeverity = "severity"
	KindStatus   = "status"
	KindTerm     = "term"
)

// Topic is something that `gyrum explain` describes by its name.
type Topic struct {
	Kind string `json:"topic"`
	Name string `json:"name"`
	// Title is the meaning in a few words. It is empty if Doc is short enough.
	Title    string             `json:"title,omitempty"`
	Doc      string             `json:"description"`
	File     string             `json:"file,omitempty"`
	Fields   []catalog.FieldDoc `json:"fields,omitempty"`
	Field    *catalog.FieldDoc  `json:"field,omitempty"`
	Verbs    []string           `json:"verbs,omitempty"`
	Decision string             `json:"decision,omitempty"`
	// Class is set for a reason code.
	Class drift.Class `json:"class,omitempty"`
}

// Summary returns the meaning in a few words.
func (t Topic) Summary() string { return cmp.Or(t.Title, t.Doc) }

// Topics returns all topics, including the custom types of a set. The texts are the same as on the reference pages. Types have the verbs
// and the decision record from the manifests of their plugins.
func Topics(set *typeset.Set) []Topic {
	var own []catalog.RecordDoc
	if set.Own != nil {
		for _, t := range set.Own.Types {
			if t.Definition != nil {
				own = append(own, t.Definition.Describe())
			}
		}
	}
	var out []Topic
	record := func(kind string, r catalog.RecordDoc) {
		out = append(out, Topic{Kind: kind, Name: r.Name, Doc: r.Doc, File: r.File, Fields: r.Fields})
	}
	for _, r := range slices.Concat(catalog.DescribeTypes(), own) {
		record(KindType, r)
		if info, err := set.Info(r.Name); err == nil {
			t := &out[len(out)-1]
			t.Verbs, t.Decision = typeset.Verbs(info.Manifest), info.Manifest.Decision
		}
	}
	for _, r := range catalog.DescribeFiles() {
		record(KindRecord, r)
	}
	for _, t := range slices.Clone(out) {
		for i := range t.Fields {
			f := &t.Fields[i]
			out = append(out, Topic{Kind: KindField, Name: t.Name + "." + f.Name, Doc: f.Doc, Field: f})
		}
	}
	for _, r := range lint.Rules() {
		out = append(out, Topic{Kind: KindRule, Name: r.ID, Title: r.Title, Doc: r.Doc})
	}
	for _, words := range []struct {
		kind string
		list []drift.Word
	}{{KindReason, drift.Reasons()}, {KindVerb, drift.VerbWords()}, {KindSeverity, drift.SeverityWords()}, {KindStatus,
		drift.StatusWords()}} {
		for _, w := range words.list {
			rule := slices.IndexFunc(out, func(t Topic) bool { return t.Kind == KindRule && t.Name == w.Name })
			if rule >= 0 { // reports use the id of a rule as a reason code
				out[rule].Class = w.Class
				continue
			}
			out = append(out, Topic{Kind: words.kind, Name: w.Name, Title: w.Title, Doc: w.Doc, Class: w.Class})
		}
	}
	for _, term := range terms() {
		if !slices.ContainsFunc(out, func(t Topic) bool { return t.Name == term.Name }) {
			out = append(out, term)
		}
	}
	return out
}

// Page returns the topic as text.
func (t Topic) Page() text.Page {
	switch {
	case len(t.Fields) > 0:
		return t.recordPage()
	case t.Field != nil:
		return fieldPage(t.Name, t.Field)
	case t.Kind == KindTerm:
		return text.Page{Title: t.Name, Words: []string{t.Doc}}
	}

	page := text.Page{Title: fmt.Sprintf("%s: %s", t.Name, t.Summary()), Words: []string{t.Doc}}
	if t.Class == drift.ClassProblem {
		page.Words = append(page.Words, "In a check, this is a problem, so the host is not in sync. To accept it, add "+
			drift.ProblemID(t.Name, "RESOURCE")+" with a reason to accepted_differences in the host record.")
	}
	return page
}

func (t Topic) recordPage() text.Page {
	p := text.Page{Title: t.Name, Words: []string{t.Doc}}
	if t.File != "" {
		p.Title += "  " + t.File
	}
	var fields []text.Row
	for i := range t.Fields {
		f := &t.Fields[i]
		fields = append(fields, text.Row{Name: f.Name, Note: FieldNote(f), Text: f.Doc})
	}
	p.Tables = append(p.Tables, text.Table{Title: "fields", Rows: fields})
	if len(t.Verbs) > 0 {
		p.Tables = append(p.Tables, text.Table{Title: "plugin", Rows: []text.Row{
			{Name: "verbs", Text: strings.Join(t.Verbs, " ")}, {Name: "decision", Text: "docs/adr/" + t.Decision + ".md"},
		}})
	}
	return p
}

// FieldNote returns whether a field is required, or its default.
func FieldNote(f *catalog.FieldDoc) string {
	switch {
	case f.Required:
		return "required"
	case f.Default != nil:
		return fmt.Sprintf("default %s", yamlValue(f.Default))
	}
	return ""
}

// yamlValue returns a default as it is written in a manifest.
func yamlValue(v any) string {
	if s, ok := v.(string); ok && (s == "" || strings.Trim(s, "0123456789") == "") {
		return fmt.Sprintf("%q", s)
	}
	return fmt.Sprint(v)
}

func fieldPage(name string, f *catalog.FieldDoc) text.Page {
	p := text.Page{Title: name, Words: []string{f.Doc}}
	is := "optional"
	if f.Required {
		is = "required"
	}
	standard, values := "", ""
	if f.Default != nil {
		standard = yamlValue(f.Default)
	}
	if len(f.Values) > 1 {
		values = strings.Join(f.Values, ", ")
	}
	rows := []text.Row{{Name: "is", Text: is}, {Name: "takes", Text: strings.Join(f.Kinds, " or ")}, {Name: "default", Text: standard},
		{Name: "values", Text: values}, {Name: "write", Text: f.Allowed}, {Name: "rule", Text: f.Rule}}
	rows = slices.DeleteFunc(rows, func(r text.Row) bool { return r.Text == "" })
	p.Tables = []text.Table{{Title: "values", Rows: rows}}
	return p
}
