package engine

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"sync"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/subpath"
	"gyrum.ai/internal/util/tool"
)

// pruning is what the setting prune has added to the target.
type pruning struct {
	// keys has the baseline.KeyOf of each dropped resource, by the id of its removal.
	keys map[string]string
	// needs has the ids of the resources that a run must include in order to execute a removal, by the id of that removal.
	needs map[string][]string
	// lastDeclared is that of plan.Options, and switched is keyed by the ids of services.
	lastDeclared map[string]json.RawMessage
	switched     map[string]switched
	// firewallUsers is that of plan.Options.
	firewallUsers map[string]bool
	// isSuspended is set if the removals are unknown.
	isSuspended bool
}

// prunes reports whether this engine's plans remove what the catalog has dropped.
func (e *Engine) prunes() bool {
	c := e.config
	return e.catalog.Prunes() && !c.KeepDropped && !c.Partial && !c.Image && c.Release == ""
}

// addRemovals adds to the target what is to be pruned. If that cannot be decided, it adds a warning instead.
func (e *Engine) addRemovals(ctx context.Context) {
	if !e.prunes() {
		return
	}
	resources, err := e.withRemovals(ctx)
	e.reader.CloseFolders()
	if err == nil && resources != nil {
		e.target.Resources = resources
		e.reader = e.newReader(resources)
	}
	if err == nil {
		return
	}
	e.pruning = pruning{isSuspended: true}
	if !errors.Is(err, fs.ErrPermission) { // the plan of such a user has no hash, and says why
		e.warnings = append(e.warnings, catalog.Finding{Pos: drift.Position{File: "catalog.yaml"}, Rule: "prune", Severity: catalog.SeverityWarn,
			Message: "nothing is pruned: " + err.Error(), Hint: "correct that, and a later apply removes what you have deleted"})
	}
}

// withRemovals returns the resources of the target with the removals among them, or nil if nothing is to change.
func (e *Engine) withRemovals(ctx context.Context) ([]drift.Resource, error) {
	seen, err := baseline.ReadDeclared(e.machine.Reading().FS, e.StateDir(), e.target.Host)
	if err != nil {
		return nil, err
	}
	reopened, err := e.Applied().Reopen(e.target.Resources)
	if err != nil {
		return nil, err
	}
	dropped := seen.Dropped(e.catalog.ID(), e.roleNames(), e.declaredKeys())
	removals, err := e.findRemovals(ctx, dropped, seen.Access)
	if err != nil || len(removals)+len(reopened) == 0 {
		return nil, err
	}
	resources := slices.Clone(e.target.Resources)
	e.pruning.lastDeclared = seen.Access
	e.pruning.switched = map[string]switched{}
	for i := range resources {
		setFields(&resources[i], reopened[resources[i].ID])
	}
	e.pruning.keys = map[string]string{}
	e.pruning.needs = map[string][]string{}
	for _, removal := range removals {
		entry := dropped[removal.Key]
		r, isUsable := e.resourceOf(removal, entry.Roles)
		if !isUsable || slices.ContainsFunc(resources, func(other drift.Resource) bool { return other.ID == r.ID }) {
			continue // checks report it as left to a cleanup
		}
		e.pruning.keys[r.ID] = removal.Key
		e.pruning.needs[r.ID] = removal.Needs
		addInput(resources, entry.Readers, r.ID)
		resources = slices.Insert(resources, e.placeOf(&r, resources, entry.Readers), r)
	}
	e.pruning.firewallUsers = e.firewallUsers(resources)
	reader := e.newReader(resources)
	defer reader.CloseFolders()
	services := slices.DeleteFunc(slices.Clone(resources), func(r drift.Resource) bool { return !isService(&r) })
	for i := range resources {
		r := &resources[i]
		if r.Pruned != "" {
			r.PrunedLast = !mayCollide(ctx, r, reader, e.target.Resources)
			e.pruning.needs[r.ID] = append(e.pruning.needs[r.ID], stopsBefore(r, services)...)
		}
	}
	return resources, nil
}

// mayCollide reports whether a removal has to precede its successors: that of a unit or a project, which may have their port, and that of
// a file which is tested together with theirs.
func mayCollide(ctx context.Context, removal *drift.Resource, reader *host.Reader, declared []drift.Resource) bool {
	kind, name := removal.Owned()
	if kind != drift.File {
		return kind == drift.Unit || livestate.IsProject(removal)
	}
	isProjectOfFile := func(r drift.Resource) bool {
		return livestate.IsProject(&r) && path.Clean(r.Text("path")) == path.Dir(name)
	}
	return host.IsTested(ctx, reader, name) || slices.ContainsFunc(declared, isProjectOfFile)
}

