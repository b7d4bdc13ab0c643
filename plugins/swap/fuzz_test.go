package swap

import (
	"testing"

	"gyrum.ai/plugins/guest"
)

// Whatever else the query prints, a path with other data gets no step that would change it.
func FuzzOtherDataStays(f *testing.F) {
	f.Add("kind file\nsize 1G\nactive 3\nentry /swapfile sw,pri=3,noauto\n", "absent")
	f.Add("kind device\nentry UUID=1 pri=\n", "present")
	f.Fuzz(func(t *testing.T, output, state string) {
		declared := guest.Record("path", "/swapfile", "size", "2G", "state", state).With("active", guest.Bool(true))
		d := Diff(guest.Input{Declared: declared, Facts: guest.Record("state", "foreign yes\n"+output)})
		if d == nil {
			return
		}
		for _, step := range d.Params.Get("steps").Items() {
			switch change := step.GetText("change"); change {
			case "create", "resize", "format", "delete", "protect":
				t.Errorf("the step %s changes other data", change)
			}
		}
	})
}
