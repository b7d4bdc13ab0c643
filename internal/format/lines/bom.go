package lines

import (
	"bytes"
	"slices"
)

// BOM is the UTF-8 byte order mark.
const BOM = "\ufeff"

// AfterBOM is a Part for which a leading byte order mark does not belong to the first line. The mark stays at the start of the text.
type AfterBOM struct{ Part Part }

func cutBOM(text []byte) (mark, rest []byte) {
	rest = bytes.TrimPrefix(text, []byte(BOM))
	return text[:len(text)-len(rest)], rest
}

// Inspect implements Part.
func (a AfterBOM) Inspect(text []byte) State {
	_, rest := cutBOM(text)
	return a.Part.Inspect(rest)
}

// Put implements Part.
func (a AfterBOM) Put(text []byte) ([]byte, error) {
	mark, rest := cutBOM(text)
	rest, err := a.Part.Put(rest)
	if err != nil || len(mark) == 0 {
		return rest, err
	}
	return slices.Concat(mark, rest), nil
}

// Remove implements Part.
func (a AfterBOM) Remove(text []byte) []byte {
	mark, rest := cutBOM(text)
	if len(mark) == 0 {
		return a.Part.Remove(text)
	}
	return slices.Concat(mark, a.Part.Remove(rest))
}

// UTF16 reports whether a text starts with a UTF-16 byte order mark. Adding a UTF-8 line would corrupt it.
func UTF16(text []byte) bool {
	return bytes.HasPrefix(text, []byte("\xff\xfe")) || bytes.HasPrefix(text, []byte("\xfe\xff"))
}
