package plugin

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strings"
	"unicode/utf8"
)

// Import is one entry of a module's import section.
type Import struct {
	// Module and Name are the names in the import section, such as gyrum:read and file_stat.
	Module string `json:"module"`
	Name   string `json:"name"`
	// Kind is always "func". The engine refuses modules that import anything else.
	Kind string `json:"kind"`
	// Signature has the form "(i32, i32) -> i32".
	Signature string `json:"signature,omitempty"`
}

// Export is one entry of a module's export section.
type Export struct {
	Name      string `json:"name"`
	Kind      string `json:"kind"`
	Signature string `json:"signature,omitempty"`
}

// outside is the part of a module that the import check needs. wazero validates the function bodies.
type outside struct {
	imports []Import
	exports []Export
	start   bool
}

var (
	errTruncated  = errors.New("it ends in the middle of an entry")
	errLongNumber = errors.New("a number is too long")
)

// kinds lists the kinds of imports and exports. The index is the number of the kind in the binary format.
var kinds = []string{"func", "table", "memory", "global", "tag"}

var valueTypes = map[byte]string{
	0x7f: "i32", 0x7e: "i64", 0x7d: "f32", 0x7c: "f64", 0x7b: "v128", 0x70: "funcref", 0x6f: "externref",
}

// parseOutside reads the type, import, function, export and start sections of a module in the binary format
// (WebAssembly core specification, chapter 5). This happens before the module is compiled.
func parseOutside(raw []byte) (*outside, error) {
	if !bytes.HasPrefix(raw, []byte("\x00asm\x01\x00\x00\x00")) {
		return nil, errors.New("it is not a WebAssembly module of version 1")
	}
	r := &sectionReader{in: raw[8:]}
	b := &outside{}
	var types, functions []string // signatures by index; imported functions come first
	for len(r.in) > 0 && r.err == nil {
		id := r.byte()
		s := &sectionReader{in: r.bytes()}
		if r.err != nil {
			break
		}
		switch id {
		case 1:
			s.each(func() { types = append(types, s.signature()) })
		case 2:
			s.each(func() {
				im := s.imported(types)
				functions = append(functions, im.Signature)
				b.imports = append(b.imports, im)
			})
		case 3:
			s.each(func() { functions = append(functions, s.index(types)) })
		case 7:
			s.each(func() {
				e := Export{Name: s.name(), Kind: s.kind()}
				if e.Kind == "func" {
					e.Signature = s.index(functions)
				} else {
					s.u32()
				}
				b.exports = append(b.exports, e)
			})
		case 8:
			b.start = true
		}
		if s.err != nil {
			return nil, fmt.Errorf("section %d: %w", id, s.err)
		}
	}
	return b, r.err
}

// sectionReader reads numbers and fields that have their length in front. After the first error all its methods return
// zero values.
type sectionReader struct {
	in  []byte
	err error
}

func (r *sectionReader) fail(err error) {
	if r.err == nil {
		r.err, r.in = err, nil
	}
}

func (r *sectionReader) byte() byte {
	if b := r.take(1); len(b) == 1 {
		return b[0]
	}
	return 0
}

// u32 reads an unsigned LEB128 number of at most five bytes.
func (r *sectionReader) u32() uint32 {
	v, size := binary.Uvarint(r.in)
	switch {
	case size == 0:
		r.fail(errTruncated)
		return 0
	case size < 0 || size > 5 || v > math.MaxUint32:
		r.fail(errLongNumber)
		return 0
	}
	r.in = r.in[size:]
	return uint32(v)
}

// each reads a vector: a count, followed by that many entries. It stops at the first error. An entry has at least one
// byte, so the size of the input limits their number.
func (r *sectionReader) each(entry func()) {
	for range r.u32() {
		if entry(); r.err != nil {
			return
		}
	}
}

func (r *sectionReader) take(n uint32) []byte {
	if int64(n) > int64(len(r.in)) {
		r.fail(errTruncated)
		return nil
	}
	out := r.in[:n:n]
	r.in = r.in[n:]
	return out
}

// bytes reads a field that has its length in front.
func (r *sectionReader) bytes() []byte { return r.take(r.u32()) }

func (r *sectionReader) name() string {
	s := r.bytes()
	if !utf8.Valid(s) {
		r.fail(errors.New("a name is not UTF-8"))
	}
	return string(s)
}

func (r *sectionReader) kind() string {
	c := r.byte()
	if int(c) >= len(kinds) {
		r.fail(fmt.Errorf("there is no kind %d", c))
		return ""
	}
	return kinds[c]
}

// index reads the index of a type or a function and returns its signature.
func (r *sectionReader) index(signatures []string) string {
	i := r.u32()
	if int64(i) >= int64(len(signatures)) {
		r.fail(errors.New("an entry names a type or a function that does not exist"))
		return ""
	}
	return signatures[i]
}

func (r *sectionReader) signature() string {
	if form := r.byte(); form != 0x60 {
		r.fail(fmt.Errorf("type form %#x is none of a function", form))
		return ""
	}
	list := func() string {
		var names []string
		r.each(func() { names = append(names, r.valueType()) })
		return strings.Join(names, ", ")
	}
	signature := "(" + list() + ")"
	if results := list(); results != "" {
		signature += " -> " + results
	}
	return signature
}

func (r *sectionReader) valueType() string {
	c := r.byte()
	if valueTypes[c] == "" {
		r.fail(fmt.Errorf("there is no value type %#x", c))
	}
	return valueTypes[c]
}

// imported reads one import. If it is not a function, imported fails without reading the rest, because a plugin may
// import only functions.
func (r *sectionReader) imported(types []string) Import {
	im := Import{Module: r.name(), Name: r.name(), Kind: r.kind()}
	if r.err == nil && im.Kind != "func" {
		r.fail(fmt.Errorf("it imports the %s %s.%s; a plugin imports only functions", im.Kind, im.Module, im.Name))
	}
	im.Signature = r.index(types)
	return im
}
