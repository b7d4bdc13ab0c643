package canonical

import (
	"encoding/json"
	"fmt"
	"gyrum.ai/internal/util/lazy"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// maxDepth bounds the nesting that Transform accepts. No document of gyrum's is deeper than ten.
const maxDepth = 512

// Transform returns the canonical form of one JSON text. It rejects text that has no canonical form or that can be
// read in more than one way: text that is not UTF-8, a name that occurs twice in an object, a lone surrogate, and
// anything after the value.
func Transform(raw []byte) ([]byte, error) { return appendRaw(make([]byte, 0, len(raw)), raw) }

// appendRaw appends the canonical form of a JSON text.
func appendRaw(dst, raw []byte) ([]byte, error) {
	if !utf8.Valid(raw) {
		return nil, fmt.Errorf("JSON text is not UTF-8")
	}
	if isCanonical(raw) {
		return append(dst, raw...), nil
	}
	return rewrite(dst, raw)
}

func rewrite(dst, raw []byte) ([]byte, error) {
	if !json.Valid(raw) {
		return nil, fmt.Errorf("JSON text: %w", json.Unmarshal(raw, new(any)))
	}
	p := parser{in: string(raw)}
	out, err := p.value(dst, 0)
	if err != nil {
		return nil, fmt.Errorf("JSON at byte %d: %w", p.at, err)
	}
	return out, nil
}

// parser reads a text that encoding/json has found to be valid.
type parser struct {
	in string
	at int
}

// next skips white space and returns the byte after it without consuming it.
func (p *parser) next() byte {
	for strings.IndexByte(" \t\r\n", p.in[p.at]) >= 0 {
		p.at++
	}
	return p.in[p.at]
}

func (p *parser) value(dst []byte, depth int) ([]byte, error) {
	if depth > maxDepth {
		return nil, fmt.Errorf("nested more than %d deep", maxDepth)
	}
	switch p.next() {
	case '{':
		return p.object(dst, depth)
	case '[':
		return p.array(dst, depth)
	case '"':
		s, err := p.text()
		return appendString(dst, s), err
	}
	word := p.in[p.at:]
	if end := strings.IndexAny(word, ",]} \t\r\n"); end >= 0 {
		word = word[:end]
	}
	p.at += len(word)
	if word == "true" || word == "false" || word == "null" {
		return append(dst, word...), nil
	}
	f, err := strconv.ParseFloat(word, 64)
	if err != nil {
		return nil, fmt.Errorf("number %s is out of range", word)
	}
	return appendNumber(dst, f)
}

func (p *parser) object(dst []byte, depth int) ([]byte, error) {
	var members []member
	for p.at++; p.next() != '}'; {
		if p.in[p.at] == ',' {
			p.at++
			p.next()
		}
		name, err := p.text()
		if err != nil {
			return nil, err
		}
		p.next()
		p.at++ // the colon
		value, err := p.value(nil, depth+1)
		if err != nil {
			return nil, err
		}
		members = append(members, member{name, value})
	}
	p.at++
	return appendObject(dst, members)
}

func (p *parser) array(dst []byte, depth int) ([]byte, error) {
	dst = append(dst, '[')
	for p.at++; p.next() != ']'; {
		if p.in[p.at] == ',' {
			p.at++
			dst = append(dst, ',')
		}
		var err error
		if dst, err = p.value(dst, depth+1); err != nil {
			return nil, err
		}
	}
	p.at++
	return append(dst, ']'), nil
}

// escapes matches an escape in a string. Only that of a surrogate without its other half has six bytes.
var escapes = lazy.Regexp(`\\(?:u[dD][89abAB]..\\u[dD][c-fC-F]..|u[dD][89a-fA-F]..|.)`)

// text reads a string in quotes.
func (p *parser) text() (string, error) {
	start := p.at
	for p.at++; p.in[p.at] != '"'; p.at++ {
		if p.in[p.at] == '\\' {
			p.at++
		}
	}
	p.at++
	quoted := p.in[start:p.at]
	if strings.IndexByte(quoted, '\\') < 0 {
		return quoted[1 : len(quoted)-1], nil // the common case, without a copy
	}
	if slices.ContainsFunc(escapes().FindAllString(quoted, -1), func(escape string) bool { return len(escape) == 6 }) {
		return "", fmt.Errorf("a lone surrogate is not a character")
	}
	var s string
	err := json.Unmarshal([]byte(quoted), &s)
	return s, err
}
