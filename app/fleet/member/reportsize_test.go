package member

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
)

func TestAReportBeyondTheLimitsSaysSo(t *testing.T) {
	for count, problem := range map[int]string{1000: "", 50_000: "50000 resources differ"} {
		r := &message.Report{Items: make([]drift.Item, count), Status: &status.Status{Differences: make([]status.Difference, count)}}
		body, err := packWithinLimits(r)
		again, fits, _ := pack(r)
		if said, _, _ := strings.Cut(r.Problem, ","); err != nil || !fits || !bytes.Equal(body, again) || said != problem || (len(r.Items) == count) != (problem == "") {
			t.Errorf("%d items: fits %v with %d, problem %q, %v", count, fits, len(r.Items), r.Problem, err)
		}
	}
}

func TestAShortenedReportCanBeApproved(t *testing.T) {
	item := drift.Item{Severity: drift.SeverityDrift, Action: drift.Action{Verb: drift.Write}}
	item.Resource = drift.ResourceRef{Type: "file", ID: "file:/srv/page"}
	item.Declared = json.RawMessage(`{"mode":"0644"}`)
	item.Observed = json.RawMessage(`{"exists":false}`)
	r := &message.Report{Items: []drift.Item{item}}
	r.Declare("web", item.Resource.ID, drift.State{Word: "absent"})
	r.Diffs = map[string]string{item.Resource.ID: strings.Repeat("+", message.MaxUnpacked)}
	_, signed, err := plan.ChangeDigests(nil, r.Items)
	if err != nil {
		t.Fatal(err)
	}

	if _, err := packWithinLimits(r); err != nil || r.Diffs != nil || r.Problem != "" {
		t.Fatalf("the report has %d diffs and the problem %q: %v", len(r.Diffs), r.Problem, err)
	}
	if got := r.StateOf(item.Resource.ID); got.Word != "absent" {
		t.Errorf("the report has lost its resources, although they fit: %v", got)
	}
	if _, recomputed, err := plan.ChangeDigests(nil, r.Items); err != nil || recomputed != signed {
		t.Errorf("the items have the digest %q, want %q: %v", recomputed, signed, err)
	}
}
