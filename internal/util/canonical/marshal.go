package canonical

import (
	"cmp"
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// maxExact is the largest integer up to which a JSON number represents every integer exactly (2^53).
const maxExact = 1 << 53

// Marshal returns the canonical JSON of v. It accepts the types, tags and marshalers that encoding/json accepts, with
// these differences:
//
//   - a string that is not UTF-8 is written as [Text] writes it, so that no bytes are lost;
//   - <, > and & are not escaped;
//   - an embedded json.RawMessage is made canonical;
//   - an integer beyond 2^53 is an error, since a reader would get another number.
func Marshal(v any) ([]byte, error) {
	buffer := buffers.Get().(*[]byte)
	defer buffers.Put(buffer)
	text, err := Append((*buffer)[:0], v)
	if err != nil {
		return nil, err
	}
	*buffer = text
	return slices.Clone(text), nil
}

// Append appends what Marshal returns.
func Append(dst []byte, v any) ([]byte, error) { return appendValue(dst, reflect.ValueOf(v)) }

// buffers spare Marshal the copies of a growing text.
var buffers = sync.Pool{New: func() any { return new([]byte) }}

var (
	rawMessage    = reflect.TypeFor[json.RawMessage]()
	jsonMarshaler = reflect.TypeFor[json.Marshaler]()
	textMarshaler = reflect.TypeFor[encoding.TextMarshaler]()
	timeType      = reflect.TypeFor[time.Time]()
)

func appendValue(dst []byte, v reflect.Value) ([]byte, error) {
	if !v.IsValid() {
		return append(dst, "null"...), nil
	}
	return encoderOf(v.Type())(dst, v)
}

// encoder appends a value of one type.
type encoder func(dst []byte, v reflect.Value) ([]byte, error)

var encoders sync.Map // reflect.Type -> encoder

func encoderOf(t reflect.Type) encoder {
	if known, ok := encoders.Load(t); ok {
		return known.(encoder)
	}

	encode := newEncoder(t)
	if k := t.Kind(); k == reflect.Pointer || k == reflect.Interface || k == reflect.Map || k == reflect.Slice {
		encode = orNull(encode)
	}
	encoders.Store(t, encode)
	return encode
}

// lazyEncoder puts encoderOf off until there is a value, because a type can contain itself.
func lazyEncoder(t reflect.Type) func() encoder {
	return sync.OnceValue(func() encoder { return encoderOf(t) })
}

func orNull(encode encoder) encoder {
	return func(dst []byte, v reflect.Value) ([]byte, error) {
		if v.IsNil() {
			return append(dst, "null"...), nil
		}
		return encode(dst, v)
	}
}

// newEncoder returns the encoder for the values of a type that are not nil.
func newEncoder(t reflect.Type) encoder {
	switch kind := t.Kind(); {
	case t == rawMessage:
		return func(dst []byte, v reflect.Value) ([]byte, error) { return appendRaw(dst, v.Bytes()) }
	case t == timeType:
		return appendTime
	case t.Implements(jsonMarshaler):
		return appendPlain
	case t.Implements(textMarshaler):
		return appendText
	case kind == reflect.Pointer || kind == reflect.Interface:
		return func(dst []byte, v reflect.Value) ([]byte, error) { return appendValue(dst, v.Elem()) }
	case kind == reflect.String:
		return func(dst []byte, v reflect.Value) ([]byte, error) { return AppendString(dst, v.String()), nil }
	case kind == reflect.Bool:
		return func(dst []byte, v reflect.Value) ([]byte, error) { return strconv.AppendBool(dst, v.Bool()), nil }
	case kind >= reflect.Int && kind <= reflect.Uintptr:
		return appendInteger
	case kind == reflect.Array, kind == reflect.Slice && t.Elem().Kind() != reflect.Uint8:
		return appendArray
	case kind == reflect.Map:
		return appendMap
	case kind == reflect.Struct:
		fields := fieldsOf(t)
		return func(dst []byte, v reflect.Value) ([]byte, error) { return appendStruct(dst, v, fields) }
	}
	return appendPlain
}

func appendTime(dst []byte, v reflect.Value) ([]byte, error) {
	at, _ := reflect.TypeAssert[time.Time](v)
	dst, err := at.AppendText(append(dst, '"'))
	return append(dst, '"'), err
}

func appendText(dst []byte, v reflect.Value) ([]byte, error) {
	text, err := v.Interface().(encoding.TextMarshaler).MarshalText()
	return AppendString(dst, string(text)), err
}

func appendInteger(dst []byte, v reflect.Value) ([]byte, error) {
	switch {
	case v.CanInt() && v.Int() <= maxExact && v.Int() >= -maxExact:
		return strconv.AppendInt(dst, v.Int(), 10), nil
	case v.CanUint() && v.Uint() <= maxExact:
		return strconv.AppendUint(dst, v.Uint(), 10), nil
	}
	return nil, fmt.Errorf("integer %v is too large for a JSON number", v)
}

// appendPlain appends a value that encoding/json writes without losing anything.
func appendPlain(dst []byte, v reflect.Value) ([]byte, error) {
	raw, err := json.Marshal(v.Interface())
	if err != nil {
		return nil, err
	}
	return appendRaw(dst, raw)
}

func appendArray(dst []byte, v reflect.Value) ([]byte, error) {
	encode := encoderOf(v.Type().Elem())
	dst = append(dst, '[')
	for i := range v.Len() {
		if i > 0 {
			dst = append(dst, ',')
		}
		var err error
		if dst, err = encode(dst, v.Index(i)); err != nil {
			return nil, err
		}
	}
	return append(dst, ']'), nil
}

func appendMap(dst []byte, v reflect.Value) ([]byte, error) {
	if v.Type().Key().Kind() != reflect.String {
		return nil, fmt.Errorf("a %s has no JSON form: its keys are not strings", v.Type())
	}

	type entry struct {
		name  string
		value reflect.Value
	}
	entries := make([]entry, 0, v.Len())
	for it := v.MapRange(); it.Next(); {
		entries = append(entries, entry{Text(it.Key().String()), it.Value()})
	}
	slices.SortFunc(entries, func(a, b entry) int { return compareUTF16(a.name, b.name) })

	encode := encoderOf(v.Type().Elem())
	dst = append(dst, '{')
	for i, e := range entries {
		if i > 0 {
			if entries[i-1].name == e.name {
				return nil, twice(e.name)
			}
			dst = append(dst, ',')
		}
		var err error
		if dst, err = encode(append(appendString(dst, e.name), ':'), e.value); err != nil {
			return nil, err
		}
	}
	return append(dst, '}'), nil
}

func appendStruct(dst []byte, v reflect.Value, fields []field) ([]byte, error) {
	if isNearlyFull := cap(dst)-len(dst) < len(dst)/8; isNearlyFull {
		dst = slices.Grow(dst, len(dst)) // append would enlarge a long text by only a quarter
	}

	dst = append(dst, '{')
	last := ""
	for i := range fields {
		f := &fields[i]
		fv := v.FieldByIndex(f.index)
		if f.omitEmpty && isEmpty(fv) || f.omitZero && fv.IsZero() {
			continue
		}
		if f.name == last {
			return nil, twice(last)
		}
		if last != "" {
			dst = append(dst, ',')
		}
		last = f.name
		dst = append(dst, f.key...)
		var err error
		if dst, err = f.encoder()(dst, fv); err != nil {
			return nil, fmt.Errorf("%s: %w", last, err)
		}
	}
	return append(dst, '}'), nil
}

type field struct {
	name                string
	key                 []byte // the name as JSON, with the colon
	index               []int
	omitEmpty, omitZero bool
	encoder             func() encoder
}

var fieldCache sync.Map // reflect.Type -> []field

// fieldsOf lists the fields that are encoded, sorted by name. The fields of an embedded struct without a tag are promoted.
func fieldsOf(t reflect.Type) []field {
	if known, ok := fieldCache.Load(t); ok {
		return known.([]field)
	}
	var fields []field
	for i := range t.NumField() {
		sf := t.Field(i)
		name, options, _ := strings.Cut(sf.Tag.Get("json"), ",")
		if sf.Anonymous && name == "" && sf.Type.Kind() == reflect.Struct {
			for _, f := range fieldsOf(sf.Type) {
				f.index = append([]int{i}, f.index...)
				fields = append(fields, f)
			}
			continue
		}
		if !sf.IsExported() || name == "-" {
			continue
		}
		f := field{name: cmp.Or(name, sf.Name), index: []int{i}, encoder: lazyEncoder(sf.Type)}
		for o := range strings.SplitSeq(options, ",") {
			f.omitEmpty = f.omitEmpty || o == "omitempty"
			f.omitZero = f.omitZero || o == "omitzero"
		}
		fields = append(fields, f)
	}
	slices.SortStableFunc(fields, func(a, b field) int { return compareUTF16(a.name, b.name) })
	for i := range fields {
		fields[i].key = append(appendString(nil, fields[i].name), ':')
	}
	fieldCache.Store(t, fields)
	return fields
}

func isEmpty(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Array, reflect.Map, reflect.Slice, reflect.String:
		return v.Len() == 0
	case reflect.Struct:
		return false
	}
	return v.IsZero()
}

// Read sets the fields of the struct that v points to, by the names in their tags. It returns an error if the object has a member that
// the struct has not.
func (o Object) Read(v any) error {
	to := reflect.ValueOf(v).Elem()
	fields := fieldsOf(to.Type())
	for _, m := range o {
		i := slices.IndexFunc(fields, func(f field) bool { return f.name == string(m.Name) })
		if i < 0 {
			return fmt.Errorf("unknown field %.80q", m.Name)
		}
		f := to.FieldByIndex(fields[i].index)
		if f.Kind() == reflect.String && m.Value[0] == '"' {
			f.SetString(TextOf(m.Value))
		} else if err := json.Unmarshal(m.Value, f.Addr().Interface()); err != nil {
			return fmt.Errorf("%s: %w", m.Name, err)
		}
	}
	return nil
}
