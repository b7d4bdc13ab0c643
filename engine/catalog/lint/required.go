package lint

import (
	"path"
	"slices"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// requiredRoles returns, for each host record that lacks required roles, the names of these roles.
func requiredRoles(c *catalog.Catalog) map[string][]string {
	missing := map[string][]string{}
	for _, host := range c.HostNames() {
		if roles := c.MissingRoles(host); len(roles) > 0 {
			missing[path.Join("hosts", host+".yaml")] = roles
		}
	}
	return missing
}

// usedRoles returns the roles that hosts have, or will have because another role requires them.
func usedRoles(c *catalog.Catalog) map[string]bool {
	used := map[string]bool{}
	for _, host := range c.HostNames() {
		for _, role := range slices.Concat(c.RolesOf(host), c.MissingRoles(host)) {
			used[role] = true
		}
	}
	return used
}

// AddRoles adds names to the roles of a host record or of catalog.yaml, unless they are there. A catalog.yaml without the field stays as it
// is. The result is false if the field is written in a way that AddRoles cannot change.
func AddRoles(raw []byte, names []string) (changed []byte, ok bool) {
	return addRoles(raw, names, false)
}

// AssignRoles is AddRoles for a host record, which gets the field if it lacks it.
func AssignRoles(raw []byte, names []string) (changed []byte, ok bool) {
	return addRoles(raw, names, len(names) > 0)
}

func addRoles(raw []byte, names []string, needsField bool) (changed []byte, ok bool) {
	changed, err := document.Update(raw, func(root *document.Node) error {
		if needsField && root.Get("roles") == nil {
			err := root.Put([]string{"roles"}, &document.Node{Kind: schema.List})
			if err != nil {
				return err
			}
		}
		roles := root.Get("roles")
		for _, name := range names {
			listed := document.Texts(roles.AsList())
			if roles != nil && !slices.Contains(listed, name) {
				roles.Insert(len(listed), document.StringNode(name))
			}
		}
		return nil
	})
	if err != nil {
		return raw, false
	}
	return changed, true
}
