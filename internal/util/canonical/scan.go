package canonical

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"math/bits"
	"slices"
)

// Object has the members of a JSON object. They share the memory of its text.
type Object []Member

// Member is one member of an object: its name without quotes, and the text of its value.
type Member struct{ Name, Value []byte }

// Members returns the members of an object. Of any other text it returns none.
func Members(raw []byte) Object {
	return members(raw, make(Object, 0, 16)) // this line is inlined, so that the list lies on the caller's stack
}

func members(raw []byte, o Object) Object {
	if len(raw) == 0 || raw[0] != '{' {
		return nil
	}
	if len(raw) == 2 && raw[1] == '}' {
		return o
	}
	var last []byte
	for at, more := 1, true; more; at++ {
		name, value, end, ok := scanMember(raw, at, 0, last)
		if more = ok && end < len(raw) && raw[end] == ','; !more && (!ok || end != len(raw)-1 || raw[end] != '}') {
			return anyMembers(raw)
		}
		o = append(o, Member{name, raw[value:end]})
		last, at = name, end
	}
	return o
}

// anyMembers returns the members of an object that is not canonical.
func anyMembers(raw []byte) (o Object) {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(raw, &members) // what is no object has no members
	for name, value := range members {
		o = append(o, Member{[]byte(name), value})
	}
	return o
}

// Elements returns the elements of an array. They share the memory of its text. ok is false unless
// the text is surely a canonical array.
func Elements(raw []byte) (elements []json.RawMessage, ok bool) {
	if len(raw) < 2 || raw[0] != '[' {
		return nil, false
	}

	for at := 1; at < len(raw); {
		end, ok := scanValue(raw, at, 1)
		if !ok || end == len(raw) {
			return nil, string(raw) == "[]"
		}
		elements = append(elements, raw[at:end:end])
		if raw[end] != ',' {
			return elements, string(raw[end:]) == "]"
		}
		at = end + 1
	}
	return nil, false
}

// Get returns the text of a member. It is nil if there is none.
func (o Object) Get(name string) []byte {
	for _, m := range o {
		if string(m.Name) == name {
			return m.Value
		}
	}
	return nil
}

// Text returns the value of a member that is a string. For all others it returns "".
func (o Object) Text(name string) string { return TextOf(o.Get(name)) }

// Names lists the names of the members, sorted.
func (o Object) Names() []string {
	names := make([]string, len(o))
	for i, m := range o {
		names[i] = string(m.Name)
	}
	slices.Sort(names)
	return names
}

// TextOf returns the string that a JSON text stands for. For anything but a string it returns "".
func TextOf(raw []byte) string {
	if len(raw) < 2 || raw[0] != '"' {
		return ""
	}
	if bytes.IndexByte(raw, '\\') < 0 {
		return string(raw[1 : len(raw)-1])
	}
	var s string
	_ = json.Unmarshal(raw, &s) // the text was read before
	return s
}

// isCanonical reports whether a text in UTF-8 is surely canonical JSON. Most texts that gyrum handles come from gyrum itself or from a
// plugin, and are canonical. To find that out takes a fraction of the time that writing them anew takes. It returns false for some
// canonical texts too, such as those with fractions.
func isCanonical(raw []byte) bool {
	end, ok := scanValue(raw, 0, 0)
	return ok && end == len(raw)
}

// scanValue returns the end of the canonical value that begins at a position.
func scanValue(in []byte, at, depth int) (end int, ok bool) {
	if at >= len(in) || depth > maxDepth {
		return at, false
	}
	switch c := in[at]; {
	case c == '{':
		return scanElements(in, at, depth, '}')
	case c == '[':
		return scanElements(in, at, depth, ']')
	case c == '"':
		return scanString(in, at)
	case c == '-' || c >= '0' && c <= '9':
		return scanInteger(in, at)
	}
	for _, word := range []string{"true", "false", "null"} {
		if end := at + len(word); end <= len(in) && string(in[at:end]) == word {
			return end, true
		}
	}
	return at, false
}

// scanElements scans an object or an array, depending on its closing bracket.
func scanElements(in []byte, at, depth int, closing byte) (end int, ok bool) {
	if at++; at < len(in) && in[at] == closing {
		return at + 1, true
	}
	for last := []byte(nil); at < len(in); at++ {
		if closing == '}' {
			last, _, at, ok = scanMember(in, at, depth, last)
		} else {
			at, ok = scanValue(in, at, depth+1)
		}
		if !ok || at >= len(in) {
			return at, false
		}
		if in[at] == closing {
			return at + 1, true
		}
		if in[at] != ',' {
			return at, false
		}
	}
	return at, false
}

// scanMember returns the name of the member that begins at a position, and where its value begins and ends. The name must come after
// the last one.
func scanMember(in []byte, at, depth int, last []byte) (name []byte, value, end int, ok bool) {
	if at >= len(in) || in[at] != '"' {
		return nil, 0, at, false
	}
	start := at + 1
	at = skipPlain(in, start) // the order of other names is not that of their bytes
	if at+1 >= len(in) || in[at] != '"' || in[at+1] != ':' {
		return nil, 0, at, false
	}
	name = in[start:at]
	if last != nil && bytes.Compare(name, last) <= 0 {
		return nil, 0, at, false
	}
	end, ok = scanValue(in, at+2, depth+1)
	return name, at + 2, end, ok
}

// skipPlain returns the position of the next quote, backslash, control byte or byte beyond ASCII.
func skipPlain(in []byte, at int) int {
	const ones, highBits = 0x0101010101010101, 0x8080808080808080
	for ; at+8 <= len(in); at += 8 {
		// A subtraction sets the high bit of a byte that is too small, and of no byte before it.
		word := binary.LittleEndian.Uint64(in[at:])
		special := (word | (word - ones*' ') | ((word ^ ones*'"') - ones) | ((word ^ ones*'\\') - ones)) & highBits
		if special != 0 {
			return at + bits.TrailingZeros64(special)/8
		}
	}

	for at < len(in) && in[at] >= ' ' && in[at] < 0x80 && in[at] != '"' && in[at] != '\\' {
		at++
	}
	return at
}

func scanString(in []byte, at int) (end int, ok bool) {
	for at = skipPlain(in, at+1); at < len(in); at = skipPlain(in, at+1) {
		switch c := in[at]; {
		case c == '"':
			return at + 1, true
		case c < 0x20:
			return at, false
		case c == '\\':
			if at++; at >= len(in) {
				return at, false
			}
			switch in[at] {
			case '"', '\\', 'b', 'f', 'n', 'r', 't':
			default:
				return at, false // the escape of a character that has a shorter form, or none at all
			}
		}
	}
	return at, false
}

// scanInteger accepts integers of up to 15 digits, which every JSON number represents exactly.
func scanInteger(in []byte, at int) (end int, ok bool) {
	if in[at] == '-' {
		at++
	}
	start := at
	for at < len(in) && in[at] >= '0' && in[at] <= '9' {
		at++
	}
	digits := at - start
	zero := digits > 0 && in[start] == '0'
	if digits == 0 || digits > 15 || zero && (digits > 1 || start > 0 && in[start-1] == '-') {
		return at, false
	}
	return at, at == len(in) || in[at] != '.' && in[at] != 'e' && in[at] != 'E'
}
