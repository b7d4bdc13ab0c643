package outcome

import "testing"

// The texts are those in the journals of release 0.8.0.
func TestTheErrorsOfOldJournalsAreUnderstood(t *testing.T) {
	for text, want := range map[string][3]bool{
		"not changed: nginx would not start: unknown directive":    {true, true, false},
		"not changed, for the same reason as file:/etc/a":          {true, false, false},
		"not changed, because gyrum cannot keep the old content":   {true, false, false},
		"held back: systemd_unit:app.service failed":               {false, false, true},
		"held back: file:/etc/systemd_unit:app.service failed":     {false, false, false},
		"app.service did not stay up: its files were not changed:": {false, false, false},
	} {
		got := [3]bool{IsNotChanged(text), IsRefused(text), IsHeldBackBy(text, "systemd_unit")}
		if got != want {
			t.Errorf("%q: got %v, want %v", text, got, want)
		}
	}
	if Needless != "not necessary any more: it is as declared" {
		t.Errorf("old journals do not have %q", Needless)
	}
}
