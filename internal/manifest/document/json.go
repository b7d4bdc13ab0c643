package document

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/canonical"
)

// FromJSON turns a JSON document into a node, or returns nil if it is none. Validating a large catalog does this for tens of thousands of
// manifests; it takes half the time of encoding/json, which makes maps of them first.
func FromJSON(raw []byte) *Node {
	if !json.Valid(raw) {
		return nil
	}
	p := &jsonReader{raw}
	return p.value()
}

// jsonReader reads valid JSON.
type jsonReader struct{ rest []byte }

// next returns the next byte that is no space.
func (p *jsonReader) next() byte {
	p.rest = bytes.TrimLeft(p.rest, " \t\r\n")
	return p.rest[0]
}

func (p *jsonReader) value() *Node {
	n := &Node{Line: 1, Column: 1}
	switch c := p.next(); c {
	case '{':
		n.Kind = schema.Map
		p.each('}', func() {
			name := p.text()
			p.next()
			p.rest = p.rest[1:] // the colon
			n.Fields = append(n.Fields, Field{Name: name, Line: 1, Column: 1, Value: p.value()})
		})
		slices.SortFunc(n.Fields, func(a, b Field) int { return strings.Compare(a.Name, b.Name) })
	case '[':
		n.Kind = schema.List
		p.each(']', func() { n.Items = append(n.Items, p.value()) })
	case '"':
		n.Kind, n.Text = schema.String, p.text()
	default:
		end := bytes.IndexAny(p.rest, " \t\r\n,]}")
		if end < 0 {
			end = len(p.rest)
		}
		n.Text, p.rest = string(p.rest[:end]), p.rest[end:]
		switch {
		case c == 'n':
			n.Kind = schema.Null
		case c == 't', c == 'f':
			n.Kind = schema.Bool
		default:
			n.Kind = schema.Int
			if _, err := Integer(n.Text); err != nil {
				n.Kind = schema.Float // it has a fraction or an exponent, or is larger than the whole numbers of a manifest
			}
		}
	}
	return n
}

// each calls do for each element up to the closing bracket.
func (p *jsonReader) each(end byte, do func()) {
	p.rest = p.rest[1:]
	for p.next() != end {
		if p.rest[0] == ',' {
			p.rest = p.rest[1:]
		}
		do()
	}
	p.rest = p.rest[1:]
}

// text reads a string.
func (p *jsonReader) text() string {
	p.next()
	for i := 1; ; i++ {
		switch p.rest[i] {
		case '\\':
			i++
		case '"':
			quoted := p.rest[:i+1]
			p.rest = p.rest[i+1:]
			if !bytes.ContainsRune(quoted, '\\') {
				return string(quoted[1:i])
			}
			var s string
			_ = json.Unmarshal(quoted, &s) // it is valid
			return s
		}
	}
}

// JSON returns a node as JSON with sorted keys.
func (n *Node) JSON() []byte { return AppendJSON(nil, nil, n, "") }

// AppendJSON appends a checked node as canonical JSON and records its secret references in res.Secrets. res is nil for other data.
func AppendJSON(dst []byte, res *drift.Resource, n *Node, at string) []byte {
	switch n.Kind {
	case schema.Bool:
		return strconv.AppendBool(dst, strings.EqualFold(n.Text, "true"))
	case schema.Null:
		return append(dst, "null"...)
	case schema.Int:
		if i, err := Integer(n.Text); err == nil {
			return strconv.AppendInt(dst, i, 10)
		}
		if i := BigInteger(n.Text); i != nil && res == nil { // a role's values have any size
			return i.Append(dst, 10)
		}
	case schema.Float:
		text := n.Text
		if strings.HasPrefix(strings.TrimPrefix(text, "-"), ".") {
			text = strings.Replace(text, ".", "0.", 1)
		}
		if number, err := canonical.Transform([]byte(text)); err == nil {
			// For a value of a role, 22.10 and 22.1 are two releases. In a file, 1.0 and 1 have different types.
			if res == nil && !strings.ContainsAny(text, "eE") || res != nil && res.Traits().Render == drift.RenderEntry && strings.HasPrefix(at, "value") {
				return append(dst, text...)
			}
			return append(dst, number...)
		}
	case schema.List:
		dst = append(dst, '[')
		for i, item := range n.Items {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = AppendJSON(dst, res, item, at+"["+strconv.Itoa(i)+"]")
		}
		return append(dst, ']')
	case schema.Map:
		if ref := n.Get("secret_ref"); ref != nil && res != nil && len(n.Fields) == 1 {
			if res.Secrets == nil {
				res.Secrets = map[string]drift.SecretRef{}
			}
			provider, name, _ := strings.Cut(ref.Text, ":")
			res.Secrets[at] = drift.SecretRef{Provider: provider, Name: name}
		}
		sorted := slices.SortedFunc(slices.Values(n.Fields), func(a, b Field) int { return strings.Compare(a.Name, b.Name) })
		dst = append(dst, '{')
		for i, f := range sorted {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = append(canonical.AppendString(dst, f.Name), ':')
			dst = AppendJSON(dst, res, f.Value, at+"."+f.Name)
		}
		return append(dst, '}')
	}
	return canonical.AppendString(dst, n.Text)
}
