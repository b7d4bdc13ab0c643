// Package corpus reads and plays the test cases of the resource types. A case says what a manifest declares and what
// the host answers, and then what check must decide and what apply must do. The cases are text files in
// <type>/testdata/cases. A type plays them in its own test:
//
//	func TestCases(t *testing.T) {
//		corpus.Test(t, corpus.Logic{Observe: Observe, Diff: Diff, Apply: corpus.Writes(Apply)})
//	}
//
// A file is a list of lines "key: value"; lines that begin with "#" are comments. "case: name" begins a case. Lines
// before the first case apply to all cases. "base:" begins a new group of such shared lines. The keys are:
//
//	declared   the resource, as the plugin sees it
//	changing   what other items of the plan change: {"inputs": [...], "package": [...]}
//	want       "in sync", "unobservable", or verb, severity and reason code
//	observed   the observed record
//	inputs     the observation's inputs, with commas; an empty value means that there are none
//	params     what the action does; without this line there must be none
//	changes    what people see of the action: "mode 0600 -> 0644, create"
//	text       a part of the reason's text
//	blocked    a part of the reason why the action is blocked; without this line it must not be blocked
//	note       a part of the note; without this line there must be none
//	needs      kind and name of each need, with commas; without this line there must be none
//	does       one effect of apply: a capability and its request; one line for each effect, in order
//	fails      a part of apply's error
//
// Any other key is the name of a capability, and its value is the reply. "capability?field=value" is the reply to a request that has
// this value in that field, and "capability?field" to one that has the field. The first of these that fits counts. A case inherits
// the shared values and can override single members; null removes a member. A case fails when the plugin calls a capability that has
// no reply.
package corpus

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"strings"

	"gyrum.ai/plugins/guest"
)

// Case is one test case.
type Case struct {
	// Name says what the case shows. File and Line say where it is written.
	Name string
	File string
	Line int

	Declared, Changing guest.Value
	// Replies are the replies of the capabilities, by name.
	Replies map[string]guest.Value
	// Expect holds the expected results, by key.
	Expect map[string]string
	// Does are the effects that apply must make.
	Does []string
}

// Load reads all cases in a folder, in the order of the files.
func Load(folder fs.FS) ([]Case, error) {
	names, err := fs.Glob(folder, "*.txt")
	if err != nil {
		return nil, err
	}
	var all []Case
	seen := map[string]string{}
	for _, name := range names {
		raw, err := fs.ReadFile(folder, name)
		if err != nil {
			return nil, err
		}
		cases, err := parse(name, string(raw))
		if err != nil {
			return nil, err
		}
		for _, c := range cases {
			if where, twice := seen[c.Name]; twice {
				return nil, fmt.Errorf("%s:%d: %s already has a case with this name: %s", c.File, c.Line, where, c.Name)
			}
			seen[c.Name] = fmt.Sprintf("%s:%d", c.File, c.Line)
			all = append(all, c)
		}
	}
	return all, nil
}

var expectations = map[string]bool{
	"want": true, "observed": true, "inputs": true, "params": true, "changes": true, "text": true, "blocked": true, "note": true,
	"needs": true, "fails": true,
}

func parse(file, text string) ([]Case, error) {
	base := Case{}.copy()
	cases := []Case{}
	current := &base
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		separator := ":"
		if end := strings.IndexAny(line, "?:"); end >= 0 && line[end] == '?' {
			separator = ": " // a value such as libc6:amd64 can stand before it
		}
		key, value, found := strings.Cut(line, separator)
		key, value = strings.TrimSpace(key), strings.TrimSpace(value)
		bad := func(why string) error { return fmt.Errorf("%s:%d: %s: %s", path.Base(file), i+1, key, why) }
		switch {
		case !found:
			return nil, bad("a line must have the form key: value")
		case key == "base":
			base = Case{}.copy()
			current = &base
		case key == "case":
			cases = append(cases, base.copy())
			current = &cases[len(cases)-1]
			current.Name, current.File, current.Line = value, file, i+1
		case expectations[key]:
			if _, twice := current.Expect[key]; twice && current != &base {
				return nil, bad("given twice")
			}
			current.Expect[key] = value
		case key == "does":
			current.Does = append(current.Does, value)
		default:
			if err := current.override(key, value); err != nil {
				return nil, bad(err.Error())
			}
		}
	}
	return cases, nil
}

// override merges a value into the one that the case has.
func (c *Case) override(key, value string) error {
	over, err := guest.Decode([]byte(value))
	if err != nil && key != "declared" && key != "changing" {
		return fmt.Errorf("the reply of a capability must be a JSON object; if this is not a capability, the key is misspelled: %w", err)
	}
	if err != nil {
		return err
	}
	if over.Kind() != guest.KindObject {
		return fmt.Errorf("the value must be a JSON object")
	}
	switch key {
	case "declared":
		c.Declared = merge(c.Declared, over)
	case "changing":
		c.Changing = merge(c.Changing, over)
	default:
		c.Replies[key] = merge(c.Replies[key], over)
	}
	return nil
}

func merge(under, over guest.Value) guest.Value {
	out := guest.Object()
	for _, f := range under.Fields() {
		if !over.Has(f.Name) {
			out = out.With(f.Name, f.Value)
		}
	}
	for _, f := range over.Fields() {
		if !f.Value.IsNull() {
			out = out.With(f.Name, f.Value)
		}
	}
	return out
}

func (c Case) copy() Case {
	out := c
	out.Replies, out.Expect = map[string]guest.Value{}, map[string]string{}
	maps.Copy(out.Replies, c.Replies)
	maps.Copy(out.Expect, c.Expect)
	out.Does = append([]string(nil), c.Does...)
	return out
}
