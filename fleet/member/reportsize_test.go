package member

import (
	"bytes"
	"strings"
	"testing"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/status"
	"gyrum.ai/fleet/message"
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
