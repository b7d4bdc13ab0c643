package patch

import (
	"context"
	"errors"
	"slices"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
)

// The stages of a patch. Files are restored before any service restarts.
const (
	stagePackages = iota
	stageFiles
	stageRest
	stageReboot
)

func stageOf(s *plan.Step) int {
	switch kind, _ := s.Resource.Owned(); {
	case s.Resource.ID == drift.RebootID:
		return stageReboot
	case s.Resource.Role == drift.PatchRole:
		return stagePackages
	case kind.IsPath():
		return stageFiles
	}
	return stageRest
}

// Stage implements apply.Options.Stage. After a failure, it restores files but begins no later stage.
func Stage(all, possible []*plan.Step, failed bool) []*plan.Step {
	for stage := range stageReboot + 1 {
		if stage > stageFiles && (failed || slices.ContainsFunc(all, func(s *plan.Step) bool { return stageOf(s) < stage })) {
			break
		}
		if steps := slices.DeleteFunc(slices.Clone(possible), func(s *plan.Step) bool { return stageOf(s) != stage }); len(steps) > 0 {
			return steps
		}
	}
	return nil
}

// Apply executes a group of actions, which are all of one stage.
func (p *Patch) Apply(ctx context.Context, w *host.Writer, actions []drift.ApplyInput, plugins host.Request) []drift.ApplyOutput {
	switch r := actions[0].Resource; {
	case r.ID == drift.RebootID:
		return []drift.ApplyOutput{p.requestReboot(ctx)}
	case r.Role == drift.PatchRole:
		return p.upgrade(ctx, w, actions)
	}
	return w.Together(ctx, actions, func(ctx context.Context, g *host.Group, actions []drift.ApplyInput) ([]drift.ApplyOutput, error) {
		return divide(actions, func(a drift.ApplyInput) bool {
			return a.Resource.CustomTraits == nil && string(a.Action.Params) == restartParams
		},
			func(a drift.ApplyInput) drift.ApplyOutput { return p.restart(ctx, g, a.Resource) },
			func(actions []drift.ApplyInput) ([]drift.ApplyOutput, error) { return plugins(ctx, g, actions) })
	})
}

func (p *Patch) restart(ctx context.Context, g *host.Group, r drift.Resource) drift.ApplyOutput {
	p.mu.Lock()
	p.restarted[r.ID] = true
	p.mu.Unlock()
	_, name := r.Owned()
	_, err := g.Do(ctx, "unit_restart", object{"name": name}.json())
	return drift.ApplyOutput{Err: err}
}

func (p *Patch) upgrade(ctx context.Context, w *host.Writer, actions []drift.ApplyInput) []drift.ApplyOutput {
	p.upgraded.Store(true)
	var changes []drift.Update
	var effects []host.Effect
	for _, a := range actions {
		u := p.changes[a.Resource.ID]
		effect := host.Effect{Resource: a.Resource.ID, Name: "package_install", Target: u.Name}
		if u.To == drift.NoVersion {
			effect.Name = "package_remove"
		}
		changes, effects = append(changes, u), append(effects, effect)
	}
	err := w.UpgradePackages(ctx, effects, func() error { return p.Packages.Upgrade(ctx, changes, p.before.Automatic) })
	outputs := make([]drift.ApplyOutput, len(actions))
	blamed := false
	for i, u := range changes {
		if p.decidePackage(ctx, u) == nil {
			changed := u.Name + "=" + u.To
			if u.To == drift.NoVersion {
				changed = u.Name + "-"
			}
			outputs[i].Output = object{"changed": []string{changed}}.json()
		} else if outputs[i].Err, blamed = err, true; err == nil {
			outputs[i].Err = errors.New("apt-get reported success, but dpkg's database does not show it")
		}
	}
	if !blamed {
		outputs[len(outputs)-1].Err = err // a trigger or a hook may have failed
	}
	return outputs
}
