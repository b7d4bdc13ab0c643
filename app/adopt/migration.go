package adopt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"

	"gyrum.ai/app/adopt/ansiblerun"
	"gyrum.ai/app/discover"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/lint"
)

// DeclaredRoles returns the role of each resource of the host, by id. It returns none if the host cannot be loaded, as without a catalog;
// WriteMigration reports a catalog that is invalid.
func (t *Target) DeclaredRoles() map[string]string {
	e, err := t.OpenHost()
	if err != nil {
		return nil
	}
	defer e.Close()
	roles := map[string]string{}
	for _, res := range e.Target().Resources {
		roles[res.ID] = res.Role
	}
	return roles
}

// WriteMigration writes the roles. It keeps them out of the host record if they conflict with the host's other roles.
func (t *Target) WriteMigration(m *ansiblerun.Result) (*Result, error) {
	if t.Controller == nil || !t.Controller.WantsSecrets() { // otherwise writeRoles moves them into the catalog
		if err := m.StoreSecrets(); err != nil {
			return nil, fmt.Errorf("the catalog is unchanged: %w", err)
		}
	}
	root, err := t.OpenCatalog()
	if err != nil {
		return nil, err
	}
	defer root.Close()
	record := catalog.Locate(root.FS(), "hosts/"+t.Host+".yaml")
	before, missing := root.ReadFile(record)
	written, err := t.writeRoles(root, m.Roles, discover.Write)
	if err != nil {
		return nil, err
	}
	_, _, err = t.declared(context.Background(), root)
	if err == nil {
		return written, nil
	}
	err = fmt.Errorf("the new roles were not added to %s, because the host would be invalid: %v", record, err)
	if errors.Is(missing, fs.ErrNotExist) {
		return written, cmp.Or(root.Remove(record), err)
	}
	return written, cmp.Or(lint.Replace(root, record, before, 0o644), err)
}
