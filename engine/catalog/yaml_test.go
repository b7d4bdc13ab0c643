package catalog_test

import (
	"strings"
	"testing"

	"gyrum.ai/engine/catalog/testdata/fixture"
)

// Constructs that YAML readers interpret in different ways are refused, with their position.
func TestStrictYAML(t *testing.T) {
	head := "role: r\nversion: 1\nresources:\n"
	for _, c := range []struct{ name, in, want string }{
		{"duplicate key deep down", head + "  - type: env\n    path: /a\n    vars:\n      A: \"1\"\n      A: \"2\"\n", ":8:7: R12: the key A occurs twice"},
		{"tab before a key in a block", head + "  - type: package\n  \tname: a\n", ":5:3: R12: a tab"},
		{"second document", "role: r\nversion: 1\nresources: []\n---\n- x\n", ":4:1: R12: the file holds several YAML documents"},
		{"quoted merge key is a field", head + "  - {type: package, name: a, \"<<\": b}\n", ":4:30: unknown-field: package:a: the field (not printed) does not exist"},
		{"tag without a name", "role: ! r\nversion: 1\nresources: []\n", ":1:7: R12: a value that begins with !"},
		{"key that is a list", "role: r\nversion: 1\n? [a]\n: b\nresources: []\n", ":3:3: R12: a key that is a list"},
		{"null key", "role: r\nversion: 1\n~: b\nresources: []\n", ":3:1: R12: a key that is empty"},
		{"NUL", "role: r\x00\n", ":1:8: R12: the control character U+0000"},
		{"delete", "role: r\n# \x7f\n", ":2:3: R12: the control character U+007F"},
		{"next line", "role: r\ndescription: a\u0085b\n", ":2:15: R12: the character U+0085"},
		{"a byte that is not UTF-8 after others that are", "role: r\n# äöü \xff\n", ":2:7: R12: the byte 0xff is not UTF-8"},
		{"deep nesting", "role: " + strings.Repeat("[", 60) + strings.Repeat("]", 60) + "\n", "nest more than 50 levels deep"},
		{"very deep nesting", "role: " + strings.Repeat("[", 100000) + "\n", "syntax: "},
		{"too large", "role: r\n#" + strings.Repeat("x", 8<<20), ":1:1: syntax: the file has more than 8388608 bytes"},
		{"too many values", "role: r\nrequires: [" + strings.Repeat("a,", 400_000) + "]\n", ":1:1: syntax: the file has more than 400000 commas"},
		{"too many nested values", "role: r\nrequires:\n" + strings.Repeat("- - - -\t-\n", 50_000+40_000), ":1:1: syntax: the file has more than 400000 commas"},
		{"recursive alias", "role: &a [*a, *a]\n", ":1:11: R12: the alias contains itself"},
		{"many aliased values", "a: &a [" + strings.Repeat("1,", 999) + "]\nb: &b [" + strings.Repeat("*a,", 99) + "]\nc: [" + strings.Repeat("*b,", 999) + "]\n", ":3:14: R12: the aliases expand to more than"},
		{"much aliased text", "a: &a " + strings.Repeat("x", 1<<20) + "\nb: [" + strings.Repeat("*a,", 99) + "]\n", "R12: the aliases expand to more than"},
		{"two merge keys", "a: &a {x: 1}\nb: {<<: *a, <<: *a}\n", ":2:13: R12: the merge key << occurs twice"},
		{"merged scalar", "<<: a\n", ":1:5: R12: the merge key << has a string"},
		{"wrong tag", "version: !!int one\n", ":1:10: R12: the value does not match its tag"},
		{"custom tag", "role: !vault r\n", ":1:7: R12: a tag"},
		{"tab between a dash and a key", head + "  -\ttype: package\n    name: aa\n", ":4:4: R12: a tab"},
		{"tab before a dash", "requires:\n \t- a\n", ":2:2: R12: a tab"},
		{"no-break space", "role: r\nrequires:\n\u00a0\u00a0- a\nversion: 1\n", ":3:1: R12: a no-break space"},
		{"truncated UTF-16", "\xff\xfer\x00o", ":1:2: R12: a character that is not valid UTF-16"},
		{"half a pair in UTF-16", "\xff\xfer\x00\x00\xd8:\x00", ":1:2: R12: a character that is not valid UTF-16"},
		{"UTF-16 without a byte order mark", "r\x00:\x00", "nor UTF-16 with a byte order mark; save it as UTF-8"},
		{"big-endian UTF-16 without a byte order mark", "\x00r\x00:", "save it as UTF-8"},
		{"no-break space after a colon", "role:\u00a0r\nversion:\u00a01\n", ":1:1: R12: a no-break space"},
		{"code fence", "```yaml\nrole: r\n```\n", ":1:1: syntax: a Markdown code fence"},
		{"comment in JSON", "{\n // a\n \"role\": \"r\"\n}\n", ":2:2: syntax: a comment that begins with //"},
		{"comment before JSON", "// a\n{\"role\":\"r\"}\n", ":1:1: syntax: a comment that begins with //"},
		{"appended UTF-16", "role: r\n#\x00\n\x00", ":2:2: R12: the control character U+0000 suggests that the file"},
		{"UTF-32", "\xff\xfe\x00\x00r\x00\x00\x00", "neither UTF-8 nor UTF-16"},
		{"indentation far from the start", head + "  - type: file\n    path: /a\n    mode: '0644'\n   owner: a\n", ":7:4: syntax"},
		{"unknown anchor", "role: *a\n", ":1:7: R12: an alias"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := fixture.NewCatalog(t, map[string]string{"hosts/t.yaml": "name: t\nroles: [r]\n", "host-roles/r.yaml": c.in})
			p, fs := fixture.Open(t, dir).Host("t")
			got := strings.Join(fixture.Lines(fs), "\n")
			if p != nil || !strings.Contains(got, c.want) {
				t.Errorf("got\n%s\nwant %s", got, c.want)
			}
		})
	}
}

