package manifest

import (
	"strings"

	"gyrum.ai/internal/drift"
)

// runsAlways reports whether a resource is a command that every apply runs. No pattern of inputs matches it.
func runsAlways(r *drift.Resource) bool {
	return r.Traits().Reads("run_on") && string(r.Field("idempotent")) == "false"
}

// endless returns why a command or a unit, as an input of a resource, would keep that resource due forever, or "". all has the host's resources by id.
func endless(all map[string]*Declared, resource, input string) (why, hint string) {
	d := all[input]
	if d != nil && d.interpreted("idempotent") != nil && strings.EqualFold(d.Node.Get("idempotent").Text, "false") {
		return "runs at every apply, so the host would never be in sync", "give that command creates or run_on, or name a resource that it changes"
	}
	switch {
	case !leadsTo(all, resource, input, resource, map[string]bool{}):
		return "", ""
	case all[resource].interpreted("run_on") != nil:
		why = "leads back to this command, so each run would make it due again"
	default:
		why = "leads back to this unit, so each restart would make another one due"
	}
	return why, "remove one entry of the cycle"
}

// leadsTo reports whether an entry in the inputs of owner leads to a resource, directly or through the inputs of others.
func leadsTo(all map[string]*Declared, owner, entry, to string, seen map[string]bool) bool {
	for _, id := range followersNamed(all, owner, entry) {
		if id == to {
			return true
		}
		if seen[id] {
			continue
		}
		seen[id] = true
		for _, field := range inputFields {
			if all[id].interpreted(field) == nil {
				continue
			}
			for _, n := range all[id].Node.List(field) {
				if leadsTo(all, id, n.Text, to, seen) {
					return true
				}
			}
		}
	}
	return false
}

// followersNamed returns the resource that an entry names, or the other units that it matches if it is a pattern for units.
func followersNamed(all map[string]*Declared, owner, entry string) (ids []string) {
	if all[entry] != nil {
		return []string{entry}
	}
	typ, _, _ := strings.Cut(entry, ":")
	if !IsPattern(entry) || !drift.TraitsOf(typ).OwnsA(drift.Unit) {
		return nil
	}
	pattern := Pattern(entry)
	for id := range all {
		if id != owner && pattern.MatchString(id) {
			ids = append(ids, id)
		}
	}
	return ids
}
