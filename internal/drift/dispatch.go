package drift

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"gyrum.ai/internal/util/canonical"
)

// Dispatch is the part of a plugin.cue that selects engine behaviour for a type. Apart from type, id, state and path, a field means
// something to the engine only if it is selected here. cue/plugin.cue documents the values.
type Dispatch struct {
	// Render names what produces the content at the resource's path.
	Render string `json:"render,omitempty"`
	// Interprets lists further fields that have the meaning they have in the built-in types.
	Interprets []string `json:"interprets,omitempty"`
	// Conflicts names the checks against other resources and the host.
	Conflicts []string `json:"conflicts,omitempty"`
	// Batch names the actions with which this type's may be performed together.
	Batch string `json:"batch,omitempty"`
	// Undo and Cleanup name the strategies of those commands.
	Undo    string `json:"undo,omitempty"`
	Cleanup string `json:"cleanup,omitempty"`
	// Restores lists the observed fields that an undo by Redeclare declares again.
	Restores []string `json:"restores,omitempty"`
}

// The values of Render, Conflicts, Batch, Undo and Cleanup.
const (
	RenderNone      = "none"
	RenderContent   = "content"
	RenderEnv       = "env"
	RenderLines     = "lines"
	RenderEntry     = "entry"
	RenderSymlink   = "symlink"
	RenderDirectory = "directory"
	RenderDownload  = "download"
	RenderAptSource = "apt_source"
	RenderGit       = "git"

	ConflictAccounts   = "accounts"
	ConflictAccountID  = "account_id"
	ConflictMembership = "membership"
	ConflictSSHKey     = "ssh_key"
	ConflictRepository = "apt_repository"
	ConflictSysctl     = "sysctl"
	ConflictNftables   = "nftables"
	ConflictUFW        = "ufw"

	BatchNone     = "none"
	BatchFiles    = "files"
	BatchPackages = "packages"
	BatchUnits    = "units"

	Restore   = "restore"
	Redeclare = "redeclare"
	Never     = "never"
	// Alter is like Redeclare, but an undo neither creates nor removes the thing.
	Alter = "alter"
)

// renderers has the fields that each renderer reads, and the capability that writes its result.
var renderers = map[string]struct {
	capability string
	fields     []string
}{
	RenderNone:      {},
	RenderContent:   {"file_replace", []string{"content", "mode", "owner", "group"}},
	RenderEnv:       {"env_replace", []string{"vars", "mode", "owner", "group"}},
	RenderLines:     {"line_write", []string{"line", "block", "match"}},
	RenderEntry:     {"entry_write", []string{"format", "section", "key", "value"}},
	RenderSymlink:   {"symlink_make", []string{"target", "force", "owner", "group"}},
	RenderDirectory: {"directory_make", []string{"only_declared", "force", "mode", "owner", "group"}},
	RenderDownload:  {"download", []string{"url", "sha256", "unpack", "mode", "owner", "group"}},
	RenderGit:       {"git_checkout", []string{"url", "commit", "force", "mode", "owner", "group"}},
	RenderAptSource: {"", []string{"mode", "owner", "group"}},
}

// interpretable lists the fields that Interprets may name.
var interpretable = []string{"dialect", "group", "health", "idempotent", "mode", "once", "owner", "password", "recursive", "reload_on", "restart_on", "run_on", "secrets", "source", "unit_file", "user", "validate"}

// grantedFields has the fields that capabilities read besides those of renderers.
var grantedFields = map[string][]string{
	"unit": {"unit_file", "restart_on", "reload_on"}, "command_inputs": {"run_on"},
	"tree_chown":  {"recursive"},
	"line_remove": {"line", "block", "match"}, "directory_clean": {"only_declared", "force"}, "directory_remove": {"force"},
}

// impliedKinds has the live state that custom types of 0.3.0 could declare only through Conflicts.
var impliedKinds = map[string]ThingKind{ConflictSysctl: LiveKernel, ConflictUFW: LiveKernel, ConflictNftables: LiveRuleset}

// byKind has the defaults for a type that owns a thing of each kind.
var byKind = map[ThingKind]Dispatch{
	File:      {Batch: BatchFiles, Cleanup: Restore},
	Directory: {Batch: BatchFiles, Cleanup: Restore},
	Package:   {Batch: BatchPackages, Cleanup: Restore},
	Unit:      {Batch: BatchUnits, Cleanup: Restore},
}

// Reads reports whether the engine gives a field its built-in meaning.
func (d *Dispatch) Reads(field string) bool {
	return slices.Contains(d.Interprets, field) || slices.Contains(renderers[d.Render].fields, field)
}

// Redeclares reports whether an undo applies the resource with its earlier state.
func (d *Dispatch) Redeclares() bool { return d.Undo == Redeclare || d.Undo == Alter }

// Checks reports whether the type has a conflict check.
func (d *Dispatch) Checks(conflict string) bool { return slices.Contains(d.Conflicts, conflict) }

