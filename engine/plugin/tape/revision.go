package tape

import (
	"encoding/json"
	"fmt"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// change is one way in which the questions about an unchanged manifest differ from those of earlier versions of gyrum.
type change struct {
	capability string
	// fields were added to the capability's DependsOn.
	fields []string
	// members were added to its request.
	members []string
	// coveredMounts is set if patterns for files began to stand for mounts in the capability's lists of inputs.
	coveredMounts bool
	// reply is set if plugins began to ask the question. It is the reply with which they decide as they did without asking.
	reply string
	// query limits the change to the requests for one of the queries in a plugin.cue.
	query string
}

// changes lists all changes, oldest first. Only append to it: the revision of a tape is the number of changes that its recorder knew,
// and a Player makes up for the later ones.
var changes = []change{
	{capability: "line_state", fields: []string{"key"}},
	{capability: "entry_state", fields: []string{"dialect", "state"}},
	{capability: "tree_owners", fields: []string{"file_mode"}},
	{capability: "mount_state", fields: []string{"next_boot"}},
	{capability: "tree_owners", fields: []string{"executable_mode", "directory_mode"}},
	{capability: "unit", coveredMounts: true},
	{capability: "command_inputs", coveredMounts: true},
	{capability: "program_query", query: "replication", reply: `{"state":"answered","output":"0\n"}`},
	{capability: "program_query", query: "definitions", reply: `{"state":"answered"}`},
	{capability: "compose_state", fields: []string{"config_dirs"}},
}

// revising is the name of the exchange that holds the revision. It is not in the header, where released versions of gyrum refuse
// unknown fields.
const revising = "revision"

func currentRevision() Exchange {
	return Exchange{Capability: revising, Request: []byte(`{}`), Reply: fmt.Appendf(nil, `{"revision":%d}`, len(changes))}
}

// changesSince returns the changes that were made after the tape was recorded.
func (t *Tape) changesSince() []change {
	var reply struct {
		Revision uint `json:"revision"`
	}
	if i := slices.IndexFunc(t.Exchanges, func(e Exchange) bool { return e.Capability == revising }); i >= 0 {
		if json.Unmarshal(t.Exchanges[i].Reply, &reply) != nil {
			return nil // without a valid revision, only recorded replies count
		}
	}
	return changes[min(reply.Revision, uint(len(changes))):]
}

// findEarlier undoes the changes to a question, newest first, until the tape has a reply. It returns nil if there is none.
func (p *Player) findEarlier(q question) json.RawMessage {
	var without []string
	declared := p.records
	for _, c := range slices.Backward(p.changes) {
		isOtherQuery := c.query != "" && c.query != canonical.Members([]byte(q.request)).Text("query")
		if c.capability != q.capability || isOtherQuery {
			continue
		}
		if c.reply != "" {
			return json.RawMessage(c.reply)
		}
		without = append(without, c.fields...)
		q.request = withoutMembers(q.request, c.members)
		if c.coveredMounts {
			declared = p.uncovered
		}
		q.about = declared.about(q.capability, []byte(q.request), without...)
		if reply := p.find(q); reply != nil {
			return reply
		}
	}
	return nil
}

// withoutCoveredMounts returns the declarations of the resources that have covered mounts, without those inputs.
func withoutCoveredMounts(rs []drift.Resource) records {
	out := records{}
	for _, r := range rs {
		var fields map[string]json.RawMessage
		if len(r.CoveredMounts) == 0 || json.Unmarshal(r.View, &fields) != nil {
			continue
		}
		for _, name := range []string{"restart_on", "reload_on", "run_on"} {
			var ids []string
			if json.Unmarshal(fields[name], &ids) != nil {
				continue
			}
			ids = slices.DeleteFunc(ids, func(id string) bool { return slices.Contains(r.CoveredMounts, id) })
			fields[name], _ = json.Marshal(ids) // strings always encode
		}
		out[r.ID], _ = json.Marshal(fields) // they were decoded from JSON
	}
	return out
}

func withoutMembers(request string, names []string) string {
	var members map[string]json.RawMessage
	if json.Unmarshal([]byte(request), &members) != nil {
		return request
	}
	for _, name := range names {
		delete(members, name)
	}
	raw, err := canonical.Marshal(members)
	if err != nil {
		return request
	}
	return string(raw)
}
