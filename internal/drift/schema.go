package drift

import (
	"slices"
	"strconv"
	"strings"
)

// The schemas of reports are numbered. Each allows the resource types of the one before, and more.
const (
	reportSchemaPrefix = "https://gyrum.ai/schemas/drift-report.v"
	reportSchemaSuffix = ".json"
	// customTypesSchema is the first version that allows custom types.
	customTypesSchema = 2
)

func reportSchema(version int) string {
	return reportSchemaPrefix + strconv.Itoa(version) + reportSchemaSuffix
}

// reportVersion returns the version in the name of a report's schema, or 0 for any other text.
func reportVersion(schema string) int {
	number := strings.TrimSuffix(strings.TrimPrefix(schema, reportSchemaPrefix), reportSchemaSuffix)
	version, err := strconv.Atoi(number)
	if err != nil || schema != reportSchema(version) {
		return 0
	}
	return version
}

// IsReport reports whether a schema is that of a report which this version of gyrum can read.
func IsReport(schema string) bool {
	version := reportVersion(schema)
	return version >= 1 && version <= newestSchema
}

// CheckReportSchema is CheckVersion for the schema of a report. It returns nil for the schemas of other documents.
func CheckReportSchema(schema string) error {
	return CheckVersion(reportVersion(schema), newestSchema)
}

// SchemaFor returns the lowest report schema that allows all the items.
func SchemaFor(items []Item) string {
	version := 1
	for i := range items {
		version = max(version, firstSchemaOf(items[i].Resource.Type))
	}
	return reportSchema(version)
}

// firstSchemaOf returns the lowest version of the schemas that allows a resource type.
func firstSchemaOf(resourceType string) int {
	if strings.HasPrefix(resourceType, "x_") {
		return customTypesSchema
	}
	for version := 1; version < newestSchema; version++ {
		if slices.Contains(typesOfSchema[version], resourceType) {
			return version
		}
	}
	return newestSchema
}
