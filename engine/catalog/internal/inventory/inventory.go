// Package inventory indexes the hosts of a catalog by role and label, for roles that select other hosts.
package inventory

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	"gyrum.ai/internal/manifest/document"
)

// Host is a host record. Its JSON form is all that the roles of other hosts can read of it.
type Host struct {
	Name    string            `json:"name"`
	Labels  map[string]string `json:"labels"`
	Address string            `json:"address,omitempty"`

	File  string   `json:"-"`
	Roles []string `json:"-"`
	Pool  bool     `json:"-"`
}

// Match is the result of a selection.
type Match struct {
	Hosts []*Host
	// JSON is Hosts as a JSON array.
	JSON json.RawMessage
	// Pools are the matching pools. The catalog does not know their members.
	Pools []*Host
	// Node returns JSON as a node, which callers must not change.
	Node func() *document.Node
}

type label struct{ name, value string }

// Index answers selections. It is safe for concurrent use.
type Index struct {
	all     []*Host
	byRole  map[string][]*Host
	byLabel map[label][]*Host

	mu      sync.Mutex
	matches map[string]*Match
}

// New indexes hosts. Selections keep their order.
func New(hosts []*Host) *Index {
	x := &Index{all: hosts, byRole: map[string][]*Host{}, byLabel: map[label][]*Host{}, matches: map[string]*Match{}}
	for _, h := range hosts {
		for _, role := range h.Roles {
			x.byRole[role] = append(x.byRole[role], h)
		}
		for name, value := range h.Labels {
			x.byLabel[label{name, value}] = append(x.byLabel[label{name, value}], h)
		}
	}
	return x
}

// Select returns the hosts that have the role, unless it is empty, and all labels. It scans only the shortest candidate list, and
// only once for equal arguments.
func (x *Index) Select(role string, labels map[string]string) *Match {
	x.mu.Lock()
	defer x.mu.Unlock()
	key := fmt.Sprintf("%q%q", role, labels)
	if m := x.matches[key]; m != nil {
		return m
	}
	candidates := x.all
	if role != "" {
		candidates = x.byRole[role]
	}
	for name, value := range labels {
		if list := x.byLabel[label{name, value}]; len(list) < len(candidates) {
			candidates = list
		}
	}
	m := &Match{Hosts: []*Host{}}
	for _, h := range candidates {
		switch {
		case !h.matches(role, labels):
		case h.Pool:
			m.Pools = append(m.Pools, h)
		default:
			m.Hosts = append(m.Hosts, h)
		}
	}
	m.JSON, _ = json.Marshal(m.Hosts) // strings always encode
	m.Node = sync.OnceValue(func() *document.Node { return document.FromJSON(m.JSON) })
	x.matches[key] = m
	return m
}

func (h *Host) matches(role string, labels map[string]string) bool {
	for name, want := range labels {
		if value, ok := h.Labels[name]; !ok || value != want {
			return false
		}
	}
	return role == "" || slices.Contains(h.Roles, role)
}
