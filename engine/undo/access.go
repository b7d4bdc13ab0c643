package undo

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
	"gyrum.ai/internal/util/canonical"
)

// Remains is a key, an account, a membership, a grant, a unit, or a file or line with keys or sudo rules that the catalog no longer
// declares, and that may still work.
type Remains struct {
	// Key is the id of the resource. For an SSH key or a line, that stands in place of the name.
	Key string
	// Earlier is its last declaration.
	Earlier drift.Resource
	// IsClosed is set if it belongs to a user as whom nobody can log in.
	IsClosed bool
	// Lines has the keys or sudo rules of a file, a block or a line that are known to work.
	Lines []string
	// HasReturned is set for a file of sudo rules that an apply has removed, and that is there
	// again.
	HasReturned bool
	// Copy is set if the remains are not Earlier itself, but its SSH key in another account.
	Copy *leftover.KeyCopy
	// IsLastLogin is set if no administrator is known to be able to log in once all remains are gone,
	// and one may need these.
	IsLastLogin bool
}

// DroppedAccess returns the remains of what applies have changed or seen declared, and of what adopt has declared. The arguments are those
// of Dropped.
func (a Applied) DroppedAccess(hostName string, resources []drift.Resource, declared func() func(drift.ThingKind, string) bool) ([]Remains, error) {
	f := a.facts()
	defer f.hold()()
	x, err := a.index()
	if err != nil {
		return nil, err
	}
	defer a.save(x)
	seen, err := baseline.ReadDeclared(f.system, a.StateDir, hostName)
	if err != nil {
		return nil, err
	}
	known, err := a.knownAccess(f, x, seen, resources, declared)
	if err != nil {
		return nil, err
	}
	for i := range resources {
		delete(known, baseline.KeyOf(&resources[i]))
	}
	revoked := revokedKeys(known, seen.FileKeys, resources, declared)
	if len(known)+len(revoked) == 0 {
		return nil, nil
	}
	logins := f.logins()
	declaredFiles := filesByBaseName(resources)
	var found []Remains
	for _, key := range slices.Sorted(maps.Keys(known)) {
		r := baseline.ResourceOf(known[key])
		_, isInherited := heirOf(&r, resources)
		switch access := baseline.AccessOf(&r); {
		case access == baseline.LoginLines:
			working, closed, err := logins.undeclaredLines(&r, declaredFiles, declared())
			if x.hasRestored(f.realPath(r.Text("path"))) && !r.Traits().Shared {
				working, closed = withoutOwnKeys(working, seen.FileKeys), withoutOwnKeys(closed, seen.FileKeys)
			}
			if len(working)+len(closed) == 0 && err == nil {
				continue
			}

			hasReturned := len(working) > 0 && baseline.IsSudoDropIn(&r) && x.hasRemoved(r.Text("path"))
			if !hasReturned || !f.isOfPackage(r.Text("path")) {
				isClosed := len(working) == 0 && err == nil
				found = append(found, Remains{
					Key: key, Earlier: r, IsClosed: isClosed, Lines: working, HasReturned: hasReturned,
				})
			}
		case access != baseline.NoAccess && !isInherited && !isStillDeclared(&r, declared()):
			found = append(found, Remains{Key: key, Earlier: r, IsClosed: logins.isClosed(&r)})
		}
	}
	return append(found, logins.copiesOf(revoked, found, declared)...), nil
}

// hasRemoved reports whether the last change of a file was its removal.
func (x *appliedIndex) hasRemoved(file string) bool {
	return x.Things[string(drift.File)+":"+file].PrunedBy != ""
}

// hasRestored reports whether the last change of a file was an undo. A file with a secret does not
// count, because the keys that it declared are not recorded.
func (x *appliedIndex) hasRestored(file string) bool {
	entry := x.Things[string(drift.File)+":"+file]
	return entry.IsRestored && !entry.HasSecrets
}

