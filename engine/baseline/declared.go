package baseline

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/gates"
	"gyrum.ai/internal/format/sudoers"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/history/reversal"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/canonical"
)

// Declared is what applies have seen declared, whether or not they had to change it. It is apart from the baseline, because every check
// reads it. Its maps are keyed by KeyOf.
type Declared struct {
	Host string `json:"host"`
	// Owners has the id of the catalog that last declared a thing, by KeyOf and by the engine's names for what a resource manages.
	Owners map[string]string `json:"owners,omitempty"`
	// Prunable has the resources of the catalogs whose last apply had the setting prune. Roles are those of the one without an id.
	Roles    []string            `json:"roles,omitempty"`
	Prunable map[string]Prunable `json:"prunable,omitempty"`
	// Access has the declarations that AccessOf accepts. A dropped one stays for as long as it may
	// work or return.
	Access map[string]json.RawMessage `json:"access,omitempty"`
	// FileKeys has every SSH key that the declared content of a file has had.
	FileKeys FileKeys `json:"file_keys,omitempty"`
}

// Prunable is a resource that may be pruned once the catalog drops it.
type Prunable struct {
	Roles []string `json:"roles"`
	// Readers has the resources that list it as an input, each with the field that does.
	Readers map[string]string `json:"readers,omitempty"`
	// Dropped is set once an apply has found it dropped. It stays after the removal, because an undo makes that due again.
	Dropped bool `json:"dropped,omitempty"`
	// Revocable is set for an SSH key, which is pruned even if gyrum has not created it. Release
	// 0.11.0 never sets it, so the keys that were deleted under that release stay.
	Revocable bool `json:"revocable,omitempty"`
}

// PrunableOf returns the entry of a declared resource, without its readers.
func PrunableOf(r *drift.Resource) Prunable {
	return Prunable{Roles: r.Roles(), Revocable: AccessOf(r) == SSHKey}
}

// KeyOf returns the id of a resource. For an SSH key or a line, that stands in place of the name, since a resource can get another one.
func KeyOf(r *drift.Resource) string {
	if r.Traits().Render == drift.RenderLines && r.Text("line") != "" {
		return r.Type + ":" + r.Text("path") + "#" + canonical.Digest([]byte(r.Text("line")))
	}
	if r.Traits().Checks(drift.ConflictSSHKey) {
		if parts := reversal.Parts(r); len(parts) > 0 {
			return r.Type + ":" + parts[0]
		}
	}
	return r.ID
}

// Access is the way in which a resource lets somebody in, or keeps something running.
type Access int

// The kinds of access, the most urgent first.
const (
	NoAccess Access = iota
	SSHKey
	// LoginLines is a file with SSH keys or sudo rules, or a line or a block in one.
	LoginLines
	Account
	DatabaseAccount
	Membership
	Grant
	RunningUnit
)

// AccessOf returns the access that a resource of a built-in type declares.
func AccessOf(r *drift.Resource) Access {
	if r.CustomTraits != nil {
		return NoAccess
	}
	kind := accessOfKind[history.KindOf(r)]
	if kind == NoAccess && writesLoginLines(r) {
		kind = LoginLines
	}
	if kind == NoAccess || r.Text("state") == "absent" {
		return NoAccess
	}
	if kind == RunningUnit && r.Text("state") != "started" && string(canonical.Members(r.Declared).Get("enabled")) != "true" {
		return NoAccess
	}
	return kind
}

func writesLoginLines(r *drift.Resource) bool {
	kind, name := r.Owned()
	if kind != drift.File || !gates.Has(name, gates.HoldsLogins) {
		return false
	}
	return r.Traits().Render == drift.RenderLines || r.Field("content") != nil || r.Field("source") != nil
}

var accessOfKind = map[history.Kind]Access{
	history.SSHKey: SSHKey, history.Account: Account, history.DatabaseAccount: DatabaseAccount, history.Membership: Membership, history.Grant: Grant,
	history.Unit: RunningUnit,
}

// CanReturn reports whether an entry of Declared.Access stays although its access is gone, since an
// undo or a person can restore that unnoticed. A unit is no access. A pattern or a whole file may
// get the lines of others, unless it is a drop-in of sudo.
func CanReturn(record json.RawMessage) bool {
	r := ResourceOf(record)
	if AccessOf(&r) == LoginLines {
		return r.Text("match") == "" && r.Traits().Shared || IsSudoDropIn(&r)
	}
	return AccessOf(&r) != RunningUnit
}

