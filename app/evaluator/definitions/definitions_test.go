package definitions

import (
	"encoding/json"
	"io/fs"
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/plugins"
)

// If the definition of a catalog's own type has no hints, users still get a message in words, and only one for each
// mistake.
func TestJudgedWithoutHints(t *testing.T) {
	files, err := gyrums()
	if err != nil {
		t.Fatal(err)
	}
	files["x_note.cue"] = []byte(`package gyrum

#types: {
	x_note: {
		type!: "x_note"
		id?:   "x_note:\(path)"
		path!: #Path
		size?: int & >=0
		loud:  *false | bool
		kind?: "a" | "b"
		tags?: [...=~"^[a-z]+$"]
		meta?: {[string]: string}
	}
}
`)
	r, err := read(files)
	if err != nil {
		t.Fatal(err)
	}
	raw, err := r.judged()
	if err != nil {
		t.Fatal(err)
	}
	_, table, ok := strings.Cut(string(raw), "#right: {")
	_, right, ok2 := strings.Cut(table, "\tx_note: {")
	if !ok || !ok2 {
		t.Fatalf("no table of what is right:\n%s", raw)
	}
	for _, field := range []string{"type", "id", "path", "size", "loud", "kind", "tags", "meta"} {
		if !regexp.MustCompile(`(?m)^\t\t` + field + `: +"[^"]`).MatchString(right) {
			t.Errorf("nothing is said of %s:\n%s", field, right)
		}
	}
	if !strings.Contains(string(raw), `x.id != "x_note:\(x.path)"`) {
		t.Error("an id that is not made of the path is not told")
	}
}

// The generator must stop at a form that it does not know, and must not leave it out.
func TestJudgedRefuses(t *testing.T) {
	for name, field := range map[string]string{
		"three kinds":            `kind?: =~"^a" | int & >=0 | bool | error("x")`,
		"a rule that is no rule": `for k in ["a"] {"\(k)": true}`,
	} {
		files, err := gyrums()
		if err != nil {
			t.Fatal(err)
		}
		files["x_note.cue"] = []byte("package gyrum\n\n#types: {\n\tx_note: {\n\t\ttype!: \"x_note\"\n\t\tid?: \"x_note:\\(path)\"\n\t\tpath!: #Path\n\t\t" + field + "\n\t}\n}\n")
		r, err := read(files)
		if err != nil {
			t.Fatal(err)
		}
		if raw, err := r.judged(); err == nil {
			t.Errorf("%s is taken:\n%s", name, raw)
		}
	}
}

// The generator reads a catalog's own type as it reads gyrum's types. An own type cannot change those.
func TestOwnTypes(t *testing.T) {
	const manifest = `plugin: {type: "x_note", version: 1}`
	const fields = `{type!: "x_note", id?: "x_note:\(path)" | error("x"), path!: #Path | error("y")}`
	for name, c := range map[string]struct{ definition, want string }{
		"a comment above":     {"package gyrum\n\n// A note.\n#types: x_note: " + fields, ""},
		"a comment within":    {"package gyrum\n\n#types: {\n\t// A note.\n\tx_note: " + fields + "\n}\n", ""},
		"rules":               {"package gyrum\n\n// A note.\n#types: x_note: {type!: \"x_note\", a?: string, #rules: a: {need: [\"a\"], when: type: \"x_note\", message: \"m\", hint: \"h\"}}", ""},
		"a rule of no field":  {"package gyrum\n\n#types: x_note: {type!: \"x_note\", #rules: a: {need: [\"a\"], message: \"m\", hint: \"h\"}}", "names a, which is not a field"},
		"a rule":              {"package gyrum\n\n#types: x_note: {type!: \"x_note\", if true {a!: string}}", "a rule across fields"},
		"another type":        {"package gyrum\n\n#types: x_memo: " + fields, "it lacks #types: x_note"},
		"another #Path":       {"package gyrum\n\n#Path: string\n#types: x_note: " + fields, "#Path is defined in another file"},
		"what is not defined": {"package gyrum\n\n#types: x_note: {path!: #Way}", "plugins/x_note/type.cue: #types.x_note: path: #Way is not defined"},
		"a missing colon":     {"package gyrum\n\n#types: x_note: {\n\tpath! #Path\n}", "plugins/x_note/type.cue:4: expected label or ':'"},
	} {
		out, err := Export(map[string]string{"plugins/x_note/plugin.cue": manifest, "plugins/x_note/type.cue": c.definition}, nil)
		if c.want != "" {
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s: %v, want %q", name, err, c.want)
			}
			continue
		}
		if err != nil || !strings.Contains(out["plugins/x_note/type.json"], `"doc": "A note."`) {
			t.Errorf("%s: %v\n%s", name, err, out["plugins/x_note/type.json"])
		}
		var row struct{ Rules []map[string]any }
		if err := json.Unmarshal([]byte(out["plugins/x_note/type.json"]), &row); err != nil || (len(row.Rules) == 1 && row.Rules[0]["if"] == "type") != (name == "rules") {
			t.Errorf("%s: %v, the rules are %v", name, err, row.Rules)
		}
	}
}

