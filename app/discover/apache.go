package discover

import (
	"os"
	"path/filepath"
)

// readApacheLinks adds the links that a2enmod and its relatives have a record of. One that is missing was disabled or removed, and a new
// installation may have it.
func (m *Machine) readApacheLinks() {
	of := m.packages["apache2"]
	if of == nil {
		return
	}
	for kind, dir := range map[string]string{"module": "mods", "site": "sites", "conf": "conf"} {
		for _, state := range []string{"enabled_by_maint", "enabled_by_admin", "disabled_by_admin"} {
			records, _ := os.ReadDir(m.host.path(filepath.Join("/var/lib/apache2", kind, state))) // it exists only with a record
			for _, record := range records {
				for _, name := range []string{record.Name() + ".load", record.Name() + ".conf"} {
					if _, err := m.stat("/etc/apache2/" + dir + "-available/" + name); err == nil {
						m.links["/etc/apache2/"+dir+"-enabled/"+name] = link{"../" + dir + "-available/" + name, of}
					}
				}
			}
		}
	}
}
