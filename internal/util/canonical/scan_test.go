package canonical

import "testing"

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
