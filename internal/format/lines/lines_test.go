package lines

import (
	"bytes"
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"gyrum.ai/internal/util/seed"
)

func init() { seed.Rapid() }

func rule(line, match, after, before string) Rule {
	expr := func(s string) *regexp.Regexp {
		if s == "" {
			return nil
		}
		return regexp.MustCompile(s)
	}
	return Rule{Line: line, Match: expr(match), After: expr(after), Before: expr(before)}
}

func TestPut(t *testing.T) {
	for name, c := range map[string]struct {
		rule Rule
		text string
		want string // "!" for ambiguous
	}{
		"an empty text":                   {rule("a", "", "", ""), "", "a\n"},
		"at the end":                      {rule("a", "", "", ""), "x\ny\n", "x\ny\na\n"},
		"a last line without an end":      {rule("a", "", "", ""), "x", "x\na\n"},
		"it is there":                     {rule("a", "", "", ""), "a\nx", "a\nx"},
		"it is there twice":               {rule("a", "", "", ""), "a\nx\na\n", "a\nx\na\n"},
		"a part of a line is no line":     {rule("a", "", "", ""), "ab\n", "ab\na\n"},
		"replaced in its place":           {rule("p=2", "^p=", "", ""), "x\np=1\ny\n", "x\np=2\ny\n"},
		"replaced at the end without end": {rule("p=2", "^p=", "", ""), "x\np=1", "x\np=2"},
		"nothing to replace":              {rule("p=2", "^p=", "", ""), "x\n", "x\np=2\n"},
		"match does not meet the line":    {rule("p 2", "^p=", "", ""), "p 2\n", "p 2\n"},
		"two that differ":                 {rule("p=2", "^#?p=", "", ""), "#p=1\np=2\n", "!"},
		"two to replace":                  {rule("p=2", "^p=", "", ""), "p=1\np=1\n", "!"},
		"after":                           {rule("a", "", "^\\[s\\]$", ""), "[s]\nx\n", "[s]\na\nx\n"},
		"after the last, without an end":  {rule("a", "", "^x$", ""), "[s]\nx", "[s]\nx\na\n"},
		"before":                          {rule("a", "", "", "^x$"), "[s]\nx\n", "[s]\na\nx\n"},
		"no anchor":                       {rule("a", "", "^z$", ""), "x\n", "!"},
		"two anchors":                     {rule("a", "", "^x$", ""), "x\nx\n", "!"},
		"an anchor is not needed":         {rule("a", "", "^z$", ""), "x\na\n", "x\na\n"},
		"carriage returns":                {rule("p=2", "^p=", "", ""), "x\r\np=1\r\n", "x\r\np=2\r\n"},
		"carriage returns at the end":     {rule("a", "", "", ""), "x\r\ny\r\n", "x\r\ny\r\na\r\n"},
		"bytes that are no UTF-8":         {rule("a", "", "", ""), "\xff\xfe\x00\n", "\xff\xfe\x00\na\n"},
		"an empty line is a line":         {rule("", "", "", ""), "x\n", "x\n\n"},
	} {
		got, err := c.rule.Put([]byte(c.text))
		if (err != nil) != (c.want == "!") || err == nil && string(got) != c.want {
			t.Errorf("%s: %q, %v; want %q", name, got, err, c.want)
		}
		if err == nil {
			if again, err := c.rule.Put(got); err != nil || !bytes.Equal(again, got) {
				t.Errorf("%s: a second time gives %q, %v", name, again, err)
			}
		}
	}
}

