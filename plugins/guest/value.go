// Package guest is the SDK for plugins. A plugin has the phases observe, diff and apply, and this package turns one Go
// function into each phase:
//
//	//go:wasmexport observe
//	func observe(length int32) int32 { return guest.Serve(length, guest.Observing(myObserve)) }
//
// The packages read and write below it hold the capabilities: the calls that a plugin can make to the host. They are
// separate so that the import section of a module lists exactly the capabilities that it uses.
//
// The package does not use fmt, encoding/json, reflect or os. They would add megabytes to every module, and they need
// imports that the engine does not offer. Value and its functions replace encoding/json.
package guest

// Kind is the type of a JSON value.
type Kind uint8

// The kinds of a Value.
const (
	KindNull Kind = iota
	KindBool
	KindInt
	KindString
	KindList
	KindObject
)

// Value is one JSON value. The zero Value is null. Numbers are integers, because the boundary to the engine has no
// others. A Value never changes after it is made. It is a single pointer, since copying a larger struct would cost
// hundreds of bytes of code at every call.
type Value struct{ node *node }

type node struct {
	kind   Kind
	number int64 // also a boolean, as 0 or 1
	text   string
	list   []Value
	fields []Field
}

// Field is one member of an object.
type Field struct {
	Name  string
	Value Value
}

// Null is the JSON null.
var Null = Value{}

// yes and no are the two booleans. They can be shared because a Value never changes.
var yes, no = &node{kind: KindBool, number: 1}, &node{kind: KindBool}

// Bool returns a JSON boolean.
func Bool(b bool) Value {
	if b {
		return Value{yes}
	}
	return Value{no}
}

// Int returns a JSON number.
func Int(n int64) Value { return Value{&node{kind: KindInt, number: n}} }

// String returns a JSON string.
func String(s string) Value { return Value{&node{kind: KindString, text: s}} }

// List returns a JSON array.
func List(values ...Value) Value { return Value{&node{kind: KindList, list: values}} }

// Strings returns a JSON array of strings.
func Strings(texts []string) Value {
	list := make([]Value, len(texts))
	for i, s := range texts {
		list[i] = String(s)
	}
	return List(list...)
}

// Object returns a JSON object without members.
func Object() Value { return Value{&node{kind: KindObject}} }

// Record returns a JSON object of strings. The arguments are names and texts in turn: Record("mode", "0644", "owner",
// "root").
func Record(namesAndTexts ...string) Value {
	n := &node{kind: KindObject, fields: make([]Field, 0, len(namesAndTexts)/2+1)} // room for one more, which callers often add
	for i := 0; i+1 < len(namesAndTexts); i += 2 {
		n.put(Field{namesAndTexts[i], String(namesAndTexts[i+1])})
	}
	return Value{n}
}

// put sets a member of a node that is not in use yet.
func (n *node) put(f Field) {
	for i := range n.fields {
		if n.fields[i].Name == f.Name {
			n.fields[i].Value = f.Value
			return
		}
	}
	n.insert(f)
}

// With returns a copy of the object with one member set. A null Value counts as an empty object. Members are kept in
// the order of RFC 8785, so Encode does not have to sort them.
func (v Value) With(name string, value Value) Value {
	old := v.Fields()
	at, found := search(old, name)
	rest := at
	if found {
		rest++
	}
	fields := make([]Field, 0, len(old)+1)
	fields = append(append(fields, old[:at]...), Field{name, value})
	return Value{&node{kind: KindObject, fields: append(fields, old[rest:]...)}}
}

// WithText is With for a string.
func (v Value) WithText(name, text string) Value { return v.With(name, String(text)) }

// Kind returns the kind of the value.
func (v Value) Kind() Kind {
	if v.node == nil {
		return KindNull
	}
	return v.node.kind
}

// IsNull reports whether the value is null. Get returns null for a member that does not exist.
func (v Value) IsNull() bool { return v.node == nil }

// Get returns a member of an object. It returns null when there is no such member or the value is not an object.
func (v Value) Get(name string) Value {
	fields := v.Fields()
	at, found := search(fields, name)
	if !found {
		return Null
	}
	return fields[at].Value
}

// search finds a name among sorted members by bisection. If it is missing, at is where it belongs.
func search(fields []Field, name string) (at int, found bool) {
	for end := len(fields); at < end; {
		middle := (at + end) / 2
		switch order := byName(fields[middle].Name, name); {
		case order == 0:
			return middle, true
		case order < 0:
			at = middle + 1
		default:
			end = middle
		}
	}
	return at, false
}

// GetText returns the text of a member, or "" when the member is not a string.
func (v Value) GetText(name string) string { return v.Get(name).Text() }

// Has reports whether an object has a member.
func (v Value) Has(name string) bool {
	_, found := search(v.Fields(), name)
	return found
}

// Fields returns the members of an object, sorted by name.
func (v Value) Fields() []Field {
	if v.node == nil {
		return nil
	}
	return v.node.fields
}

// Items returns the elements of an array.
func (v Value) Items() []Value {
	if v.node == nil {
		return nil
	}
	return v.node.list
}

// Text returns the text of a string, and "" for any other kind.
func (v Value) Text() string {
	if v.node == nil {
		return ""
	}
	return v.node.text
}

// True reports whether the value is the boolean true.
func (v Value) True() bool { return v.Kind() == KindBool && v.node.number != 0 }

// Number returns a number, and 0 for any other kind.
func (v Value) Number() int64 {
	if v.Kind() != KindInt {
		return 0
	}
	return v.node.number
}

// Texts returns the strings in an array and skips all other elements.
func (v Value) Texts() []string {
	var texts []string
	for _, item := range v.Items() {
		if item.Kind() == KindString {
			texts = append(texts, item.Text())
		}
	}
	return texts
}
