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
	declared := resourcesOf(plan)
	for _, id := range slices.Sorted(maps.Keys(sources)) {
		source, now := sources[id], declarationOf(declared[id])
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

// UnchangedLosses judges what a plan prunes although no run has changed it, such as an SSH key that
// the host had before it was declared. The host's last apply stands in for that run.
func (c *Checkout) UnchangedLosses(host string, known ledger.Answer, items []drift.Item) []Loss {
	var losses []Loss
	for _, it := range items {
		_, hasSource := known.Sources[it.Pruned]
		if it.Pruned == "" || hasSource || known.LastApply == nil {
			continue
		}

		const inAnyForm = "declared"
		in := func(commit string) catalog.Version {
			version := c.version(commit, host, it.Pruned)
			if version.ID != "" && version.ID != ledger.Undeclared {
				version.ID = inAnyForm
			}
			return version
		}
		missing, _ := c.history().Lacks(*known.LastApply, inAnyForm, in) // a doubt must not delay a revocation
		if missing != "" {
			losses = append(losses, Loss{Resource: it.Pruned, Missing: missing})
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
	isChanged := map[string]bool{}
	var sweeping []func(id string) bool
	for _, it := range items {
		if changes[it.Resource.ID] == "" || ledger.IsRestart(it) {
			continue
		}

		isChanged[it.Resource.ID], isChanged[it.Pruned] = true, true
		if sweeps := sweeperOf(it); sweeps != nil {
			sweeping = append(sweeping, sweeps)
		}
	}

	return func(id string, isDeclared bool) bool {
		isSwept := func(sweeps func(string) bool) bool { return sweeps(id) }
		return isChanged[id] || !isDeclared && slices.ContainsFunc(sweeping, isSwept)
	}
}

// sweeperOf returns a test of whether an item with only_declared removes a resource that the
// catalog lacks. It is nil for any other item.
func sweeperOf(it drift.Item) func(id string) bool {
	declared := canonical.Members(it.Declared)
	isExclusive := string(declared.Get("only_declared")) != "false"
	dir, isDirectory := strings.CutPrefix(it.Resource.ID, "directory:")

	switch {
	case it.Resource.Type == "ufw_rule" && isExclusive && declared.Get("policy") != nil:
		return func(id string) bool { return strings.HasPrefix(id, "ufw_rule:") }
	case it.Resource.Type == "postgres_grant" && isExclusive:
		// The ID of one for all tables ends in ".tables", and that of one for a table in ".table:NAME".
		return func(id string) bool { return strings.HasPrefix(id, strings.TrimSuffix(it.Resource.ID, "s")+":") }
	case isDirectory && it.Reason.Code == "undeclared":
		return func(id string) bool {
			_, name, _ := strings.Cut(id, ":")
			return subpath.Below(name, dir)
		}
	}
	return nil
}
