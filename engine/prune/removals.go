package prune

import (
	"context"
	"encoding/json"
	"maps"
	"path"
	"slices"
	"sync"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/subpath"
	"gyrum.ai/internal/util/tool"
)

// WithRemovals returns the resources of the target with the removals among them, or nil if nothing
// is to change. After an error, nothing is pruned, and the record keeps what has been dropped.
func (p *Pruner) WithRemovals(ctx context.Context) ([]drift.Resource, error) {
	resources, err := p.placeRemovals(ctx)
	if err != nil {
		p.State.removals = removals{isSuspended: true}
	}
	return resources, err
}

// Shape tells a plan about the removals, and leaves out those that its selection makes unsafe.
func (p *Pruner) Shape(o *plan.Options) {
	o.Selection = p.withoutUnsafeRemovals(o.Selection)
	o.LastDeclared = p.State.lastDeclared
	o.FirewallUsers = p.State.firewallUsers
}

func (p *Pruner) placeRemovals(ctx context.Context) ([]drift.Resource, error) {
	seen, err := baseline.ReadDeclared(p.Machine.Reading().FS, p.StateDir, p.Target.Host)
	if err != nil {
		return nil, err
	}
	reopened, err := p.Applied.Reopen(p.Target.Resources)
	if err != nil {
		return nil, err
	}
	dropped := seen.Dropped(p.Catalog.ID(), p.roleNames(), p.declaredKeys())
	removals, err := p.findRemovals(ctx, dropped, seen.Access)
	if err != nil || len(removals)+len(reopened) == 0 {
		return nil, err
	}
	resources := slices.Clone(p.Target.Resources)
	p.State.lastDeclared = seen.Access
	p.State.switched = map[string]switched{}
	for i := range resources {
		setFields(&resources[i], reopened[resources[i].ID])
	}
	p.State.keys = map[string]string{}
	p.State.needs = map[string][]string{}
	resources = p.insertRemovals(resources, removals, dropped)
	p.State.firewallUsers = p.firewallUsers(resources)
	reader := p.NewReader(resources)
	defer reader.CloseFolders()
	var stopping []drift.Resource
	projectDirs := map[string]bool{} // of the declared projects
	for i := range resources {
		switch r := &resources[i]; {
		case r.Pruned != "" && isService(r):
			stopping = append(stopping, *r)
		case livestate.IsProject(r):
			projectDirs[path.Clean(r.Text("path"))] = true
		}
	}
	for i := range resources {
		r := &resources[i]
		if r.Pruned != "" {
			r.PrunedLast = !mayCollide(ctx, r, reader, projectDirs)
			p.State.needs[r.ID] = append(p.State.needs[r.ID], stopsBefore(r, stopping)...)
		}
	}
	return resources, nil
}

// mayCollide reports whether a removal has to precede its successors: that of a unit or a project, which may have their port, and that of
// a file which is tested together with theirs.
func mayCollide(ctx context.Context, removal *drift.Resource, reader *host.Reader, projectDirs map[string]bool) bool {
	kind, name := removal.Owned()
	if kind != drift.File {
		return kind == drift.Unit || livestate.IsProject(removal)
	}
	return host.IsTested(ctx, reader, name) || projectDirs[path.Dir(name)]
}

