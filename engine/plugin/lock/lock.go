// Package lock reads and writes gyrum.lock. The lock pins the plugins that a catalog accepts: the digests of their
// modules and the capabilities that they may use. Check and apply refuse a plugin that differs from its pin,
// unless it is a later version of a built-in type.
//
//	l, err := lock.Parse(raw)
//	for _, problem := range l.Admit(info).Problems { ... } // nothing when the plugin may be used
//
// The package loads no module.
package lock

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"gyrum.ai/internal/util/lazy"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// Name is the name of the file in the root of a catalog.
const Name = "gyrum.lock"

// MaxSize is the largest size of the file, in bytes.
const MaxSize = 1 << 20

// The versions of the file format. Only an exact lock has the second one, so that earlier releases can read all others.
const (
	firstVersion = 1
	exactVersion = 2
)

// Lock is the content of gyrum.lock.
type Lock struct {
	// Version is the version of the file format.
	Version int `json:"lock"`
	// Exact keeps built-in types from replacing their predecessors; see Admit.
	Exact bool `json:"exact,omitempty"`
	// Keys are minisign public keys. If there are any, one of them must have signed each module of the catalog's own types.
	Keys []string `json:"keys,omitempty"`
	// Plugins are the pins, by resource type.
	Plugins map[string]*Pin `json:"plugins"`
}

// Pin is what the lock accepts of one plugin.
type Pin struct {
	// Accept lists the builds that are accepted. A build is the observe module with its apply module.
	Accept []Modules `json:"accept"`
	// Observe and Apply are the granted capabilities of each phase, each with the declared fields that limit it,
	// sorted.
	Observe map[string][]string `json:"observe"`
	Apply   map[string][]string `json:"apply"`
}

// Modules are the digests of the two modules of one build, as "sha256:" and hexadecimal digits.
type Modules struct {
	Observe string `json:"observe"`
	Apply   string `json:"apply"`
}

var (
	typePattern   = lazy.Regexp(`^[a-z][a-z0-9_]{0,62}$`)
	digestPattern = lazy.Regexp(`^sha256:[0-9a-f]{64}$`)
)

// Parse reads a gyrum.lock. The layout of the JSON does not matter, but the content must be exactly what Format
// writes.
func Parse(raw []byte) (*Lock, error) {
	if len(raw) > MaxSize {
		return nil, fmt.Errorf("it is larger than %d bytes", MaxSize)
	}
	strict, err := canonical.Transform(raw)
	if err != nil {
		return nil, fmt.Errorf("it is not valid JSON: %w", err)
	}
	if err := drift.CheckFormat(strict, "lock", exactVersion); err != nil {
		return nil, err
	}
	l := new(Lock)
	dec := json.NewDecoder(bytes.NewReader(strict))
	dec.DisallowUnknownFields()
	if err := dec.Decode(l); err != nil {
		return nil, err
	}
	if found := cmp.Or(l.Version, firstVersion); found != l.version() {
		return nil, fmt.Errorf("its format is %d; an exact lock has format %d, and any other has format %d", found, exactVersion, firstVersion)
	}
	for _, k := range l.Keys {
		if _, err := ParseKey(k); err != nil {
			return nil, fmt.Errorf("keys: %w", err)
		}
	}
	for _, typ := range slices.Sorted(maps.Keys(l.Plugins)) {
		if err := l.Plugins[typ].check(typ); err != nil {
			return nil, err
		}
	}
	// encoding/json also accepts a field name in other letters, such as "Plugins". The comparison finds that.
	again, err := canonical.Marshal(l)
	again = bytes.Replace(again, []byte(`"lock":0,`), nil, 1) // the marker may be missing
	if err != nil || !bytes.Equal(again, strict) {
		return nil, fmt.Errorf("it differs from what gyrum lock writes: a field is missing, misspelt, or a list is not sorted")
	}
	l.Version = l.version()
	return l, nil
}

// version returns the lowest version of the format that can express the lock.
func (l *Lock) version() int {
	if l.Exact {
		return exactVersion
	}
	return firstVersion
}

