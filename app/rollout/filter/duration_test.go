package filter

import (
	"testing"
	"time"
)

func TestDurationsWithDays(t *testing.T) {
	const refused = -1
	for text, want := range map[string]time.Duration{
		"1d": 24 * time.Hour, "1d12h": 36 * time.Hour, "0.5d": 12 * time.Hour, "90s": 90 * time.Second, "0": 0,
		"d": refused, "5": refused, "1day": refused, "1h1d": refused, "-1d": refused, "1d-1h": refused, "1d1d": refused, "200000d": refused,
	} {
		if got, err := ParseDuration(text); (err != nil) != (want == refused) || err == nil && got != want {
			t.Errorf("%s is %s: %v", text, got, err)
		}
	}
}

func FuzzParseDuration(f *testing.F) {
	f.Add("1d12h")
	f.Add("-90s")
	f.Add("106751d23h")
	f.Fuzz(func(t *testing.T, text string) {
		got, err := ParseDuration(text)
		if want, plain := time.ParseDuration(text); plain == nil && (err != nil || got != want) || plain != nil && got < 0 {
			t.Errorf("%q is %s: %v", text, got, err)
		}
	})
}
