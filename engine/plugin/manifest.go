package plugin

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/backend/program"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/lazy"
)

// Manifest is the exported form of a plugin.cue file. It describes the type and lists the capabilities of each phase.
type Manifest struct {
	// Type is the name of the resource type: lower-case letters, digits and underscores.
	Type    string `json:"type"`
	Version int    `json:"version"`
	ABI     int    `json:"abi"`
	// Verbs are the verbs that diff may return.
	Verbs []drift.Verb `json:"verbs"`
	// Decision is the decision record that introduced the type, as its file name without the extension.
	Decision string `json:"decision"`
	// Traits describe how resources of the type depend on others.
	drift.Traits
	// States name what an observation has found.
	States []StateRule `json:"states,omitempty"`
	// Observe and Apply list the granted capabilities by name.
	Observe map[string]Grant `json:"observe"`
	Apply   map[string]Grant `json:"apply"`
	// Programs has the commands that the capabilities program_query and program_change run.
	Programs *program.Set `json:"programs,omitempty"`
	// Digests are the digests of the modules by phase, with the prefix "sha256:". The build writes them. The engine
	// refuses to load a module with another digest. If Digests is empty, the engine computes the digests from the
	// module files.
	Digests map[Phase]string `json:"digests,omitempty"`

	// smallRuntime is set if the build has given the modules the small runtime.
	smallRuntime bool
}

// Grant is one capability that a phase may import.
type Grant struct {
	// Scope lists the fields of a declared resource whose values a request may use as its key. It is empty only for a
	// capability without keys.
	Scope []string `json:"scope"`
}

// grants returns the capabilities that a phase may import.
func (m *Manifest) grants(p Phase) map[string]Grant {
	if p == ApplyPhase {
		return m.Apply
	}
	return m.Observe
}

// Digest returns "sha256:" and the digest of the manifest. Two modules with the same code can reach different things.
func (m *Manifest) Digest() string {
	covered := *m
	covered.States = nil // they affect no action
	if !strings.HasPrefix(m.Type, "x_") {
		covered.Dispatch = drift.Dispatch{} // for a built-in type it is part of the program, like the code that it selects
	}
	raw, err := canonical.Marshal(&covered)
	if err != nil {
		panic(err) // a Manifest has only types that JSON can encode
	}
	return canonical.Digest(raw)
}

// EffectiveTraits returns the traits with their defaults.
func (m *Manifest) EffectiveTraits() drift.Traits {
	return m.WithDefaults(slices.AppendSeq(slices.Collect(maps.Keys(m.Observe)), maps.Keys(m.Apply))...)
}

// Paths returns the declared fields whose values the plugin can use as paths on the host, and those of them where it can
// change something.
func (m *Manifest) Paths() (used, changed []string) {
	for _, p := range []Phase{ObservePhase, ApplyPhase} {
		for name, g := range m.grants(p) {
			c := host.Find(name)
			if !slices.Contains(c.Keys, "path") {
				continue
			}
			used = append(used, g.Scope...)
			if c.Side == host.Write {
				changed = append(changed, g.Scope...)
			}
		}
	}
	slices.Sort(used)
	slices.Sort(changed)
	return slices.Compact(used), slices.Compact(changed)
}

