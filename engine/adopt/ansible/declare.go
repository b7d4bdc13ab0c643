package ansible

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/engine/adopt"
)

// declared returns the ids of the resources so far.
func (c *converter) declared() []string {
	var ids []string
	for _, r := range c.role.Resources {
		if r.Type != "" {
			ids = append(ids, r.ID())
		}
	}
	return ids
}

// paths are the types whose name is a path that only one of them can have.
var paths = []string{"file", "directory", "symlink", "download"}

// earlier returns the place of a resource that an earlier task has declared for the same thing, or -1.
func (c *converter) earlier(x adopt.Resource) int {
	return slices.IndexFunc(c.role.Resources, func(r adopt.Resource) bool {
		switch {
		case r.Type == "" || x.Type == "":
			return false
		case r.Type == "line" && x.Type == "line" && r.Name() == x.Name(): // their keys are only names
			return slices.ContainsFunc([]string{"match", "line", "block"}, func(field string) bool { return r.Text(field) != "" && r.Text(field) == x.Text(field) })
		case r.Type == "ssh_key" && x.Type == "ssh_key":
			return r.Name() == x.Name() && r.Text("key") == x.Text("key")
		case r.Type == "command" || r.Type == "line":
			return reflect.DeepEqual(r, x)
		}
		return r.ID() == x.ID() || r.Name() == x.Name() && slices.Contains(paths, r.Type) && slices.Contains(paths, x.Type)
	})
}

// declare adds a resource. If there are several for one thing, the host ends as the last one says.
func (c *converter) declare(t task, x adopt.Resource) {
	if x.Type == "line" && slices.Contains(c.declared(), "file:"+x.Name()) {
		c.comment(fmt.Sprintf("Not converted (%s:%d): %s\n%s is declared whole above; write the line there.", c.file, t.line, cmp.Or(t.name, t.module), x.Name()))
		c.changed(t.node, "file:"+x.Name())
		return
	}
	at := c.earlier(x)
	if field := map[string]string{"command": "id", "line": "key", "ssh_key": "name"}[x.Type]; field != "" && at < 0 { // another one can have the same name
		name := x.Text(field)
		for n := 2; slices.Contains(c.declared(), x.ID()); n++ {
			x.Set(field, fmt.Sprintf("%s-%d", name, n))
		}
	}
	switch {
	case at < 0:
		c.role.Resources = append(c.role.Resources, x)
	case x.Type == "systemd_unit": // it starts when all that stands before it is there
		x = c.role.Resources[at].With(x)
		c.role.Resources = append(slices.Delete(c.role.Resources, at, at+1), x)
	case x.Type == "line":
		c.role.Resources[at] = x
	default:
		x = over(c.role.Resources[at], x)
		c.role.Resources[at] = x
	}
	if x.Type != "" {
		c.changed(t.node, x.ID())
	}
}

// over returns what is left of a resource after a task for the same thing.
func over(r, x adopt.Resource) adopt.Resource {
	exists := r.Text("state") != "absent"
	switch {
	case exists && x.Value("once") != nil && (r.Type != "file" || filled(r)): // it is there already, and keeps its content
		x = x.Without(func(field string, _ any) bool { return slices.Contains([]string{"once", "content", "source"}, field) })
	case filled(x):
		r = r.Without(func(field string, _ any) bool { return field == "once" })
	}
	onlyAccess := exists && x.Type == "file" && !filled(x) && x.Value("state") == nil
	if onlyAccess && r.Type == "symlink" {
		r.Comment = "Ansible also set " + strings.Join(x.Fields()[1:], ", ") + " of the file that this points to."
		return r
	}
	if r.Type != x.Type && !onlyAccess {
		return x
	}
	return r.With(x)
}

// filled reports whether a resource says what is in a file.
func filled(r adopt.Resource) bool { return r.Value("content") != nil || r.Value("source") != nil }

// changed notes that a task has declared a resource whose changes its handlers wait for.
func (c *converter) changed(n *yaml.Node, ids ...string) {
	handlers, err := c.texts(member(n, "notify"))
	if err != nil {
		c.comment(fmt.Sprintf("Not converted (%s:%d): which handler runs after changes of %s\n%s.", c.file, n.Line, strings.Join(ids, ", "), err))
	}
	for _, handler := range handlers {
		if c.changes[handler] == nil {
			c.order = append(c.order, handler)
		}
		for _, id := range ids {
			if !slices.Contains(c.changes[handler], id) {
				c.changes[handler] = append(c.changes[handler], id)
			}
		}
	}
}

