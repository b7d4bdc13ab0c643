package controller

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/app/ssh/rollback"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/catalog"
)

// checkCheckout returns an error if the plan would take back a change from a commit that the checkout lacks. It warns about the changes
// that it cannot judge.
func (c *Controller) checkCheckout(plan *jointPlan, allowRollback bool) error {
	var losses []rollback.Loss
	hosts := map[string][]string{}
	for _, h := range c.changing(plan) {
		known, items := h.planned.Ledger, h.planned.Plan.Items
		changed := c.checkout.Losses(h.declared, known.Sources, rollback.ChangedBy(items, h.planned.Changes))
		for _, loss := range append(changed, c.checkout.UnchangedLosses(h.Name, known, items)...) {
			key := fmt.Sprint(loss)
			if hosts[key] == nil {
				losses = append(losses, loss)
			}
			hosts[key] = append(hosts[key], h.Name)
		}
	}
	var refusals []string
	for _, loss := range losses {
		what := text.Clean(loss.Resource) + " on " + text.SomeNames(hosts[fmt.Sprint(loss)])
		switch {
		case errors.Is(loss.Doubt, catalog.ErrUncommitted):
			c.Say("warning: this plan takes back the last change of %s, which was applied without a commit", what)
		case loss.Doubt != nil:
			c.Say("cannot verify that this catalog includes the last change of %s: %v", what, loss.Doubt)
		case allowRollback:
			c.Say("warning: this rolls back %s, which changed %s", loss.Missing, what)
		default:
			refusals = append(refusals, fmt.Sprintf("this checkout lacks %s, which changed %s", loss.Missing, what))
		}
	}
	if len(refusals) == 0 {
		return nil
	}
	return fmt.Errorf("the plan would take back earlier changes:\n  %s\nGet them with git pull or git submodule update, or merge their branch. "+
		"If a commit was squashed or rewritten, and this clone has never fetched it, a pull cannot help: its author must pull and apply first. "+
		"If you mean to roll back, add --allow-rollback", strings.Join(refusals, "\n  "))
}

// noteRollback tells the user of a command that changes nothing what checkCheckout would say.
func (c *Controller) noteRollback(plan *jointPlan) {
	if err := c.checkCheckout(plan, false); err != nil {
		c.Say("warning: %v", err)
	}
}

// hasLaterCatalog reports whether a host has a resource from a commit that this checkout lacks. If so, it tells the user, with the consequence.
func (c *Controller) hasLaterCatalog(h *host, consequence string) bool {
	loss, isBehind := c.laterResource(h)
	if isBehind {
		c.Say("%s %s: this checkout lacks %s, which changed %s", h.Name, consequence, loss.Missing, text.Clean(loss.Resource))
	}
	return isBehind
}

// laterResource returns an undeclared resource from a commit that the checkout lacks, unless the host's last apply came from one that it has.
func (c *Controller) laterResource(h *host) (rollback.Loss, bool) {
	losses := c.checkout.Losses(h.declared, h.planned.Ledger.Sources, func(_ string, isDeclared bool) bool { return !isDeclared })
	i := slices.IndexFunc(losses, func(l rollback.Loss) bool { return l.Missing != "" })
	if i < 0 || c.checkout.Includes(h.planned.Ledger.LastApply) {
		return rollback.Loss{}, false
	}
	return losses[i], true
}
