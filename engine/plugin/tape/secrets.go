package tape

import (
	"encoding/json"
	"maps"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// ciphertexts is the name of the exchange that identifies the encrypted secrets of the recorded catalog. A declaration has only
// the reference, which stays the same when the value changes.
const ciphertexts = "ciphertexts"

// ciphertextsOf returns that exchange, or nothing if the resources use no encrypted secret.
func ciphertextsOf(rs []drift.Resource) []Exchange {
	digests := map[string]string{}
	for _, r := range rs {
		maps.Copy(digests, r.Ciphertexts)
	}
	if len(digests) == 0 {
		return nil
	}
	reply, _ := canonical.Marshal(digests) // a map of strings always encodes
	return []Exchange{{Capability: ciphertexts, Request: []byte(`{}`), Reply: reply}}
}

// rotated maps the id of each resource with a secret that has changed since the recording to that secret's reference.
func (t *Tape) rotated(rs []drift.Resource) map[string]string {
	i := slices.IndexFunc(t.Exchanges, func(e Exchange) bool { return e.Capability == ciphertexts })
	if i < 0 {
		return nil
	}
	var recorded map[string]string
	_ = json.Unmarshal(t.Exchanges[i].Reply, &recorded) // after an error, every secret counts as changed
	refs := map[string]string{}
	for _, r := range rs {
		for ref, digest := range r.Ciphertexts {
			if recorded[ref] != digest {
				refs[r.ID] = max(refs[r.ID], ref) // independent of map order
			}
		}
	}
	return refs
}

// rotatedFor returns the changed secret that makes the recorded reply to a question stale, or "".
func (p *Player) rotatedFor(q question) string {
	var request struct {
		ID string `json:"id"`
	}
	if len(p.rotated) == 0 || q.about == "" || json.Unmarshal([]byte(q.request), &request) != nil {
		return ""
	}
	return p.rotated[request.ID]
}
