package terminal

import (
	"bytes"
	"encoding/json"
	"strconv"
	"testing"
	"unicode/utf8"
)

func TestFilterPassesOnlyWhatCanBeSeen(t *testing.T) {
	for in, want := range map[string]string{
		"plain\n":            "plain\n",
		"äöü → ✓ 漢字 😀":       "äöü → ✓ 漢字 😀",
		"\x1b[2J\a\b\r\t\v":  `\u001b[2J\u0007\u0008\u000d\u0009\u000b`,
		"\x7f \u0080 \u009b": `\u007f \u0080 \u009b`,
		"\u202e\u2066\u2028": `\u202e\u2066\u2028`,
		"\U000e0041":         `\udb40\udc41`,
		"\x9b31m \xff":       `\ufffd31m \ufffd`,
		"�":                  "�",
		"a\x00":              `a\u0000`,
	} {
		if got := string((&Filter{}).Safe([]byte(in))); got != want {
			t.Errorf("%q became %s, want %s", in, got, want)
		}
	}
	if got := string((&Filter{Tabs: true}).Safe([]byte("a\tb\r"))); got != "a\tb\\u000d" {
		t.Errorf("with tabs: %q", got)
	}
}

func TestFilterKeepsTheProgramsColoursOnly(t *testing.T) {
	var f Filter
	text := []byte(f.ColourMark() + "[1ma\x1b[31mb" + f.ColourMark() + "[0m")
	if got := string(f.Safe(text)); got != "\x1b[1ma\\u001b[31mb\x1b[0m" {
		t.Errorf("got %q", got)
	}
	if got := (&Filter{}).Safe(text); bytes.ContainsRune(got, '\x1b') {
		t.Errorf("another filter let a colour through: %q", got)
	}
}

// Any JSON document means the same behind the filter, however it is split into writes.
func FuzzFilter(f *testing.F) {
	f.Add([]byte("\"\u009b\x7f\u202e\U000e0041 é\""), 3)
	f.Fuzz(func(t *testing.T, in []byte, size int) {
		var filter Filter
		var out []byte
		for chunk := in; len(chunk) > 0; {
			n := min(max(size, 1), len(chunk))
			out = append(out, filter.Safe(chunk[:n])...)
			chunk = chunk[n:]
		}
		for _, r := range string(out) {
			if r != '\n' && !strconv.IsPrint(r) {
				t.Fatalf("%q let %U through", in, r)
			}
		}
		if !utf8.Valid(out) {
			t.Fatalf("%q became %q, which is not UTF-8", in, out)
		}
		var before, after any
		if json.Unmarshal(in, &before) != nil {
			return
		}
		if err := json.Unmarshal(out, &after); err != nil && !bytes.ContainsAny(in, "\t\r") {
			t.Fatalf("%q is JSON, but %q is not: %v", in, out, err)
		}
		one, _ := json.Marshal(before)
		two, _ := json.Marshal(after)
		if !bytes.ContainsAny(in, "\t\r") && !bytes.Equal(one, two) {
			t.Fatalf("%s became %s", one, two)
		}
	})
}
