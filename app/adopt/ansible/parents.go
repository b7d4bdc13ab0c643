package ansible

import (
	"path"

	"gyrum.ai/app/discover"
	"gyrum.ai/internal/util/lazy"
)

// everywhere matches directories that every host has.
var everywhere = lazy.Regexp(`^/(|boot|home|media|mnt|opt|root|run|srv|tmp|lib|etc(/(apt|default|security|systemd(/system)?))?|` +
	`usr(/local)?(/(bin|sbin|lib|share|src))?|usr/local/etc|var(/(backups|cache|lib|local|log|opt|run|spool|tmp))?)$`)

// addParents declares the parents of directories. Ansible creates a missing parent with the mode and owners of the task, and leaves an
// existing one alone. Only a command with creates does the same: a directory resource would take over, say, /var/lib/postgresql.
func (c *converter) addParents() {
	var all []discover.Resource
	exists := map[string]bool{}
	var add func(dir string, like discover.Resource)
	add = func(dir string, like discover.Resource) {
		if exists[dir] || !path.IsAbs(dir) || everywhere().MatchString(dir) {
			return
		}
		add(path.Dir(dir), like)
		exists[dir] = true
		r, run := c.pathCommand("mkdir", dir), []string{"install", "-d"}
		for _, field := range accessFields {
			if value := like.Text(field); value != "" {
				run = append(run, "-"+field[:1], value)
			}
		}
		r.Set("run", append(run, dir))
		r.Set("creates", dir)
		r.Comment = "Ansible creates missing parents. If this role owns " + dir + ", declare it as a directory instead."
		all = append(all, r)
	}
	for _, r := range c.role.Resources {
		if like, ok := c.parents[r.Text("path")]; ok {
			add(path.Dir(r.Name()), like)
		}
		exists[r.Text("creates")] = true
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
