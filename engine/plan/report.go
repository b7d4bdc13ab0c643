package plan

import (
	"errors"
	"fmt"
	"time"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/util/tool"
)

// report returns the drift report of a plan.
func (o *Options) report(p *Plan, types []string, started time.Time) (*drift.Report, error) {
	id, err := p.Prior.NextID(started, o.Random)
	if err != nil {
		return nil, err
	}
	catalog := o.Target.Catalog
	if o.Target.Checkout != nil {
		o.Target.Checkout(&catalog)
	}
	r := &drift.Report{
		RunID: id, Host: o.Target.Host, StartedAt: Stamp(started), DryRun: true,
		Catalog: catalog, Plugins: []drift.Plugin{}, Items: p.Items(p.Steps), Interrupted: p.Prior.Interrupted,
		Ignored: o.Selection.Ignore, Deferred: o.Deferred,
	}
	for _, name := range types {
		r.Plugins = append(r.Plugins, drift.Plugin{Type: name, Digest: o.Type(name).Observe})
	}
	o.bindModules(r.Items)
	digested := inBackground(func() (err error) {
		_, r.ChangeDigest, err = ChangeDigests(o.Types, r.Items)
		return err
	})
	if errors.Is(p.Prior.Unknown, journal.ErrNewer) {
		r.NoPlanHash = fmt.Sprintf("no plan hash: %v", p.Prior.Unknown)
	} else if p.Prior.Unknown != nil {
		r.NoPlanHash = fmt.Sprintf("no plan hash: %v; run as root, or name a state directory that you may read with --state-dir", p.Prior.Unknown)
	} else if r.PlanHash, err = o.hash(p.Prior, types, r.Items); err != nil {
		return nil, fmt.Errorf("plan hash: %w", err)
	}
	if err := <-digested; err != nil {
		return nil, fmt.Errorf("change digest: %w", err)
	}
	r.Count(len(p.Checked))
	r.FinishedAt = o.End(started)
	return r, nil
}

// Items returns the items of the steps, with notes about actions that an earlier run did not finish.
func (p *Plan) Items(steps []*Step) []drift.Item {
	interrupted := map[string][]drift.Interrupted{}
	for _, cut := range p.Prior.Interrupted {
		interrupted[cut.Resource] = append(interrupted[cut.Resource], cut)
	}
	items := make([]drift.Item, 0, len(steps))
	for _, s := range steps {
		it := s.item(p.host)
		p.classify(&it)
		it.Pruned = s.Resource.Pruned
		if it.Pruned != "" && s.Acts() {
			it.Reason.Text, it.Origin = "pruned, because catalog.yaml has prune: true", drift.OriginDropped
		}
		argv := declares.HealthCommand(&s.Resource)
		if argv != nil && it.Action.Verb == drift.Start && !p.omitsHealthCommands {
			it.Note = JoinNotes(it.Note, "health command: "+tool.ShellWords(argv))
		}
		for _, cut := range interrupted[it.Resource.ID] {
			it.Note = JoinNotes(it.Note, fmt.Sprintf("run %s was interrupted during %s here, and its outcome is unknown", cut.RunID, cut.Verb))
			if !it.Idempotent {
				it.Note += "; the command runs again"
			}
		}
		items = append(items, it)
	}
	return items
}
