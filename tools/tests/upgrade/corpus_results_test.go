package upgrade

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
)

// results is what a release makes of a catalog. A key is "validate", "lint", or a host with a subject, and may name a part of that.
type results map[string]string

const notChecked = "not checked"

func parseResults(t *testing.T, file string) results {
	r := results{}
	for line := range strings.Lines(read(t, file)) {
		key, value, ok := strings.Cut(strings.TrimSuffix(line, "\n"), " = ")
		if !ok {
			t.Fatalf("%s: %q is not KEY = VALUE", file, line)
		}
		r[key] = value
	}
	return r
}

func (r results) line(key string) string { return key + " = " + cmp.Or(r[key], "(none)") }

// differences returns the keys for which today's results are not the recorded ones.
func (r results) differences(now results) (keys []string) {
	all := maps.Clone(r)
	maps.Copy(all, now)
	for _, key := range slices.Sorted(maps.Keys(all)) {
		host, rest, _ := strings.Cut(key, " ")
		subject, _, _ := strings.Cut(rest, " ")
		switch {
		case r[key] == now[key]:
		case subject != "check" && (r[host+" check"] == notChecked) != (now[host+" check"] == notChecked): // that is the one difference
		case subject == "manifest" && r[host+" manifest"] == "": // 0.1.0 cannot render
		case subject == "declared" && (r[key] == "" || now[key] == "" || hasMembers(now[key], r[key])): // the plan shows items that come and go
		default:
			keys = append(keys, key)
		}
	}
	return keys
}

// hasMembers reports whether a JSON object has all members of another one. A release may add fields.
func hasMembers(object, members string) bool {
	var has, wants map[string]json.RawMessage
	if json.Unmarshal([]byte(object), &has) != nil || json.Unmarshal([]byte(members), &wants) != nil {
		return false
	}
	maps.DeleteFunc(wants, func(name string, value json.RawMessage) bool { return string(has[name]) == string(value) })
	return len(wants) == 0
}

// addManifests adds the output of gyrum render.
func (r results) addManifests(t *testing.T, host, stdout string) {
	var roles []string
	for _, m := range decode[[]map[string]json.RawMessage](t, stdout) {
		role := decode[string](t, string(m["role"]))
		for i, res := range decode[[]json.RawMessage](t, string(m["resources"])) {
			r[fmt.Sprintf("%s manifest %s[%d]", host, role, i)] = sortedJSON(t, res)
		}
		delete(m, "resources")
		r[host+" manifest "+role], roles = sortedJSON(t, m), append(roles, role)
	}
	r[host+" manifest"] = sortedJSON(t, roles)
}

// addPlan adds the output of gyrum check, without the texts for people.
func (r results) addPlan(t *testing.T, host, stdout string, code int) {
	if stdout == "" {
		r[host+" check"] = notChecked
		return
	}
	r[host+" check"] = fmt.Sprint("exit ", code)
	order := []string{}
	for _, it := range decode[drift.Report](t, stdout).Items {
		action := fmt.Sprintf("%s %s %s %s", it.Severity, it.Reason.Code, it.Action.Verb, sortedJSON(t, it.Action.Params))
		if it.Blocked != "" {
			action += " blocked"
		}
		declared := decode[map[string]json.RawMessage](t, string(it.Declared))
		delete(declared, "content") // the manifest has it, and the action its digest
		r[host+" plan "+it.Resource.ID], r[host+" declared "+it.Resource.ID] = action, sortedJSON(t, declared)
		order = append(order, it.Resource.ID)
	}
	r[host+" plan"] = sortedJSON(t, order)
}

// sortedJSON returns a value as one line, with the members of all objects sorted.
func sortedJSON(t *testing.T, v any) string {
	raw, err := json.Marshal(v)
	var out strings.Builder
	in, sorted := json.NewDecoder(strings.NewReader(string(raw))), json.NewEncoder(&out)
	in.UseNumber()
	sorted.SetEscapeHTML(false)
	var plain any
	err = cmp.Or(err, in.Decode(&plain))
	if err = cmp.Or(err, sorted.Encode(plain)); err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(out.String())
}
