package controller

import (
	"encoding/json"
	"fmt"
	"slices"

	"gyrum.ai/cmd/gyrum/internal/ledger"
	"gyrum.ai/cmd/gyrum/internal/text"
	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/drift/canonical"
)

// undeclared stands for the declaration of a resource that a host does not have. A cleanup changes only such resources.
const undeclared = "undeclared"

// declaration returns a digest of what the catalog declares for a resource of the host. Unlike the digest of a change, it does not
// depend on the host's present state.
func (h *host) declaration(id string) string {
	if h.declared == nil {
		return undeclared
	}
	if h.declarations == nil {
		h.declarations = map[string]string{}
		for _, r := range h.declared.Resources {
			ciphertexts, _ := json.Marshal(r.Ciphertexts) // a map of strings always has a JSON form
			h.declarations[r.ID] = canonical.Digest(slices.Concat(r.View, ciphertexts))
		}
	}
	if digest, is := h.declarations[id]; is {
		return digest
	}
	return undeclared
}

// causes returns the resources that the host's plan changes, without the restarts and commands that those trigger. These are the same
// for a bad change and for its fix.
func (h *host) causes() []string {
	if h.planned.Plan == nil {
		return nil
	}
	isChanged := func(id string) bool { return h.planned.Changes[id] != "" }
	var ids []string
	for _, it := range h.planned.Plan.Items {
		isCause := it.Severity == drift.SeverityDrift && !slices.ContainsFunc(it.BecauseOf, isChanged)
		if isChanged(it.Resource.ID) && isCause {
			ids = append(ids, it.Resource.ID)
		}
	}
	return ids
}

// declaresAsIn reports whether the host declares a resource as it was when a rollout failed.
func (h *host) declaresAsIn(f ledger.Failure, id string) bool {
	return slices.Contains(f.Changes[id], h.declaration(id))
}

// repeats reports whether the host's plan has a part of a change that has failed.
func (h *host) repeats(f ledger.Failure) bool {
	return slices.ContainsFunc(h.causes(), func(id string) bool { return h.declaresAsIn(f, id) })
}

// isUnchanged reports whether the catalog still has all of a change that has failed, so that nobody can have fixed it there.
func (c *Controller) isUnchanged(f ledger.Failure, further []*host) bool {
	failed := c.declaredHost(f.Host)
	for id := range f.Changes {
		stillDeclares := func(h *host) bool { return h.declaresAsIn(f, id) }
		if !stillDeclares(failed) && !slices.ContainsFunc(further, stillDeclares) {
			return false
		}
	}
	return true
}

// checkRepeats returns an error if the plan would take a change that has failed to a further host. A plan that keeps only a part of
// that change may be its fix. It may go on once the failed host is well, so that host comes first if it is not.
func (c *Controller) checkRepeats(plan *jointPlan, retry bool) error {
	known := c.knownFailures()
	for _, f := range slices.Backward(known) {
		if f.Retried {
			continue
		}
		repeating := slices.DeleteFunc(c.changing(plan), func(h *host) bool { return !h.repeats(f) })
		further := slices.DeleteFunc(slices.Clone(repeating), func(h *host) bool {
			return slices.ContainsFunc(known.Of(h.Name), func(own ledger.Failure) bool { return own.Rollout == f.Rollout })
		})
		isUnchanged := len(repeating) > 0 && c.isUnchanged(f, repeating)
		if isUnchanged || retry {
			for _, h := range repeating {
				h.retries = append(h.retries, f)
			}
		}
		switch {
		case len(further) == 0:
		case retry:
			c.Say("warning: %s", text.Clean(f.String()))
		case isUnchanged:
			return c.repeatError(f, further, "the same change")
		case f.Over:
		case plan.changes[f.Host] != "":
			c.hostNamed(f.Host).mustRecover = true
		default:
			return c.repeatError(f, further, "a part of the same change")
		}
	}
	return nil
}

func (c *Controller) repeatError(f ledger.Failure, further []*host, what string) error {
	next := "Fix the catalog, or repeat this with --retry-failed"
	if f.IsSoaking() {
		next = "Repeat this after that time with " + f.Host + " among the hosts, or add --retry-failed"
	} else if f.Unverified {
		next = "Run " + c.command(f.Host, "check") + ", or repeat this with --retry-failed"
	} else if !f.Over {
		next += ". To restore the changed hosts, run " + c.undoCommand("", f.Rollout)
	}
	return fmt.Errorf("%s\nThis plan would take %s to %s. %s", text.Clean(f.String()), what, text.SomeNames(namesOf(further)), text.Clean(next))
}

// recoveringFirst returns the waves with one of its own, at the beginning, for each host that must prove a fix.
func (c *Controller) recoveringFirst(waves [][]string) [][]string {
	var first, rest [][]string
	for _, wave := range waves {
		var others []string
		for _, name := range wave {
			if c.hostNamed(name).mustRecover {
				first = append(first, []string{name})
			} else {
				others = append(others, name)
			}
		}
		if len(others) > 0 || len(wave) == 0 {
			rest = append(rest, others)
		}
	}
	return append(first, rest...)
}

// retried returns the failures that are settled if the host's change succeeds.
func (h *host) retried() ledger.Failures {
	failures := slices.Clone(h.retries)
	for i := range failures {
		failures[i].Retried = true
	}
	return failures
}

// checkRecovery follows a change that has succeeded. It notes the failures that the host still has, and stops the rollout if the
// change was meant to end them.
func (c *Controller) checkRecovery(h *host) {
	c.endFailedLogins(h)
	if len(h.result.Ledger.Failures) == 0 {
		return
	}
	for _, f := range c.knownFailures().Of(h.Name).Failed() {
		h.result.Stderr += fmt.Sprintf("\nthe host has not recovered: %s\n", f)
		if h.mustRecover {
			h.result.Stderr += "no further host gets this plan until it is well, unless you add --retry-failed\n"
			h.result.Exit = drift.ExitError
			c.halted.Store(true)
		}
	}
}

// changing returns the hosts that have a part in a plan.
func (c *Controller) changing(plan *jointPlan) []*host {
	return slices.DeleteFunc(slices.Clone(c.hosts), func(h *host) bool { return plan.changes[h.Name] == "" })
}

// hostNamed returns a selected host, or nil.
func (c *Controller) hostNamed(name string) *host {
	if i := slices.IndexFunc(c.hosts, func(h *host) bool { return h.Name == name }); i >= 0 {
		return c.hosts[i]
	}
	return nil
}

func namesOf(hosts []*host) []string {
	names := make([]string, len(hosts))
	for i, h := range hosts {
		names[i] = h.Name
	}
	return names
}
