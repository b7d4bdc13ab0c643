package changetest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// File returns a line of a manifest's resources that declares a file.
func File(path, content string) string {
	return fmt.Sprintf("- {type: file, path: %s, content: %q, mode: \"0644\"}\n", path, content)
}

// Site returns the resources that give App a configuration, and restart it when that changes.
func Site(config string) string {
	return File(AppConfig, config) + "- {type: systemd_unit, name: " + App + ", state: started, restart_on: [\"file:" + AppConfig + "\"]}\n"
}

// Catalog writes a catalog in which some hosts have the role site with these resources. settings is the content of catalog.yaml, or "".
func Catalog(t testing.TB, settings, resources string, hosts ...string) string {
	t.Helper()
	contents := map[string]string{"host-roles/site.yaml": "role: site\nversion: 1\nresources:\n" + resources}
	for _, host := range hosts {
		contents["hosts/"+host+".yaml"] = "name: " + host + "\nroles: [site]\n"
	}
	if settings != "" {
		contents["catalog.yaml"] = settings
	}
	dir := t.TempDir()
	for name, content := range contents {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}
