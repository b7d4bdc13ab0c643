package manifest

import (
	"encoding/json"
	"fmt"
	"sync"

	"gyrum.ai/engine/catalog/internal/validate"
	"gyrum.ai/engine/drift/canonical"
	"gyrum.ai/engine/internal/manifest/document"
	"gyrum.ai/engine/internal/manifest/schema"
	"gyrum.ai/internal/compat"
)

// Reading is what an earlier release makes of a role, in the form in which the role is published.
type Reading struct {
	// Unknown describes the first part of the role that the release refuses or misunderstands. It is empty if there is none.
	Unknown string
	// Views has the views that differ from today's, by the index of the resource.
	Views map[int][]byte
}

// ReadBy returns what a release makes of a role without mistakes. Hosts share roles, so the result is kept.
func (ro *Role) ReadBy(release *schema.Release) *Reading {
	once, _ := ro.readings.LoadOrStore(release, sync.OnceValue(func() *Reading {
		return &Reading{Unknown: ro.unknownTo(release), Views: ro.viewsIn(release)}
	}))
	return once.(func() *Reading)()
}

func (ro *Role) unknownTo(release *schema.Release) string {
	if len(ro.Backups) > 0 && release.Role().Field("backups") == nil {
		return "the field backups in " + ro.File
	}
	for i := range ro.Resources {
		d := &ro.Resources[i]
		if what := d.unknownTo(release); what != "" {
			return what + " in " + d.ID
		}
	}
	return ""
}

func (d *Declared) unknownTo(release *schema.Release) string {
	if d.listed != nil && d.builtIn() {
		if what := validate.UnknownTo(release, validate.WithoutDerived(d.listed), d.Schema); what != "" {
			return what
		}
	}
	for _, meaning := range laterMeanings {
		if compat.Before(release.Version, meaning.since) && meaning.usedBy(d) {
			return meaning.what
		}
	}
	return ""
}

func (d *Declared) builtIn() bool { return schema.Definitions.Find(d.Type).Def != nil }

// UnknownKeys returns what a release refuses outside the resources of the manifest as it is written, or "".
func (ro *Role) UnknownKeys(release *schema.Release) string {
	head := ro.head.Without().Add("resources", &document.Node{Kind: schema.List})
	return validate.UnknownFields(release, head, release.Role(), schema.Definitions.Role)
}

func (ro *Role) viewsIn(release *schema.Release) map[int][]byte {
	views := map[int][]byte{}
	for i := range ro.Resources {
		d := &ro.Resources[i]
		if changes := d.changesIn(release); len(changes) > 0 {
			views[i] = withMembers(d.View, changes)
		}
	}
	return views
}

// changesIn returns the members in which a release's view of the resource differs from today's. The value is nil for a member that
// the view lacks. The differences are in derived fields, in the defaults of later fields, and in the spelling of numbers.
func (d *Declared) changesIn(release *schema.Release) map[string]json.RawMessage {
	then := release.Type(d.Type)
	if then == nil {
		return nil
	}
	changes := map[string]json.RawMessage{}
	if value := d.respelledValue(); value != nil && compat.Before(release.Version, "0.4.0") {
		changes["value"] = value
	}
	for i := range d.Schema.Def.Fields {
		f := &d.Schema.Def.Fields[i]
		filledIn := f.Derived() || (f.Default != nil && d.Node.Get(f.Name) == nil)
		if filledIn && then.Def.Field(f.Name) == nil {
			changes[f.Name] = nil
			continue
		}
		if !f.Derived() {
			continue
		}
		text, derived := validate.DerivedBy(release, d.Node, f.Name)
		switch {
		case !derived || text == d.Node.Str(f.Name):
		case f.Name == "content":
			content := inline([]byte(text))
			changes[f.Name] = fmt.Appendf(nil, contentView, content.SHA256, content.Size)
		default:
			changes[f.Name] = canonical.AppendString(nil, text)
		}
	}
	return changes
}

// withMembers returns a view with some members replaced. A nil value removes the member.
func withMembers(view []byte, changes map[string]json.RawMessage) []byte {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(view, &members) // decode wrote it
	for name, value := range changes {
		members[name] = value
		if value == nil {
			delete(members, name)
		}
	}
	changed, _ := canonical.Marshal(members) // all members are canonical JSON
	return changed
}
