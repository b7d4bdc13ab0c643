package member

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"

	"gyrum.ai/app/protocol/message"
)

// packWithinLimits compresses a report, and removes from it what is necessary for a hub to accept it. A hub that dropped the report would
// keep showing the host's earlier state.
func packWithinLimits(r *message.Report) ([]byte, error) {
	body, fits, err := pack(r)
	if err == nil && !fits { // the items stay whole, because an approver recomputes their digests
		r.Unshown = message.AllUnshown(r.Diffs, r.Unshown)
		r.Diffs, r.Applied = nil, nil
		body, fits, err = pack(r)
	}
	if err == nil && !fits { // a hub notices this, because the status still counts the resources
		r.Resources, r.States = nil, nil
		body, fits, err = pack(r)
	}
	if err == nil && !fits {
		r.Problem = cmp.Or(r.Problem, fmt.Sprintf("%d resources differ, too many for a report; run gyrum apply on the host, or publish the change in smaller steps", len(r.Items)))
		r.Items, r.Changes, r.Change, r.Unshown = nil, nil, "", nil
		if r.Status != nil {
			s := *r.Status
			s.Differences, s.Ignored, r.Status = s.Differences[:min(100, len(s.Differences))], nil, &s
		}
		body, _, err = pack(r)
	}
	return body, err
}

func pack(r *message.Report) (body []byte, fits bool, err error) {
	raw, err := json.Marshal(r)
	if err != nil {
		return nil, false, err
	}
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, err = w.Write(raw)
	err = errors.Join(err, w.Close())
	return out.Bytes(), out.Len() <= message.MaxReport && len(raw) < message.MaxUnpacked && bytes.Count(raw, []byte(",")) <= message.MaxValues, err
}
