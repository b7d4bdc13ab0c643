package document

import (
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
)

// disputed matches strings of YAML 1.2 that YAML 1.1 (yaml.org/type) reads as booleans, numbers, dates or special
// signs.
var disputed = lazy.Regexp(`^(?i:y|n|yes|no|on|off)$` +
	`|^[-+]?[0-9][0-9_]*(:[0-5]?[0-9])+(\.[0-9_]*)?$` + // base 60
	`|^[-+]?0[0-9_]+$` +
	`|^[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}([Tt \t].*)?$` +
	`|^(=|<<)$`)

// Words are unquoted strings of a file, in its order.
type Words []Word

// Word is an unquoted string with its position.
type Word struct {
	Text         string
	Line, Column int
}

// Disputed returns the words that YAML 1.1 does not read as strings.
func (all Words) Disputed() (found Words) {
	for _, w := range all {
		if disputed().MatchString(w.Text) {
			found = append(found, w)
		}
	}
	return found
}

// noteWord records a scalar if it is an unquoted string whose first character a disputed word can
// have. The exact test is left to Disputed, because only lint needs it.
func (p *parser) noteWord(n *Node, y *yaml.Node) {
	isString := n.Kind == schema.String && y.Tag != "!!merge" || n.Kind == schema.Float
	if !isString || y.Style != 0 || p.alias != nil || n.Text == "" {
		return
	}

	first := n.Text[:1]
	mayBeDisputed := strings.Contains("0123456789+-", first) || len(n.Text) <= 3 && strings.Contains("yYnNoO=<", first)
	// The file has another text if the scalar has an anchor, or continues on the next line.
	if mayBeDisputed && strings.HasPrefix(p.file.from(n.Line, n.Column), n.Text) {
		p.file.Words = append(p.file.Words, Word{n.Text, n.Line, n.Column})
	}
}
