package engine

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/machine"
	"gyrum.ai/internal/util/advice"
)

// This file makes the target of a host from what the catalog declares.

func targetOf(p *catalog.HostPlan, commit func() *catalog.Commit) plan.Target {
	t := plan.Target{
		Host:    p.Host,
		Catalog: drift.Catalog{Digest: p.Digest},
		Checkout: func(c *drift.Catalog) {
			found := commit()
			c.Checkout = drift.Checkout{Revision: p.Revision(found), BehindUpstream: found.Behind, FetchedAt: found.Fetched, NoRemote: found.NoRemote}
		},
		Resources: p.Resources,
	}
	for _, r := range p.Roles {
		t.Roles = append(t.Roles, plan.Role{Name: r.Name, Requires: r.Requires})
	}
	return t
}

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

// prunes reports whether this engine's plans remove what the catalog has dropped.
func (e *Engine) prunes() bool {
	c := e.config
	return e.catalog.Prunes() && !c.KeepDropped && !c.Partial && !c.Image && c.Release == ""
}

// addRemovals adds to the target what is to be pruned. If that cannot be decided, it adds a
// warning.
func (e *Engine) addRemovals(ctx context.Context) {
	if !e.prunes() {
		return
	}

	resources, err := e.Pruner().WithRemovals(ctx)
	e.reader.CloseFolders()

	switch {
	case errors.Is(err, fs.ErrPermission): // the plan of such a user has no hash, and says why
	case err != nil:
		e.warnings = append(e.warnings, catalog.Finding{
			Pos: drift.Position{File: "catalog.yaml"}, Rule: "prune", Severity: catalog.SeverityWarn,
			Message: "nothing is pruned: " + err.Error(),
			Hint:    "correct that, and a later apply removes what you have deleted",
		})
	case resources != nil:
		e.target.Resources = resources
		e.reader = e.newReader(resources)
	}
}

// otherMachine returns a warning for each recorded fact about the machine that is no longer true. Roles may have used it.
func otherMachine(recorded []catalog.Recorded, now machine.Facts) []catalog.Finding {
	var out []catalog.Finding
	for _, fact := range now.List() {
		for _, r := range recorded {
			if r.Name == fact.Name && !fact.Fits(r.Value) {
				out = append(out, catalog.Finding{Pos: r.Pos, Rule: catalog.RuleMachine, Severity: catalog.SeverityWarn, Path: "machine." + r.Name,
					Message: "machine." + r.Name + " is " + r.Value + " here, and this machine has " + fact.Value,
					Hint:    advice.Command("adopt", "--machine") + " updates the facts"})
			}
		}
	}
	return out
}
