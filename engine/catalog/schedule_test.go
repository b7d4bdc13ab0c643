package catalog_test

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"gyrum.ai/engine/catalog"
)

func openWithSchedule(t *testing.T, ofCatalog, ofHost string, resources ...string) *catalog.Catalog {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"catalog.yaml":         "strict: true\n" + ofCatalog,
		"hosts/t.yaml":         "name: t\nroles: []\n" + ofHost,
		"host-roles/host.yaml": "role: host\nversion: 1\nresources: [" + strings.Join(resources, ", ") + "]\n",
	} {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	c, err := catalog.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// Hosts of a hub get the same files with and without the field, so older ones do not refuse them.
func TestTheScheduleConcernsOnlyTheController(t *testing.T) {
	var without map[string][]byte
	for _, test := range []struct{ ofCatalog, ofHost, want string }{
		{"", "", "never"},
		{"check_schedule: daily", "", "daily"},
		{"check_schedule: daily", "check_schedule: never", "never"},
		{"", "check_schedule: hourly", "hourly"},
		{"check_schedule: Weekly", "check_schedule: Daily", "daily"}, // like other fixed words
	} {
		c := openWithSchedule(t, test.ofCatalog, test.ofHost)
		contact, _ := c.Contact("t")
		p, found := c.Host("t")
		if p == nil || contact.CheckSchedule != test.want {
			t.Fatalf("%+v: %+v, %v", test, contact, found)
		}
		files, err := p.Alone(time.Now(), nil)
		if without == nil {
			without = files
		}
		if err != nil || !reflect.DeepEqual(files, without) {
			t.Errorf("%+v: the host's part is %q, %v", test, files, err)
		}
	}
}

func TestAnUnknownScheduleIsAnError(t *testing.T) {
	for _, value := range []string{"monthly", "true", "1h", `"0 3 * * *"`, "[daily]"} {
		p, found := openWithSchedule(t, "check_schedule: "+value, "").Host("t")
		if p != nil || !strings.Contains(found[0].String(), "daily") {
			t.Errorf("%s: %v", value, found)
		}
	}
}
