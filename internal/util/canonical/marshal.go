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
	text, err := appendValue((*buffer)[:0], reflect.ValueOf(v))
	if err != nil {
		return nil, err
	}
	*buffer = text
	return slices.Clone(text), nil
}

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
	t, kind := v.Type(), v.Kind()
	methods := t.NumMethod() > 0 // Implements is slow
	switch {
	case kind == reflect.String && !methods: // the most frequent one
		return AppendString(dst, v.String()), nil
	case (kind == reflect.Pointer || kind == reflect.Interface || kind == reflect.Map || kind == reflect.Slice) && v.IsNil():
		return append(dst, "null"...), nil
	case t == rawMessage:
		return appendRaw(dst, v.Bytes())
	case methods && t != timeType && t.Implements(jsonMarshaler): // the JSON of a time is its text
		return appendPlain(dst, v)
	case methods && t.Implements(textMarshaler):
		text, err := v.Interface().(encoding.TextMarshaler).MarshalText()
		return AppendString(dst, string(text)), err
	case kind == reflect.Pointer || kind == reflect.Interface:
		return appendValue(dst, v.Elem())
	case kind == reflect.String:
		return AppendString(dst, v.String()), nil
	case kind == reflect.Bool:
		return strconv.AppendBool(dst, v.Bool()), nil
	case v.CanInt() && (v.Int() > maxExact || v.Int() < -maxExact), v.CanUint() && v.Uint() > maxExact:
		return nil, fmt.Errorf("integer %v is too large for a JSON number", v)
	case v.CanInt():
		return strconv.AppendInt(dst, v.Int(), 10), nil
	case v.CanUint():
		return strconv.AppendUint(dst, v.Uint(), 10), nil
	case kind == reflect.Array, kind == reflect.Slice && t.Elem().Kind() != reflect.Uint8:
		return appendArray(dst, v)
	case kind == reflect.Map:
		return appendMap(dst, v)
	case kind == reflect.Struct:
		return appendStruct(dst, v)
	}
	return appendPlain(dst, v)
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
	dst = append(dst, '[')
	for i := range v.Len() {
		if i > 0 {
			dst = append(dst, ',')
		}
		var err error
		if dst, err = appendValue(dst, v.Index(i)); err != nil {
			return nil, err
		}
	}
	return append(dst, ']'), nil
}

func appendMap(dst []byte, v reflect.Value) ([]byte, error) {
	if v.Type().Key().Kind() != reflect.String {
		return nil, fmt.Errorf("a %s has no JSON form: its keys are not strings", v.Type())
	}
	members := make([]member, 0, v.Len())
	for it := v.MapRange(); it.Next(); {
		value, err := appendValue(nil, it.Value())
		if err != nil {
			return nil, err
		}
		members = append(members, member{Text(it.Key().String()), value})
	}
	return appendObject(dst, members)
}

func appendStruct(dst []byte, v reflect.Value) ([]byte, error) {
	dst = append(dst, '{')
	last := ""
	for _, f := range fieldsOf(v.Type()) {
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
		if dst, err = appendValue(dst, fv); err != nil {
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
		f := field{name: cmp.Or(name, sf.Name), index: []int{i}}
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
