package corpus_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
)

type object = map[string]any

// shape is a declaration of a value, with settings of which some are right and some wrong.
type shape struct {
	// value is the default, and constraints has those of the value by the rest of their paths.
	value       any
	constraints object
	settings    []any
}

func single(value any, constraint object, settings ...any) shape {
	s := shape{value: value, constraints: object{}, settings: append(settings, nil, object{"x": 1})}
	if constraint != nil {
		s.constraints[""] = constraint
	}
	return s
}

func singles() []shape {
	return []shape{
		single(80, nil, 1, "443", "a", 1.5, true, []any{1}),
		single("a", nil, "b", 1, true, "", []any{}),
		single(false, nil, true, "yes", 0, 2, "maybe"),
		single(0.5, object{"min": 0.5, "max": 2}, 0.25, 2, 2.5, "1.5", "a"),
		single(nil, nil, 1, "a", []any{}),
		single(14, object{"min": 1, "except": []any{13}, "message": "Keep one."}, 0, -1, 1, "7", "13", 13),
		single(nil, object{"kind": "port"}, 0, 22, "22", 65536, "ssh"),
		single(nil, object{"kind": "host", "optional": true}, "a.example", "::1", "a b", "", 12),
		single("", object{"kind": "url", "optional": true}, "http://a/", "a", ""),
		single("info", object{"choices": []any{"info", "no", 12}}, "no", "warn", 12, "12"),
		single(nil, object{"pattern": "[a-z]+|1", "max_length": 3}, "abc", "abcd", "a1", 1, "a\n"),
		single(".*", object{"kind": "regexp"}, "a+", "*-dev"),
		single(nil, object{"kind": "secret", "optional": true}, object{"secret_ref": "file:/s"}, object{}, 1),
		single([]any{"a"}, nil, []any{}, []any{1, object{}}, "a", "a, b", ""),
		single([]any{}, object{"restricts": true}, []any{}, []any{"a"}, nil),
		single(object{}, object{"max_length": 1}, object{"a": nil}, object{"a": 1, "b": 2}, 1),
	}
}

// randomShape returns a single value, or lists and mappings around one.
func randomShape(r *rand.Rand, depth int) shape {
	all := singles()
	if depth == 0 || r.IntN(4) == 0 {
		return all[r.IntN(len(all))]
	}
	inner := randomShape(r, depth-1)
	s := shape{constraints: object{}}
	var step string
	var wrap func(any) any
	switch r.IntN(4) {
	case 0:
		s.value, step = object{"f": inner.value, "g": 1}, ".f"
		wrap = func(v any) any { return object{"f": v} }
		s.settings = []any{object{"h": 1}, object{}}
	case 1:
		s.value, step = object{"*": inner.value}, ".*"
		s.constraints[""] = object{"keys": object{"kind": "dns_name"}, "min_length": r.IntN(2)}
		wrap = func(v any) any { return object{"a.example": v} }
		s.settings = []any{object{"a_b": inner.settings[0]}, object{}}
	case 2:
		s.value, step = object{"*": object{"f": inner.value}, "main": object{"g": 1}}, ".*.f"
		wrap = func(v any) any { return object{"main": object{"f": v, "g": 2}, "b": object{"f": v}} }
		s.settings = []any{object{"b": object{"g": 1}}}
	default:
		s.value, step = []any{}, ".*.f"
		s.constraints[""] = object{"fields": object{"f": inner.value}}
		wrap = func(v any) any { return []any{object{"f": v}} }
		s.settings = []any{[]any{object{}}, []any{object{"h": 1}}, []any{1}}
	}
	for path, constraint := range inner.constraints {
		s.constraints[step+path] = constraint
	}
	for _, setting := range inner.settings {
		s.settings = append(s.settings, wrap(setting))
	}
	return s
}

// TestBothJudgeValuesAlike gives each host a role of its own, so that one run of each program judges many cases.
func TestBothJudgeValuesAlike(t *testing.T) {
	r, cases := seed.Rand(t), 60
	if seed.Full() {
		cases = 600
	}
	dir := t.TempDir()
	put := func(name string, content any) string {
		raw, _ := json.Marshal(content) // it has only plain values
		write(t, filepath.Join(dir, name), raw)
		return string(raw)
	}
	var groups []any
	described := map[string]string{}
	for i := range cases {
		name, s := fmt.Sprint("r", i), randomShape(r, 2)
		pick := func() object { return object{name: object{"v": s.settings[r.IntN(len(s.settings))]}} }
		constraints := object{}
		for path, constraint := range s.constraints {
			constraints["v"+path] = constraint
		}
		described[name] = put("host-roles/"+name+".yaml", object{"role": name, "version": 1, "values": object{"v": s.value}, "constraints": constraints, "resources": []any{}})
		host := object{"name": name, "roles": []string{name}, "labels": object{"group": name}}
		if r.IntN(5) > 0 {
			host["values"] = pick()
		}
		if r.IntN(3) == 0 {
			group := object{"where": object{"group": name}, "values": pick()}
			groups = append(groups, group)
			described[name] += fmt.Sprint("\n", group)
		}
		described[name] += "\n" + put("hosts/"+name+".yaml", host)
	}
	put("catalog.yaml", object{"groups": append([]any{}, groups...)})
	vendor(t, dir)

	ours, theirs := byRole(t, gyrum(t, dir)), byRole(t, vet(t, dir, "-c", "."))
	for _, name := range slices.Sorted(maps.Keys(described)) {
		if (ours[name] == "") != (theirs[name] == "") {
			t.Errorf("%s\ngyrum: %s\ncue: %s", described[name], ours[name], theirs[name])
		}
	}
	if len(ours) == 0 || len(ours) == cases {
		t.Errorf("%d of %d cases are wrong, so they compare nothing", len(ours), cases)
	}
}

// byRole returns messages by the role whose values they are about.
func byRole(t *testing.T, lines []string) map[string]string {
	role := regexp.MustCompile(`values\.(r[0-9]+)`)
	found := map[string]string{}
	for _, line := range lines {
		m := role.FindStringSubmatch(line)
		if m == nil {
			t.Errorf("a message is not about values: %s", line)
			continue
		}
		found[m[1]] = strings.TrimSpace(found[m[1]] + "\n" + line)
	}
	return found
}
