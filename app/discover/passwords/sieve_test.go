package passwords

import (
	"reflect"
	"testing"

	"gyrum.ai/app/discover/sieve"
)

func TestAPatternMatchesWhatItsExpressionDoes(t *testing.T) {
	pieces := []string{"", "a", "b", "ab", "S", "s", "ſ", "\u212a", "k", "é", "É", "\xff", "\n", " "}
	for _, expression := range []string{`ab|as`, `(?i)sk`, `(?i)ſ\x{212a}`, `(?i)é`, `S(a|b)+`, `a(b|)s`, `a?b*s{0,2}`,
		`(ab){2}`, `[Ss]a`, `^a|\bk$`, `(?s)a.*(b|\s)`, `\x{fffd}a`, `a|[^\x00-\x{10ffff}]`} {
		p := sieve.Regexp(expression)()
		for i := range len(pieces) * len(pieces) * len(pieces) {
			n := len(pieces)
			text := pieces[i%n] + pieces[i/n%n] + pieces[i/n/n]
			got, want := p.FindAllStringSubmatchIndex(text, -1), p.Regexp.FindAllStringSubmatchIndex(text, -1)
			if !reflect.DeepEqual(got, want) || p.MatchString(text) != (want != nil) {
				t.Errorf("%s in %q: got %v, want %v", expression, text, got, want)
			}
		}
	}
}

func TestATextWithoutTheLiteralsDoesNotReachTheExpression(t *testing.T) {
	p := sieve.Whole(`/etc/(passwd|group)-?`, `.*\.(bak|orig)`)()
	p.Regexp = nil

	if p.MatchString("/etc/hosts") || p.FindAllStringSubmatchIndex("/srv/passwd", -1) != nil {
		t.Error("got a match")
	}
}
