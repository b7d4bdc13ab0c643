package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"gopkg.in/yaml.v3"

	"gyrum.ai/app/evaluator/definitions"
	"gyrum.ai/cue"
	"gyrum.ai/tools/internal/generated"
)

const root = "../.."

func TestGeneratedFilesAreUpToDate(t *testing.T) {
	stale, err := generated.Update(root, true, definitions.Generate)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range stale {
		t.Errorf("%s is out of date; run go run ./tools/schemagen", name)
	}
}

func TestEmbeddedSchemasAreThePublishedOnes(t *testing.T) {
	published := os.DirFS(filepath.Join(root, "schemas"))
	names, err := fs.Glob(cue.Schemas(), "*")
	if err != nil || !slices.Contains(names, "role-manifest.v1.json") {
		t.Fatalf("the embedded schemas are %v: %v", names, err)
	}
	for _, name := range names {
		want, wantErr := fs.ReadFile(published, name)
		got, gotErr := fs.ReadFile(cue.Schemas(), name)
		err := errors.Join(wantErr, gotErr)
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("the embedded %s is not the published one: %v", name, err)
		}
	}
}

// compile returns a schema of the repository, with the schemas that it refers to.
func compile(t *testing.T, name string) *jsonschema.Schema {
	t.Helper()
	c := jsonschema.NewCompiler()
	files, err := filepath.Glob(filepath.Join(root, "schemas/*.json"))
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		raw, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		doc, err := jsonschema.UnmarshalJSON(strings.NewReader(string(raw)))
		if err != nil {
			t.Fatal(err)
		}
		if err := c.AddResource("https://gyrum.ai/schemas/"+filepath.Base(f), doc); err != nil {
			t.Fatal(err)
		}
	}
	s, err := c.Compile("https://gyrum.ai/schemas/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// decode reads YAML as an editor does.
func decode(t *testing.T, file string) (any, error) {
	t.Helper()
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var v any
	if err := yaml.Unmarshal(raw, &v); err != nil {
		return nil, err
	}
	asJSON, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	return jsonschema.UnmarshalJSON(strings.NewReader(string(asJSON)))
}

// Editors must accept every good manifest and report the mistakes that they can see within one file. The others are left to cue vet and
// gyrum validate: names that mean a secret, ids, expressions, links, fields that exclude each other, and values that YAML converts before
// the schema is applied.
func TestRoleSchema(t *testing.T) {
	s := compile(t, "role-manifest.v1.json")
	good, err := filepath.Glob(filepath.Join(root, "cue/testdata/good/*.yaml"))
	if err != nil || len(good) == 0 {
		t.Fatal("no good manifests", err)
	}
	for _, f := range good {
		v, err := decode(t, f)
		if err == nil {
			err = s.Validate(v)
		}
		if err != nil && filepath.Base(f) != "file.yaml" { // yaml.v3 decodes the date in it as a time
			t.Errorf("%s: %v", filepath.Base(f), err)
		}
	}
	bad, err := filepath.Glob(filepath.Join(root, "cue/testdata/bad/*.yaml"))
	if err != nil || len(bad) == 0 {
		t.Fatal("no bad manifests", err)
	}
	unseen := regexp.MustCompile(`^(R\d+-|syntax-|.*-id[-.]|.*-no-expression|unit-template-started|unit-masked-and-started|directory-of-the-system|directory-tmp|user-create-home-nonexistent|unit-enabled-yes|command-timeout-zero|env-name-)`)
	for _, f := range bad {
		name := filepath.Base(f)
		v, err := decode(t, f)
		if err == nil && s.Validate(v) == nil && !unseen.MatchString(name) {
			t.Errorf("%s is accepted", name)
		}
	}
}

func TestHostSchema(t *testing.T) {
	s := compile(t, "host.v1.json")
	for in, ok := range map[string]bool{
		`{"name": "t", "roles": ["a"]}`: true, `{"name": "t", "roles": [], "x-any": {"b": 1}, "labels": {"a": "b"}}`: true,
		`{"name": "t"}`: false, `{"name": "T", "roles": []}`: false, `{"name": "t", "roles": "a"}`: false, `{"name": "t", "roles": [], "rolls": []}`: false,
	} {
		v, err := jsonschema.UnmarshalJSON(strings.NewReader(in))
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Validate(v); (err == nil) != ok {
			t.Errorf("%s: %v", in, err)
		}
	}
}

func TestCatalogSchema(t *testing.T) {
	s := compile(t, "catalog.v1.json")
	for in, ok := range map[string]bool{
		`{"roles": ["web"], "defaults": []}`: true, `{"groups": [{"where": {"site": "fra"}, "values": {"web": {"port": 1}}}]}`: true,
		`{"groups": [{"where": {"site": "fra"}}]}`: false, `{"groups": [{"where": {"site": 1}, "values": {}}]}`: false, `{"group": []}`: false,
	} {
		v, err := jsonschema.UnmarshalJSON(strings.NewReader(in))
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Validate(v); (err == nil) != ok {
			t.Errorf("%s: %v", in, err)
		}
	}
}

// The schema of drift items must have exactly these properties, required properties and enumerations. Further
// properties are allowed.
func TestDriftItemSchema(t *testing.T) {
	raw, err := os.ReadFile(filepath.Join(root, "schemas/drift-item.v1.json"))
	if err != nil {
		t.Fatal(err)
	}
	var s struct {
		Schema     string                     `json:"$schema"`
		ID         string                     `json:"$id"`
		Required   []string                   `json:"required"`
		Properties map[string]json.RawMessage `json:"properties"`
		Additional *bool                      `json:"additionalProperties"`
	}
	if err := json.Unmarshal(raw, &s); err != nil {
		t.Fatal(err)
	}
	if s.Schema != "http://json-schema.org/draft-07/schema#" || s.ID != "https://gyrum.ai/schemas/drift-item.v1.json" || s.Additional != nil {
		t.Errorf("%+v", s)
	}
	if got := strings.Join(s.Required, " "); got != "host role resource declared observed action_to_apply severity" {
		t.Errorf("required: %s", got)
	}
	if len(s.Properties) != 9 {
		t.Errorf("%d properties, want 9", len(s.Properties))
	}
}

func TestDriftReportSchema(t *testing.T) {
	s := compile(t, "drift-report.v1.json")
	report := func(change func(r, item map[string]any)) error {
		item := map[string]any{
			"host": "t", "role": "r", "resource": map[string]any{"type": "file", "id": "file:/a"}, "declared": map[string]any{}, "observed": nil,
			"action_to_apply": map[string]any{"verb": "write", "params": map[string]any{}}, "severity": "drift", "idempotent": true,
			"discovered_at": "2026-01-01T00:00:00Z", "reason": map[string]any{"code": "missing", "text": "x"}, "result": map[string]any{"status": "applied", "duration_ms": 1},
		}
		r := map[string]any{
			"schema": "https://gyrum.ai/schemas/drift-report.v1.json", "run_id": "01KDVVVVVVVVVVVVVVVVVVVVVV", "host": "t",
			"started_at": "2026-01-01T00:00:00Z", "finished_at": "2026-01-01T00:00:00Z", "dry_run": true,
			"catalog": map[string]any{"digest": "sha256:" + strings.Repeat("0", 64)}, "plugins": []any{}, "items": []any{item},
			"stats": map[string]any{"by_severity": map[string]any{"drift": 1}, "by_verb": map[string]any{}, "by_resource_type": map[string]any{}, "resources_checked": 1, "in_sync": 0},
		}
		change(r, item)
		raw, err := json.Marshal(r)
		if err != nil {
			t.Fatal(err)
		}
		v, err := jsonschema.UnmarshalJSON(strings.NewReader(string(raw)))
		if err != nil {
			t.Fatal(err)
		}
		return s.Validate(v)
	}
	if err := report(func(_, _ map[string]any) {}); err != nil {
		t.Error(err)
	}
	for name, change := range map[string]func(r, item map[string]any){
		"an unknown verb":        func(_, i map[string]any) { i["action_to_apply"] = map[string]any{"verb": "reload"} },
		"an item without role":   func(_, i map[string]any) { delete(i, "role") },
		"an unknown status":      func(_, i map[string]any) { i["result"] = map[string]any{"status": "ok"} },
		"a hash of another kind": func(r, _ map[string]any) { r["plan_hash"] = "md5:0" },
		"no stats":               func(r, _ map[string]any) { delete(r, "stats") },
	} {
		if report(change) == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}

// Editors show what a field is for, so every field of every type needs a description.
func TestEveryFieldIsDescribed(t *testing.T) {
	raw, err := os.ReadFile(filepath.Join(root, "schemas/role-manifest.v1.json"))
	if err != nil {
		t.Fatal(err)
	}
	var schema struct {
		Definitions map[string]struct {
			Properties map[string]struct{ Description string }
		}
	}
	if err := json.Unmarshal(raw, &schema); err != nil || len(schema.Definitions) < 10 {
		t.Fatal(err, len(schema.Definitions))
	}
	for typ, def := range schema.Definitions {
		for field, f := range def.Properties {
			if f.Description == "" {
				t.Errorf("%s.%s has no description", typ, field)
			}
		}
	}
}
