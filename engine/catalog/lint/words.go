package lint

import (
	"bytes"
	"gyrum.ai/internal/util/lazy"
	"slices"
	"unicode/utf8"

	"gopkg.in/yaml.v3"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/manifest/document"
)

// disputed matches strings of YAML 1.2 that YAML 1.1 (yaml.org/type) reads as booleans, numbers, dates or special
// signs.
var disputed = lazy.Regexp(`^(?i:y|n|yes|no|on|off)$` +
	`|^[-+]?[0-9][0-9_]*(:[0-5]?[0-9])+(\.[0-9_]*)?$` + // base 60
	`|^[-+]?0[0-9_]+$` +
	`|^[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}([Tt \t].*)?$` +
	`|^(=|<<)$`)

// place is a position in a file. line and column count from 1, and column counts characters. at is the byte offset from
// 0.
type place struct{ line, column, at int }

// move returns the position of a node that begins at p or later. It counts lines as yaml.v3 does.
func (p place) move(raw []byte, n *yaml.Node) place {
	for p.at < len(raw) && (p.line < n.Line || p.line == n.Line && p.column < n.Column) {
		c := raw[p.at]
		_, size := utf8.DecodeRune(raw[p.at:])
		p.at += size
		p.column++
		if c == '\n' || c == '\r' && !bytes.HasPrefix(raw[p.at:], []byte("\n")) {
			p.line, p.column = p.line+1, 1
		}
	}
	return p
}

// word is a disputed word that is not in quotes.
type word struct {
	place
	text string
}

// disputedWords returns the disputed words of a manifest in the order of the file. It returns none for a file that the
// manifest reader refuses, because validation reports that file.
func disputedWords(raw []byte) []word {
	var doc yaml.Node
	if strict, _ := catalog.Document("", raw); strict == nil || yaml.Unmarshal(raw, &doc) != nil {
		return nil
	}
	var out []word
	at := place{line: 1, column: 1}
	var visit func(*yaml.Node)
	visit = func(n *yaml.Node) {
		if n.Kind == yaml.ScalarNode && n.Style == 0 && disputed().MatchString(n.Value) && isString(n) {
			at = at.move(raw, n)                               // nodes come in the order of the file
			if bytes.HasPrefix(raw[at.at:], []byte(n.Value)) { // false for a text that continues on the next line
				out = append(out, word{at, n.Value})
			}
		}
		for _, c := range n.Content {
			visit(c)
		}
	}
	visit(&doc)
	return out
}

// isString reports whether gyrum reads an unquoted, disputed word as a string. This includes all disputed words with
// the tag !!float, such as 089.
func isString(n *yaml.Node) bool {
	return !slices.Contains([]string{"!!bool", "!!int", "!!null", "!!merge"}, n.ShortTag())
}

// ambiguousWords returns the disputed words of a manifest, without those that stand for another form, as yes does for true.
func ambiguousWords(raw []byte, forms []catalog.Finding) []word {
	return slices.DeleteFunc(disputedWords(raw), func(w word) bool {
		return slices.ContainsFunc(forms, func(f catalog.Finding) bool { return f.Pos.Line == w.line && f.Pos.Column == w.column })
	})
}

// quoteWords returns the file with its ambiguous words in double quotes. If it cannot be edited, the words and their findings stay.
func quoteWords(raw []byte, forms ...catalog.Finding) []byte {
	ambiguous := map[place]bool{}
	for _, w := range ambiguousWords(raw, forms) {
		ambiguous[place{line: w.line, column: w.column}] = true
	}
	quoted, err := document.Update(raw, func(root *document.Node) error {
		root.QuoteWhere(func(line, column int) bool { return ambiguous[place{line: line, column: column}] })
		return nil
	})
	if err != nil {
		return raw
	}
	return quoted
}
