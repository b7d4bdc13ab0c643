package document

import (
	"encoding/json"
	"strings"
	"testing"
)

// put sets a path with dots to a value in JSON, or removes it if the value is empty.
func put(text, path, value string) (string, error) {
	change := func(root *Node) error { return root.Put(strings.Split(path, "."), FromJSON([]byte(value))) }
	out, err := Update([]byte(text), change)
	return string(out), err
}

func TestUpdateKeepsTheRestOfTheFile(t *testing.T) {
	for _, c := range []struct{ name, text, path, value, want string }{
		{"block", "- a: 1  # why\n  # more\n\n# next\n- b\n", "0.c", `"x"`, "- a: 1  # why\n  c: x\n  # more\n\n# next\n- b\n"},
		{"flow", "- {a: 1} # why\n", "0.c", `"x"`, "- {a: 1, c: x} # why\n"},
		{"flow in lines", "a: [\n  b # why\n]\n", "a.1", `"c"`, "a: [\n  b, # why\n  c\n]\n"},
		{"no final line break", "a: 1", "b.c", "2", "a: 1\nb:\n  c: 2"},
		{"no final line break after a removal", "a: 1\nb: 2", "b", "", "a: 1"},
		{"CRLF and a mark", "\ufeffa: 1\r\n", "b", "2", "\ufeffa: 1\r\nb: 2\r\n"},
		{"UTF-16", "\xff\xfea\x00:\x00 \x001\x00", "a", "2", "a: 2"},
		{"only comments", "# why\n", "a", "1", "# why\na: 1\n"},
		{"single quotes", "a: 'old' # why\n", "a", `"it's"`, "a: 'it''s' # why\n"},
		{"no quotes", "a: 10.0.0.1\n", "a", `"10.0.0.2"`, "a: 10.0.0.2\n"},
		{"a time in YAML 1.1", "a: b\n", "a", `"12:30"`, "a: \"12:30\"\n"},
		{"the merge key as a value", "a: b\n", "a", `"<<"`, "a: \"<<\"\n"},
		{"the value key of YAML 1.1", "a: b\n", "a", `"="`, "a: \"=\"\n"},
		{"a comma in flow style", "{a: b}\n", "a", `"c, d"`, "{a: \"c, d\"}\n"},
		{"block scalar", "a: > # why\n    b\nc: 1\n", "a", `" x\ny"`, "a: |4- # why\n     x\n    y\nc: 1\n"},
		{"kept empty lines", "a: |+\n  b\n\n", "c", "1", "a: |+\n  b\n\nc: 1\n"},
		{"block scalar at the very end", "a: |-\n  b", "a", `"c\n"`, `a: "c\n"`},
		{"empty", "a:\nb: ~\n", "a", `"x"`, "a: x\nb: ~\n"},
		{"whole list", "a:\n- b # one\n- c\n- d # three\n", "a", `["x", "b", "d"]`, "a:\n- x\n- b # one\n- d # three\n"},
		{"last item", "a:\n- b\nc: 1\n", "a.0", "", "a: []\nc: 1\n"},
		{"merged", "a: &a {c: x}\nb:\n  <<: *a\n", "b.c", "1", "a: &a {c: x}\nb:\n  <<: *a\n  c: 1\n"},
		{"merged in flow style", "a: &a {c: x}\nb: {<<: *a}\n", "b.c", "1", "a: &a {c: x}\nb: {<<: *a, c: 1}\n"},
		{"overridden by all who merge it", "a: &a {c: x}\nb: {<<: *a, c: z}\n", "a.c", "1", "a: &a {c: 1}\nb: {<<: *a, c: z}\n"},
		{"alias", "a: &a x\nb: *a\n", "b", "1", "a: &a x\nb: 1\n"},
		{"JSON", `{"a":{"b":"c"}}`, "a.d", `"e\u0001"`, `{"a":{"b":"c", "d": "e\u0001"}}`},
		{"JSON with tabs", "{\n\t\"a\": 1,\n\t\"b\": 2\n}\n", "b", "", "{\n\t\"a\": 1\n}\n"},
		{"JSON with escapes", "{\n \"a\": \"\\/\\ud83d\\ude00\",\n \"b\": 1\n}", "b", "2", "{\n \"a\": \"\\/\\ud83d\\ude00\",\n \"b\": 2\n}"},
		{"directive", "%YAML 1.2\n---\na: 1\n...\n", "b", "2", "%YAML 1.2\n---\na: 1\nb: 2\n...\n"},
	} {
		got, err := put(c.text, c.path, c.value)
		if got != c.want {
			t.Errorf("%s: got %q, %v; want %q", c.name, got, err, c.want)
		}
	}
}

func TestUpdateSaysWhatItCannotEdit(t *testing.T) {
	for _, c := range []struct{ text, path, want string }{
		{"a: &a {c: 1}\nb: *a\n", "a.c", "anchors"},
		{"a: &a {c: 1}\nb: *a\n", "b.c", "anchors"},
		{"a: 1\n---\nb: 1\n", "a", "line 2: the file holds several YAML documents"},
		{"a: 1\na: 1\n", "a", "line 2: the key a occurs twice"},
		{"a: 1\n", "a.b", "cannot take the field b"},
		{"a: |\n  its value would gain a line break", "b", "cannot be edited safely"},
	} {
		got, err := put(c.text, c.path, "2")
		if got != "" || err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: got %q, %v; want an error with %q", c.text, got, err, c.want)
		}
	}
}

func FuzzUpdate(f *testing.F) {
	f.Add("- {url: a, sum: 1}\n", "0.sum", `"1e10"`)
	f.Add("url: a # c\nb: |\n  x\n", "b", `"a: b\n"`)
	f.Add("{\r\n \"a\": [1, 2]\r\n}", "a.1", "")
	f.Add("a: &a\n  - b\nc:\n  <<: {d: *a}\n", "c.e.f", `{"g": [null]}`)
	f.Fuzz(func(t *testing.T, text, path, value string) {
		out, err := put(text, path, value)
		if err != nil {
			return
		}
		after := Read(&Report{}, []byte(out))
		if after == nil || json.Valid([]byte(text)) && !json.Valid([]byte(out)) {
			t.Fatalf("%q became the invalid file %q", text, out)
		}
		if value := FromJSON([]byte(value)); value != nil && !Equal(after.Root.At(strings.Split(path, ".")), value) {
			t.Fatalf("%q became %q, which lacks the value", text, out)
		}
	})
}

func FuzzTemplate(f *testing.F) {
	f.Add("  # why\n  - a: |\n      b\n    c: [d]\n")
	f.Add("# only a comment\n")
	f.Fuzz(func(t *testing.T, text string) {
		given, err := Template(text)
		if err != nil {
			return
		}
		out, err := Update([]byte("a:\n- b\n"), func(root *Node) error {
			root.Get("a").Insert(1, given.Items...)
			return nil
		})
		if err == nil && !strings.HasPrefix(string(out), "a:\n") {
			t.Fatalf("%q made %q", text, out)
		}
	})
}
