package plan

import (
	"context"
	"encoding/json"
	"io"
	"path"
	"slices"
	"time"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/exposure"
	"gyrum.ai/internal/system/fsys"
)

// BaseRole is the role that every host of a catalog carries when the catalog has it. It comes before all others.
const BaseRole = "host"

// Target is what is declared for one host.
type Target struct {
	// Host is the host's name in the catalog.
	Host string
	// Catalog is what the report says of the catalog. Its Digest enters the plan hash.
	Catalog drift.Catalog
	// Checkout fills in what Catalog says about its git checkout. It is called once the host was observed. Nil if that is known.
	Checkout func(*drift.Catalog)
	// Roles are the host's effective roles in the order of apply.
	Roles []Role
	// Resources are the resources of those roles in the order of apply.
	Resources []drift.Resource
}

// Role is one effective role of a host.
type Role struct {
	Name     string
	Requires []string
}

// Required lists the roles that a role requires, directly or through others.
func (t *Target) Required(role string) []string {
	var all []string
	for left := []string{role}; len(left) > 0; left = left[1:] {
		i := slices.IndexFunc(t.Roles, func(r Role) bool { return r.Name == left[0] })
		if i < 0 {
			continue
		}
		for _, name := range t.Roles[i].Requires {
			if !slices.Contains(all, name) {
				all = append(all, name)
				left = append(left, name)
			}
		}
	}
	return all
}

// Observer is the reading side of the plugins. Its methods may be called from several goroutines at once. No writer can be
// reached from it.
type Observer interface {
	// Warm begins to load what the types need, in the background.
	Warm(types ...string)
	// Observe returns the state of each resource, in the order of rs. All of them are of the type typ.
	Observe(ctx context.Context, typ string, rs []drift.Resource) ([]drift.Observation, error)
	// Diff returns the decision for each resource, nil for what is in sync, in the order of in.
	Diff(ctx context.Context, typ string, in []drift.DiffInput) ([]*drift.Decision, error)
}

// Options are the inputs of a plan besides the host itself.
type Options struct {
	Target    Target
	Selection Selection
	// Executed has the steps whose actions this apply has begun, if the plan follows one of its passes.
	Executed []*Step
	// LastDeclared has the declarations of units that the last apply has seen, by id.
	LastDeclared map[string]json.RawMessage
	// FirewallUsers has the ids of the pruned units whose stop changes the firewall, and of the
	// commands that are known to change it too.
	FirewallUsers map[string]bool
	// Deferred is copied into the report.
	Deferred []drift.Deferred
	// Types describes the resource types. Every type of Target must be among them.
	Types []drift.Type
	// State and StateDir lead to the records of earlier applies. Only the reading half of the file system is needed.
	State    fsys.ReadFS
	StateDir string
	// Prior takes the place of State where the host is not this machine, and while an apply writes its records. It is nil otherwise.
	Prior func() PriorState
	// Resolve returns a path with the symlinks among its parents resolved. What does not exist stays as it is. It finds two
	// resources that own one path by two names. Nil where paths have no links.
	Resolve func(path string) (string, error)
	// PartOf returns the file of which a resource manages a part although it declares no path, such as a user's authorized_keys, and "" if
	// there is none. It may be nil.
	PartOf func(*drift.Resource) string
	// Warnings returns what the report should say about an observed resource besides its plugin's
	// decision. It gets the result of Unloaded. It may be nil.
	Warnings func(s *Step, unloaded []drift.Reason) []drift.Reason
	// Unloaded returns the warnings about the readers of a step's file. Remark returns a note about
	// what else its action does, or "". Both must be safe for concurrent use, and may be nil.
	Unloaded func(*Step) []drift.Reason
	Remark   func(*Step) string
	// Doubts is called once for each plan. Its result returns the warnings that take a look at the rest of the host. It may be nil.
	Doubts func() func(res *drift.Resource, verb drift.Verb) []drift.Reason
	// IsOverruled reports whether other resources cause what a plugin has found to override a
	// resource. It may be nil.
	IsOverruled func(*drift.Resource) bool
	// Accepted turns some problems into notes.
	Accepted drift.Accepted
	// Guard gets the verbs of all actions by resource id, and returns those that must not be executed together, and why. It may be nil.
	Guard func(ctx context.Context, actions map[string]drift.Verb) (ids []string, why string)
	// LastLogins gets the removals of a plan, and returns the ids of those that an administrator
	// may need if none is left without them. It may be nil.
	LastLogins func(going []drift.Resource) map[string]bool
	// LastWayIn gets the resources with actions, and returns the ids of those that take keys or
	// sudo rules without which provably no administrator can log in. It may be nil.
	LastWayIn func(acting []drift.Resource) []string
	// Unremovable returns why the host would now refuse a forced removal by a resource, or "". It
	// may be nil.
	Unremovable func(*drift.Resource) string
	// Exposure finds the actions that would open secrets or private data. It may be nil.
	Exposure *exposure.Host
	// Origins gets the steps of all checked resources, also of those that are in sync, and sets their Origin. It may be nil.
	Origins func(ctx context.Context, prior PriorState, checked []*Step)
	// Running reports whether an apply is under way. It is the kernel's lock file when nil.
	Running journal.Peeker
	// OmitsHealthCommands is set if the execution of the plan runs none, so that no item shows one.
	OmitsHealthCommands bool
	// Simulate plays the plan on a model of the host and notes where it would not converge.
	Simulate bool
	// Clock is time.Now when nil. Its times must carry a monotonic reading, or durations are wrong after a clock change.
	Clock func() time.Time
	// Random feeds the run ids. It is crypto/rand when nil.
	Random io.Reader
}

// LockPath is the file that an apply locks.
func (o *Options) LockPath() string { return path.Join(o.StateDir, journal.LockName) }

// Now returns the time by the options' clock.
func (o *Options) Now() time.Time {
	if o.Clock == nil {
		return time.Now()
	}
	return o.Clock()
}

// End returns the time at which something that began at started has ended. It uses the monotonic clock, so that nothing ends
// before it began when the clock is set in between.
func (o *Options) End(started time.Time) time.Time {
	return Stamp(started.Add(max(0, o.Now().Sub(started))))
}

// Stamp returns a time in the form that reports use.
func Stamp(t time.Time) time.Time { return t.UTC().Truncate(time.Millisecond) }

// Type returns the description of a resource type, and only its name where there is none.
func (o *Options) Type(name string) drift.Type {
	for _, t := range o.Types {
		if t.Name == name {
			return t
		}
	}
	return drift.Type{Name: name}
}
