package hostname

import (
	"strings"
	"testing"
)

func TestTheLastFileOfCloudInitDecides(t *testing.T) {
	for texts, want := range map[string]bool{
		"": false,
		"preserve_hostname: false|preserve_hostname: True # ours": true,
		"preserve_hostname: yes|preserve_hostname: false":         false,
		"# preserve_hostname: true":                               false,
		"other:\n  preserve_hostname: true":                       false,
	} {
		if got := preserves(strings.Split(texts, "|")); got != want {
			t.Errorf("%q: %v", texts, got)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("# a comment\n\n web-1 \r\nother\n")
	f.Fuzz(func(t *testing.T, text string) {
		if name := Parse(text); strings.Contains(name, "\n") || strings.HasPrefix(name, "#") {
			t.Errorf("%q has the name %q", text, name)
		}
	})
}