// finish leaves out what a manifest need not or cannot say, and gives the units what their handlers wait for.
func (c *converter) finish() {
	c.addParents()
	c.tidy()
	for i := 0; i < len(c.order); i++ { // a handler can notify others, which come to the end of the list
		for _, n := range c.handling(c.order[i]) {
			c.changed(n, c.changes[c.order[i]]...)
		}
	}
	for _, name := range c.order {
		found := c.handling(name)
		if len(found) == 0 {
			c.unhandled(name, errors.New("it was not found"))
		}
		for _, n := range found {
			if on, err := c.due(n); !on && err == nil {
				continue
			}
			if err := c.handle(n, c.changes[name]); err != nil {
				c.unhandled(name, err)
			}
		}
	}
}

// tidy removes fields that say what is usual, and resources that no manifest can declare.
func (c *converter) tidy() {
	for i, r := range c.role.Resources {
		usual := map[string]any{}
		switch {
		case r.Type == "systemd_unit" && r.Value("masked") == true: // nothing starts it at boot
			usual["enabled"] = r.Value("enabled")
		case r.Type == "directory" || r.Type == "download" || r.Type == "file" && filled(r):
			usual["owner"], usual["group"] = "root", "root"
			usual["mode"] = map[string]string{"file": "0644", "directory": "0755", "download": "0755"}[r.Type]
		}
		r = r.Without(func(field string, value any) bool { return value != nil && reflect.DeepEqual(usual[field], value) })
		if why := r.Invalid(); why != "" {
			r = adopt.Resource{Comment: fmt.Sprintf("Not converted: %s: %s.", strings.ToValidUTF8(r.ID(), "?"), why)}
		}
		c.role.Resources[i] = r
	}
	maps.DeleteFunc(c.role.Files, func(name string, _ []byte) bool { // a later task has replaced the content
		return !slices.ContainsFunc(c.role.Resources, func(r adopt.Resource) bool { return r.Text("source") == name })
	})
}

func (c *converter) unhandled(name string, err error) {
	c.comment(fmt.Sprintf("Not converted: the handler %q, which runs after changes of %s:\n%s.", name, strings.Join(c.changes[name], ", "), err))
}

// handling returns the handlers with a name, and those that listen to it.
func (c *converter) handling(name string) (all []*yaml.Node) {
	for _, n := range c.handlers {
		called, topics := member(n, "name"), member(n, "listen")
		if listens, _ := c.texts(topics); called != nil && strings.TrimSpace(called.Value) == name || slices.Contains(listens, name) {
			all = append(all, n)
		}
	}
	return all
}

// handle makes the unit of a handler start again after changes of resources.
func (c *converter) handle(n *yaml.Node, ids []string) error {
	t, err := c.parse(n)
	if err != nil {
		return err
	}
	if t.module == "command" && t.args["cmd"] == "systemctl daemon-reload" {
		return nil // gyrum does that by itself
	}
	if t.module != "service" && t.module != "systemd" && t.module != "systemd_service" {
		return fmt.Errorf("it uses the module %s", t.module)
	}
	if t.args["name"] == nil && truth(t.args["daemon_reload"]) {
		return nil // gyrum does that by itself
	}
	unit, err := c.text(t.args["name"])
	if err != nil {
		return err
	}
	state, err := c.text(t.args["state"])
	field := map[string]string{"restarted": "restart_on", "reloaded": "reload_on"}[state]
	if err != nil || field == "" {
		return errors.New("it neither restarts nor reloads a unit")
	}
	r := adopt.NewResource("systemd_unit", "name", unitName(unit)) // as Ansible's restarted and reloaded start it
	r.Set("state", "started")
	at := slices.IndexFunc(c.role.Resources, func(known adopt.Resource) bool { return known.Type != "" && known.ID() == r.ID() })
	known, others := c.followed(ids, r.ID())
	if len(others) > 0 {
		err = fmt.Errorf("%s cannot name %s", field, strings.Join(others, ", "))
	}
	switch {
	case len(known) == 0:
	case at >= 0:
		c.role.Resources[at].Append(field, known)
	default:
		r.Append(field, known)
		c.role.Resources = append(c.role.Resources, r)
	}
	return err
}

// followed returns which resources a unit can name in restart_on and reload_on, and the others. A unit that starts need not start again.
func (c *converter) followed(ids []string, unit string) (known, others []string) {
	declared := c.declared()
	for _, id := range ids {
		typ, _, _ := strings.Cut(id, ":")
		switch {
		case slices.Contains([]string{"file", "directory", "package", "symlink", "line", "download"}, typ) && slices.Contains(declared, id):
			known = append(known, id)
		case id != unit:
			others = append(others, id)
		}
	}
	return known, others
}
