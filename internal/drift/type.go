package drift

import (
	"fmt"
	"slices"
)

// Type is what the engine knows of a resource type. Everything but the digests comes from the type's plugin.cue, so
// that the engine knows no type by name.
type Type struct {
	Name string
	// Observe and Apply are "sha256:" and the digests of the type's two modules.
	Observe, Apply string
	// Manifest is "sha256:" and the digest of the type's plugin.cue, which says what the modules may reach.
	Manifest string
	// QueriesSocket reports whether a query asks a daemon, whose state a unit's action may reset.
	QueriesSocket bool
	Traits
}

// Traits are the part of a plugin.cue that describes how resources of the type depend on others.
type Traits struct {
	// Binds lists the observed fields that enter the plan hash. The others, such as sizes, may change by themselves. Nil binds
	// all of them.
	Binds []string `json:"binds,omitempty"`
	// Owns is what a resource of the type manages. Nil when it manages nothing that has a name on the host.
	Owns *Thing `json:"owns,omitempty"`
	// Shared reports that a resource owns only a part of the thing, beside others that own other parts.
	Shared bool `json:"shared,omitempty"`
	// Makes lists what exists as soon as the resource does, besides what it owns. A user, for example, makes a group.
	Makes []Thing `json:"makes,omitempty"`
	// Uses lists the declared fields that hold the path of a file without which the resource cannot work.
	Uses []string `json:"uses,omitempty"`
	// Wide reports that an action may change anything on the host, as a package's scripts and a command may.
	Wide bool `json:"wide,omitempty"`
	Dispatch
}

// OwnsA reports whether a resource of the type manages a thing of the kind.
func (t *Traits) OwnsA(kind ThingKind) bool { return t.Owns != nil && t.Owns.Kind == kind }

// Thing is something on a host that a declared field names.
type Thing struct {
	Kind ThingKind `json:"kind"`
	// Field is the declared field that holds the thing's name or path.
	Field string `json:"field"`
	// Unless is a declared field. If it has a value, another thing takes this one's place.
	Unless string `json:"unless,omitempty"`
}

// ThingKind is the kind of a thing on a host. The set is closed: the engine knows how things of these kinds depend on each other.
type ThingKind string

// The kinds of things.
const (
	File         ThingKind = "file"
	Directory    ThingKind = "directory"
	Unit         ThingKind = "unit"
	Package      ThingKind = "package"
	User         ThingKind = "user"
	AccountGroup ThingKind = "group"
)

// ThingKinds lists every kind that a type can own. It can also make live state.
func ThingKinds() []ThingKind { return []ThingKind{File, Directory, Unit, Package, User, AccountGroup} }

// IsPath reports whether things of this kind are at a path.
func (k ThingKind) IsPath() bool { return k == File || k == Directory }

// Check returns what is wrong with the traits.
func (t *Traits) Check() error {
	things := slices.Clone(t.Makes)
	if t.Owns != nil {
		things = append(things, *t.Owns)
	}
	for i, thing := range things {
		kinds := ThingKinds()
		if i < len(t.Makes) {
			kinds = append(kinds, LiveKernel, LiveRuleset, LiveDatabaseRole, LiveDatabase, LiveDatabaseGrant, LiveMount,
				LivePackageInput, LivePermissions, LiveComposeProject)
		}
		if !slices.Contains(kinds, thing.Kind) {
			return fmt.Errorf("there is no kind %q of things; write one of %v", thing.Kind, kinds)
		}
		if thing.Field == "" {
			return fmt.Errorf("a thing of kind %s needs the declared field that names it", thing.Kind)
		}
	}
	if t.Shared && (t.Owns == nil || t.Owns.Kind != File) {
		return fmt.Errorf("shared is for types that own a part of a file")
	}
	return t.checkDispatch()
}
