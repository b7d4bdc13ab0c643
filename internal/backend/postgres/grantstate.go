package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/livestate"
)

// DeclaredGrant has the fields of a resource that grants privileges.
type DeclaredGrant struct {
	Scope
	Privileges   []string `json:"privileges"`
	Future       bool     `json:"future"`
	Creators     []string `json:"creators"`
	OnlyDeclared bool     `json:"only_declared"`
	Previous     string   `json:"previous"`
	Port         int      `json:"port"`
	State        string   `json:"state"`
}

// snapshot is a role's privileges on each object that it does not own. Most objects have Usual.
type snapshot struct {
	Usual  []string            `json:"usual,omitempty"`
	Except map[string][]string `json:"except,omitempty"`
	Future map[string][]string `json:"future,omitempty"`
	// Leave lists the objects that have a resource of their own, which an undo does not touch.
	Leave []string `json:"leave,omitempty"`
}

// within returns the privileges without the objects that a scope leaves to other resources, and whether the role has any on those.
func (p *Privileges) within(scope Scope) (rest *Privileges, onOthers bool) {
	rest = &Privileges{}
	for _, g := range p.Groups {
		if !g.Future {
			names := slices.DeleteFunc(slices.Clone(g.Names), scope.leaves)
			onOthers = onOthers || len(names) < len(g.Names) && len(g.Held) > 0 && !g.Owned
			g.Names = names
		}
		rest.Groups = append(rest.Groups, g)
	}
	return rest, onOthers
}

func (p *Privileges) snapshot() snapshot {
	s, most := snapshot{Except: map[string][]string{}, Future: map[string][]string{}}, 0
	for _, g := range p.Groups {
		if !g.Owned && !g.Future && len(g.Names) > most {
			s.Usual, most = g.Held, len(g.Names)
		}
	}
	for _, g := range p.Groups {
		for _, name := range g.Names {
			switch {
			case g.Owned:
			case g.Future && len(g.Held) > 0:
				s.Future[name] = g.Held
			case !g.Future && !slices.Equal(g.Held, s.Usual):
				s.Except[name] = g.Held
			}
		}
	}
	return s
}

func without(list, others []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(item string) bool { return slices.Contains(others, item) })
}

// named returns the declared privileges as the server names them.
func (d *DeclaredGrant) named(p *Privileges) (list []string) {
	for _, name := range d.Privileges {
		switch name = strings.ToUpper(name); name {
		case "ALL":
			list = append(list, p.All...)
		case "TEMP":
			list = append(list, "TEMPORARY")
		default:
			list = append(list, name)
		}
	}
	if d.State == "absent" && d.Privileges == nil {
		return p.All
	}
	return slices.Compact(slices.Sorted(slices.Values(list)))
}

// wanted returns the privileges that the objects are to have at least.
func (d *DeclaredGrant) wanted(p *Privileges) (want snapshot, err error) {
	switch want.Future = map[string][]string{}; {
	case d.State == "absent":
	case d.Previous != "":
		if json.Unmarshal([]byte(d.Previous), &want) != nil {
			return want, errors.New("previous is not what gyrum undo wrote; omit it")
		}
	default:
		want.Usual = d.named(p)
		creators := d.Creators
		if creators == nil {
			creators = p.Creators
		}
		for _, name := range creators {
			if d.Future && d.inSchema() && d.single() == "" && name != d.Role {
				want.Future[name] = want.Usual
			}
		}
	}
	for _, name := range slices.Concat(d.named(p), want.Usual, slices.Concat(slices.Collect(maps.Values(want.Except))...), slices.Concat(slices.Collect(maps.Values(want.Future))...)) {
		if !slices.Contains(p.All, strings.TrimSuffix(name, "*")) {
			return want, fmt.Errorf("%.20s is not a privilege on %s; this server has %s", name, d.Objects, strings.Join(p.All, ", "))
		}
	}
	return want, nil
}

// excess returns which of the privileges of a group are revoked. An owner keeps its own.
func (d *DeclaredGrant) excess(p *Privileges, g Holding, want []string) []string {
	switch {
	case g.Owned:
		return nil
	case d.State == "absent":
		return slices.DeleteFunc(slices.Clone(g.Held), func(name string) bool { return !slices.Contains(d.named(p), strings.TrimSuffix(name, "*")) })
	case d.Previous == "" && !d.OnlyDeclared:
		return nil
	case d.Previous == "" && g.Future && d.Future: // the declared ones may also come from another creator
		return without(g.Held, d.named(p))
	}
	return without(g.Held, want)
}