// stopsBefore returns the ids of those pruned units and projects that a removed file defines.
func stopsBefore(removal *drift.Resource, resources []drift.Resource) (ids []string) {
	kind, file := removal.Owned()
	for i := range resources {
		r := &resources[i]
		if kind != drift.File {
			continue
		}
		owned, name := r.Owned()
		if owned == drift.Unit && unitfile.Defines(file, name) || livestate.IsProject(r) && subpath.Below(file, r.Text("path")) {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// withoutUnsafeRemovals adds to the ignored resources each removal that relies on an action which the selection leaves out.
func (p *Pruner) withoutUnsafeRemovals(s plan.Selection) plan.Selection {
	keeper := s.Keeper()
	isLeftOut := func(id string) bool {
		r, _ := p.Resource(id)
		return !keeper(r)
	}
	for _, id := range slices.Sorted(maps.Keys(p.State.needs)) {
		needs := p.State.needs[id]
		if i := slices.IndexFunc(needs, isLeftOut); i >= 0 && !isLeftOut(id) {
			s.Ignore = append(slices.Clone(s.Ignore), drift.Ignored{Resource: id, Reason: "this run leaves out " + needs[i] + ", which has to come first"})
		}
	}
	return s
}

// SkippedClientWarnings warns if a step prunes a service in a plan with a selection.
func SkippedClientWarnings(s *plan.Step, selection plan.Selection) []drift.Reason {
	prunesService := s.Resource.Pruned != "" && isService(&s.Resource) && s.Acts()
	if !prunesService || len(selection.Only)+len(selection.Skip) == 0 {
		return nil
	}

	text := "what this plan leaves out may still use it; " +
		"to keep it running, add --skip " + tool.ShellQuote(s.Resource.Pruned)
	return []drift.Reason{{Code: "prunes-in-selection", Text: text}}
}

// findRemovals returns the removals of those dropped resources that may be pruned.
// access is that of baseline.Declared.
func (p *Pruner) findRemovals(
	ctx context.Context, dropped map[string]baseline.Prunable, access map[string]json.RawMessage,
) ([]undo.Removal, error) {
	if len(dropped) == 0 {
		return nil, nil
	}

	var keys []undo.DeletedKey
	for _, key := range slices.Sorted(maps.Keys(dropped)) {
		if dropped[key].Revocable && access[key] != nil {
			earlier := baseline.ResourceOf(access[key])
			keys = append(keys, undo.DeletedKey{Earlier: earlier, WasDue: dropped[key].Dropped})
		}
	}

	removals, err := p.Applied.Prune(undo.Pruning{
		Keys:    keys,
		Catalog: p.Catalog, Host: p.Target.Host, Resources: p.Target.Resources, Declared: sync.OnceValue(p.Declared),
		Allows: func(key string) bool { return len(dropped[key].Roles) > 0 },
		Spares: func(earlier []drift.Resource) map[string]bool { return p.spared(ctx, earlier) },
	})
	if err != nil || len(removals) == 0 {
		return nil, err
	}
	return removals, p.Catalog.PruneObstacle()
}

// spared implements undo.Pruning.Spares. A path stays if it has a secret or an undo could not
// restore it, and a setting if it has another value now.
func (p *Pruner) spared(ctx context.Context, earlier []drift.Resource) map[string]bool {
	spared := map[string]bool{}
	var paths []string
	var files, settings, accounts []drift.Resource
	for _, r := range earlier {
		kind, _ := r.Owned()
		access := baseline.AccessOf(&r)
		switch {
		case kind.IsPath() && r.Traits().Cleanup != drift.Redeclare:
			paths = append(paths, r.ID)
			files = append(files, r)
		case access == baseline.DatabaseAccount:
			accounts = append(accounts, r)
		case access != baseline.NoAccess || kind == drift.Unit || livestate.IsProject(&r):
		case r.Field("secrets") != nil:
			spared[r.ID] = true
		default:
			settings = append(settings, r)
		}
	}
	reading := p.Machine.Reading()
	reading.Unconfirmed = false // a check and its apply must agree
	reader := host.NewReader(reading, earlier)
	defer reader.CloseFolders()
	for id := range reader.Unkept(ctx, paths) {
		spared[id] = true
	}
	for _, r := range files {
		if reader.Seals(r.Text("path")) { // the secret may exist nowhere else
			spared[r.ID] = true
		}
	}
	for _, look := range p.observeEarlier(ctx, settings) {
		spared[look.Resource.ID] = !look.isKnown() || !look.decision.IsMatch()
	}
	for _, look := range p.observeEarlier(ctx, removedForms(accounts)) {
		spared[look.Resource.ID] = look.effect() != works // the resource that ends a login would create a missing account
	}
	return spared
}

// resourceOf decodes a removal. It reports false if no manifest could declare it, or if its plugin may not be used.
func (p *Pruner) resourceOf(removal undo.Removal, roles []string) (drift.Resource, bool) {
	manifest, err := json.Marshal(map[string]any{"role": roles[0], "version": 1, "resources": []any{removal.Declared}})
	if err != nil {
		return drift.Resource{}, false
	}
	_, decoded, err := p.Catalog.DecodeOwnJSON(manifest)
	if err != nil || len(decoded) != 1 || !p.MayUse(decoded[0].Type) {
		return drift.Resource{}, false
	}
	r := decoded[0]
	r.SharedWith, r.Pruned = roles[1:], removal.ID
	return r, true
}

func inputsOf(r *drift.Resource, field string) (ids []string) {
	_ = json.Unmarshal(r.Field(field), &ids) // a missing field lists nothing
	return ids
}

// setFields changes the declaration of a resource. A nil value removes the field.
func setFields(r *drift.Resource, fields map[string]any) {
	if len(fields) == 0 {
		return
	}
	for _, document := range []*json.RawMessage{&r.Declared, &r.View} {
		var members map[string]json.RawMessage
		if json.Unmarshal(*document, &members) != nil || members == nil {
			continue
		}
		for name, value := range fields {
			members[name], _ = json.Marshal(value) // texts, lists of them and booleans
			if value == nil {
				delete(members, name)
			}
		}
		if changed, err := canonical.Marshal(members); err == nil { // it was canonical before, so it is now
			*document = changed
		}
	}
}
