package engine

import (
	"fmt"
	"slices"

	"gyrum.ai/engine/plan"
)

// addOwnRole appends the role of Config.OwnRole to the target.
func (e *Engine) addOwnRole() error {
	if e.config.OwnRole == "" || e.config.Partial {
		return nil
	}
	name, resources, err := e.catalog.DecodeOwnRole(e.config.OwnRole)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(e.target.Roles, func(r plan.Role) bool { return r.Name == name }) {
		return fmt.Errorf("gyrum adds a role %s of its own to this host; rename the catalog's role", name)
	}
	for _, declared := range e.target.Resources {
		for _, own := range resources {
			if declared.ID == own.ID {
				return fmt.Errorf("%s belongs to gyrum's own role %s; remove it from the role %s", own.ID, name, declared.Role)
			}
		}
	}
	e.target.Roles = append(e.target.Roles, plan.Role{Name: name})
	e.target.Resources = slices.Concat(e.target.Resources, resources)
	return nil
}
