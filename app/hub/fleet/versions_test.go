package fleet

import (
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/protocol/release"
	"gyrum.ai/internal/util/compat"
)

func TestTheHubNamesTheVersionThatAHostNeeds(t *testing.T) {
	const refused = "this version of gyrum cannot use the release: unknown field"
	for name, c := range map[string]struct {
		found Found
		want  string
	}{
		"too old for the catalog": {Found{Gyrum: "0.9.0", Problem: refused},
			"the catalog needs gyrum 0.10.0, and this host has 0.9.0; upgrade gyrum there"},
		"without a version number": {Found{Gyrum: "0+1408.g3c647696", Problem: refused},
			"the catalog needs gyrum 0.10.0, and this host has 0+1408.g3c647696; upgrade gyrum there"},
		"lacks a feature": {Found{Gyrum: "0.10.0", Problem: refused},
			"its gyrum 0.10.0 is older than the hub's " + compat.Current + ": " + refused},
		"has not refused":       {Found{Gyrum: "0.9.0"}, ""},
		"has the hub's version": {Found{Gyrum: compat.Current + "~1480.g1a2b3c4", Problem: refused}, ""},
		"has the catalog":       {Found{Gyrum: "0.10.0", Problem: "too many differences", Digest: "new"}, ""},
		"has failed in a check": {Found{Gyrum: "0.10.0", Problem: "no space", Failed: time.Now()}, ""},
	} {
		h := &Host{Release: &release.Text{}, Digest: "new", needs: "0.10.0", Found: &c.found}
		if got := h.versionNote(); got != c.want {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

// A host that refuses its first release sends heartbeats, but no report.
func TestTheVersionOfAHostWithoutACatalogIsUnknown(t *testing.T) {
	replaced := &Found{Gyrum: "0+1408.g3c647696"}
	for _, found := range []*Found{nil, replaced} {
		h := &Host{Name: "web-1", Release: &release.Text{}, needs: "0.4.0", Found: found, cannotCheck: "no catalog"}
		if got := h.versionNote(); !strings.Contains(got, "needs gyrum 0.4.0 or later: no catalog") {
			t.Errorf("got %q", got)
		}
		if versions := (&Fleet{order: []*Host{h}}).Versions(); len(versions) > 0 {
			t.Errorf("the publisher is told %v", versions)
		}
	}
}
