package systemdunit

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/plugins/corpus"
	"gyrum.ai/plugins/guest"
)

func TestCases(t *testing.T) {
	corpus.Test(t, corpus.Logic{Observe: Observe, Diff: Diff, Apply: Apply})
}

// The engine refuses a reason of more than 16 KiB, and the unit would then not be reloaded.
func TestAReasonCountsWhatItCannotName(t *testing.T) {
	var inputs []guest.Value
	for n := range 1000 {
		inputs = append(inputs, guest.String(fmt.Sprintf("file:/etc/nginx/sites/%04d.conf", n)))
	}
	declared := guest.Record("name", "a.service", "state", "started").With("reload_on", guest.List(inputs...))
	facts := guest.Record("load_state", "loaded", "active_state", "active", "freshness", "outdated").
		With("stale_inputs", guest.List(inputs...)).
		With("can_start", guest.Bool(true)).With("can_reload", guest.Bool(true))

	reason := Diff(guest.Input{Declared: declared, Facts: facts}).Reason.Text
	if len(reason) > 16<<10 || !strings.HasSuffix(reason, "file:/etc/nginx/sites/0247.conf and 752 more") {
		t.Errorf("the reason has %d bytes, and ends with %s", len(reason), reason[max(0, len(reason)-60):])
	}
}
