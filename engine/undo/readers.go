package undo

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/services"
)

// readAgain lets a unit restart or reload with the restored files and package versions: of the inputs that the unit listed, it keeps those that the catalog restores.
// It reports whether there are any, or the unit may have one that needs no listing.
func readAgain(resources []map[string]any, t *thing, restored map[string]bool) bool {
	if t.Kind != drift.Unit {
		return false
	}
	fields, found := t.inputs(), false
	for _, r := range resources {
		if r["type"] != "systemd_unit" || r["name"] != t.Name || r["state"] != "started" {
			continue
		}
		if !t.tookRestarts() {
			r["restart_on"] = []string{}
		}
		inputs := map[string][]string{}
		for _, other := range resources {
			p, _ := other["path"].(string)
			if field := cmp.Or(fields[p], fields[t.spellings[p]]); restored[p] && field != "" {
				inputs[field] = append(inputs[field], fmt.Sprint(cmp.Or[any](other["id"], fmt.Sprintf("%s:%s", other["type"], p))))
			}
			id := fmt.Sprint(cmp.Or[any](other["id"], fmt.Sprintf("%s:%s", other["type"], other["name"])))
			isState := p == "" && other["type"] != "package"
			if isState && fields[id] != "" {
				inputs[fields[id]] = append(inputs[fields[id]], id)
			}
			if name, _ := other["name"].(string); other["type"] == "package" && other["version"] != nil && fields[name] != "" {
				inputs[fields[name]] = append(inputs[fields[name]], "package:"+name)
			}
		}
		found = t.resource().Text("state") == "started" && isKnownReader(t.Name, restored)
		for field, ids := range inputs {
			r[field], found = ids, true
		}
	}
	return found
}

// isKnownReader reports whether one of some paths can belong to the configuration of a unit.
func isKnownReader(unit string, paths map[string]bool) bool {
	for p := range paths {
		if slices.ContainsFunc(services.Readers(p), func(s services.Service) bool { return s.RunsIn(unit) }) {
			return true
		}
	}
	return false
}

// tookRestarts reports whether a unit's declaration let gyrum restart it for a file that it
// did not list.
func (t *thing) tookRestarts() bool {
	unit := t.resource()
	return unit.Text("state") == "started" && unit.Field("restart_on") == nil && unit.Field("reload_on") == nil
}

// inputs returns the ids, paths and package names that a unit listed, each with the field that has it. What only an earlier run listed counts too: a manifest that
// declares a file no more does not list it either.
func (t *thing) inputs() map[string]string {
	fields := map[string]string{}
	for ; t != nil; t = t.earlier {
		var declared map[string]json.RawMessage
		_ = json.Unmarshal(t.Declared, &declared) // a record of another form lists nothing
		for _, field := range []string{"restart_on", "reload_on"} {
			var ids []string
			_ = json.Unmarshal(declared[field], &ids) // a unit need not have the field
			for _, id := range ids {
				if p := pathOf(id); fields[p] == "" {
					fields[p] = field
				}
				fields[id] = cmp.Or(fields[id], field)
			}
		}
	}
	return fields
}

// pathOf returns the path in the id of a resource that has one.
func pathOf(id string) string {
	_, key, _ := strings.Cut(id, ":")
	key, _, _ = strings.Cut(key, "#") // one line of a file
	return path.Clean(key)
}
