package discover

import (
	"os"
	"path/filepath"
	"strings"
)

// apacheRecords has the directory in /var/lib/apache2 for each directory of links in /etc/apache2.
var apacheRecords = map[string]string{"/etc/apache2/mods-enabled": "module", "/etc/apache2/sites-enabled": "site", "/etc/apache2/conf-enabled": "conf"}

// EnabledByPackage reports whether a package made a link of Apache's configuration, and not an administrator. Debian's a2enmod and its
// relatives record that. root is the directory of the host's files.
func EnabledByPackage(root, link string) bool {
	kind := apacheRecords[filepath.Dir(link)]
	if kind == "" {
		return false
	}
	name := strings.TrimSuffix(strings.TrimSuffix(filepath.Base(link), ".conf"), ".load")
	_, err := os.Stat(filepath.Join(root, "/var/lib/apache2", kind, "enabled_by_maint", name))
	return err == nil && name != ""
}