func TestUTF16NeedsAByteOrderMark(t *testing.T) {
	for name, text := range map[string]string{"r.yaml": "role: r\n", "r.cue": "package r\n"} {
		spaced := strings.Join(strings.Split(text, ""), "\x00")
		for order, utf16 := range map[string]string{"little-endian": spaced + "\x00", "big-endian": "\x00" + spaced} {
			files := map[string]string{"hosts/t.yaml": "name: t\nroles: [r]\n", "host-roles/" + name: utf16}
			plan, findings := fixture.Open(t, fixture.NewCatalog(t, files)).Host("t")

			if plan != nil || len(findings) == 0 || findings[0].Hint != "save it as UTF-8" {
				t.Errorf("%s, %s: got %v", name, order, findings)
			}
		}
	}
}

// Tabs, colons and dashes are ordinary text inside block scalars.
func TestBlockScalars(t *testing.T) {
	for in, want := range map[string]string{
		"|\n      all:\n      \tgcc -c x\n":          "all:\n\tgcc -c x\n",
		"|-\n      a\n      b\n":                     "a\nb",
		"|+\n      a\n\n":                            "a\n\n",
		"|2\n        a\n      b\n":                   "  a\nb\n",
		">-\n      a\n      b\n":                     "a b",
		"|\n      - &a !b *c <<: %d\n      key: [\n": "- &a !b *c <<: %d\nkey: [\n",
		"\"a\\tb\\x41\\u00e9\"\n":                    "a\tbAé",
		"'it''s'\n":                                  "it's",
		"yes\n":                                      "yes",
		"1:30\n":                                     "1:30",
		"0x\n":                                       "0x",
		"|\r\n      windows\r\n      lines\r\n":      "windows\nlines\n",
		"|\n      # no comment\n    # a comment below\n": "# no comment\n",
	} {
		r := fixture.Plan(t, fixture.One(t, "  - type: file\n    path: /a\n    content: "+in)).Resources[0]
		raw, err := r.Content.Open()
		if err != nil || string(raw) != want {
			t.Errorf("%q: got %q, want %q", in, raw, want)
		}
	}
}

// All mistakes are reported at once. Values under vars, env, content and run are never printed.
func TestAllAtOnceAndNothingPrinted(t *testing.T) {
	const marker = "s3cr3t"
	dir := fixture.One(t, `
  - {type: package, nam: curl}
  - {type: file, path: a, content: {s3cr3t: 1}}
  - {type: env, path: /b, vars: {PASSWORD: s3cr3t, A: [s3cr3t], B: {x: s3cr3t}, s3cr3t, "s3cr3t x": "1", C: "s3cr3t\0"}}
  - {type: env, path: /c, vars: s3cr3t}
  - {type: env, path: /d, vars: [s3cr3t]}
  - {type: env, path: /e, vars: {TOKEN: {secret_ref: s3cr3t}}}
  - {type: command, id: "command:c", run: [s3cr3t, 1], creates: x, env: {PASSWORD: s3cr3t}}
  - {type: file, path: /f, content: "s3cr3t AKIAIOSFODNN7EXAMPLE"}
`)
	p, fs := fixture.Open(t, dir).Host("t")
	got := strings.Join(fixture.Lines(fs), "\n")
	if p != nil || strings.Contains(got, marker) {
		t.Errorf("printed:\n%s", got)
	}
	for _, line := range []string{":4:", ":5:", ":6:", ":7:", ":8:", ":9:", ":10:", ":11:"} {
		if !strings.Contains(got, line) {
			t.Errorf("nothing is said of line %s\n%s", strings.Trim(line, ":"), got)
		}
	}
}
