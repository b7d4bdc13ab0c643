package engine

import (
	"context"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/judge"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/engine/prune"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/secret"
)

// This file hands out what Open has joined.

// Catalog identifies what the host uses of the catalog.
func (e *Engine) Catalog() drift.Catalog {
	c := e.target.Catalog
	e.target.Checkout(&c)
	return c
}

// Target returns the host with its declared roles and resources.
func (e *Engine) Target() plan.Target { return e.target }

// HostPlan returns what the catalog says about the host.
func (e *Engine) HostPlan() *catalog.HostPlan { return e.declared }

// Warnings returns the findings about the host's manifests that are no errors.
func (e *Engine) Warnings() []catalog.Finding { return e.warnings }

// StateDir returns the folder where applies are recorded.
func (e *Engine) StateDir() string { return e.config.StateDir }

// Plugins returns the plugins that the engine uses.
func (e *Engine) Plugins() *plugin.Store { return e.store }

// Resource returns the declared resource with this id.
func (e *Engine) Resource(id string) (drift.Resource, bool) {
	e.indexOnce.Do(func() {
		e.index = make(map[string]int, len(e.target.Resources))
		for i, r := range e.target.Resources {
			e.index[r.ID] = i
		}
	})
	i, ok := e.index[id]
	if !ok {
		return drift.Resource{}, false
	}
	return e.target.Resources[i], true
}

// Secret resolves a reference as an apply on this machine would.
func (e *Engine) Secret(ctx context.Context, ref drift.SecretRef) (secret.Value, error) {
	return e.machine.Reading().Secrets.Resolve(ctx, ref)
}

// Judge returns the judge of whether the host works.
func (e *Engine) Judge() judge.Host {
	return judge.Host{
		Resources: e.target.Resources,
		Resource:  e.Resource,
		Keeper:    func() func(drift.Resource) bool { return e.withIgnored(plan.Selection{}).Keeper() },
		Machine:   e.machine,
		Model:     e.config.Machine,
		Reader:    e.reader,
		StateDir:  e.StateDir(),
		IsUndo:    e.config.Partial,
		IsStrict:  e.declared.Strict(),
		IsPatch:   e.patch != nil,
		IsImage:   e.config.Image,
		IsTape:    e.tape != nil,
		LogError:  e.logError,
	}
}

// Pruner returns what knows the resources that the catalog has dropped.
func (e *Engine) Pruner() *prune.Pruner {
	return &prune.Pruner{
		Catalog:       e.catalog.Catalog,
		Plan:          e.declared,
		Target:        e.target,
		Resource:      e.Resource,
		Machine:       e.machine,
		Reader:        e.reader,
		StateDir:      e.StateDir(),
		Applied:       e.applied(),
		Judge:         e.Judge(),
		Now:           e.now,
		NewReader:     e.newReader,
		Observer:      e.observerWith,
		MayUse:        func(typ string) bool { return len(e.catalog.pluginProblems([]string{typ})) == 0 },
		IsOn:          e.prunes(),
		IsUndo:        e.config.Partial,
		ReportsAccess: !e.config.Partial && !e.config.Image && e.tape == nil && e.patch == nil,
		State:         &e.pruning,
	}
}
