package web

import (
	"testing"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/drift"
)

func TestAFailureShowsEachLineOnce(t *testing.T) {
	const why = "app.service did not start // port 80 is in use // run it again"
	if got := headline(why); got != "app.service did not start" {
		t.Errorf("the headline is %q", got)
	}
	for log, want := range map[string]string{
		"":                             "port 80 is in use\nrun it again",
		"starting\nport 80  is in use": "run it again\nstarting\nport 80  is in use",
	} {
		if got := details(why, log); got != want {
			t.Errorf("with the log %q, the details are %q, want %q", log, got, want)
		}
	}
	wantOnPage(t, "host", &hostPage{Host: view.Host{Note: why}}, map[string]bool{
		lineMark:                          false,
		"did not start</p>":               true,
		"port 80 is in use\nrun it again": true,
	})
}

func TestUncountedUpdatesAreNotNone(t *testing.T) {
	updates := &drift.Updates{Pending: new(0), Security: new(0)}
	wantOnPage(t, "host", &hostPage{Host: view.Host{Updates: updates}}, map[string]bool{`"updates">none<`: true})
	updates.Notes = []string{"164 packages are in no repository"}
	wantOnPage(t, "host", &hostPage{Host: view.Host{Updates: updates}}, map[string]bool{"some are unknown": true})
}