// changes returns what an apply does. The error says why it cannot.
func (d *DeclaredGrant) changes(p *Privileges) (all []grantChange, err error) {
	want, err := d.wanted(p)
	if err != nil {
		return nil, err
	}
	add := func(revoke, future bool, privileges []string, name string) {
		i := slices.IndexFunc(all, func(c grantChange) bool {
			return c.revoke == revoke && c.future == future && slices.Equal(c.privileges, privileges)
		})
		if i >= 0 {
			all[i].names = append(all[i].names, name)
		} else if len(privileges) > 0 {
			all = append(all, grantChange{revoke, future, privileges, []string{name}})
		}
	}
	for _, g := range p.Groups {
		for _, name := range g.Names {
			if !g.Future && d.leaves(name) {
				continue
			}
			need, special := want.Except[name]
			if g.Future {
				need = want.Future[name]
				delete(want.Future, name)
			} else if !special && !(g.Owned && d.Previous != "") {
				need = want.Usual
			}
			excess := d.excess(p, g, need)
			for _, privilege := range excess {
				bare, option := strings.CutSuffix(privilege, "*")
				err = cmp.Or(err, g.revocationObstacle(bare, option, name))
				if by := g.Foreign[privilege]; by != "" {
					err = fmt.Errorf("%s granted %s on %s, and only that role can revoke it", by, bare, name)
				}
			}
			add(false, g.Future, without(need, g.Held), name)
			add(true, g.Future, excess, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(want.Future)) {
		add(false, true, want.Future[name], name)
	}
	return all, err
}

// GrantReply is what a role may do with the objects that a resource names.
type GrantReply struct {
	// Running reports whether the server runs. Otherwise nothing is known.
	Running bool `json:"running"`
	// Standby reports whether the server is a replica, which cannot be changed.
	Standby bool `json:"standby,omitempty"`
	// Exists reports whether the role has any privilege of its own on them.
	Exists bool `json:"exists"`
	// Privileges lists those that it has on most of the objects, and Previous has all of them in a form for an undo.
	Privileges []string `json:"privileges,omitempty"`
	Previous   string   `json:"previous,omitempty"`
	// Changes describes what an apply grants and revokes.
	Changes []string `json:"changes,omitempty"`
	// MissingRoles lists the declared roles that do not exist.
	MissingRoles []string `json:"missing_roles,omitempty"`
	// Missing is database, schema, or objects for a single object, if that does not exist.
	Missing string `json:"missing,omitempty"`
	// Obstacle says why an apply cannot make the changes.
	Obstacle string `json:"obstacle,omitempty"`
	// Warning says why the role can do more or less than is declared.
	Warning string `json:"warning,omitempty"`
	// WarningCode is the reason code for Warning.
	WarningCode string `json:"warning_code,omitempty"`
}

func declaredGrant(res *drift.Resource) (d DeclaredGrant, err error) {
	if err = livestate.Decode(res, &d); err == nil && !d.inSchema() && d.Objects != "database" && d.Objects != "schema" {
		err = livestate.Misusef("%s does not declare the kind of its objects", res.ID)
	}
	if err == nil && d.single() != "" && d.Schema == "" {
		err = fault.New(fault.Invalid, "schema is required for %s; give schema: public, or another one", d.Objects)
	}
	return d, err
}

// leaveSingleObjects excepts the objects for which the role has a resource of their own. One that is being pruned does not count.
func (d *DeclaredGrant) leaveSingleObjects(r Host, res *drift.Resource) {
	if !d.inSchema() || d.single() != "" {
		return
	}
	var earlier snapshot
	_ = json.Unmarshal([]byte(d.Previous), &earlier) // wanted reports a malformed one
	d.Except = earlier.Leave
	for _, other := range r.Resources() {
		if other.Type != res.Type || other.Text("role") != d.Role || other.Pruned != "" {
			continue
		}
		o, err := declaredGrant(other)
		if err == nil && d.includes(&o) {
			d.Except = append(d.Except, o.single())
		}
	}
}

// includes reports whether d is for all objects of a kind, and o for one of them and the same role.
func (d *DeclaredGrant) includes(o *DeclaredGrant) bool {
	sameSchema := o.Port == d.Port && o.Database == d.Database && o.Schema == d.Schema
	return sameSchema && o.Role == d.Role && o.single() != "" && o.kind() == d.Objects
}

// Heir returns the id of the resource that wants privileges of a dropped grant, because it is for all objects of that kind, or "".
// isWhole is set if it decides about all of them.
func Heir(dropped *drift.Resource, resources []drift.Resource) (id string, isWhole bool) {
	old, err := declaredGrant(dropped)
	if err != nil {
		return "", false
	}
	all := &Privileges{All: []string{"ALL"}}
	for i := range resources {
		if resources[i].Type != dropped.Type {
			continue
		}
		d, err := declaredGrant(&resources[i])
		if err != nil || d.State == "absent" || !d.includes(&old) {
			continue
		}
		had, wanted := old.named(all), d.named(all)
		rest := without(had, wanted)
		isWhole = d.OnlyDeclared || len(rest) == 0 || slices.Contains(wanted, "ALL")
		if isWhole || len(rest) < len(had) || slices.Contains(had, "ALL") {
			return resources[i].ID, isWhole
		}
	}
	return "", false
}

// GrantState compares a role's privileges with those that a resource declares.
func GrantState(ctx context.Context, r Host, res *drift.Resource) (GrantReply, error) {
	d, err := declaredGrant(res)
	if err != nil {
		return GrantReply{}, err
	}
	d.leaveSingleObjects(r, res)
	a, err := readPostgres(ctx, r, Query{Port: d.Port, Scope: &d.Scope, Roles: without(append([]string{d.Role}, d.Creators...), []string{Public})})
	reply, p := GrantReply{Running: a.Running, Standby: a.Standby, MissingRoles: a.MissingRoles}, a.Privileges
	switch {
	case err == nil && !a.Running && d.State == "absent": // as for a role, the server may be gone
		servers, err := r.Glob(Programs)
		return GrantReply{Running: err == nil && len(servers) == 0}, err
	case err != nil || !a.Running:
		return reply, err
	case p == nil:
		reply.Missing = "database"
		return reply, nil
	case !p.SchemaExists && d.Objects != "database":
		reply.Missing = "schema"
		return reply, nil
	case d.single() != "" && len(p.Groups) == 0:
		reply.Missing = "objects"
		return reply, nil
	}
	own, onOthers := p.within(d.Scope)
	was := own.snapshot()
	was.Leave = d.Except
	reply.Exists = onOthers || len(was.Usual)+len(was.Except)+len(was.Future) > 0
	if reply.Exists {
		raw, _ := json.Marshal(was) // it has only strings
		reply.Privileges, reply.Previous = was.Usual, string(raw)
	}
	changes, err := d.changes(p)
	if err != nil {
		reply.Obstacle = err.Error()
	}
	for _, c := range changes {
		reply.Changes = append(reply.Changes, c.describe(d.Scope))
	}
	why := d.warning(r, res, p)
	reply.Warning, reply.WarningCode = why.Text, why.Code
	return reply, nil
}

// ChangeGrant grants and revokes privileges in one transaction.
func ChangeGrant(ctx context.Context, w Writer, res *drift.Resource) error {
	d, err := declaredGrant(res)
	if err != nil {
		return err
	}
	d.leaveSingleObjects(w, res)
	effect := "postgres_grant_write"
	if d.State == "absent" {
		effect = "postgres_grant_revoke"
	}
	return w.Record(res, effect, func() error {
		return changePostgres(ctx, w, d.Port, d.session(), func(c *Conn) error {
			p, err := c.privileges(d.Scope)
			if err != nil {
				return err
			}
			if p != nil && d.single() != "" && len(p.Groups) == 0 && d.State != "absent" {
				return fault.New(fault.Invalid, "%s does not exist in the schema %s", d.Objects, d.Schema)
			}
			changes, err := d.changes(cmp.Or(p, &Privileges{}))
			if err != nil {
				return fault.New(fault.Invalid, "%w", err)
			}
			statements := []string{"BEGIN"}
			for _, change := range changes {
				statements = append(statements, change.statements(d.Scope)...)
			}
			return c.exec(append(statements, "COMMIT")...)
		})
	})
}

// revokers returns the ids of the resources that revoke privileges of a role.
func revokers(r Host, role string) (ids []string) {
	for _, res := range r.Resources() {
		for _, made := range res.Traits().Makes {
			if made.Kind == drift.LiveDatabaseGrant && res.Text(made.Field) == role && res.Text("state") == "absent" {
				ids = append(ids, res.ID)
			}
		}
	}
	return ids
}
