package drift

import (
	"errors"
	"strings"
	"testing"
)

const (
	schemaV1 = "https://gyrum.ai/schemas/drift-report.v1.json"
	schemaV2 = "https://gyrum.ai/schemas/drift-report.v2.json"
	schemaV3 = "https://gyrum.ai/schemas/drift-report.v3.json"
)

func TestAReportNamesTheLowestSchemaOfItsTypes(t *testing.T) {
	for types, want := range map[string]string{
		"":                       schemaV1,
		"file command":           schemaV1,
		"file user":              schemaV2,
		"postgres_database file": schemaV2,
		"x_own file":             schemaV2,
		"hologram":               reportSchema(newestSchema),
		"user hologram x_own":    reportSchema(newestSchema),
	} {
		var report Report
		for name := range strings.FieldsSeq(types) {
			report.Items = append(report.Items, Item{Resource: ResourceRef{Type: name}})
		}
		report.Count(len(report.Items))
		if report.Schema != want {
			t.Errorf("a report with %q names %s, want %s", types, report.Schema, want)
		}
	}
}

func TestReadersKnowTheSchemasOfReports(t *testing.T) {
	for _, schema := range []string{schemaV1, schemaV2, schemaV3} {
		if err := CheckReportSchema(schema); err != nil || !IsReport(schema) {
			t.Errorf("%s is refused: %v", schema, err)
		}
	}

	next := reportSchema(newestSchema + 1)
	if err := CheckReportSchema(next); !errors.Is(err, ErrNewer) || IsReport(next) {
		t.Errorf("%s is not recognized as newer: %v", next, err)
	}

	others := []string{"", "2", "2.json", reportSchemaPrefix + "2", reportSchemaPrefix + "02.json", reportSchema(0), reportSchema(-1),
		"https://gyrum.ai/schemas/drift-item.v2.json"}
	for _, schema := range others {
		if err := CheckReportSchema(schema); err != nil || IsReport(schema) {
			t.Errorf("%q is taken for a report: %v", schema, err)
		}
	}
}