func (p *Pin) check(typ string) error {
	if !typePattern().MatchString(typ) {
		return fmt.Errorf("plugins: %q is not a valid name of a type", typ)
	}
	if p == nil || len(p.Accept) == 0 || p.Observe == nil || p.Apply == nil {
		return fmt.Errorf("plugins.%s: it needs accept, observe and apply", typ)
	}
	for _, m := range p.Accept {
		if !digestPattern().MatchString(m.Observe) || !digestPattern().MatchString(m.Apply) {
			return fmt.Errorf("plugins.%s.accept: observe and apply are sha256: and 64 hexadecimal digits", typ)
		}
	}
	for phase, caps := range map[string]map[string][]string{"observe": p.Observe, "apply": p.Apply} {
		for name, scope := range caps {
			if scope == nil || !slices.IsSorted(scope) {
				return fmt.Errorf("plugins.%s.%s.%s: it must be a sorted list of fields", typ, phase, name)
			}
		}
	}
	return nil
}

// Format returns the lock as JSON. The same content gives the same bytes.
func (l *Lock) Format() []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	if err := e.Encode(l); err != nil {
		panic(err) // a Lock has only types that JSON can encode
	}
	return b.Bytes()
}

// Make returns a lock that accepts these plugins. With add, it also accepts everything that the old lock accepted.
// That is needed while hosts run different versions of gyrum. Keys and Exact are always those of the old lock.
func Make(plugins []plugin.Info, old *Lock, add bool) *Lock {
	l := &Lock{Plugins: map[string]*Pin{}}
	if old != nil {
		l.Keys, l.Exact = slices.Clone(old.Keys), old.Exact
	}
	l.Version = l.version()
	for _, info := range plugins {
		p := &Pin{
			Accept:  []Modules{{Observe: info.Observe, Apply: info.Apply}},
			Observe: withPrograms(info.Manifest.Observe, info.Manifest), Apply: withPrograms(info.Manifest.Apply, info.Manifest),
		}
		if info.Lineage != nil && !l.Exact {
			// The digests depend on the Go version. Other builds and later releases recognize the reference build.
			if b, known := info.Lineage().Reference[info.Type]; known {
				p.keep(&Pin{Accept: []Modules{{Observe: b.Observe, Apply: b.Apply}}})
			}
		}
		if add && old != nil && old.Plugins[info.Type] != nil {
			p.keep(old.Plugins[info.Type])
		}
		l.Plugins[info.Type] = p
	}
	if add && old != nil {
		for typ, p := range old.Plugins {
			if l.Plugins[typ] == nil {
				l.Plugins[typ] = p
			}
		}
	}
	return l
}

// keep adds what an older pin accepts.
func (p *Pin) keep(old *Pin) {
	for _, m := range old.Accept {
		if !slices.Contains(p.Accept, m) {
			p.Accept = append(p.Accept, m)
		}
	}
	slices.SortFunc(p.Accept, func(a, b Modules) int { return strings.Compare(a.Observe+a.Apply, b.Observe+b.Apply) })
	for _, pair := range [][2]map[string][]string{{p.Observe, old.Observe}, {p.Apply, old.Apply}} {
		for name, scope := range pair[1] {
			all := append(slices.Clone(pair[0][name]), scope...)
			slices.Sort(all)
			pair[0][name] = append([]string{}, slices.Compact(all)...)
		}
	}
}

// withPrograms returns the scopes of a phase. Those of the capabilities that run programs also have the digest of the templates and
// their sockets, in a place where earlier releases accept them.
func withPrograms(grants map[string]plugin.Grant, m *plugin.Manifest) map[string][]string {
	out := scopes(grants)
	for name, scope := range out {
		if strings.HasPrefix(name, "program_") {
			out[name] = slices.Sorted(slices.Values(append(scope, m.Programs.Pins()...)))
		}
	}
	return out
}

func scopes(grants map[string]plugin.Grant) map[string][]string {
	out := map[string][]string{}
	for name, g := range grants {
		scope := append([]string{}, g.Scope...)
		slices.Sort(scope)
		out[name] = slices.Compact(scope)
	}
	return out
}
