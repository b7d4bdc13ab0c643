package validate

import (
	"cmp"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// Decoder stores nodes in Go values. It accepts the same forms as a manifest does.
type Decoder struct {
	Checker
	Normalizer Normalizer
	// Lines has the line of each key and item that was decoded, by path.
	Lines map[string]int
}

// Decode stores a node in an addressable value. An empty node leaves the value as it is.
func (d *Decoder) Decode(n *document.Node, into reflect.Value, path string) {
	if n.Kind == schema.Null {
		if into.Kind() == reflect.String && d.Normalizer.File.Swallowed(n) {
			d.At(n, document.RuleType, path, "this is empty", "put a value that begins with # or & in quotes")
		}
		return
	}
	if raw, is := into.Addr().Interface().(*json.RawMessage); is {
		*raw = n.JSON()
		return
	}
	if into.Kind() == reflect.Pointer {
		if into.IsNil() {
			into.Set(reflect.New(into.Type().Elem()))
		}
		d.Decode(n, into.Elem(), path)
		return
	}
	def, before := definitionOf(into.Type()), len(d.Findings)
	if def.Of(n.Kind) == nil {
		d.Normalizer.convert(n, def, path)
	}
	if def.Of(n.Kind) == nil || n.IsScalar() {
		d.Value(n, def, path)
	}
	switch {
	case len(d.Findings) > before || def.Of(n.Kind) == nil:
	case n.Kind == schema.Map:
		d.mapping(n, into, def.Alts[0], path)
	case n.Kind == schema.List:
		into.Set(reflect.MakeSlice(into.Type(), len(n.Items), len(n.Items)))
		for i, item := range n.Items {
			at := path + "[" + strconv.Itoa(i) + "]"
			if d.Lines[at] = item.Line; item.Kind == schema.Null {
				d.At(item, document.RuleType, at, "the item is empty", "give a value, or delete the item")
			}
			d.Decode(item, into.Index(i), at)
		}
	default:
		if err := setScalar(into, n.Text); err != nil {
			d.At(n, document.RuleValue, path, d.Quoted(n)+" is not allowed", err.Error())
		}
	}
}

func (d *Decoder) mapping(n *document.Node, into reflect.Value, def *schema.Alt, path string) {
	if into.Kind() == reflect.Map && into.IsNil() {
		into.Set(reflect.MakeMap(into.Type()))
	}
	for _, f := range n.Fields {
		d.Lines[strings.TrimPrefix(path+"."+f.Name, ".")] = f.Line
		if into.Kind() == reflect.Map {
			value := reflect.New(into.Type().Elem()).Elem()
			d.Decode(f.Value, value, schema.Join(path, f.Name))
			into.SetMapIndex(reflect.ValueOf(f.Name).Convert(into.Type().Key()), value)
		} else if def.Field(f.Name) == nil {
			d.labelled(n, &f, def, path)
		} else {
			for field, value := range into.Fields() {
				if keyOf(field) == f.Name {
					d.Decode(f.Value, value, schema.Join(path, f.Name))
				}
			}
		}
	}
}

// keyOf returns the key in a field's yaml or json tag, or "-" if it has none.
func keyOf(f reflect.StructField) string {
	key, _, _ := strings.Cut(cmp.Or(f.Tag.Get("yaml"), f.Tag.Get("json"), "-"), ",")
	return key
}

// definitionOf describes a type, without the types of its fields.
func definitionOf(t reflect.Type) *schema.Value {
	a := &schema.Alt{Kind: schema.String}
	switch kind := t.Kind(); {
	case t == reflect.TypeFor[time.Duration]() || reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]()):
	case kind == reflect.Pointer:
		return definitionOf(t.Elem())
	case kind == reflect.Bool:
		a.Kind = schema.Bool
	case kind == reflect.Int || kind == reflect.Int64:
		a.Kind, a.Min = schema.Int, math.MinInt64
		return &schema.Value{Alts: []*schema.Alt{a}, Hint: "an integer"}
	case kind == reflect.Slice:
		a.Kind, a.Items = schema.List, definitionOf(t.Elem())
	case kind == reflect.Map:
		a.Kind = schema.Map
	case kind == reflect.Struct:
		a.Kind = schema.Map
		for f := range t.Fields() {
			if key := keyOf(f); key != "-" {
				a.Fields = append(a.Fields, schema.FieldValue{Name: key})
			}
		}
	}
	return &schema.Value{Alts: []*schema.Alt{a}}
}

// setScalar parses a text into a value. The error says what to write.
func setScalar(into reflect.Value, text string) (err error) {
	switch target := into.Addr().Interface().(type) {
	case encoding.TextUnmarshaler:
		return target.UnmarshalText([]byte(text))
	case *time.Duration:
		if *target, err = time.ParseDuration(strings.ReplaceAll(text, " ", "")); err != nil {
			return errors.New("write a duration with its unit, such as 30s")
		}
		return nil
	}
	switch into.Kind() {
	case reflect.Bool:
		into.SetBool(strings.EqualFold(text, "true"))
	case reflect.Int, reflect.Int64:
		number, _ := document.Integer(text) // the Checker has accepted it
		into.SetInt(number)
	case reflect.String:
		into.SetString(text)
	default:
		return fmt.Errorf("the type %s cannot be decoded", into.Type())
	}
	return nil
}
