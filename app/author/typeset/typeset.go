// Package typeset inspects, verifies and locks the resource types that a catalog can use.
package typeset

import (
	"fmt"
	"slices"

	"gyrum.ai/engine/catalog/owntype"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/engine/plugin/lock"
)

// Set has gyrum's types and a catalog's custom types. It includes those that may not be used yet, so that they can be inspected before
// they are added to gyrum.lock.
type Set struct {
	*plugin.Store
	// Own is nil without a catalog.
	Own *owntype.Catalog
}

// Open adds the custom types to a store if dir is a catalog. The store is closed with the set, or if Open fails.
func Open(store *plugin.Store, dir string) (*Set, error) {
	own, err := owntype.Open(dir)
	if err != nil {
		return &Set{Store: store}, nil // dir is not a catalog
	}
	s := &Set{store, own}
	for _, t := range own.Types {
		if t.Manifest == nil {
			continue
		}
		if err := store.Add(t.Manifest, t.Modules()); err != nil {
			s.Close()
			return nil, err
		}
	}
	return s, nil
}

func (s *Set) Close() error {
	defer s.Store.Close()
	return s.Own.Close()
}

// Names returns the names of gyrum's types and of the catalog's own types, including those that cannot be used.
func (s *Set) Names() []string {
	var names []string
	for _, info := range s.Types() {
		names = append(names, info.Type)
	}
	if s.Own != nil {
		for _, t := range s.Own.Types {
			names = append(names, t.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Verified is the result of plugin verify for one type.
type Verified struct {
	Type     string   `json:"type"`
	Origin   string   `json:"origin"`
	Observe  string   `json:"observe"`
	Apply    string   `json:"apply"`
	Problems []string `json:"problems"`
	// Note is set if the type runs in place of the version in gyrum.lock.
	Note string `json:"note,omitempty"`
	// Signed names the signer of each module of a catalog's own type.
	Signed map[string]string `json:"signed,omitempty"`
}

// Verify returns where a type is from and the reasons why it cannot be used.
func (s *Set) Verify(name string) Verified {
	v := Verified{Type: name, Origin: "gyrum", Problems: []string{}}
	info, err := s.Info(name)
	if err == nil {
		v.Observe, v.Apply = info.Observe, info.Apply
	}
	if t := s.Own.Type(name); t != nil {
		v.Origin, v.Signed = owntype.Folder+"/"+name, t.Signed
		for _, p := range t.Verify() {
			v.Problems = append(v.Problems, p.File+": "+p.Text)
		}
	} else if s.Own != nil && s.Own.Lock != nil {
		v.Problems = append(v.Problems, s.Own.Lock.Admit(info).Problems...)
		for _, f := range s.Own.UpgradeNotes([]plugin.Info{info}) {
			v.Note = lock.Name + " was " + f.Message
		}
	} else if s.Own != nil && s.Own.LockError != nil {
		v.Problems = append(v.Problems, lock.Name+": "+s.Own.LockError.Error())
	}
	if len(v.Problems) > 0 {
		return v
	}
	for _, phase := range []plugin.Phase{plugin.ObservePhase, plugin.ApplyPhase} {
		in, err := s.Inspect(name, phase)
		switch {
		case err != nil:
			v.Problems = append(v.Problems, err.Error())
		case in.Refusal != "":
			v.Problems = append(v.Problems, fmt.Sprintf("the %s module: %s", phase, in.Refusal))
		}
	}
	return v
}

// Inspection is the output of plugin inspect.
type Inspection struct {
	Type     string               `json:"type"`
	Version  int                  `json:"version"`
	Boundary string               `json:"boundary"`
	Decision string               `json:"decision"`
	Verbs    []string             `json:"verbs"`
	Modules  []*plugin.Inspection `json:"modules"`
	// Scopes has, for each phase and capability, the declared fields that limit the requests.
	Scopes map[plugin.Phase]map[string][]string `json:"scopes"`
	// Programs describes each command that the type can run, and the socket that a query may reach.
	Programs []string `json:"programs,omitempty"`
	// QueriesSocket is true if a query may connect to a socket, whose server could change the host.
	QueriesSocket bool `json:"queries_socket,omitempty"`
	// Origin is "gyrum", or the folder of the type in the catalog.
	Origin string `json:"origin"`
	// ReadOnly is true if the observe module can be loaded and imports nothing from gyrum:write.
	ReadOnly bool `json:"read_only"`
	// Lock is accepted or refused; it is none if the catalog has no gyrum.lock.
	Lock string `json:"lock"`
	// Violations are imports that the manifest does not grant, and other reasons why the type cannot be used.
	Violations []string `json:"violations"`
	// Note is set if the type runs in place of the version in gyrum.lock.
	Note string `json:"note,omitempty"`
	// Signed names the signer of each module of a catalog's own type.
	Signed map[string]string `json:"signed,omitempty"`
}

// Describe returns what the modules of a type can access.
func (s *Set) Describe(typ string) (*Inspection, error) {
	info, err := s.Info(typ)
	if err != nil {
		return nil, err
	}
	m := info.Manifest
	in := &Inspection{Type: typ, Version: m.Version, Boundary: plugin.Boundary, Decision: m.Decision, Verbs: Verbs(m),
		Scopes: map[plugin.Phase]map[string][]string{plugin.ObservePhase: scopes(m.Observe), plugin.ApplyPhase: scopes(m.Apply)}}
	for _, phase := range []plugin.Phase{plugin.ObservePhase, plugin.ApplyPhase} {
		mod, err := s.Inspect(typ, phase)
		if err != nil {
			return nil, err
		}
		in.Modules = append(in.Modules, mod)
	}
	in.Programs = m.Programs.Describe()
	in.QueriesSocket = m.Programs.HasSocket()
	observe := in.Modules[0]
	in.ReadOnly = observe.Refusal == "" && !slices.ContainsFunc(observe.Imports, func(i plugin.Import) bool { return i.Module == "gyrum:write" })
	v := s.Verify(typ)
	in.Origin, in.Violations, in.Lock = v.Origin, v.Problems, "none"
	in.Note, in.Signed = v.Note, v.Signed
	switch {
	case s.Own == nil:
	case s.Own.LockError != nil || s.Own.Lock != nil && len(s.Own.Lock.Admit(info).Problems) > 0:
		in.Lock = "refused"
	case s.Own.Lock != nil:
		in.Lock = "accepted"
	}
	return in, nil
}

func scopes(grants map[string]plugin.Grant) map[string][]string {
	out := map[string][]string{}
	for name, g := range grants {
		out[name] = g.Scope
	}
	return out
}

// Verbs returns the verbs of a type.
func Verbs(m *plugin.Manifest) []string {
	var out []string
	for _, v := range m.Verbs {
		out = append(out, string(v))
	}
	return out
}
