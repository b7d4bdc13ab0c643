package catalog_test

import (
	"testing"
	"time"

	"gyrum.ai/engine/catalog/testdata/fixture"
)

// Installed catalogs have the field under the second key.
func TestAcceptedDifferencesReachTheHost(t *testing.T) {
	for _, key := range []string{"accepted_differences", "x-gyrum-accepted-differences"} {
		record := "name: t\nroles: []\n" + key + ": {'file:/etc/motd': a greeting}\n"
		whole := fixture.Plan(t, fixture.NewCatalog(t, map[string]string{"hosts/t.yaml": record}))
		files, err := whole.Alone(time.Now(), nil)
		if err != nil {
			t.Fatal(err)
		}

		sent := map[string]string{"hosts/t.yaml": string(files["hosts/t.yaml"])}
		got := fixture.Plan(t, fixture.NewCatalog(t, sent)).AcceptedDifferences()
		if len(got) != 1 || got["file:/etc/motd"] != "a greeting" {
			t.Errorf("%s: %v", key, got)
		}
	}
}
