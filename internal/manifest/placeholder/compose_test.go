package placeholder

import (
	"fmt"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"
)

func FuzzAComposeFileGetsTheValue(f *testing.F) {
	for _, value := range append(awkward, "Xk9$Tail", "a,b", "a}", "&a", "#a", "a #b", "a: b", "a:", "0123", "1e5", "123", "null", "!a", "'a'", "2026-01-02") {
		f.Add(value)
	}
	f.Fuzz(func(t *testing.T, value string) {
		for format, want := range map[string]string{
			"a: %s": "%s", `a: "%s"`: "%s", "a: '%s'": "%s", "a:\n  - B=%s": "[B=%s]", `a: [x, "B=%s"]`: "[x B=%s]", "a: {b: %s, c: d}": "map[b:%s c:d]",
		} {
			text, err := Expand(fmt.Sprintf(format, "${secret:a|compose}"), map[string]string{"a": value}, "")
			if err != nil || value == "" || strings.ContainsFunc(value, func(r rune) bool { return r > 0xff }) {
				continue
			}
			var doc struct{ A any }
			err = yaml.Unmarshal([]byte(text), &doc)
			if err != nil || fmt.Sprint(doc.A) != fmt.Sprintf(want, strings.ReplaceAll(value, "$", "$$")) {
				t.Errorf("%q is read as %q, %v", text, doc.A, err)
			}
		}
	})
}

func TestWhatComposeCanHold(t *testing.T) {
	for _, c := range []struct{ filter, before, value, want string }{
		{Compose, "  - A=", `Xk9$T"a'il#`, `Xk9$$T"a'il#`},
		{Compose, `  A: "`, `#$"\`, `#$$\"\\`},
		{Compose, "  A: ", "#a", ""},
		{Compose, "  command: redis-server --requirepass ", "a+b/c=", "a+b/c="},
		{Compose, `  command: [sh, -c, "run --password `, "a$b", ""},
		{ComposeEnv, "A=", `a#b c'd\`, `a#b c'd\`},
		{ComposeEnv, "A='x'\nB=", "a$b", ""},
		{ComposeEnv, "A=", "a #b", ""},
		{ComposeEnv, "A=", "'a'", ""},
		{ComposeEnv, `A="`, "a$b", ""},
		{ComposeEnv, "A='", `a$b #"`, `a$b #"`},
		{ComposeEnv, "A='", "a'b", ""},
		{ComposeEnv, "A='", "a${b}", ""},
		{ComposeEnv, "A='", "a\nB=c", ""},
	} {
		got, err := EscapeAfter(c.before, c.value, c.filter)
		if got != c.want || (err != nil) != (c.want == "") {
			t.Errorf("%q after %q becomes %q, %v", c.value, c.before, got, err)
		}
	}
}
