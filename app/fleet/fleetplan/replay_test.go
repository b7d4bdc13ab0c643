package fleetplan

import (
	"bytes"
	"context"
	"testing"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/plugin/tape"
	"gyrum.ai/internal/drift"
)

// tapedHub answers with one view and its tapes.
type tapedHub struct {
	fleet view.Fleet
	tapes view.Tapes
}

func (h *tapedHub) Get(_ context.Context, _ string, out any) error {
	switch out := out.(type) {
	case *view.Fleet:
		*out = h.fleet
	case *view.Tapes:
		*out = h.tapes
	}
	return nil
}

func TestAPlanDoesNotTrustStaleTapes(t *testing.T) {
	stale := errStaleTape.Error()
	written := []drift.SummaryLine{{ID: "file:/etc/motd", Verb: drift.Write, Severity: drift.SeverityDrift}}
	drifted := []view.Change{{Resource: drift.ResourceRef{ID: "file:/etc/motd"}, Severity: drift.SeverityDrift, Hosts: []string{"web-1"}}}
	for name, c := range map[string]struct {
		host    view.Host
		changes []view.Change
		taped   []drift.SummaryLine
		want    string
	}{
		"from before the apply":   {view.Host{Digest: "a", State: filter.InSync}, nil, written, stale},
		"from before the drift":   {view.Host{Digest: "a", State: filter.Drift}, drifted, nil, stale},
		"from an earlier catalog": {view.Host{Digest: "b", State: filter.InSync}, nil, nil, stale},
		"of a silent host":        {view.Host{Digest: "a", State: filter.Silent}, nil, nil, "silent"},
		"of a host without check": {view.Host{Digest: "a", State: filter.Error, Stale: "disk full"}, nil, nil, "disk full"},
	} {
		var raw bytes.Buffer
		recorded := tape.Tape{Header: tape.Header{Format: tape.Format, Host: "web-1", Catalog: drift.Catalog{Digest: "a"}, Found: drift.Summary{Items: c.taped}}}
		if err := recorded.Write(&raw); err != nil {
			t.Fatal(err)
		}
		c.host.Name = "web-1"
		h := &tapedHub{view.Fleet{Hosts: []view.Host{c.host}, Changes: c.changes}, view.Tapes{Tapes: []view.Tape{{Host: "web-1", Tape: raw.Bytes()}}}}
		r := &replayed{plans: map[string]*catalog.HostPlan{"web-1": {Digest: "next"}}}
		if v, err := r.fleet(t.Context(), h, "", func(string) {}); err != nil || v.Unknown["web-1"] != c.want {
			t.Errorf("a tape %s: %+v, %v", name, v, err)
		}
	}
}

func TestAReplayOrdersChangesAsTheHubDoes(t *testing.T) {
	r := &replayed{known: map[string]*view.Change{}}
	for _, id := range []string{"package:nginx-common", "package:nginx"} {
		r.add("web-1", view.Change{Resource: drift.ResourceRef{ID: id}, Digest: "sha256:1"})
	}
	if got := r.changes(); got[0].Resource.ID != "package:nginx" {
		t.Errorf("%s comes before %s", got[0].Resource.ID, got[1].Resource.ID)
	}
}
