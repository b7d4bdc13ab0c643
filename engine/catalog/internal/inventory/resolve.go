package inventory

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// Resolve returns the match of each selection of a role, and adds to r what is wrong with them. roles are those of the catalog.
func (x *Index) Resolve(selections []evaluate.Selection, roles []string, r *document.Report) (matches []*Match) {
	for _, s := range selections {
		m, at := x.Select(s.Role, s.Labels), &document.Node{Line: s.Line, Column: s.Column}
		switch {
		case s.Role != "" && !slices.Contains(roles, s.Role):
			r.At(at, "R1", s.Name, "there is no role "+schema.Clip(s.Role), cmp.Or(schema.DidYouMean(s.Role, roles), "select a role of this catalog"))
		case len(m.Hosts) == 0 && !s.Optional:
			r.At(at, document.RuleValue, s.Name, "no host has "+describe(s), "correct the selection, or add optional: true if it may be empty")
		}
		if len(m.Pools) > 0 {
			r.Warn(at, document.RuleValue, s.Name, "the selection omits the members of the pool "+m.Pools[0].Name, "reach them through DNS, and narrow the selection with a label")
		}
		matches = append(matches, m)
	}
	return matches
}

// Addresses returns the address of each selected host, or nil if it adds an error to r. It never
// returns fewer, and never none, because a list of addresses may allow everything when it is empty.
func (x *Index) Addresses(s evaluate.Selection, roles []string, r *document.Report) (addresses []string) {
	at := &document.Node{Line: s.Line, Column: s.Column}
	s.Optional = true // an empty selection has another hint here
	hosts := x.Resolve([]evaluate.Selection{s}, roles, r)[0].Hosts
	isRoleKnown := s.Role == "" || slices.Contains(roles, s.Role)
	if len(hosts) == 0 && isRoleKnown {
		r.At(at, document.RuleValue, s.Name, "no host has "+describe(s),
			"correct the selection, or delete what needs these hosts; it cannot be optional, because an empty list may allow everybody")
	}

	for _, h := range hosts {
		if h.Address == "" {
			r.At(at, document.RuleMissing, s.Name, "the selected host "+h.Name+" has no address",
				"write one into "+h.File+", such as address: 192.0.2.7")
			return nil
		}
		addresses = append(addresses, h.Address)
	}
	return addresses
}

func describe(s evaluate.Selection) string {
	var parts []string
	if s.Role != "" {
		parts = append(parts, "the role "+s.Role)
	}
	for _, name := range slices.Sorted(maps.Keys(s.Labels)) {
		parts = append(parts, fmt.Sprintf("the label %s=%s", schema.Clip(name), schema.Clip(s.Labels[name])))
	}
	return cmp.Or(strings.Join(parts, " and "), "a record of its own")
}

// Lacking returns a hint that names the selected records without the field that an evaluation missed, or "" if there is none.
func Lacking(matches []*Match, message string) string {
	_, field, undefined := strings.Cut(message, "undefined field: ")
	if field = strings.Trim(field, `"`); strings.Contains(message, "<no value>") {
		field = "address" // a template does not name what it misses
	} else if !undefined {
		return ""
	}
	var files []string
	known := field == "address"
	for _, m := range matches {
		for _, h := range m.Hosts {
			_, has := h.Labels[field]
			if known = known || has; field == "address" {
				has = h.Address != ""
			}
			if !has && len(files) < 5 && !slices.Contains(files, h.File) {
				files = append(files, h.File)
			}
		}
	}
	switch {
	case len(files) == 0:
		return ""
	case !known:
		return "a selected host has only name, address, labels and the values of the base role, without secrets"
	}
	return field + " is missing in " + strings.Join(files, ", ")
}

// CheckAddress rejects a mistyped IP address, which the schema's pattern takes for a DNS name.
func CheckAddress(r *document.Report, n *document.Node) {
	if n == nil || n.Kind != schema.String || !schema.Definitions.Host.Field("address").Accepts(n.Text) {
		return
	}
	if _, err := netip.ParseAddr(n.Text); err != nil && (strings.Contains(n.Text, ":") || strings.Trim(n.Text, "0123456789.") == "") {
		r.At(n, document.RuleValue, "address", schema.Clip(n.Text)+" is not an IP address", "write an IP address or a DNS name, without a port")
	}
}
