package unitfile

import (
	"slices"
	"strings"
	"testing"
)

func inEffect(text string) string {
	var lines []string
	for _, s := range Parse("", []byte(text)).InEffect() {
		lines = append(lines, s.String())
	}
	return strings.Join(lines, "|")
}

func TestTheSettingsInEffect(t *testing.T) {
	for text, want := range map[string]string{
		"\ufeff[S]\r\n A = b c \r\n#B=1\n ;C=1\nno assignment\n=1": "A=b c",
		"[S]\nA=b\\\n# comment\n c\nD=e":                           "A=b  c|D=e",
		"[S]\nA=b\\\\\nC=d\\":                                      `A=b\\|C=d`,
		"[S]\n# comment \\\nA=b":                                   "A=b",
		"[S]\nA=b\\\n\nC=d":                                        "A=b|C=d",
		"[S]\nA=b\n[Broken\nC=d":                                   "A=b",
		"[S]\nA=1\nB=2\nA=\nA=3\n[T]\nB=":                          "B=2|A=3",
		"[Unit]\nAfter=a\nAfter=":                                  "After=a",
		"[Unit]\nConditionHost=a\nAssertHost=b\nConditionUser=":    "AssertHost=b",
		"[Socket]\nListenStream=22\nListenDatagram=":               "",
		"[Timer]\nOnCalendar=daily\nOnClockChange=1\nOnBootSec=":   "OnClockChange=1",
	} {
		if got := inEffect(text); got != want {
			t.Errorf("%q has %q, want %q", text, got, want)
		}
	}
}

func TestSpecifiersAreExpanded(t *testing.T) {
	settings := Parse("", []byte("[S]\nA=%n %N %p %i %I %t %%i %H %m"))
	got := settings.Expand("a@b-c.service", "%H", "host").Last("S", "A")
	if want := "a@b-c.service a@b-c a b-c b/c /run %i host %m"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("[Unit]\nConditionHost = a,\\\n b\n;After=c\n=\nConditionUser=\nConditionHost=%I", `a@\x2.service`)
	f.Fuzz(func(t *testing.T, text, unit string) {
		all := Parse("", []byte(text))
		all.Expand(unit)
		DropInDirectories(unit)
		kept := all.InEffect()
		for _, s := range all {
			if strings.ContainsAny(s.String(), "\r\n") || isComment(s.Key) {
				t.Fatalf("%q has the setting %q", text, s)
			}
			if !slices.Equal(all.Values(s.Section, s.Key), kept.Values(s.Section, s.Key)) {
				t.Fatalf("Values and InEffect disagree about %s in %q", s.Key, text)
			}
		}
	})
}
