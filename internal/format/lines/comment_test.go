package lines_test

import (
	"encoding/xml"
	"regexp"
	"testing"

	"gyrum.ai/internal/format/lines"
)

func TestABlockLeavesXMLWellFormed(t *testing.T) {
	b := lines.Block{Name: "a---b", Comment: "<!--", Text: "<port>80</port>\n", After: regexp.MustCompile("<server>")}
	const empty = "<server>\n</server>\n"
	for _, before := range []string{empty, "<server>\n<!-- BEGIN gyrum a---b\n<port>80</port>\n<!-- END gyrum a---b\n</server>\n"} {
		after, err := b.Put([]byte(before))
		if err != nil {
			t.Fatal(err)
		}
		var server struct {
			Ports []int `xml:"port"`
		}
		if err := xml.Unmarshal(after, &server); err != nil || len(server.Ports) != 1 {
			t.Errorf("%v, ports %v in\n%s", err, server.Ports, after)
		}
		if b.Inspect([]byte(before)).Same != 0 || b.Inspect(after).Same != 1 || string(b.Remove(after)) != empty {
			t.Errorf("the block is not recognized:\n%s", after)
		}
	}
}

func TestMarkersAreCompleteComments(t *testing.T) {
	for opener, end := range map[string]string{"#": "", "//": "", "--": "", "/*": " */", "/**": " */", "{#": " #}", "{{/*": " */}}"} {
		got, err := lines.Block{Name: "a", Comment: opener, Text: "x"}.Put(nil)
		if want := opener + " BEGIN gyrum a" + end + "\nx\n" + opener + " END gyrum a" + end + "\n"; err != nil || string(got) != want {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}

func TestTheByteOrderMarkStaysFirst(t *testing.T) {
	first, text := regexp.MustCompile("^b="), []byte(lines.BOM+"b=1\nc=1\n")
	for want, part := range map[string]lines.Part{
		"b=2\nc=1\n":      lines.Rule{Line: "b=2", Match: first},
		"b=1\nc=1\n":      lines.Rule{Line: "b=1"},
		"a=1\nb=1\nc=1\n": lines.Rule{Line: "a=1", Before: first},
		"# BEGIN gyrum a\nx\n# END gyrum a\nb=1\nc=1\n": lines.Block{Name: "a", Comment: "#", Text: "x", Before: first},
	} {
		part = lines.AfterBOM{Part: part}
		if got, err := part.Put(text); err != nil || string(got) != lines.BOM+want || part.Inspect(got).Same != 1 {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
	if got := (lines.AfterBOM{Part: lines.Rule{Line: "b=1"}}).Remove(text); string(got) != lines.BOM+"c=1\n" {
		t.Errorf("after the removal: %q", got)
	}
}
