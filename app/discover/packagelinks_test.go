package discover

import (
	"errors"
	"os"
	"testing"
)

func TestEnabledByPackage(t *testing.T) {
	root := t.TempDir()
	records := root + "/var/lib/apache2/module/enabled_by_maint"
	if err := errors.Join(os.MkdirAll(records, 0o755), os.WriteFile(records+"/alias", nil, 0o644)); err != nil {
		t.Fatal(err)
	}
	for link, want := range map[string]bool{
		"/etc/apache2/mods-enabled/alias.load":   true,
		"/etc/apache2/mods-enabled/alias.conf":   true,
		"/etc/apache2/mods-enabled/rewrite.load": false,
		"/etc/apache2/mods-enabled/.conf":        false,
		"/etc/apache2/sites-enabled/alias.conf":  false,
	} {
		if EnabledByPackage(root, link) != want {
			t.Errorf("%s: want %v", link, want)
		}
	}
}