// IsSudoDropIn reports whether a resource is a whole file in /etc/sudoers.d.
func IsSudoDropIn(r *drift.Resource) bool {
	return !r.Traits().Shared && sudoers.IsDropIn(r.Text("path"))
}

// ResourceOf returns the resource of a built-in type that has a stored declaration. It has neither a content nor secrets.
func ResourceOf(declared json.RawMessage) drift.Resource {
	declared = canonicalForm(declared)
	r := drift.Resource{Declared: declared, View: declared}
	r.Type, r.ID = r.Text("type"), r.Text("id")
	return r
}

var lastDeclared state.Memo[Declared]

// ReadDeclared returns what applies have seen declared for a host. It has only the owners if the machine was another host then. The caller
// must not change it.
func ReadDeclared(system fsys.ReadFS, stateDir, host string) (*Declared, error) {
	d, err := lastDeclared.Read(state.Declared, files.Own(system), stateDir)
	if err != nil || d.Host != host {
		return &Declared{Host: host, Owners: d.Owners}, err
	}
	return d, nil
}

// UpdateDeclared stores the result of next if it differs. A damaged file is replaced, but one in a newer format is left alone.
func UpdateDeclared(system fsys.FS, stateDir, host string, next func(*Declared) *Declared) error {
	defer state.LockDir(stateDir)()
	stored, err := ReadDeclared(system, stateDir, host)
	if errors.Is(err, drift.ErrNewer) {
		return err
	}
	d := next(stored)
	isSame := err == nil && d.SamePrunable(stored) && maps.EqualFunc(d.Access, stored.Access, SameDocument)
	if isSame && maps.Equal(d.FileKeys, stored.FileKeys) {
		return nil
	}
	tree := files.WritableOwn(system)
	types := strings.Join(d.types(), " ") + "\n"
	if err := state.DeclaredTypes.WriteRaw(tree, stateDir, []byte(types)); err != nil {
		return err
	}

	content, err := json.Marshal(d)
	if err != nil {
		return err
	}
	lastDeclared.Remember(content, d)
	return state.Declared.WriteRaw(tree, stateDir, content)
}

// types returns the types that a plan needs in order to prune or observe what the catalog drops. Paths are removed as files.
func (d *Declared) types() (types []string) {
	if len(d.Prunable) > 0 {
		types = append(types, string(drift.File))
	}
	for _, key := range slices.AppendSeq(slices.Collect(maps.Keys(d.Prunable)), maps.Keys(d.Access)) {
		typ, _, _ := strings.Cut(key, ":")
		types = append(types, typ)
	}
	slices.Sort(types)
	return slices.Compact(types)
}

// SamePrunable reports whether two records allow the same removals.
func (d *Declared) SamePrunable(other *Declared) bool {
	return slices.Equal(d.Roles, other.Roles) && maps.Equal(d.Owners, other.Owners) && maps.EqualFunc(d.Prunable, other.Prunable, func(a, b Prunable) bool {
		return a.Dropped == b.Dropped && a.Revocable == b.Revocable &&
			slices.Equal(a.Roles, b.Roles) && maps.Equal(a.Readers, b.Readers)
	})
}

// Dropped returns the entries that may be pruned if the catalog with an id now gives a host these roles, and resources with these keys. The
// roles of an entry must all have stayed. Without an id, a catalog with other roles and none of the earlier resources is another catalog.
func (d *Declared) Dropped(catalog string, roles []string, keys map[string]bool) map[string]Prunable {
	dropped := map[string]Prunable{}
	hasEarlierResource := false
	for key, entry := range d.Prunable {
		if d.Owners[key] != catalog {
			continue
		}
		hasLeft := len(entry.Roles) == 0 || slices.ContainsFunc(entry.Roles, func(role string) bool { return !slices.Contains(roles, role) })
		if keys[key] {
			hasEarlierResource = true
		} else if !hasLeft {
			dropped[key] = entry
		}
	}
	if catalog == "" && !hasEarlierResource && !slices.Equal(d.Roles, roles) {
		return nil
	}
	return dropped
}
