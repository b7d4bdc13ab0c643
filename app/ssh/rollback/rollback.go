// Package rollback finds what a plan would take back because its checkout lacks a commit.
package rollback

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/subpath"
)

// Loss is a change on a host that the checkout is not known to have.
type Loss struct {
	Resource string
	// Missing names the commit that the checkout lacks. If it is empty, Doubt is the error of catalog.History.Lacks.
	Missing string
	Doubt   error
}

// OriginOf returns what hosts record about the checkout in a directory, if it is still at this commit.
func OriginOf(dir, commit string) journal.Origin {
	a := catalog.AncestryOf(dir)
	if a.Revision != commit {
		return journal.Origin{}
	}
	return journal.Origin{Committed: a.Committed, Superseded: a.Superseded, Clone: cloneOf(dir)}
}

// cloneOf identifies the checkout in a directory among those of a team. It returns "" if it cannot.
func cloneOf(dir string) string {
	machine, unnamed := os.Hostname()
	dir, err := filepath.Abs(dir)
	if err != nil || unnamed != nil {
		return ""
	}
	return canonical.Digest([]byte(machine + ":" + dir))
}

// Losses judges those resources of a host that are affected. plan is what the checkout declares for the host now.
func (c *Checkout) Losses(plan *catalog.HostPlan, sources map[string]ledger.Source, isAffected func(id string, isDeclared bool) bool) []Loss {
	var losses []Loss
	for _, id := range slices.Sorted(maps.Keys(sources)) {
		source, now := sources[id], declarationIn(plan, id)
		isOfOtherCatalog := source.Catalog != "" && plan.CatalogID() != "" && source.Catalog != plan.CatalogID() // it has other commits
		if isOfOtherCatalog || now == source.Declaration || !isAffected(id, now != ledger.Undeclared) {
			continue
		}
		in := func(commit string) catalog.Version { return c.version(commit, plan.Host, id) }
		missing, err := c.history().Lacks(source.Ancestry, source.Declaration, in)
		commit, _, _ := strings.Cut(source.Revision, "+")
		isOwnDraft := errors.Is(err, catalog.ErrUncommitted) && source.Clone != "" && source.Clone == cloneOf(c.dir)
		if isOwnDraft && in(commit).ID != now { // the user has edited it further
			continue
		}
		if missing != "" || err != nil {
			losses = append(losses, Loss{Resource: id, Missing: missing, Doubt: err})
		}
	}
	return losses
}

// Includes reports whether the checkout is known to descend from the commit of a run, which may be nil.
func (c *Checkout) Includes(run *catalog.Ancestry) bool {
	if run == nil {
		return false
	}
	committed := *run
	committed.Revision = strings.TrimSuffix(run.Revision, "+dirty")
	missing, err := c.history().Lacks(committed, ledger.Undeclared, func(string) catalog.Version { return catalog.Version{} })
	return missing == "" && err == nil
}

// ChangedBy returns the argument of Losses for a plan. changes has the resources that the plan acts on.
func ChangedBy(items []drift.Item, changes map[string]string) func(id string, isDeclared bool) bool {
	return func(id string, isDeclared bool) bool {
		return slices.ContainsFunc(items, func(it drift.Item) bool {
			isChanged := changes[it.Resource.ID] != "" && !ledger.IsRestart(it)
			return isChanged && (it.Resource.ID == id || it.Pruned == id || !isDeclared && sweeps(it, id))
		})
	}
}

// sweeps reports whether an item with only_declared removes a resource that the catalog lacks.
func sweeps(it drift.Item, id string) bool {
	declared := canonical.Members(it.Declared)
	isExclusive := string(declared.Get("only_declared")) != "false"
	switch it.Resource.Type {
	case "ufw_rule":
		return isExclusive && declared.Get("policy") != nil && strings.HasPrefix(id, "ufw_rule:")
	case "postgres_grant": // the ID of one for all tables ends in ".tables", and that of one for a single table in ".table:NAME"
		return isExclusive && strings.HasPrefix(id, strings.TrimSuffix(it.Resource.ID, "s")+":")
	}
	_, name, _ := strings.Cut(id, ":")
	dir, isDirectory := strings.CutPrefix(it.Resource.ID, "directory:")
	return isDirectory && it.Reason.Code == "undeclared" && subpath.Below(name, dir)
}
