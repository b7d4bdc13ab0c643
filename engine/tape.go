package engine

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/plugin/tape"
	"gyrum.ai/internal/drift"
)

// Record does what Check does, and also returns a tape: the questions that the plugins asked the host, with its replies.
// OpenTape opens a tape on any machine.
func (e *Engine) Record(ctx context.Context, o CheckOptions) (*drift.Report, *tape.Tape, error) {
	recorder := tape.NewRecorder(e.asker, e.target.Resources)
	asker := e.asker
	e.asker = recorder
	defer func() { e.asker = asker }()

	options := e.planOptions(ctx, o)
	options.Resolve = recorder.Resolve(options.Resolve)
	options.Prior = sync.OnceValue(options.ReadPrior)
	p, err := e.plan(ctx, options)
	if err != nil {
		return nil, nil, err
	}
	e.Observed.Keep(e.store, p.Checked, p.Observations)
	h := tape.Header{
		Host: p.Report.Host, RecordedAt: p.Report.StartedAt.Truncate(time.Second), Catalog: p.Report.Catalog,
		Only: o.Selection.Only, Skip: o.Selection.Skip, Applies: p.Prior.Number, Interrupted: p.Prior.Interrupted,
		Found: drift.Summarize(p.Report),
	}
	for _, t := range options.Types {
		h.Plugins = append(h.Plugins, moduleOf(t))
	}
	if p.Prior.Unknown != nil {
		h.NoPlanHash = p.Prior.Unknown.Error()
	}
	return p.Report, recorder.Tape(h), nil
}

func moduleOf(t drift.Type) tape.Module {
	return tape.Module{Type: t.Name, Observe: t.Observe, Apply: t.Apply}
}

// player replays a tape in place of a machine.
type player struct {
	*tape.Player
	header tape.Header
}

// OpenTape opens an engine that checks a tape instead of a machine. The engine cannot apply. If c names no host, it is the one
// that the tape was recorded on.
func OpenTape(c Config, t *tape.Tape) (*Engine, error) {
	if c.Host = cmp.Or(c.Host, t.Header.Host); c.Host == "" {
		return nil, errors.New("the tape does not say which host it was recorded on; name the host with --host")
	}
	e, err := open(c, func(*Engine) error { return nil })
	if err != nil {
		return nil, err
	}
	if e.target.Catalog.Digest == t.Header.Catalog.Digest {
		// The catalog has the same content as the recorded one. Only the tape knows from which commit it came.
		recorded := t.Header.Catalog
		// Tapes of 0.11.0 and earlier releases do not record NoRemote.
		recorded.NoRemote = recorded.Revision != "" && recorded.BehindUpstream == nil && e.Catalog().NoRemote
		e.target.Catalog, e.target.Checkout = recorded, nil
	}
	e.target.Resources = withRecordedHomes(e.target.Resources, t)
	e.tape = &player{t.Player(e.target.Resources), t.Header}
	e.asker = e.tape.Player
	return e, nil
}

// Replay does for one host of an open catalog what an engine of OpenTape does. It is for many tapes: the catalog and the plugins are
// opened once, and hosts that are the same share the work. The report has no plan hash, and assumes that secrets have their recorded values:
// compare the Ciphertexts of the resources to find those that changed.
func (c *Catalog) Replay(ctx context.Context, p *catalog.HostPlan, t *tape.Tape) (*drift.Report, error) {
	same, err := sameAs(p, t)
	if err != nil {
		return nil, err
	}
	known, has := c.replayed.Load(same)
	if !has {
		report, err := c.replay(ctx, p, t)
		if err != nil {
			return nil, err
		}
		known, _ = c.replayed.LoadOrStore(same, report)
	}
	report := *known.(*drift.Report)
	report.Host, report.Catalog.Digest, report.PlanHash, report.Items = p.Host, p.Digest, "", slices.Clone(report.Items)
	for i := range report.Items {
		report.Items[i].Host = p.Host
	}
	return &report, nil
}

// sameAs returns a digest of what a replay depends on, apart from the name of the host.
func sameAs(p *catalog.HostPlan, t *tape.Tape) (sum [sha256.Size]byte, err error) {
	all := sha256.New()
	out := json.NewEncoder(all)
	for i := range p.Resources {
		r := &p.Resources[i]
		fmt.Fprintf(all, "%q %q %s %s\n", r.Roles(), r.ID, r.Declared, r.View)
	}
	exchanges := slices.Clone(t.Exchanges) // several types ask at the same time
	slices.SortStableFunc(exchanges, func(a, b tape.Exchange) int { return cmp.Compare(a.Type, b.Type) })
	err = errors.Join(out.Encode(exchanges), out.Encode(t.Header.Only), out.Encode(t.Header.Skip))
	return [sha256.Size]byte(all.Sum(nil)), err
}

func (c *Catalog) replay(ctx context.Context, p *catalog.HostPlan, t *tape.Tape) (*drift.Report, error) {
	commit := func() *catalog.Commit { return &catalog.Commit{} }
	e := &Engine{config: Config{Host: p.Host, StateDir: DefaultStateDir}, catalog: c, store: c.store, target: targetOf(p, commit), declared: p}
	e.target.Resources = withRecordedHomes(e.target.Resources, t)
	resources := slices.Clone(e.target.Resources)
	for i := range resources {
		resources[i].Ciphertexts = nil // the caller compares them
	}
	e.tape = &player{t.Player(resources), t.Header}
	e.asker = e.tape.Player
	return e.Check(ctx, CheckOptions{})
}

// setOptions sets the options that otherwise come from the machine. If o selects nothing, the recorded selection is used.
func (p *player) setOptions(o *plan.Options) {
	prior := plan.PriorState{}
	prior.Number, prior.Interrupted = p.header.Applies, p.header.Interrupted
	if p.header.NoPlanHash != "" {
		prior.Unknown = errors.New(p.header.NoPlanHash)
	}
	o.Prior, o.Resolve = func() plan.PriorState { return prior }, p.Resolve
	if len(o.Selection.Only) == 0 && len(o.Selection.Skip) == 0 {
		o.Selection = plan.Selection{Only: p.header.Only, Skip: p.header.Skip}
	}
}

// ChangedPlugins returns the resource types whose modules are not the ones that recorded the tape.
func (e *Engine) ChangedPlugins() []string {
	var changed []string
	for _, t := range e.types() {
		for _, recorded := range e.tape.header.Plugins {
			if recorded.Type == t.Name && recorded != moduleOf(t) {
				changed = append(changed, t.Name)
			}
		}
	}
	return changed
}