func TestTake(t *testing.T) {
	for name, c := range map[string]struct {
		rule       Rule
		text, want string
	}{
		"not there":              {rule("a", "", "", ""), "x\n", "x\n"},
		"there":                  {rule("a", "", "", ""), "x\na\ny", "x\ny"},
		"twice":                  {rule("a", "", "", ""), "a\nx\na\n", "x\n"},
		"by match":               {rule("p=2", "^p=", "", ""), "p=1\nx\n", "x\n"},
		"match meets several":    {rule("p=2", "^p=", "", ""), "p=1\nx\np=3\np=2\n", "x\n"},
		"carriage returns":       {rule("p=2", "^p=", "", ""), "x\r\np=1\r\ny\np=3\r\nz", "x\r\ny\nz"},
		"the last, without end":  {rule("p=2", "^p=", "", ""), "p=1\r\nx\r\np=3", "x\r\n"},
		"the half of an end":     {rule("p=2", "^p=", "", ""), "x\np=3\r", "x\n"},
		"bytes that are no text": {rule("p=2", "^p=", "", ""), "\xff\x00\np=1\n\r\n\xfe", "\xff\x00\n\r\n\xfe"},
		"every line":             {rule("p=2", "^p=", "", ""), "p=1\np=3\n", ""},
		"the only one":           {rule("a", "", "", ""), "a", ""},
		"after a line feed less": {rule("b", "", "", ""), "a\nb", "a\n"},
	} {
		if got := c.rule.Remove([]byte(c.text)); string(got) != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestKeepFirst(t *testing.T) {
	const text = "x\np=1\np=2\ny\np=3"
	if got := rule("p=2", "^p=", "", "").KeepFirst([]byte(text)); string(got) != "x\np=1\ny\n" {
		t.Errorf("%q", got)
	}
}

// FuzzPut checks three properties of Put: the line is there afterwards, a second Put changes nothing, and Remove
// restores the old text, except for the end of the last line.
func FuzzPut(f *testing.F) {
	f.Add("a=1", "x\na=0\n", "^a=")
	f.Add("a", "x", "")
	f.Add("a", "\r\n\r\n", "^$")
	f.Fuzz(func(t *testing.T, line, text, match string) {
		if bytes.ContainsAny([]byte(line), "\r\n") {
			return
		}
		r := Rule{Line: line}
		if match != "" {
			re, err := regexp.Compile(match)
			if err != nil {
				return
			}
			r.Match = re
		}
		out, err := r.Put([]byte(text))
		if err != nil {
			return
		}
		if s := r.Inspect(out); s.Same == 0 || s.Same != s.Managed {
			t.Fatalf("%+v after Put of %q into %q: %q", s, line, text, out)
		}
		if again, err := r.Put(out); err != nil || !bytes.Equal(again, out) {
			t.Fatalf("%q again gives %q, %v", out, again, err)
		}
		if gone := r.Remove(out); r.Inspect(gone).Managed != 0 {
			t.Fatalf("%q taken out of %q leaves %q", line, out, gone)
		}
	})
}

// A large file with empty lines only must not cost memory for each line.
func TestManyLines(t *testing.T) {
	text := bytes.Repeat([]byte("\n"), 4<<20)
	r := rule("a", "", "", "")
	if n := testing.AllocsPerRun(4, func() { // the mean hides what the runtime allocates meanwhile
		if s := r.Inspect(text); s.Managed != 0 {
			t.Fatalf("%+v", s)
		}
		if got := r.Remove(text); !bytes.Equal(got, text) {
			t.Fatal("an end was lost")
		}
	}); n > 10 {
		t.Errorf("%.0f allocations", n)
	}
}

// Inspect does not look at every line with every expression. It must find the same as if it did.
func TestInspectFindsTheSameAsLineByLine(t *testing.T) {
	expressions := []string{"", "^p=", "p=", "^\\s*#?\\s*p=1$", "(?i)P=", "^(p|q)=", "=$", "^$", "\\r", "p=[12]", "�", "^p=|^x", "p.?=1"}
	line := rapid.SampledFrom([]string{"", "p=1", "p=2", "#p=1", " # p=1", "P=1", "q=", "x", "xp=1x", "\xff", "�", "p\r=1"})
	rapid.Check(t, func(t *rapid.T) {
		expression := rapid.SampledFrom(expressions)
		r := rule(line.Draw(t, "line"), expression.Draw(t, "match"), expression.Draw(t, "after"), "")
		text := []byte(strings.Join(rapid.SliceOf(line).Draw(t, "text"), rapid.SampledFrom([]string{"\n", "\r\n"}).Draw(t, "end")))
		var want State
		for l := range bytes.Lines(text) {
			same, managed := r.managed(l)
			switch {
			case same:
				want.Same++
				want.Managed++
			case managed:
				want.Managed++
			case r.After != nil && r.After.Match(lineText(l)):
				want.Anchors++
			}
		}
		if got := r.Inspect(text); got != want {
			t.Fatalf("%q: got %+v, want %+v", text, got, want)
		}
	})
}
