package discover

import (
	"errors"
	"fmt"
	"os"
	"path"

	"gyrum.ai/app/discover/role"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
)

// FromPackages returns a function that reports whether a file of the host comes from its packages: one of them ships it, it came
// with the system, or it was last changed during the installation of a package and is where packages write.
func FromPackages(h Host) (func(path string) bool, error) {
	m := &Machine{host: h, installed: readInstallation(h)}
	if err := m.readPackages(); err != nil {
		return nil, err
	}
	m.readConfigured()
	return func(path string) bool {
		info, err := m.stat(path)
		if err != nil {
			return false
		}
		byScript := packagesWrite(path) && !m.betweenInstalls(changed(info))
		return len(m.ownersOf(path)) > 0 || m.installed.came(info) || byScript
	}, nil
}

// AddInputs adds resources to the field restart_on or reload_on of a unit, in the YAML manifest of its role. It returns the manifest's
// name. If the unit is not written in a simple way, it returns an error and changes nothing.
func AddInputs(root *os.Root, unit drift.Resource, field string, ids []string) (string, error) {
	name := catalog.Locate(root.FS(), path.Join("host-roles", unit.Role+".yaml"))
	raw, err := root.ReadFile(name)
	if err != nil {
		return "", err
	}
	changed, err := document.Update(raw, func(manifest *document.Node) error {
		for _, id := range ids {
			isListed := input{unit: unit, field: field, id: id}.addTo(manifest)
			if !isListed {
				return errors.New("it has no item of its own there, or other roles declare it too")
			}
		}
		return nil
	})
	if err != nil {
		return "", fmt.Errorf("%s in %s cannot be edited automatically: %w", unit.ID, name, err)
	}
	return name, role.Rewrite(root, name, changed)
}