// WithDefaults returns the traits with what the plugin.cue leaves out. That follows from Owns and the granted capabilities.
func (t Traits) WithDefaults(capabilities ...string) Traits {
	t.Interprets = slices.Clone(t.Interprets)
	if t.Render == "" { // types from releases without Dispatch rely on these
		t.Interprets = append(t.Interprets, "content", "source", "once", "validate", "idempotent", "mode", "owner", "user", "group")
	}
	for _, c := range slices.Sorted(slices.Values(capabilities)) {
		t.Interprets = append(t.Interprets, grantedFields[c]...)
		if c == "ssh_key_write" && t.Conflicts == nil {
			t.Conflicts = []string{ConflictSSHKey}
		}
		for name, r := range renderers {
			if r.capability == c {
				t.Render, t.Interprets = cmp.Or(t.Render, name), append(t.Interprets, r.fields...)
			}
		}
	}
	for _, c := range t.Conflicts {
		if kind := impliedKinds[c]; kind != "" && !slices.ContainsFunc(t.Makes, func(m Thing) bool { return m.Kind == kind }) {
			t.Makes = append(slices.Clip(t.Makes), Thing{Kind: kind, Field: "id"})
		}
	}
	t.Render, t.Batch = cmp.Or(t.Render, RenderNone), cmp.Or(t.Batch, t.usual().Batch, BatchNone)
	t.Undo, t.Cleanup = cmp.Or(t.Undo, Restore), cmp.Or(t.Cleanup, t.usual().Cleanup, Never)
	return t
}

// Batch returns the batch of actions on things of the kind.
func (k ThingKind) Batch() string { return cmp.Or(byKind[k].Batch, BatchNone) }

func (t *Traits) usual() Dispatch {
	if t.Owns == nil {
		return Dispatch{}
	}
	return byKind[t.Owns.Kind]
}

func (t *Traits) checkDispatch() error {
	oneOf := func(trait string, allowed []string, values ...string) error {
		allowed = slices.DeleteFunc(slices.Clone(allowed), func(a string) bool { return a == "" })
		for _, v := range values {
			if v != "" && !slices.Contains(allowed, v) {
				return fmt.Errorf("%s: %q is not valid for this type; use one of %q", trait, v, allowed)
			}
		}
		return nil
	}
	switch {
	case len(t.Restores) > 0 && !t.Redeclares():
		return errors.New(`restores requires undo: "redeclare"`)
	case t.Shared && t.Redeclares():
		return errors.New(`undo: a shared file is restored as a whole; use "restore" or "never"`)
	}
	return cmp.Or(
		oneOf("render", slices.Sorted(maps.Keys(renderers)), t.Render),
		oneOf("interprets", interpretable, t.Interprets...),
		oneOf("conflicts", []string{ConflictAccounts, ConflictAccountID, ConflictMembership, ConflictSSHKey, ConflictRepository,
			ConflictSysctl, ConflictNftables, ConflictUFW}, t.Conflicts...),
		oneOf("batch", []string{t.usual().Batch, BatchNone}, t.Batch),
		oneOf("undo", []string{Restore, Redeclare, Alter, Never}, t.Undo),
		oneOf("cleanup", []string{t.usual().Cleanup, Redeclare, Never}, t.Cleanup))
}

var unknownTraits = Traits{}.WithDefaults()

// TraitsOf returns the traits of a built-in type, and the defaults for any other name. The caller must not change them.
func TraitsOf(typ string) *Traits { return cmp.Or(builtIn[typ], &unknownTraits) }

// Completed returns the type with every member of Dispatch set.
func (t Type) Completed() Type {
	if known := builtIn[t.Name]; known != nil && t.Render == "" {
		t.Dispatch = known.Dispatch
	}
	t.Traits = t.WithDefaults()
	return t
}

// Traits returns the traits of the resource's type.
func (r *Resource) Traits() *Traits { return cmp.Or(r.CustomTraits, TraitsOf(r.Type)) }

// Text returns a declared string, or "" if the field is missing or has another type.
func (r *Resource) Text(field string) string { return canonical.TextOf(r.member(field)) }

// member returns the JSON value of a declared field, or nil. Most fields that are asked for are missing, which shows without parsing.
func (r *Resource) member(name string) []byte {
	at := bytes.Index(r.Declared, []byte(name))
	if at < 0 {
		return nil
	}
	if value := plainText(r.Declared[:at], r.Declared[at+len(name):]); value != nil {
		return value
	}
	return canonical.Members(r.Declared).Get(name)
}

// plainText gets the text of an object before and after a name. It returns the JSON value of that
// member if it is a string without escapes, and no nested object precedes it. Otherwise it returns nil.
func plainText(before, after []byte) []byte {
	isNameOfText := bytes.HasSuffix(before, []byte(`,"`)) && bytes.HasPrefix(after, []byte(`":"`))
	if !isNameOfText || bytes.IndexByte(before[1:], '{') >= 0 {
		return nil
	}

	value := after[len(`":`):]
	length := bytes.IndexByte(value[1:], '"')
	if length < 0 || bytes.IndexByte(value[:length+1], '\\') >= 0 {
		return nil
	}
	return value[:length+2]
}

// Field returns the JSON value of a field that the engine interprets. It returns nil for any other field and for a missing one.
func (r *Resource) Field(name string) []byte {
	if !r.Traits().Reads(name) {
		return nil
	}
	return r.member(name)
}

// Enables reports whether the engine interprets a boolean field, and the resource sets it.
func (r *Resource) Enables(field string) bool { return string(r.Field(field)) == "true" }

// IsOnHold reports whether a package is declared with hold: true.
func (r *Resource) IsOnHold() bool {
	return r.CustomTraits == nil && string(r.member("hold")) == "true"
}

// LinkTarget returns the target of the symlink that the resource declares, or "".
func (r *Resource) LinkTarget() string {
	if !r.Traits().Reads("target") {
		return ""
	}
	return r.Text("target")
}

// Owned returns the thing that the resource manages. Both results are empty if there is none.
func (r *Resource) Owned() (ThingKind, string) {
	if owns := r.Traits().Owns; owns != nil {
		return owns.Kind, r.Text(owns.Field)
	}
	return "", ""
}
