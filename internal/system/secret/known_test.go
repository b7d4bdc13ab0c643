package secret_test

import (
	"strings"
	"testing"

	"gyrum.ai/internal/system/secret"
)

func knowing(values ...string) *secret.Known {
	k := &secret.Known{}
	for _, v := range values {
		k.Add(secret.NewValue([]byte(v)))
	}
	return k
}

func TestKnownSecretsAreHidden(t *testing.T) {
	const key = "-----BEGIN KEY-----\nfirstLineOfTheKey\n  secondLineOfTheKey\nab\n-----END KEY-----\n"
	k := knowing("hunter2\n", "hunter2-and-more", "abc", key, strings.Repeat("0123456789", 1000))
	for text, want := range map[string]string{
		"": "", "nothing here": "nothing here",
		"a hunter2 b":                            "a [secret] b",
		"hunter2hunter2":                         "[secret][secret]",
		"hunter2-and-more!":                      "[secret]!",
		"hunter2-and-less":                       "[secret]-and-less",
		"abc is too short":                       "abc is too short",
		"x secondLineOfTheKey x":                 "x [secret] x",
		"cut off: hunte":                         "cut off: [secret]",
		"cut off: hun":                           "cut off: hun",
		strings.Repeat("0123456789", 1000) + "!": "[secret][secret][secret]!",
	} {
		if got := k.Hide(text); got != want {
			t.Errorf("%.40q: %.60q, want %q", text, got, want)
		}
		// In parts of any size the result is the same.
		for _, size := range []int{1, 3, 7, 4096} {
			var out strings.Builder
			w := k.Writer(&out)
			for rest := text; rest != ""; rest = rest[min(size, len(rest)):] {
				if n, err := w.Write([]byte(rest[:min(size, len(rest))])); n != min(size, len(rest)) || err != nil {
					t.Fatal(n, err)
				}
			}
			if err := w.Close(); out.String() != want || err != nil {
				t.Errorf("%.40q in parts of %d: %.60q, %v", text, size, out.String(), err)
			}
		}
	}
	for _, c := range [][3]string{
		{"a hunt", "er2 b", "a [secret][secret] b"}, {"a hu", "nter2 b", "a hu[secret] b"}, {"a hunte", "nter2 b", "a [secret][secret] b"}, {"a", "-more b", "a[secret] b"}, {"a", "b", "ab"}, {"a", "", "a"},
	} {
		if got := k.HideParts(c[0], c[1]); got != c[2] {
			t.Errorf("%q and %q: %q, want %q", c[0], c[1], got, c[2])
		}
	}
	var none *secret.Known
	if none.Add(secret.NewValue([]byte("hunter2"))); none.Hide("hunter2") != "hunter2" {
		t.Error("without secrets the text changes")
	}
}
