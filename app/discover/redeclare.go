package discover

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/util/canonical"
)

// Redeclare returns the fields in which a declared resource differs from what adopt would write for it now. It exists for gyrum adopt
// --drift, and considers only manualedit.DiscoveredFields.
func (m *Machine) Redeclare(res drift.Resource) ([]manualedit.Field, error) {
	found, err := m.rediscover(res)
	if err != nil {
		return nil, err
	}
	var fields []manualedit.Field
	for _, name := range manualedit.DiscoveredFields(res.Type) {
		declared, value := canonical.Members(res.Declared).Get(name), found.Value(name)
		if declared == nil && res.Type != "acl" { // only an acl manages the lists that it omits
			continue
		}
		if value == nil {
			value = absentValue(name)
		}
		raw, err := json.Marshal(value)
		if err != nil {
			return nil, err
		}
		if !isSameValue(declared, value, raw) {
			fields = append(fields, manualedit.Field{Name: name, Value: raw})
		}
	}
	return fields, nil
}

// absentValue returns what it means if adopt omits a field.
func absentValue(field string) any {
	switch field {
	case "comment":
		return ""
	case "expires":
		return "never"
	case "future":
		return true
	}
	return []string{}
}

// isSameValue compares a declared field with a value and its JSON. The order of a list does not matter.
func isSameValue(declared []byte, value any, raw []byte) bool {
	items, isList := value.([]string)
	if !isList {
		return bytes.Equal(declared, raw)
	}
	var have []string
	if declared != nil && json.Unmarshal(declared, &have) != nil {
		return false
	}
	return slices.Equal(slices.Sorted(slices.Values(have)), slices.Sorted(slices.Values(items)))
}

// rediscover is Take for one declared resource. It also describes the default states, for which adopt writes no resource.
func (m *Machine) rediscover(res drift.Resource) (Resource, error) {
	p := m.newProposal(Declared{})
	_, name, _ := strings.Cut(res.ID, ":")
	x := Resource{Type: res.Type}
	switch res.Type {
	case "user":
		u, exists := m.userCalled(name)
		if !exists {
			return x, fmt.Errorf("/etc/passwd has no user %s; change the role by hand", name)
		}
		return m.accounts.userResource(u), nil
	case "membership":
		x.Set("state", "absent")
		if slices.ContainsFunc(m.accounts.groups, func(g group) bool { return g.name == res.Text("group") && slices.Contains(g.members, res.Text("user")) }) {
			x.Set("state", "present")
		}
		return x, nil
	case "postgres_grant":
		return m.rediscoverGrant(res)
	}
	for _, instance := range m.allInstances() {
		if instance.ID() == res.ID {
			return p.instanceResource(instance), nil
		}
	}
	for _, u := range m.facts.Unknown {
		if u.Source == res.Type {
			return x, errors.New(u.Detail)
		}
	}
	switch {
	case res.Type == "alternative":
		x.Set("choice", "auto")
	case res.Type != "acl" || !m.lacksACL(name):
		return x, errors.New("adopt does not find it on the host; change the role by hand")
	}
	return x, nil
}

// lacksACL reports whether a path certainly has no ACL.
func (m *Machine) lacksACL(path string) bool {
	_, accessErr := unix.Lgetxattr(m.host.path(path), "system.posix_acl_access", nil)
	_, defaultErr := unix.Lgetxattr(m.host.path(path), "system.posix_acl_default", nil)
	return errors.Is(accessErr, unix.ENODATA) && errors.Is(defaultErr, unix.ENODATA)
}

func (m *Machine) rediscoverGrant(res drift.Resource) (Resource, error) {
	for _, c := range m.clusters {
		if fmt.Sprint(c.port) != string(canonical.Members(res.Declared).Get("port")) {
			continue
		}
		if c.err != nil {
			return Resource{}, c.err
		}
		for _, s := range c.grants.partial {
			if grantID(s) == res.ID {
				return Resource{}, errors.New("its privileges now differ between objects, or have a grant option; change the role by hand")
			}
		}
		for _, d := range c.grants.declared {
			if grantID(d.Scope) == res.ID {
				return grantResource(d), nil
			}
		}
		// Adopt finds neither the privileges on single objects nor those that PUBLIC has by default.
		if !strings.Contains(res.Text("objects"), ":") && res.Text("role") != "PUBLIC" {
			return Resource{Type: res.Type}, nil
		}
	}
	return Resource{}, errors.New("adopt does not find it on the host; change the role by hand")
}
