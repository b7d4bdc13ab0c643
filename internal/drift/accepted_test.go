package drift

import "testing"

func TestOnlyAnIDWithItsCodeAcceptsAProblem(t *testing.T) {
	for id, accepts := range map[string]bool{
		"problem:skipped-file:file:/etc/cron.d/a.b": true,
		"problem:skipped-file:file:/etc/cron.d/*":   true,
		"problem:skipped-file:*":                    true,
		"problem:skipped-file:file:/etc/cron.d/a":   false,
		"problem:skipped-file:file:/etc/cron.d/a..": false,
		"problem:overridden:file:/etc/cron.d/a.b":   false,
		"problem:*":                      false,
		"problem:*:file:/etc/cron.d/a.b": false,
		"*":                              false,
		"file:/etc/cron.d/a.b":           false,
		"problem:skipped-file:file:/etc/cron.d/\xff": false,
	} {
		reason := Accepted{id: "why"}.Reason("skipped-file", "file:/etc/cron.d/a.b")
		if (reason == "why") != accepts {
			t.Errorf("%s gives the reason %q", id, reason)
		}
	}
}
