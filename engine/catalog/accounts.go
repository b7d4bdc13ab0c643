package catalog

import (
	"fmt"
	"strings"

	"gyrum.ai/engine/drift"
)

// accountFields are the fields that name users and groups, in all of gyrum's types.
var accountFields = []struct {
	field string
	kind  drift.ThingKind
}{{"owner", drift.User}, {"user", drift.User}, {"group", drift.AccountGroup}, {"groups", drift.AccountGroup}}

// accountLinks checks R7 for accounts: what a host is to have belongs to no user or group that another resource removes, and no user is in a
// group that another resource takes the user out of.
func accountLinks(roles []*role, r *report) {
	removed := map[string]*declared{}
	eachResource(roles, func(_ *role, d *declared) {
		if user, group := d.node.str("user"), d.node.str("group"); !d.present && d.typ.Owns == nil && user != "" && group != "" {
			removed[membership(user, group)] = d
		}
		if !d.present && (d.typ.OwnsA(drift.User) || d.typ.OwnsA(drift.AccountGroup)) {
			removed[string(d.typ.Owns.Kind)+" "+d.node.str(d.typ.Owns.Field)] = d
		}
	})
	if len(removed) == 0 {
		return
	}
	eachResource(roles, func(_ *role, d *declared) {
		if strings.HasPrefix(d.Type, OwnPrefix) {
			return // its user can be one of a database
		}
		for _, f := range accountFields {
			v := d.node.get(f.field)
			if v == nil || !d.present {
				continue
			}
			for _, n := range append([]*node{v}, v.items...) {
				what := []string{string(f.kind) + " " + n.text}
				if d.typ.OwnsA(drift.User) && f.kind == drift.AccountGroup {
					what = append(what, membership(d.node.str("name"), n.text))
				}
				for _, what := range what {
					if by := removed[what]; by != nil && n.kind == kindString {
						d.report(r, n, "R7", f.field, fmt.Sprintf("the %s is declared absent (%s:%d)", what, by.Pos.File, by.node.line),
							"name another "+string(f.kind)+", or declare this resource absent too")
					}
				}
			}
		}
	})
}

func membership(user, group string) string { return "membership " + user + "#" + group }
