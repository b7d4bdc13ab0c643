package host

import (
	"context"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/livestate"
)

// Packages, units, users and groups have plain names, and all four can have the same one. Only the resource type
// distinguishes them.
const (
	typePackage = "package"
	typeUnit    = "systemd_unit"
	typeUser    = "user"
	typeGroup   = "group"

	typeMembership = "membership"
)

// resource returns the resource that a request names by its id.
func (r *Reader) resource(id string) (*drift.Resource, error) {
	res := r.resources[id]
	if res == nil {
		return nil, misusef("no resource %q in this run", id)
	}
	return res, nil
}

// The short names of what nearly every handler asks about a resource.
var (
	pathOf          = declares.Path
	scriptOf        = declares.Script
	editsPart       = declares.Part
	declaresContent = declares.Content
	expands         = declares.Placeholders
)

// keepsContent reports whether a resource leaves the content of its file alone: it writes one only where no file is, and there is one.
func (r *Reader) keepsContent(res *drift.Resource) bool {
	if !res.Enables("once") {
		return false
	}
	_, kind, err := r.tree.Exists(pathOf(res))
	return err != nil || kind == fsys.KindFile
}

var misusef, declaredOf = livestate.Misusef, livestate.Decode

// ownerID returns the id of the resource that manages a package or a unit, so that effects count for its item. typ is the built-in type.
func (r *Reader) ownerID(typ, name string) string {
	id := typ + ":" + name
	if r.resources[id] == nil {
		for _, res := range r.ordered {
			if kind, owned := res.Owned(); owned == name && drift.TraitsOf(typ).OwnsA(kind) {
				return res.ID
			}
		}
	}
	return id
}

// byID turns a query about a resource into the handler of a request with its id.
func byID[Reply any](answer func(*Reader, context.Context, *drift.Resource) (Reply, error)) func(*Reader, context.Context, idRequest) (Reply, error) {
	return func(r *Reader, ctx context.Context, q idRequest) (none Reply, err error) {
		res, err := r.resource(q.ID)
		if err != nil {
			return none, err
		}
		return answer(r, ctx, res)
	}
}
