package fleet

import (
	"testing"
	"time"
)

func TestAlternatingHeartbeatsShowATwin(t *testing.T) {
	for name, c := range map[string]struct{ checks, want string }{
		"one machine":             {"aabbbcd", "......."},
		"an agent that restarts":  {"abacadae", "........"},
		"a late heartbeat":        {"aabacc", "......"},
		"a copy":                  {"aababbab", "....!!!!"},
		"the copy checks again":   {"ababcbcb", "...!!!!!"},
		"the copy is stopped":     {"ababbbbbbbb", "...!!!!!!.."},
		"a host before its check": {"00a0bb", "......"},
	} {
		var w twins
		start, got := time.Now(), ""
		for i, check := range c.checks {
			checked := map[bool]time.Time{true: start.Add(time.Duration(check))}[check != '0']
			got += map[bool]string{true: "!", false: "."}[w.heard(checked, start.Add(time.Duration(i)*time.Second), 6*time.Second)]
		}
		if got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
