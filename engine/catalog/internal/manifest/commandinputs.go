package manifest

import (
	"strings"

	"gyrum.ai/engine/drift"
)

// runsAlways reports whether a resource is a command that every apply runs. No pattern of inputs matches it.
func runsAlways(r *drift.Resource) bool {
	return r.Traits().Reads("run_on") && string(r.Field("idempotent")) == "false"
}

// endless returns why a command, as an input of a resource, would keep that resource due forever, or "". all has the host's resources by id.
func endless(all map[string]*Declared, resource, input string) (why, hint string) {
	d := all[input]
	switch {
	case d == nil:
	case d.interpreted("idempotent") != nil && strings.EqualFold(d.Node.Get("idempotent").Text, "false"):
		return "runs at every apply, so the host would never be in sync", "give that command creates or run_on, or name a resource that it changes"
	case runsOn(all, input, resource, map[string]bool{}):
		return "leads back to this command, so each run would make it due again", "remove one entry of the cycle"
	}
	return "", ""
}

// runsOn reports whether run_on leads from one resource to another.
func runsOn(all map[string]*Declared, from, to string, seen map[string]bool) bool {
	d := all[from]
	if d == nil || seen[from] || d.interpreted("run_on") == nil {
		return false
	}
	seen[from] = true
	for _, n := range d.Node.List("run_on") {
		if n.Text == to || runsOn(all, n.Text, to, seen) {
			return true
		}
	}
	return false
}
