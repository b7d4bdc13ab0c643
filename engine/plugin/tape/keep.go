package tape

import (
	"encoding/json"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/util/canonical"
)

// ambiguousKeeps returns, by request, the replies about the resources whose keep is ambiguous on the recorded host. A host gives
// such a reply itself, but a tape of release 0.3.0 or earlier can only show that the account exists.
func (t *Tape) ambiguousKeeps(rs []drift.Resource) map[string][]byte {
	exists := map[drift.ThingKind]bool{}
	for _, e := range t.Exchanges {
		var request map[drift.ThingKind]string
		var reply map[drift.ThingKind]struct{ Exists bool }
		if e.Capability != "account" || json.Unmarshal(e.Request, &request) != nil || json.Unmarshal(e.Reply, &reply) != nil {
			continue
		}
		for kind, name := range request {
			exists[kind] = exists[kind] || name == declares.Keep && reply[kind].Exists
		}
	}
	replies := map[string][]byte{}
	for i := range rs {
		if err := declares.CheckKeep(&rs[i], func(kind drift.ThingKind) (bool, error) { return exists[kind], nil }); err != nil {
			for _, key := range []string{"id", "path"} {
				request, _ := canonical.Marshal(map[string]string{key: rs[i].Text(key)})
				replies[string(request)], _ = json.Marshal(map[string]any{"error": map[string]any{"code": fault.Invalid, "text": fault.Of(err).Text}})
			}
		}
	}
	return replies
}
