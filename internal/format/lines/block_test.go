package lines

import (
	"bytes"
	"regexp"
	"testing"
)

func TestBlocks(t *testing.T) {
	b := Block{Name: "k", Comment: "#", Text: "a\nb\n"}
	after := b
	after.After = regexp.MustCompile("^x$")
	const whole = "# BEGIN gyrum k\na\nb\n# END gyrum k\n"
	for name, c := range map[string]struct {
		block Block
		text  string
		want  string // "!" for an error
	}{
		"an empty text":             {b, "", whole},
		"at the end":                {b, "x\ny", "x\ny\n" + whole},
		"after a line":              {after, "x\ny\n", "x\n" + whole + "y\n"},
		"no line to come after":     {after, "y\n", "!"},
		"as declared":               {b, "x\n" + whole + "y\n", "x\n" + whole + "y\n"},
		"another text":              {b, "x\n# BEGIN gyrum k\nc\n# END gyrum k\ny\n", "x\n" + whole + "y\n"},
		"no text":                   {b, "# BEGIN gyrum k\n# END gyrum k", whole[:len(whole)-1]},
		"a block of another name":   {b, "# BEGIN gyrum kk\n# END gyrum kk\n", "# BEGIN gyrum kk\n# END gyrum kk\n" + whole},
		"carriage returns":          {b, "x\r\n# BEGIN gyrum k\r\nc\r\n# END gyrum k\r\n", "x\r\n# BEGIN gyrum k\r\na\r\nb\r\n# END gyrum k\r\n"},
		"without its end":           {b, "# BEGIN gyrum k\na\nb\n", "!"},
		"twice":                     {b, whole + "# BEGIN gyrum k\n# END gyrum k\n", "!"},
		"a text with the comments":  {Block{Name: "k", Comment: "#", Text: whole}, "", "# BEGIN gyrum k\n" + whole + "# END gyrum k\n"},
		"a comment of another kind": {Block{Name: "k", Comment: "--", Text: "a"}, "", "-- BEGIN gyrum k\na\n-- END gyrum k\n"},
	} {
		got, err := c.block.Put([]byte(c.text))
		if (err != nil) != (c.want == "!") || err == nil && string(got) != c.want {
			t.Errorf("%s: %q, %v; want %q", name, got, err, c.want)
		}
	}
	if got := b.Remove([]byte("x\n" + whole + "y\n" + whole)); string(got) != "x\ny\n" {
		t.Errorf("Remove leaves %q", got)
	}
}

// FuzzBlock checks the properties that FuzzPut checks for a line.
func FuzzBlock(f *testing.F) {
	f.Add("a\nb", "x\n# BEGIN gyrum k\nc\n# END gyrum k\ny")
	f.Add("# END gyrum k", "\r\n")
	f.Fuzz(func(t *testing.T, lines, text string) {
		b := Block{Name: "k", Comment: "#", Text: lines}
		if bytes.ContainsAny([]byte(lines), "\r") {
			return
		}
		out, err := b.Put([]byte(text))
		if err != nil {
			return
		}
		if s := b.Inspect(out); s.Same == 0 || s.Same != s.Managed {
			t.Fatalf("%+v after Put of %q into %q: %q", s, lines, text, out)
		}
		if again, err := b.Put(out); err != nil || !bytes.Equal(again, out) {
			t.Fatalf("%q again gives %q, %v", out, again, err)
		}
		if gone := b.Remove(out); b.Inspect(gone).Managed != 0 {
			t.Fatalf("%q taken out of %q leaves %q", lines, out, gone)
		}
	})
}
