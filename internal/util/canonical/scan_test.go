package canonical

import (
	"fmt"
	"testing"
)

var canonicalTexts = []string{
	`null`, `true`, `0`, `-1`, `123456789012345`, `""`, `"a\n\"\\b"`, `"ü"`, `[]`, `{}`, `[1,[],{"a":null}]`, `{"":1,"a":{"b":[false]},"b":"x"}`,
}

// What isCanonical accepts must be what Transform would write.
func FuzzIsCanonical(f *testing.F) {
	for _, text := range append([]string{
		``, `-0`, `01`, `1.5`, `1e3`, `1234567890123456`, `-`, `"\/"`, `"\u0041"`, "\"\n\"", `"a`, `[1,]`, `[1`, `{"b":1,"a":2}`, `{"a":1,"a":2}`,
		`{"":1,"":2}`, `{"a":1,}`, `{"a"}`, `{"a":1`, `{ }`, `[1 ]`, ` 1`, `1 `, `tru`, `truex`, `"\`,
	}, canonicalTexts...) {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if !isCanonical([]byte(text)) {
			return
		}
		for i := range len(text) {
			if text[i] >= 0x80 {
				return // the caller checks that a text is UTF-8
			}
		}
		slow, err := rewrite(nil, []byte(text))
		if err != nil || string(slow) != text {
			t.Errorf("%q counts as canonical, but it is %q, %v", text, slow, err)
		}
	})
}

func TestIsCanonicalKnowsUsualTexts(t *testing.T) {
	for _, text := range canonicalTexts {
		if !isCanonical([]byte(text)) {
			t.Errorf("%s is written anew", text)
		}
	}
}

func TestSkipPlainFindsEachByteAtEachPosition(t *testing.T) {
	for c := range 256 {
		for at := range 20 {
			text := []byte(" !#[]~ 0123456789abc")
			text[at] = byte(c)

			want := len(text)
			if c < ' ' || c >= 0x80 || c == '"' || c == '\\' {
				want = at
			}
			if got := skipPlain(text, 0); got != want {
				t.Fatalf("skipPlain(%q) = %d, want %d", text, got, want)
			}
		}
	}
}

func TestElementsAcceptsOnlyCanonicalArrays(t *testing.T) {
	accepted := map[string]string{`[]`: `[]`, `[1]`: `[1]`, `[{"a":[1,2]},"],",null]`: `[{"a":[1,2]} "]," null]`}
	for text, want := range accepted {
		if got, ok := Elements([]byte(text)); !ok || fmt.Sprintf("%s", got) != want {
			t.Errorf("Elements(%s) = %s, %v", text, got, ok)
		}
	}

	for _, text := range []string{``, `[`, `[1`, `[1,`, `[1,]`, `[,]`, `[1]]`, `[]]`, `[1 ]`, `[1.5]`, `{}`, `null`} {
		if got, ok := Elements([]byte(text)); ok {
			t.Errorf("Elements(%s) = %s", text, got)
		}
	}
}
