package lint

import (
	"path"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
)

// place is a position in a file.
type place struct{ line, column int }

// words reports the forms that CUE does not accept and the disputed words of one manifest.
func (l *linter) words(name string, raw []byte) {
	if path.Ext(name) == tree.ShortExtension {
		l.warn(drift.Position{File: name}, catalog.RuleForm, "the extension .yml (cue vet does not accept it)", "rename the file to "+tree.Stem(path.Base(name))+tree.Extension)
	}

	spelling := l.catalog.Spelling(name, raw)
	l.found = append(l.found, spelling.Forms...)
	for at := range ambiguousWords(spelling) {
		l.warn(drift.Position{File: name, Line: at.line, Column: at.column}, RuleAmbiguous, "an unquoted word that some YAML readers take for a boolean, a number or a date", "put it in quotes")
	}
}

// ambiguousWords returns the places of the disputed words, without those that stand for another form, as yes does for true.
func ambiguousWords(spelling catalog.Spelling) map[place]bool {
	ambiguous := map[place]bool{}
	for _, w := range spelling.Words.Disputed() {
		ambiguous[place{w.Line, w.Column}] = true
	}
	for _, f := range spelling.Forms {
		delete(ambiguous, place{f.Pos.Line, f.Pos.Column})
	}
	return ambiguous
}

// quoteWords returns the file with its ambiguous words in double quotes. If it cannot be edited, the words and their findings stay.
func quoteWords(raw []byte, spelling catalog.Spelling) []byte {
	ambiguous := ambiguousWords(spelling)
	if len(ambiguous) == 0 {
		return raw
	}

	quoted, err := document.Update(raw, func(root *document.Node) error {
		root.QuoteWhere(func(line, column int) bool { return ambiguous[place{line, column}] })
		return nil
	})
	if err != nil {
		return raw
	}
	return quoted
}
