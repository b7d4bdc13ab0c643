package ansiblerun

import (
	"bytes"
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/engine/catalog"
)

// rank orders the resources that have the same place.
var rank = map[string]int{"package": -5, "group": -4, "user": -3, "membership": -2, "directory": -1, "command": 1, "systemd_unit": 2}

// assemble distributes the items over roles, in the playbook's order. A role that another one interrupts continues under a
// numbered name, because gyrum applies each role as a whole.
func (d *deriver) assemble(o Options) error {
	d.dropInvalid()
	slices.SortStableFunc(d.items, func(a, b *item) int { return cmp.Or(a.at-b.at, rank[a.Type]-rank[b.Type]) })
	var role *discover.Role
	var origin string
	for _, it := range d.items {
		if it.dropped {
			continue
		}
		if from := d.Steps[it.at].Role; role == nil || from != origin {
			next, err := d.newRole(from, o)
			if err != nil {
				return err
			}
			if role != nil {
				next.Requires = []string{role.Name}
			}
			role, origin, d.roles = next, from, append(d.roles, next)
		}
		r := it.Resource
		if it.content != nil { // the content comes right after the path
			r = discover.NewResource(it.Type, "path", it.Name())
			role.SetPublicContent(&r, it.content)
			r = r.With(it.Resource)
		}
		for _, path := range it.secrets {
			role.Secrets[path] = d.secrets[path]
		}
		role.Resources = append(role.Resources, r)
	}
	return nil
}

func (d *deriver) newRole(origin string, o Options) (*discover.Role, error) {
	origin, kind := filepath.Base(origin), "role"
	base := strings.TrimPrefix(origin[strings.LastIndex(origin, ".")+1:], "ansible-role-")
	if origin == "." {
		origin, kind = filepath.Base(o.Path), "playbook"
		base = strings.TrimSuffix(origin, filepath.Ext(origin))
	}
	base = discover.RoleName(d.hidden.Redact(base))
	if o.Taken(base) || base == "host" { // every host has the role "host"
		base = discover.RoleName(base + "-" + o.Host)
	}
	name := base
	for i := 2; slices.ContainsFunc(d.roles, func(r *discover.Role) bool { return r.Name == name }); i++ {
		name = fmt.Sprintf("%s-%d", base, i)
	}
	if o.Taken(name) {
		return nil, fmt.Errorf("the role %s exists; remove it, or choose another directory with --catalog", name)
	}
	return &discover.Role{Name: name, Secrets: map[string][]byte{},
		Description: d.hidden.Redact(fmt.Sprintf("From the Ansible %s %s, with the values of %s.", kind, origin, d.Host))}, nil
}

// dropInvalid fills in the triggers, and refuses the items that gyrum would reject or that reveal a vault value.
func (d *deriver) dropInvalid() {
	items := slices.Clone(d.items)
	slices.SortStableFunc(items, func(a, b *item) int { return len(a.triggers) - len(b.triggers) })
	for _, it := range items {
		if it.Type == "" || it.dropped {
			continue
		}
		for _, field := range keys(it.triggers) {
			ids := map[string]bool{}
			for _, trigger := range it.triggers[field] {
				if !trigger.dropped && (field != "reload_on" || !slices.Contains(it.triggers["restart_on"], trigger)) {
					ids[trigger.ID()] = true
				}
			}
			if len(ids) > 0 {
				it.Set(field, keys(ids))
			}
		}
		if why := d.objection(it); why != "" {
			it.dropped = true
			d.refuse(it.steps[0], it.ID(), why)
		}
	}
}

func (d *deriver) objection(it *item) string {
	if why := d.conflict(it); why != "" {
		return why
	}
	r := it.Resource
	for _, field := range r.Fields() {
		if ref, _ := r.Value(field).(map[string]string); field != "secrets" && ref["secret_ref"] == "" && d.hidden.FoundIn(fmt.Sprint(r.Value(field))) {
			return "its field " + field + " would reveal a vault value"
		}
	}
	role := &discover.Role{}
	if it.content != nil {
		role.SetPublicContent(&r, it.content)
	}
	role.Resources = []discover.Resource{r}
	_, list, _ := bytes.Cut(role.YAML(), []byte("resources:\n"))
	if found := catalog.CheckResources(list); catalog.HasErrors(found) {
		return found[0].Message
	}
	return ""
}