// stopsBefore returns the ids of the pruned units and projects that a removed file defines.
func stopsBefore(removal *drift.Resource, resources []drift.Resource) (ids []string) {
	kind, file := removal.Owned()
	for i := range resources {
		r := &resources[i]
		if kind != drift.File || r.Pruned == "" {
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
func (e *Engine) withoutUnsafeRemovals(s plan.Selection) plan.Selection {
	keeper := s.Keeper()
	isLeftOut := func(id string) bool {
		r, _ := e.Resource(id)
		return !keeper(r)
	}
	for _, id := range slices.Sorted(maps.Keys(e.pruning.needs)) {
		needs := e.pruning.needs[id]
		if i := slices.IndexFunc(needs, isLeftOut); i >= 0 && !isLeftOut(id) {
			s.Ignore = append(slices.Clone(s.Ignore), drift.Ignored{Resource: id, Reason: "this run leaves out " + needs[i] + ", which has to come first"})
		}
	}
	return s
}

// skippedClientWarnings warns if a step prunes a service in a plan with a selection.
func skippedClientWarnings(s *plan.Step, selection plan.Selection) []drift.Reason {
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
func (e *Engine) findRemovals(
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

	removals, err := e.Applied().Prune(undo.Pruning{
		Keys:    keys,
		Catalog: e.catalog.Catalog, Host: e.target.Host, Resources: e.target.Resources, Declared: sync.OnceValue(e.Declared),
		Allows: func(key string) bool { return len(dropped[key].Roles) > 0 },
		Spares: func(earlier []drift.Resource) map[string]bool { return e.spared(ctx, earlier) },
	})
	if err != nil || len(removals) == 0 {
		return nil, err
	}
	return removals, e.catalog.PruneObstacle()
}

// spared implements undo.Pruning.Spares. A path stays if it has a secret or an undo could not
// restore it, and a setting if it has another value now.
func (e *Engine) spared(ctx context.Context, earlier []drift.Resource) map[string]bool {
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
	reading := e.machine.Reading()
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
	for _, look := range e.observeEarlier(ctx, settings) {
		spared[look.Resource.ID] = !look.isKnown() || !look.decision.IsMatch()
	}
	for _, look := range e.observeEarlier(ctx, removedForms(accounts)) {
		spared[look.Resource.ID] = look.effect() != works // the resource that ends a login would create a missing account
	}
	return spared
}

// resourceOf decodes a removal. It reports false if no manifest could declare it, or if its plugin may not be used.
func (e *Engine) resourceOf(removal undo.Removal, roles []string) (drift.Resource, bool) {
	manifest, err := json.Marshal(map[string]any{"role": roles[0], "version": 1, "resources": []any{removal.Declared}})
	if err != nil {
		return drift.Resource{}, false
	}
	_, decoded, err := e.catalog.DecodeOwnRole(string(manifest))
	if err != nil || len(decoded) != 1 || len(e.catalog.pluginProblems(typesOf(decoded))) > 0 {
		return drift.Resource{}, false
	}
	r := decoded[0]
	r.SharedWith, r.Pruned = roles[1:], removal.ID
	return r, true
}

// placeOf returns the index of a removal among the resources. Units and files go before the first declared unit of their role, so that a
// renamed service finds its port free, and a renamed file is tested without the old one. Each goes before the commands and
// units of its role that react to it. The plan moves what has PrunedLast to its end.
func (e *Engine) placeOf(removal *drift.Resource, resources []drift.Resource, readers map[string]string) int {
	kind, _ := removal.Owned()
	isEarly := kind == drift.Unit || kind.IsPath() || livestate.IsProject(removal)
	position := map[string]int{}
	for i, role := range e.target.Roles {
		position[role.Name] = i
	}
	for i := range resources {
		r := &resources[i]
		// A pruned unit stops while it still has its files, which its ExecStop may need.
		runs := r.Traits().OwnsA(drift.Unit) || livestate.IsProject(r)
		mustFollow := r.Pruned == "" && (isEarly && runs || readers[r.ID] != "")
		if mustFollow && r.Role == removal.Role || position[r.Role] > position[removal.Role] {
			return i
		}
	}
	return len(resources)
}

// addInput makes a removal an input of the units and commands that listed the dropped resource, and that still react to inputs.
func addInput(resources []drift.Resource, readers map[string]string, id string) {
	for i := range resources {
		r := &resources[i]
		field := readers[r.ID]
		if field == "" || r.Field(field) == nil && r.Text("state") != "started" {
			continue
		}
		if inputs := inputsOf(r, field); !slices.Contains(inputs, id) {
			setFields(r, map[string]any{field: append(inputs, id)})
		}
	}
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

func (e *Engine) roleNames() (names []string) {
	for _, role := range e.declared.Roles {
		names = append(names, role.Name)
	}
	return names
}

func (e *Engine) declaredKeys() map[string]bool {
	keys := make(map[string]bool, len(e.declared.Resources))
	for i := range e.declared.Resources {
		keys[baseline.KeyOf(&e.declared.Resources[i])] = true
	}
	return keys
}

// recordDeclared stores what the catalog declares, for later plans. needless is as for nextPrunable, and observe as for accessToRecord.
func (e *Engine) recordDeclared(ctx context.Context, needless map[string]bool, observe bool) error {
	if e.config.Partial {
		return nil
	}
	access, unread := e.accessToRecord(ctx, observe)
	err := baseline.UpdateDeclared(e.machine.Writing().FS, e.StateDir(), e.target.Host, func(seen *baseline.Declared) *baseline.Declared {
		next := e.nextPrunable(seen, needless)
		kept := maps.Clone(seen.Access)
		maps.DeleteFunc(kept, func(key string, record json.RawMessage) bool {
			return unread == nil && !e.isOfOtherCatalog(next.Owners, key) && !baseline.CanReturn(record)
		})
		next.Access = merged(kept, access)
		next.FileKeys = seen.FileKeys.With(e.declared.Resources)
		return next
	})
	if err != nil {
		return fmt.Errorf("the declared resources could not be recorded, so later plans may not remove or report the dropped ones: %w", err)
	}
	return nil
}

// nextPrunable returns the record that follows seen, without its access. Of the dropped resources, it forgets those that are left to a
// cleanup, so that checks need not judge them again. needless has the ids of the removals that had nothing to do.
func (e *Engine) nextPrunable(seen *baseline.Declared, needless map[string]bool) *baseline.Declared {
	id, keys := e.catalog.ID(), e.declaredKeys()
	next := &baseline.Declared{Host: e.target.Host, Owners: e.nextOwners(seen.Owners, e.declared.Resources), Prunable: map[string]baseline.Prunable{}}
	for key, entry := range seen.Prunable {
		if seen.Owners[key] != id && !keys[key] {
			next.Prunable[key] = entry
		}
	}
	if id != "" {
		next.Roles = seen.Roles
	} else if e.prunes() {
		next.Roles = e.roleNames()
	}
	if !e.prunes() {
		return next
	}
	isDue := map[string]bool{}
	for removal, key := range e.pruning.keys {
		isDue[key] = !needless[removal]
	}
	for key, entry := range seen.Dropped(id, e.roleNames(), keys) {
		due, isRemoval := isDue[key]
		mayFollow := entry.Dropped || e.pruning.isSuspended || seen.Access[key] != nil // its server may be down, or a successor may come
		if due || !isRemoval && mayFollow {
			entry.Dropped = entry.Dropped || due
			next.Prunable[key] = entry
		}
	}
	readers := readersOf(e.declared.Resources)
	for i := range e.declared.Resources {
		r := &e.declared.Resources[i]
		entry := baseline.PrunableOf(r)
		entry.Readers = readers[r.ID]
		next.Prunable[baseline.KeyOf(r)] = entry
	}
	return next
}

// readersOf returns baseline.Prunable.Readers for each id.
func readersOf(resources []drift.Resource) map[string]map[string]string {
	readers := map[string]map[string]string{}
	for i := range resources {
		r := &resources[i]
		for _, field := range []string{"reload_on", "restart_on", "run_on"} {
			if !r.Traits().Reads(field) {
				continue
			}
			for _, id := range inputsOf(r, field) {
				if readers[id] == nil {
					readers[id] = map[string]string{}
				}
				readers[id][r.ID] = field
			}
		}
	}
	return readers
}

// NeedsRecord reports whether an apply is due even without changes, because later plans would
// otherwise prune by an outdated record, miss access that the catalog drops, or repeat the note
// about a rotated answer, or because doctor would compare with outdated ports.
func (e *Engine) NeedsRecord() bool {
	system := e.machine.Reading().FS
	seen, err := baseline.ReadDeclared(system, e.StateDir(), e.target.Host)
	if err != nil {
		return false
	}

	isCurrent := e.nextPrunable(seen, nil).SamePrunable(seen) && e.hasRecordedAccess(seen)
	isRotated := func(r drift.Resource) bool { return e.hasRotatedAnswer(context.Background(), &r) }
	if isCurrent && !slices.ContainsFunc(e.target.Resources, isRotated) && !e.hasOutdatedPorts(context.Background()) {
		return false
	}

	last, err := journal.LastApply(system, e.StateDir())
	hasRun := err == nil && last != "" // without a run, gyrum has created nothing
	return hasRun || len(e.unrecordedAccess(seen)) > 0
}

// needlessRemovals returns the ids of the removals that were in sync without an action.
func needlessRemovals(checked []*plan.Step, planned map[string]json.RawMessage) map[string]bool {
	needless := map[string]bool{}
	for _, s := range checked {
		_, wasPlanned := planned[s.Resource.ID]
		if s.Resource.Pruned != "" && s.IsInSync() && !wasPlanned {
			needless[s.Resource.ID] = true
		}
	}
	return needless
}
