package plugin

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/util/canonical"
)

// scope limits the capability calls of one request to the resources in that request. A capability call is allowed if
// one of these resources meets three conditions:
//
//   - The key of the call is the value of a field that the manifest lists for the capability.
//   - The other members of the call have the values that the resource declares.
//   - The resource declares what the capability requires.
type scope struct {
	grants map[string]Grant
	views  []json.RawMessage
	// records are the parsed views, and ids their ids as JSON. Both are built at the first check,
	// because a batch that a trace answers does not need them.
	records []fields
	ids     map[string]bool
	// reach maps a capability that has been called, and the value of a key, to resources.
	reach map[string]map[string][]fields
}

// fields are the top-level members of a declared resource.
type fields struct{ canonical.Object }

func newScope(grants map[string]Grant, views []json.RawMessage) *scope {
	return &scope{grants: grants, views: views}
}

func (s *scope) build() error {
	s.reach = map[string]map[string][]fields{}
	s.ids = map[string]bool{}
	for _, v := range s.views {
		f := fields{canonical.Members(v)}
		if f.Object == nil {
			return errors.New("a declared record is not a JSON object")
		}
		s.records = append(s.records, f)
		s.ids[string(f.Get("id"))] = true
	}
	return nil
}

// reachOf returns the resources by the values in the scope of a capability.
func (s *scope) reachOf(capability string) map[string][]fields {
	if s.reach[capability] != nil {
		return s.reach[capability]
	}

	reach := make(map[string][]fields, len(s.records))
	for _, f := range s.records {
		for _, field := range s.grants[capability].Scope {
			for _, value := range f.words(field) {
				reach[value] = append(reach[value], f)
			}
		}
	}
	s.reach[capability] = reach
	return reach
}

// words returns the values of a field that is a string or a list of strings. It returns nil for all other fields.
func (f fields) words(name string) []string {
	raw := f.Get(name)
	switch {
	case len(raw) > 0 && raw[0] == '"':
		return []string{canonical.TextOf(raw)}
	case len(raw) == 0 || raw[0] != '[':
		return nil
	}
	var list []any
	_ = json.Unmarshal(raw, &list) // the record is valid
	var out []string
	for _, e := range list {
		if one, ok := e.(string); ok {
			out = append(out, one)
		}
	}
	return out
}

// check returns an error if a capability call is not canonical JSON or is outside the declared resources. If the call
// has an id besides its key, the key must belong to the resource with that id.
func (s *scope) check(capability string, request []byte) error {
	g, ok := s.grants[capability]
	if !ok {
		return fmt.Errorf("it called %s, which its manifest does not grant", capability)
	}
	if s.reach == nil {
		if err := s.build(); err != nil {
			return err
		}
	}
	strict, err := canonical.Transform(request)
	if err != nil {
		return fmt.Errorf("its request to %s: %w", capability, err)
	}
	if !bytes.Equal(strict, request) {
		return fmt.Errorf("its request to %s is not canonical JSON: %.200q", capability, request)
	}
	f := fields{canonical.Members(request)}
	if f.Object == nil {
		return fmt.Errorf("its request to %s is not a JSON object: %.200q", capability, request)
	}
	for _, m := range f.Object {
		// Some JSON readers, such as encoding/json, ignore case and could read a name like "Path" as the key.
		if slices.ContainsFunc(m.Name, func(c byte) bool { return (c < 'a' || c > 'z') && c != '_' }) {
			return fmt.Errorf("its request to %s has a member that no capability knows", capability)
		}
	}
	if raw := f.Get("id"); raw != nil && !s.ids[string(raw)] {
		return fmt.Errorf("its request to %s names the id %.200s, which is none of the declared resources'", capability, raw)
	}
	return s.reaches(capability, g, f)
}

func (s *scope) reaches(capability string, g Grant, request fields) error {
	keys := host.Find(capability).Keys
	if len(keys) == 0 {
		return nil
	}
	named := false
	var refusal error
	for _, key := range keys {
		raw := request.Get(key)
		if raw == nil {
			continue
		}
		if raw[0] != '"' {
			return fmt.Errorf("its request to %s has a %s that is not a string", capability, key)
		}
		named = true
		value := canonical.TextOf(raw)
		var ok bool
		if refusal, ok = s.owned(capability, value, keys, request); !ok {
			return fmt.Errorf("its request to %s reaches for %s %.200q, which is outside the declared resources (scope: %v)", capability, key, value, g.Scope)
		}
	}
	if !named {
		return fmt.Errorf("its request to %s names no %v", capability, keys)
	}
	return refusal
}

// owned looks for a resource that has the value in one of the capability's fields and allows the request. ok is false if no
// resource has the value; refusal is why none of those that have it allows the request. It stops at the first that does, since
// all resources of a batch may have the same owner.
func (s *scope) owned(capability, value string, keys []string, request fields) (refusal error, ok bool) {
	for _, o := range s.reachOf(capability)[value] {
		if id := request.Get("id"); id != nil && !bytes.Equal(o.Get("id"), id) {
			continue
		}
		ok = true
		if refusal = o.asks(capability, keys, request); refusal == nil {
			return nil, true
		}
	}
	return refusal, ok
}

// asks compares the rest of a capability call with the resource f that has its key. Members with the name of a declared
// field must have the declared value, and the resource must declare what the capability requires.
func (f fields) asks(capability string, keys []string, request fields) error {
	for _, m := range request.Object {
		declared := f.Get(string(m.Name))
		if declared == nil || slices.Contains(keys, string(m.Name)) || bytes.Equal(declared, m.Value) {
			continue
		}
		return fmt.Errorf("its request to %s has the %s %.200s, and the resource declares another", capability, m.Name, m.Value)
	}
	required := host.Find(capability).Requires
	declared := f.Get(required.Field)
	if declared != nil && string(declared) == required.Value || declared == nil && (!required.Explicit || f.Get(required.Or) != nil) {
		return nil
	}
	return fmt.Errorf("it called %s on a resource that does not declare %s: %s", capability, required.Field, required.Value)
}
