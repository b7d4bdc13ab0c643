package catalog

import (
	"bytes"
	"encoding/json"
	"path"
	"unicode/utf8"

	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/manifest/document"
)

// RuleForm is the rule of the findings of Catalog.Tidy.
const RuleForm = "cue-form"

// Spelling is what other programs may read differently in a manifest.
type Spelling struct {
	// Forms has a warning for each form that gyrum accepts and cue vet does not.
	Forms []Finding
	Words document.Words
}

// Spelling returns the spelling of a manifest, whose content is raw. It does not parse a file that
// the catalog has read already.
func (c *Catalog) Spelling(name string, raw []byte) Spelling {
	if known, isRead := c.spellings.Load(name); isRead {
		return known.(Spelling)
	}
	return c.SpellingOf(name, raw)
}

// SpellingOf returns the spelling that a manifest has with some content.
func (c *Catalog) SpellingOf(name string, raw []byte) Spelling {
	if path.Ext(name) != tree.CueExtension {
		return spellingOf(name, c.standardize(name, document.Read(&document.Report{}, raw)))
	}

	r := &document.Report{File: name}
	if text := UTF8(raw); !bytes.HasSuffix(raw, text) && utf8.Valid(text) {
		r.Warn(&document.Node{Line: 1, Column: 1}, RuleForm, "", "the file is UTF-16 (cue vet does not accept it)", "save it as UTF-8")
	}
	return Spelling{Forms: r.Findings}
}

// spellingOf returns the spelling of a standardized file, which may be nil.
func spellingOf(name string, f *document.File) Spelling {
	if f == nil {
		return Spelling{}
	}

	r := &document.Report{File: name}
	seen := map[[2]int]bool{} // aliases repeat the forms of their anchors
	for _, form := range f.Forms {
		if at := [2]int{form.Line, form.Column}; !seen[at] {
			seen[at] = true
			r.Warn(&document.Node{Line: form.Line, Column: form.Column}, RuleForm, form.Path, form.Message+" (cue vet does not accept it)", form.Hint)
		}
	}
	if isEmptySettings(name, f) {
		r.Warn(f.Root, RuleForm, "", "the file is empty (cue vet does not accept it)", "write defaults: []")
	}
	return Spelling{Forms: r.Findings, Words: f.Words}
}

func isEmptySettings(name string, f *document.File) bool {
	return f.Empty && tree.Stem(name) == tree.Stem(tree.CatalogFile)
}

// Tidy rewrites the forms in a file that gyrum accepts and cue vet does not, and returns a warning for each. name is the file's path
// in the catalog. The result is UTF-8 with the same meaning, comments and layout. If there is no such result, the forms stay.
func (c *Catalog) Tidy(name string, raw []byte) ([]byte, []Finding) {
	if path.Ext(name) == tree.CueExtension {
		forms := c.SpellingOf(name, raw).Forms
		if len(forms) > 0 {
			raw = UTF8(raw)
		}
		return raw, forms
	}

	read := func(raw []byte) *document.File { return c.standardize(name, document.Read(&document.Report{}, raw)) }
	f := read(raw)
	if f == nil {
		return raw, nil
	}
	forms := spellingOf(name, f).Forms

	tidy := document.UTF8(raw)
	for pass := 0; pass < 8 && len(f.Forms) > 0; pass++ { // forms can nest
		text := f.Rewrite()
		next := read(text)
		breaksJSON := json.Valid(tidy) && !json.Valid(text)
		if next == nil || breaksJSON || !bytes.Equal(next.Root.JSON(), f.Root.JSON()) {
			break
		}
		f, tidy = next, text
	}
	if isEmptySettings(name, f) && len(f.Forms) == 0 {
		tidy = ReplaceField(tidy, "defaults", "defaults: []\n")
	}
	return tidy, forms
}
