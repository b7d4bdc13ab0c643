package ansible

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"reflect"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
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
func (c *converter) earlier(x discover.Resource) int {
	return slices.IndexFunc(c.role.Resources, func(r discover.Resource) bool {
		switch {
		case r.Type == "" || x.Type == "":
			return false
		case r.Type == "line" && x.Type == "line" && r.Name() == x.Name(): // their keys are only names
			return sameLine(r, x)
		case r.Type == "ssh_key" && x.Type == "ssh_key":
			return r.Name() == x.Name() && r.Text("key") == x.Text("key")
		case r.Type == "command" || r.Type == "line":
			return reflect.DeepEqual(r, x)
		}
		return r.ID() == x.ID() || r.Name() == x.Name() && slices.Contains(paths, r.Type) && slices.Contains(paths, x.Type)
	})
}

// declareAll adds the resources of a task, or none of them. omitted describes what they lack.
func (c *converter) declareAll(t task, found []discover.Resource, omitted []string) error {
	for _, x := range found {
		if why := x.Invalid(); why != "" {
			return errors.New(why)
		}
		if err := c.conflict(x); err != nil {
			if x.Type == "line" && slices.Contains(c.declared(), "file:"+x.Name()) {
				c.changed(t, "file:"+x.Name())
			}
			return err
		}
	}
	for _, what := range omitted {
		c.skip(t, "converted except for "+what)
	}
	for _, x := range found {
		id := c.declare(x)
		if oneOf(t.module, "command shell") {
			c.commands[id] = t
		}
		if x.Type == "user" {
			c.play.users[x.Name()] = x.Value("state") == nil
		}
		if x.Type == found[0].Type { // the others only support it
			c.changed(t, id)
		}
	}
	return nil
}

// conflict returns an error if x and an earlier resource are steps of a sequence that no single state describes.
func (c *converter) conflict(x discover.Resource) error {
	whole := func(r discover.Resource) bool {
		return filled(r) && r.Value("once") == nil || r.Type == "download" || r.Type == "file" && r.Text("state") == "absent"
	}
	at := c.earlier(x)
	for i, r := range c.role.Resources {
		if r.Type == "" || r.Name() != x.Name() {
			continue
		}
		switch {
		case x.Type == "line" && whole(r):
			return fmt.Errorf("%s is declared whole above; write the line there", x.Name())
		case r.Type == "line" && whole(x), r.Type == "line" && x.Type == "line" && i != at && overlap(r, x), r.Type == "membership" && x.Type == "user" && (x.Value("groups") != nil || x.Value("state") != nil):
			return fmt.Errorf("it overrides %s, which is declared above", r.ID())
		case i != at:
		case r.Text("state") == "absent" && x.Text("state") != "absent" && (r.Type != "package" || r.Value("purge") != nil),
			r.Text("state") == "stopped" && x.Text("state") == "started" && i < len(c.role.Resources)-1:
			c.comment(r.ID(), "a task sets it to "+r.Text("state")+" first; only the final state is declared")
		case slices.ContainsFunc([]string{"state", "content", "source", "line", "target"}, func(field string) bool { return x.Value(field) != nil && x.Value(field) != r.Value(field) }) &&
			slices.ContainsFunc(c.role.Resources[i:], c.isOwnCommand):
			c.comment(r.ID(), "a command runs between two tasks that change it; only the final state is declared")
		}
	}
	return nil
}

// isOwnCommand reports whether a resource comes from a command or shell task.
func (c *converter) isOwnCommand(r discover.Resource) bool {
	return r.Type == "command" && c.commands[r.ID()].node != nil
}

// declare adds a resource and returns its id. Of several for one thing, the last one wins.
func (c *converter) declare(x discover.Resource) string {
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
	case x.Type == "systemd_unit" && !slices.ContainsFunc(c.role.Resources[at:], c.isOwnCommand): // it starts when all that stands before it is there
		x = c.role.Resources[at].With(x)
		c.role.Resources = append(slices.Delete(c.role.Resources, at, at+1), x)
	case x.Type == "line":
		if x.Value("state") == nil {
			x = c.role.Resources[at].With(x)
		}
		c.renameNotifier(c.role.Resources[at].ID(), x.ID())
		c.role.Resources[at] = x
	default:
		x = over(c.role.Resources[at], x)
		c.role.Resources[at] = x
	}
	return x.ID()
}

// over returns what is left of a resource after a task for the same thing.
func over(r, x discover.Resource) discover.Resource {
	exists := r.Text("state") != "absent"
	switch {
	case exists && x.Value("once") != nil && (r.Type != "file" || filled(r)): // it is there already, and keeps its content
		x = x.Without(func(field string, _ any) bool { return slices.Contains([]string{"once", "content", "source"}, field) })
	case filled(x):
		r = r.Without(func(field string, _ any) bool { return field == "once" })
	}
	onlyAccess := exists && x.Type == "file" && !filled(x) && x.Value("state") == nil
	if onlyAccess && r.Type == "symlink" {
		r.Comment = notConverted("", r.ID(), "a task sets the mode or ownership of its target").Comment
		return r
	}
	if r.Type != x.Type && !onlyAccess {
		return x
	}
	return r.With(x)
}

// filled reports whether a resource says what is in a file.
func filled(r discover.Resource) bool { return r.Value("content") != nil || r.Value("source") != nil }

var accessFields = []string{"mode", "owner", "group"}

// tidy translates defaults, and replaces resources that became invalid by merging. Ansible keeps an attribute that no task names, whereas
// an omitted field in a manifest means root, 0644 or 0755.
func (c *converter) tidy() {
	for i, r := range c.role.Resources {
		usual := map[string]any{}
		switch {
		case r.Type == "":
			continue
		case r.Type == "systemd_unit" && r.Value("masked") == true: // nothing starts it at boot
			usual["enabled"] = r.Value("enabled")
		case r.Type == "directory" && r.Value("state") == nil || r.Type == "file" && filled(r):
			usual["owner"], usual["group"] = "root", "root"
			usual["mode"] = map[string]string{"file": "0644", "directory": "0755"}[r.Type]
			for _, field := range accessFields {
				r.Set(field, cmp.Or(r.Text(field), "keep"))
			}
		}
		if (r.Text("group") == "keep" || r.Type == "directory" && r.Text("mode") == "keep") && c.play.isSetgid(path.Dir(r.Name())) {
			r.Comment = notConverted("", r.ID(), "converted except for what a new path inherits from its setgid directory; declare group and mode").Comment + "\n" + r.Comment
		}
		r = r.Without(func(field string, value any) bool { return value != nil && reflect.DeepEqual(usual[field], value) })
		if why := r.Invalid(); why != "" {
			r = notConverted("", r.ID(), why)
		}
		c.role.Resources[i] = r
	}
	maps.DeleteFunc(c.role.Files, func(name string, _ []byte) bool { // a later task has replaced the content
		return !slices.ContainsFunc(c.role.Resources, func(r discover.Resource) bool { return r.Text("source") == name })
	})
}

// isSetgid reports whether a directory has the setgid bit on this machine or in a converted role.
func (v *conversion) isSetgid(dir string) bool {
	for _, c := range v.converters {
		for _, r := range c.role.Resources {
			if mode := r.Text("mode"); r.Type == "directory" && r.Name() == dir && strings.IndexAny(mode, "2367") == 0 {
				return true
			}
		}
	}
	info, err := os.Stat(dir)
	return err == nil && info.Mode()&os.ModeSetgid != 0
}
