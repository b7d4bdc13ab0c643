package secrettrace

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func TestShortLinesOfAVaultValue(t *testing.T) {
	v := Set{{Value: "[Service]\nport=80\nhunter22"}}
	for text, want := range map[string]bool{"a hunter22 b": true, "[Service]": false, "port=80": false} {
		if v.FoundIn(text) != want {
			t.Errorf("%s: want %v", text, want)
		}
	}
}

// Splitting loses nothing and leaves no secret behind.
func FuzzSplit(f *testing.F) {
	f.Add("a = s3cr\"et\n0: 00:0050 00:00 0A\nu:x:1:1::/:/bin/sh:", "s3cr\"et")
	f.Fuzz(func(t *testing.T, text, value string) {
		if !utf8.ValidString(value) {
			return // values arrive as JSON
		}
		var v Set
		v.Add([]*Secret{{Value: value}})
		var joined strings.Builder
		for _, p := range v.Split(text) {
			if joined.WriteString(p.Text); p.Secret != nil {
				joined.WriteString(escape(p.Secret.Value, p.Filter))
			}
			if len(v) > 0 && len(v[0].Value) >= distinctive && strings.Contains(p.Text, v[0].Value) {
				t.Errorf("%q remains in %q", value, p.Text)
			}
		}
		if joined.String() != text {
			t.Errorf("%q became %q", text, joined.String())
		}
		v.Redact(text)
	})
}
