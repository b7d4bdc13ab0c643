package image

import (
	"fmt"
	"testing"

	"gyrum.ai/internal/drift"
)

func TestWhatAMountWouldHideIsDeferred(t *testing.T) {
	var all []drift.Resource
	for _, r := range [][2]string{{"file", "/data/f"}, {"directory", "/data"}, {"mount", "/data"}, {"file", "/database"}} {
		declared := fmt.Appendf(nil, `{"path":%q,"state":"present","type":%q}`, r[1], r[0])
		all = append(all, drift.Resource{Type: r[0], ID: r[0] + ":" + r[1], Declared: declared, View: declared})
	}
	_, deferred, err := Split(all, func(typ string) bool { return typ == "mount" })
	var ids []string
	for _, d := range deferred {
		ids = append(ids, d.Resource)
	}
	if got := fmt.Sprint(ids); err != nil || got != "[file:/data/f directory:/data mount:/data]" {
		t.Errorf("deferred: %s, %v", got, err)
	}
}