// Fields returns the declared fields that the manifest names, sorted.
func (m *Manifest) Fields() []string {
	names := slices.Concat(m.Uses, m.Interprets, m.Restores, m.Programs.Fields())
	if m.Undo == drift.Redeclare || m.Cleanup == drift.Redeclare {
		names = append(names, "state")
	}
	for _, p := range []Phase{ObservePhase, ApplyPhase} {
		for _, g := range m.grants(p) {
			names = append(names, g.Scope...)
		}
	}
	if m.Owns != nil {
		names = append(names, m.Owns.Field)
	}
	for _, thing := range m.Makes {
		names = append(names, thing.Field)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

var (
	typePattern   = lazy.Regexp(`^[a-z][a-z0-9_]{0,62}$`)
	digestPattern = lazy.Regexp(`^sha256:[0-9a-f]{64}$`)
)

// ParseManifest reads a manifest in its exported form, {"plugin": {...}}. It returns an error if the manifest is
// invalid, for example if it grants an unknown capability.
func ParseManifest(raw []byte) (*Manifest, error) {
	var file struct {
		Format       int       `json:"format"`
		Plugin       *Manifest `json:"plugin"`
		SmallRuntime bool      `json:"small_runtime"`
	}
	dec := json.NewDecoder(bytes.NewReader(raw))
	dec.DisallowUnknownFields()
	err := dec.Decode(&file)
	if err != nil || file.Format != 1 || file.Plugin == nil || file.Plugin.ABI != ABI {
		err = cmp.Or(checkManifestFormat(raw), err)
	}
	if err != nil {
		return nil, fmt.Errorf("plugin manifest: %w", err)
	}
	if file.Plugin == nil {
		return nil, fmt.Errorf("plugin manifest: the record \"plugin\" is missing")
	}
	if dec.More() {
		return nil, fmt.Errorf("plugin manifest: something follows the record")
	}
	file.Plugin.smallRuntime = file.SmallRuntime
	return file.Plugin, file.Plugin.check()
}

// checkManifestFormat returns an error if the file's format or the plugin's ABI is newer than this program.
func checkManifestFormat(raw []byte) error {
	var file struct{ Plugin struct{ ABI int } }
	if json.Unmarshal(raw, &file) == nil && file.Plugin.ABI > ABI {
		return fmt.Errorf("abi %d is not %d: %w", file.Plugin.ABI, ABI, drift.CheckVersion(file.Plugin.ABI, ABI))
	}
	return drift.CheckFormat(raw, "format", 1)
}

func (m *Manifest) check() error {
	switch {
	case !typePattern().MatchString(m.Type):
		return fmt.Errorf("plugin manifest: type %q is not a type name", m.Type)
	case m.ABI != ABI:
		return fmt.Errorf("plugin manifest of %s: abi %d is not %d, the one this gyrum speaks", m.Type, m.ABI, ABI)
	case m.Version < 1:
		return fmt.Errorf("plugin manifest of %s: version %d is less than 1", m.Type, m.Version)
	case m.Decision == "":
		return fmt.Errorf("plugin manifest of %s: it names no decision record", m.Type)
	}
	for _, v := range m.Verbs {
		if !slices.Contains(drift.Verbs(), v) {
			return fmt.Errorf("plugin manifest of %s: there is no verb %q", m.Type, v)
		}
	}
	if err := cmp.Or(m.Traits.Check(), m.Programs.Check(), checkStates(m.States)); err != nil {
		return fmt.Errorf("plugin manifest of %s: %w", m.Type, err)
	}
	if _, queries := m.Observe["program_query"]; m.Programs != nil && !queries { // gyrum.lock pins the programs with this capability
		return fmt.Errorf("plugin manifest of %s: a type with programs needs the capability program_query in observe", m.Type)
	}
	for p, d := range m.Digests {
		if (p != ObservePhase && p != ApplyPhase) || !digestPattern().MatchString(d) {
			return fmt.Errorf("plugin manifest of %s: digests: %s: %q is not a digest of a phase", m.Type, p, d)
		}
	}
	for _, p := range []Phase{ObservePhase, ApplyPhase} {
		for name, g := range m.grants(p) {
			c := host.Find(name)
			switch {
			case c.Name == "":
				return fmt.Errorf("plugin manifest of %s: %s: there is no capability %q", m.Type, p, name)
			case c.Side == host.Write && p == ObservePhase:
				return fmt.Errorf("plugin manifest of %s: observe: %s writes; only apply may have it", m.Type, name)
			case len(c.Keys) > 0 && len(g.Scope) == 0:
				return fmt.Errorf("plugin manifest of %s: %s: %s needs a scope: the declared fields that it may reach", m.Type, p, name)
			case len(c.Keys) == 0 && len(g.Scope) > 0:
				return fmt.Errorf("plugin manifest of %s: %s: %s reaches nothing and takes no scope", m.Type, p, name)
			}
		}
	}
	return nil
}
