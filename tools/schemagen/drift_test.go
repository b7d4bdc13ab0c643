package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
)

// The digests are those of 0.4.0. They are repeated here so that writing schemas/SHA256SUMS again cannot hide a change.
func TestReleasedSchemasAreFrozen(t *testing.T) {
	listed, err := os.ReadFile(filepath.Join(root, "schemas/SHA256SUMS"))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"drift-item.v1.json":   "95b91d275071f4c22be990a5b6ac3c075365b334397c6d7874e6ac9d03c14801",
		"drift-item.v2.json":   "f301e59b15c9ee1f641c6e78c6bff67fdb5e465bf5c901dd61c48be7ba95ea03",
		"drift-report.v1.json": "5e0b3a6e891ae39dcf14417bfb49c09635a21d196537088d5ca96b6b363367a9",
		"drift-report.v2.json": "1d4b63ebb9511f1d29f2a8138b59d06520d6a09f062f202e9d994bbeab734940",
	} {
		if !bytes.Contains(listed, []byte(want+"  "+name+"\n")) {
			t.Errorf("schemas/SHA256SUMS lacks the released digest of %s", name)
		}
		for _, directory := range []string{"schemas", "cue/embedded/schemas"} {
			raw, err := os.ReadFile(filepath.Join(root, directory, name))
			if err != nil {
				t.Fatal(err)
			}
			if fmt.Sprintf("%x", sha256.Sum256(raw)) != want {
				t.Errorf("%s/%s differs from the released schema; undo the change", directory, name)
			}
		}
	}
}

// constantsOf returns the values of the string constants with a type in a package, so that the tests see a new one.
func constantsOf(t *testing.T, directory, typeName string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(root, directory, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	declaration := regexp.MustCompile(`(?m)^(?:const|\t) ?\w+ +` + typeName + ` += "(.*)"`)
	var values []string
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range declaration.FindAllStringSubmatch(string(source), -1) {
			values = append(values, match[1])
		}
	}
	if len(values) < 3 {
		t.Fatalf("%s has only these constants of the type %s: %v", directory, typeName, values)
	}
	return values
}

// reportAbout returns a report with one item of a type for each verb, severity and status. Its resources have fields that no schema names.
func reportAbout(t *testing.T, resourceType string) *drift.Report {
	t.Helper()
	record := json.RawMessage(`{"a_new_field": [1]}`)
	item := drift.Item{
		Resource: drift.ResourceRef{Type: resourceType, ID: resourceType + ":a"},
		Declared: record,
		Observed: record,
		Action:   drift.Action{Verb: drift.Write, Params: record},
		Severity: drift.SeverityDrift,
		Reason:   drift.Reason{Code: "missing", Text: "it is missing"},
	}
	report := &drift.Report{
		RunID:   "01KDVVVVVVVVVVVVVVVVVVVVVV",
		Catalog: drift.Catalog{Digest: "sha256:" + strings.Repeat("0", 64)},
		Plugins: []drift.Plugin{},
	}
	for _, verb := range constantsOf(t, "internal/drift", "Verb") {
		other := item
		other.Action.Verb = drift.Verb(verb)
		report.Items = append(report.Items, other)
	}
	for _, severity := range constantsOf(t, "internal/drift", "Severity") {
		other := item
		other.Severity = drift.Severity(severity)
		report.Items = append(report.Items, other)
	}
	for _, status := range constantsOf(t, "internal/drift", "Status") {
		other := item
		other.Result = &drift.Result{Status: drift.Status(status)}
		report.Items = append(report.Items, other)
	}
	report.Count(len(report.Items))
	return report
}

// validateAsNamed validates a report with the schema that it names.
func validateAsNamed(t *testing.T, report *drift.Report) error {
	t.Helper()
	raw, err := json.Marshal(report)
	if err != nil {
		t.Fatal(err)
	}
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(raw))
	if err != nil {
		t.Fatal(err)
	}
	return compile(t, path.Base(report.Schema)).Validate(document)
}

func TestAReportIsValidUnderItsSchemaAndNoEarlierOne(t *testing.T) {
	manifests, err := filepath.Glob(filepath.Join(root, "plugins/*/plugin.cue"))
	if err != nil || len(manifests) == 0 {
		t.Fatal("no plugins", err)
	}
	types := []string{"x_own"}
	for _, manifest := range manifests {
		types = append(types, filepath.Base(filepath.Dir(manifest)))
	}

	for _, resourceType := range types {
		report := reportAbout(t, resourceType)
		named := report.Schema
		for _, version := range []string{"v1", "v2", "v3"} {
			schema := "https://gyrum.ai/schemas/drift-report." + version + ".json"
			report.Schema = schema
			err := validateAsNamed(t, report)
			if schema < named && err == nil {
				t.Errorf("a report about %s names %s, although %s allows it", resourceType, named, schema)
			}
			if schema >= named && err != nil {
				t.Errorf("a report about %s names %s: %v", resourceType, named, err)
			}
		}
	}
}

func TestEveryVerdictIsValidInAReport(t *testing.T) {
	report := reportAbout(t, "user") // version 1 does not describe verdicts
	for _, result := range constantsOf(t, "internal/record/verdict", "Result") {
		report.Verdict = &drift.Verdict{}
		report.Verdict.Result = verdict.Result(result)
		report.Verdict.Findings = []verdict.Finding{{Kind: verdict.Failed, Text: "app.service has failed"}}
		if err := validateAsNamed(t, report); err != nil {
			t.Errorf("%s: %v", result, err)
		}
	}
}
