package undo

import (
	"slices"
	"strings"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/sshdconfig"
)

// DeletedKey is an SSH key that an apply prunes whoever has put it on the host.
type DeletedKey struct {
	// Earlier is its last declaration.
	Earlier drift.Resource
	// WasDue is set if an earlier apply has had its removal.
	WasDue bool
}

// revocableKeys returns those deleted keys that the host still has as they were declared, and that
// no other resource has taken over.
func (p Pruning) revocableKeys(f *facts) []DeletedKey {
	return slices.DeleteFunc(slices.Clone(p.Keys), func(deleted DeletedKey) bool {
		key := &deleted.Earlier
		blob := sshdconfig.KeyBlob(key.Text("key"))
		u, isLocal := f.logins().user(key.Text("user"))
		if !isLocal || blob == "" {
			return true
		}

		stored, err := f.logins().keysOf(u)
		stored = slices.DeleteFunc(stored, func(k storedKey) bool { return sshdconfig.KeyBlob(k.text) != blob })
		if err != nil || len(stored) == 0 {
			return true
		}

		stays := func(k storedKey) bool {
			return k.text != strings.TrimSpace(key.Text("key")) || p.governsKey(f, k.file, blob)
		}
		return slices.ContainsFunc(stored, stays) || isStillDeclared(key, p.Declared())
	})
}

// governsKey reports whether something other than an ssh_key may decide about a key in a file: a
// resource of that file, another catalog, or a rule to ignore it.
func (p Pruning) governsKey(f *facts, file, blob string) bool {
	ofFile := slices.DeleteFunc(slices.Clone(p.Resources), func(r drift.Resource) bool {
		kind, name := r.Owned()
		return kind != drift.File || f.realPath(name) != file
	})
	if len(ofFile) == 0 {
		return p.Declared()(drift.File, file)
	}

	return slices.ContainsFunc(ofFile, func(r drift.Resource) bool {
		if r.Traits().Shared {
			return r.Field("secrets") != nil || slices.Contains(blobsIn(r.Text("line")+r.Text("block")), blob)
		}
		hasContent := r.Content != nil || r.Field("content") != nil
		return hasContent || r.LinkTarget() != "" || r.Text("state") == "absent"
	})
}

// withKeys returns some dropped things together with the deleted keys, which then count as gyrum's
// own. history has all things of the journal. A key that somebody has put back after its removal is
// left out.
func (f *facts) withKeys(things, history []*thing, keys []DeletedKey, types []drift.Type) []*thing {
	for _, key := range keys {
		isSame := func(t *thing) bool { return t.declaredAs == baseline.KeyOf(&key.Earlier) }
		wasRemoved := slices.ContainsFunc(history, func(t *thing) bool { return t.gone && isSame(t) })
		if key.WasDue && wasRemoved {
			continue
		}

		ref := drift.ResourceRef{Type: key.Earlier.Type, ID: key.Earlier.ID}
		t := f.thingOf(drift.Item{Resource: ref, Declared: key.Earlier.Declared}, types, true)
		t.created = true
		things = append(slices.DeleteFunc(things, isSame), t)
	}
	return things
}

// missingKeyOf returns the id of an SSH key that is declared for a user who lacks it, or "".
func (l *logins) missingKeyOf(user string, declared []drift.Resource) string {
	u, _ := l.user(user)
	stored, _ := l.keysOf(u) // a key that cannot be read counts as missing
	for i := range declared {
		r := &declared[i]
		isStored := func(k storedKey) bool { return sshdconfig.KeyBlob(k.text) == sshdconfig.KeyBlob(r.Text("key")) }
		if baseline.AccessOf(r) == baseline.SSHKey && r.Text("user") == user && !slices.ContainsFunc(stored, isStored) {
			return r.ID
		}
	}
	return ""
}
