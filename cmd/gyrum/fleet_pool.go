package main

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"gyrum.ai/app/fleet/fleetplan"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/ui/text"
)

// showPools prints what an approval lets new members of pools apply. The plans of present members do not show that: a resource that
// is in sync on them can act on a new machine.
func (p *program) showPools(ctx context.Context, c fleetplan.Hub, t *approval.Text) error {
	for _, pool := range slices.Sorted(maps.Keys(t.Pools)) {
		states, err := fleetplan.PoolStates(ctx, c, pool)
		if err != nil {
			return err
		}
		if approval.StateDigest(pool, states.Files) != t.Pools[pool] {
			return fmt.Errorf("nothing was signed: the catalog of pool %s has changed in the meantime; begin a new approval", pool)
		}
		before, title := map[string]string{}, "Its files:"
		if p.verifiesBaseline(pool, states.Approved) {
			before, title = states.Approved.Files, "Changes since approval "+states.Approved.ID+":"
		}
		if maps.Equal(before, states.Files) {
			title += " none"
		}
		fmt.Fprintf(p.out, "\nMachines that join pool %s will apply its whole catalog. %s\n", text.Clean(pool), title)
		names := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(states.Files))
		slices.Sort(names)
		for _, name := range slices.Compact(names) {
			if before[name] == states.Files[name] {
				continue
			}
			lines, err := fleetplan.ReleasedDiff(ctx, c, name, before[name], states.Files[name])
			if err != nil {
				return fmt.Errorf("nothing was signed: %s: %w", name, err)
			}
			fmt.Fprint(p.out, p.style().FileDiff(name, lines))
		}
	}
	return nil
}

// verifiesBaseline reports whether the checkout's signers have approved a state. A false baseline would hide changes, so without a
// checkout all files are shown.
func (p *program) verifiesBaseline(pool string, state *approval.PoolState) bool {
	c, err := p.openCatalog()
	if err != nil {
		return false
	}
	defer c.Close()
	signers, err := p.catalogSigners()
	if err != nil || state == nil {
		return false
	}
	_, err = state.Verify(pool, signers, c.Quorum())
	return err == nil
}
