package ansible

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"path"

	"gyrum.ai/engine/adopt"
	"gyrum.ai/engine/internal/lazy"
)

// everywhere matches directories that every host has.
var everywhere = lazy.Regexp(`^/(|boot|home|media|mnt|opt|root|run|srv|tmp|lib|etc(/(apt|default|security|systemd(/system)?))?|` +
	`usr(/local)?(/(bin|sbin|lib|share|src))?|usr/local/etc|var(/(backups|cache|lib|local|log|opt|run|spool|tmp))?)$`)

// addParents declares the parents of directories. Ansible creates a missing parent with the mode and owners of the task, and leaves an
// existing one alone. Only a command with creates does the same: a directory resource would take over, say, /var/lib/postgresql.
func (c *converter) addParents() {
	var all []adopt.Resource
	exists := map[string]bool{}
	var add func(dir string, like adopt.Resource)
	add = func(dir string, like adopt.Resource) {
		if exists[dir] || !path.IsAbs(dir) || everywhere().MatchString(dir) {
			return
		}
		add(path.Dir(dir), like)
		exists[dir] = true
		// Different paths can have one slug, and other roles can need the same parent.
		r := adopt.NewResource("command", "id", fmt.Sprintf("command:mkdir-%s-%.3x", slug(dir), sha256.Sum256([]byte(c.role.Name+dir))))
		r.Set("run", []string{"install", "-d", "-m", cmp.Or(like.Text("mode"), "0755"), "-o", cmp.Or(like.Text("owner"), "root"), "-g", cmp.Or(like.Text("group"), "root"), dir})
		r.Set("creates", dir)
		r.Comment = "Ansible creates missing parents. If this role owns " + dir + ", declare it as a directory instead."
		all = append(all, r)
	}
	for _, r := range c.role.Resources {
		if (r.Type == "directory" || r.Type == "symlink") && r.Text("state") != "absent" {
			if r.Type == "directory" {
				add(path.Dir(r.Name()), r)
			}
			exists[r.Name()] = true
		}
		all = append(all, r)
	}
	c.role.Resources = all
}