// Plain cue vet finds two resources for one file, whatever the field is called in which a type has the path.
func TestThePathOfAnOwnType(t *testing.T) {
	for field, want := range map[string]string{
		`conf: "/etc/a/\(name)"`: `path: "/etc/a/\(#x.name)"`, `path: "/etc/a/\(name)"`: `path: "/etc/a/\(#x.name)"`, `conf!: #Path | error("z")`: `path: "\(#x.conf)"`,
	} {
		name, _, _ := strings.Cut(strings.Replace(field, "!", "", 1), ":")
		out, err := Export(map[string]string{
			"plugins/x_note/plugin.cue": `plugin: {type: "x_note", version: 1, owns: {kind: "file", field: "` + name + `"}}`,
			"plugins/x_note/type.cue":   `package gyrum` + "\n\n" + `#types: x_note: {type!: "x_note", id?: "x_note:\(name)" | error("x"), name!: string | error("y"), ` + field + "}\n",
		}, nil)
		if err != nil || !strings.Contains(out[vendored+"/"+judgedFile], want) {
			t.Errorf("%s: %v, want %s", field, err, want)
		}
	}
}

// Every text that an expression matches must contain one of the strings that are searched first.
func TestNeeds(t *testing.T) {
	for expr, texts := range map[string][]string{
		`\bgh[pousr]_[A-Za-z0-9]{36,}`:                      {"x ghp_" + strings.Repeat("a", 36), "ghr_" + strings.Repeat("0", 40)},
		`-----BEGIN ([A-Z0-9]+ )*PRIVATE KEY( BLOCK)?-----`: {"-----BEGIN PRIVATE KEY-----", "-----BEGIN RSA PRIVATE KEY-----", "-----BEGIN PGP PRIVATE KEY BLOCK-----"},
		`\b(AKIA|ASIA)[0-9A-Z]{16}\b`:                       {"AKIAIOSFODNN7EXAMPLE", "(ASIAIOSFODNN7EXAMPLE)"},
		`[a-z]+://[^@]*@`:                                   {"a://b@"},
	} {
		found := needs(expr)
		if found == nil {
			t.Errorf("%s: nothing is needed", expr)
		}
		for _, text := range texts {
			if !regexp.MustCompile(expr).MatchString(text) {
				t.Fatalf("%s does not match %q", expr, text)
			}
			if !contains(text, found) {
				t.Errorf("%s: %q has none of %q", expr, text, found)
			}
		}
	}
	for _, expr := range []string{`(?i)password`, `a?`, `[a-z]*`, `abc|d*`, `^ab$`, `(abc)?`} {
		if found := needs(expr); found != nil {
			t.Errorf("%s needs %q", expr, found)
		}
	}
}

func contains(text string, list []string) bool {
	for _, s := range list {
		if strings.Contains(text, s) {
			return true
		}
	}
	return false
}

// The scopes in the plugin.cue of gyrum's own types name fields that the types have.
func TestScopesNameFields(t *testing.T) {
	files, err := gyrums()
	if err != nil {
		t.Fatal(err)
	}
	r, err := read(files)
	if err != nil {
		t.Fatal(err)
	}
	table, err := r.table()
	if err != nil {
		t.Fatal(err)
	}
	for _, typ := range table.Types {
		source, err := fs.ReadFile(plugins.Manifests(), typ.Name+"/plugin.cue")
		if err != nil {
			t.Fatal(err)
		}
		raw, err := Plugin(typ.Name, source)
		if err != nil {
			t.Fatal(err)
		}
		var record map[string]any
		if err := json.Unmarshal(raw, &record); err != nil {
			t.Fatal(err)
		}
		for _, phase := range []string{"observe", "apply"} {
			if err := checkScopes(typ.Def, record[phase]); err != nil {
				t.Errorf("%s: %s: %v", typ.Name, phase, err)
			}
		}
	}
	if err := checkScopes(table.Types[0].Def, map[string]any{"file_stat": map[string]any{"scope": []any{"pth"}}}); err == nil {
		t.Error("a scope without its field is accepted")
	}
}
