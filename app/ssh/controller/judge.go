package controller

import (
	"context"
	"errors"

	"gyrum.ai/app/change"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
)

// inspect returns the condition of a host, with the drift of all its resources. oldBoot is as for remote.Request.
func (c *Controller) inspect(ctx context.Context, h *host, oldBoot string) (verdict.Snapshot, error) {
	r := c.request(h, append([]string{"check"}, change.Selection{Ignore: h.selection.Ignore}.Arguments()...)...)
	r.Kind, r.OldBoot, r.Rename = remote.Inspect, oldBoot, true // the plan has verified the name
	r.Keep = oldBoot == ""
	if err := c.attachCatalog(h, &r); err != nil {
		return verdict.Snapshot{}, err
	}
	reply, err := c.Transport.Call(ctx, &h.target, r)
	if err != nil {
		return verdict.Snapshot{}, err
	}
	if reply = h.verified(reply); reply.Plan == nil || reply.Snapshot == nil {
		return verdict.Snapshot{}, errors.New(replyError(reply))
	}
	return reply.Snapshot.With(drift.Findings(reply.Plan.Items)), nil
}

// takeBaseline inspects a host before its patch. The controller judges a patch, because the host may reboot.
func (c *Controller) takeBaseline(h *host) (err error) {
	h.baseline, err = c.inspect(c.ctx, h, "")
	h.change = verdict.Change{Patch: true, Settling: true}
	switch {
	case err != nil:
		return err
	case h.baseline.Unanswered() != "":
		return errors.New(h.baseline.Unanswered())
	case h.baseline.BootID == "":
		return errors.New("the boot ID cannot be read")
	}
	return nil
}

// judge returns why a host is not good. The first good verdict ends its change, and later ones are about the soak.
func (h *host) judge(now verdict.Snapshot) error {
	v := verdict.Judge(h.baseline, now, h.change)
	h.harm = v.Findings
	if v.Result != verdict.Good {
		return errors.New(v.Why())
	}
	if h.change.Settling {
		h.baseline, h.change.Settling, h.change.Reboot = h.baseline.Settled(now), false, false
	}
	return nil
}

// verify inspects and judges a patched host.
func (c *Controller) verify(h *host) {
	now, err := c.inspect(c.ctx, h, "")
	switch {
	case errors.Is(err, remote.ErrUnreachable):
		c.fail(h, unreachable, err)
	case err != nil:
		c.fail(h, noVerdict, err)
	default:
		if err := h.judge(now); err != nil {
			c.fail(h, worse, err)
		}
	}
}