// knownAccess returns the last declarations of all access, by baseline.KeyOf.
func (a Applied) knownAccess(
	f *facts, x *appliedIndex, seen *baseline.Declared, resources []drift.Resource,
	declared func() func(drift.ThingKind, string) bool,
) (map[string]json.RawMessage, error) {
	hostName := seen.Host
	known := map[string]json.RawMessage{}
	for _, t := range x.Things {
		isAccepted := t.Kind == drift.Unit && t.Listed
		isRecorded := t.Kind == drift.File && len(seen.Access) > 0 // once the record has forgotten a file, its lines are those of others
		_, isObservable := seen.Prunable[t.DeclaredAs]             // otherwise the host may lack the plugin
		isSettled := t.PrunedBy != "" && !(isObservable && baseline.CanReturn(json.RawMessage(t.Access)))
		if x.Host == hostName && t.Access != "" && !isSettled && !isAccepted && !isRecorded && t.mayExist(f) {
			known[cmp.Or(t.DeclaredAs, t.ID)] = json.RawMessage(t.Access)
		}
	}
	maps.Copy(known, seen.Access)
	maps.DeleteFunc(known, func(_ string, declared json.RawMessage) bool {
		return x.Generated[canonical.Digest(baseline.ResourceOf(declared).Declared)]
	})
	if len(seen.Access) > 0 {
		return known, nil
	}
	adopted, err := a.droppedAdopted(hostName, hasID(resources), declared) // release 0.5.0 has their declarations only in the baseline
	if err != nil || len(adopted) == 0 {
		return known, err
	}
	b, err := a.readBaseline()
	if err != nil {
		return nil, err
	}
	for id, t := range adopted {
		record, isRecorded := b.Records[id]
		isAccepted := t.Kind == drift.Unit && t.Listed
		if r := record.Resource(id); isRecorded && !isAccepted {
			known[baseline.KeyOf(&r)] = r.Declared
		}
	}
	return known, nil
}

// isStillDeclared reports whether another resource declares the same access, or the catalog ignores it.
func isStillDeclared(r *drift.Resource, declared func(drift.ThingKind, string) bool) bool {
	if kind, name := r.Owned(); name != "" {
		return declared(kind, name)
	}
	return declared("", r.ID) || slices.ContainsFunc(host.PartsOf(r), func(part string) bool { return declared("", part) })
}

// isClosed reports whether an account, a key or a membership lets nobody in because of the state of its user. Root is no dropped account.
func (l *logins) isClosed(r *drift.Resource) bool {
	switch baseline.AccessOf(r) {
	case baseline.Account:
		return r.Text("name") == "root" || !l.works(r.Text("name"))
	case baseline.SSHKey, baseline.Membership:
		return l.hasExpired(r.Text("user"))
	}
	return false
}

// forgetUnits ends the notes about the dropped units that a cleanup has left running.
func (a Applied) forgetUnits(c *Cleanup) error {
	without := func(seen *baseline.Declared) *baseline.Declared {
		next := *seen
		next.Access = maps.Clone(seen.Access)
		maps.DeleteFunc(next.Access, func(_ string, declared json.RawMessage) bool {
			r := baseline.ResourceOf(declared)
			return baseline.AccessOf(&r) == baseline.RunningUnit && !isStillDeclared(&r, c.declared)
		})
		return &next
	}
	if c.Result == nil || c.declared == nil {
		return nil
	}
	return baseline.UpdateDeclared(a.stateFS(), a.StateDir, c.Host, without)
}

// OmitRevocations hides from an undo that a run has removed SSH keys and sudo rules, unless the run
// has also granted access. It returns their ids.
func OmitRevocations(log *journal.Log) (omitted []string) {
	ids := baseline.Revocations(log.Items)
	for i, it := range log.Items {
		if !slices.Contains(ids, it.Resource.ID) || len(log.Effects(i)) == 0 {
			continue
		}
		omitted = append(omitted, cmp.Or(it.Pruned, it.Resource.ID))
		log.Records = slices.DeleteFunc(slices.Clone(log.Records), func(record journal.Record) bool {
			return record.Effect != nil && record.Effect.Item == i
		})
	}
	return omitted
}
