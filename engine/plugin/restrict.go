package plugin

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// Restrictions holds, by type, a manifest with the part of the plugin's capabilities that gyrum.lock grants. Such a plugin runs, but
// the resources for which it needs more are blocked. Types without an entry have all capabilities of their own manifest.
type Restrictions map[string]*Manifest

// Restricted makes a reading keep to the restrictions.
func Restricted(to Restrictions) Option { return func(r *Reading) { r.restrictions = to } }

// RestrictedRequest returns a function like Request that keeps to the restrictions.
func (s *Store) RestrictedRequest(to Restrictions) host.Request {
	return func(ctx context.Context, g *host.Group, actions []drift.ApplyInput) ([]drift.ApplyOutput, error) {
		w := s.Writing(ctx, g, g)
		w.restrictions = &to
		return w.ApplyAll(ctx, actions)
	}
}

func notGranted(typ, capability string) string {
	return fmt.Sprintf("it needs the capability %s, which gyrum.lock does not grant for it: see gyrum plugin inspect %s and run gyrum lock --add",
		capability, typ)
}

// restrict makes a dialogue answer calls beyond the type's restrictions with an error reply. Unlike a call outside the plugin's own
// manifest, such a call is not the plugin's fault and concerns only one resource.
func (r Restrictions) restrict(d *dialogue, typ string, p Phase) *dialogue {
	if r[typ] == nil {
		return d
	}
	granted := newScope(r[typ].grants(p), d.scope.views)
	d.refusal = func(capability string, request []byte) []byte {
		if granted.check(capability, request) == nil {
			return nil
		}
		text, _ := json.Marshal(notGranted(typ, capability))
		return []byte(`{"error":{"code":"not-granted","text":` + string(text) + `}}`)
	}
	return d
}

// block marks the decisions whose action may need a capability that is not granted. A check does not load the apply module, so the
// rows of the capabilities decide.
func (r Restrictions) block(wanted *Manifest, in []drift.DiffInput, decisions []*drift.Decision) {
	granted := r[wanted.Type]
	if granted == nil {
		return
	}
	names := slices.Sorted(maps.Keys(wanted.Apply))
	for i, d := range decisions {
		if d == nil || d.Verb == drift.Noop || d.Blocked != "" {
			continue
		}
		declared := fields{canonical.Members(in[i].Resource.View)}
		for _, name := range names {
			grant, has := granted.Apply[name]
			scope := wanted.Apply[name].Scope
			lacks := !has && len(scope) == 0 || slices.ContainsFunc(scope, func(field string) bool {
				return declared.Get(field) != nil && !slices.Contains(grant.Scope, field)
			})
			param := host.Find(name).Param
			if lacks && declared.asks(name, nil, fields{}) == nil && (param == "" || canonical.Members(d.Params).Get(param) != nil) {
				d.Blocked = notGranted(wanted.Type, name)
				break
			}
		}
	}
}
