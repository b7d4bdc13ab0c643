package ansible

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"
)

// loneRole converts a role without a playbook.
func (v *conversion) loneRole(dir string) error {
	if !isDirectory(filepath.Join(dir, "tasks")) {
		return fmt.Errorf("%s is not a role: it has no directory tasks", dir)
	}
	p := v.newPlay(dir)
	if filepath.Base(filepath.Dir(dir)) == "roles" {
		p.dir = filepath.Dir(filepath.Dir(dir))
		v.config = readConfig(p.dir)
		p.inventory, p.ended = v.config.inventoryVariables(p.dir, ""), v.config.err
	}
	c := p.newConverter("", scope{dir: p.dir, become: true})
	p.defaults, p.roleVars = c.roleVariables(dir, "defaults", nil), c.roleVariables(dir, "vars", nil)
	c.enterRole(dir)
	c.convertRole()
	p.flush()
	return nil
}

// roleName returns the name in an entry of roles or dependencies.
func roleName(entry *yaml.Node) any {
	return valueOf(cmp.Or(member(entry, "role"), member(entry, "name"), entry))
}

// findRole returns the directory of a role. user is the directory of the role or playbook that names it.
func (c *converter) findRole(value any, user string) (string, error) {
	name, err := c.text(value)
	if err != nil {
		return "", err
	}
	p := c.play
	for _, parent := range slices.Concat([]string{filepath.Join(p.dir, "roles")}, p.config.rolesPath,
		[]string{filepath.Dir(user), p.dir, filepath.Join(p.dir, "..", "roles"), "."}) {
		if dir := under(parent, name); name != "" && len(filesOf(dir, "tasks/*", "meta/main*", "defaults/main*", "vars/main*", "handlers/main*")) > 0 {
			return filepath.Abs(dir)
		}
	}
	return "", fmt.Errorf("the directory of %s was not found beside the playbook or in roles_path", name)
}

// readMain reads the main file of a part of a role. It returns nil if there is none.
func readMain(dir, part string) (n *yaml.Node, file string, err error) {
	files := variableFiles(filepath.Join(dir, part, "main"))
	if len(files) == 0 {
		return nil, "", nil
	}
	n, err = read(files[0])
	return n, filepath.Join(part, filepath.Base(files[0])), err
}

// dependencies returns the directories of the roles that a role depends on. convertRole reports those that are missing.
func (c *converter) dependencies(dir string) (dirs []string) {
	meta, _, _ := readMain(dir, "meta")
	for _, entry := range entries(member(meta, "dependencies")) {
		if found, err := c.findRole(roleName(entry), dir); err == nil {
			dirs = append(dirs, found)
		}
	}
	return dirs
}

// roleVariables returns the defaults or vars of a role, above those of its dependencies. chain ends cycles.
func (c *converter) roleVariables(dir, part string, chain []string) (v variables) {
	if slices.Contains(chain, dir) {
		return nil
	}
	for _, dependency := range c.dependencies(dir) {
		v = v.with(c.roleVariables(dependency, part, append(chain, dir)))
	}
	return v.with(readVariables(variableFiles(filepath.Join(dir, part, "main"))...))
}

const versionDependent = "belongs to a role, and its scope depends on Ansible's version"

// expose makes the variables of a role visible to the whole play.
func (c *converter) expose(dir string, entry *yaml.Node) {
	p := c.play
	p.defaults = p.defaults.with(c.roleVariables(dir, "defaults", nil))
	p.roleVars = p.roleVars.with(c.roleVariables(dir, "vars", nil), variablesOf(member(entry, "vars")).uncertain(versionDependent))
}

// exposeRoles exposes the roles of a play before its first task.
func (c *converter) exposeRoles(list []*yaml.Node) {
	for _, entry := range list {
		if dir, err := c.findRole(roleName(entry), c.dir); err == nil {
			c.expose(dir, entry)
		}
	}
}

// exposeImports exposes the roles that tasks import. Ansible does so while parsing, so earlier tasks see them too.
func (c *converter) exposeImports(list *yaml.Node) {
	c.walk(list, map[string]bool{}, func(t task) bool {
		if t.module == "import_role" {
			if dir, err := c.findRole(t.args["name"], c.dir); err == nil {
				c.expose(dir, t.node)
			}
		}
		return oneOf(t.module, "block import_tasks import_role")
	})
}

// useRoles converts the roles that a play or another role lists.
func (c *converter) useRoles(list []*yaml.Node) (used []*converter) {
	for _, entry := range list {
		role, err := c.useRole(entry)
		if err != nil {
			c.walkRole(roleName(entry), map[string]bool{}, c.forgetTask)
			c.comment(fmt.Sprintf("the role in line %d", entry.Line), err)
		} else if role != nil {
			used = append(used, role)
		}
	}
	return used
}

// useRole converts an entry of roles or dependencies. It returns nil if the entry's condition is false.
func (c *converter) useRole(entry *yaml.Node) (*converter, error) {
	defer c.restore(c.scope)
	dir, missing := c.findRole(roleName(entry), c.dir)
	if slices.Contains(c.roleDirs, dir) {
		return nil, errors.New("roles depend on each other")
	}
	vars, params := variablesOf(member(entry, "vars")), variables{}
	if missing == nil {
		c.enterRole(dir)
		for name, value := range c.roleVariables(dir, "vars", nil).uncertain(versionDependent) {
			if _, both := vars[name]; both {
				vars[name] = value
			}
		}
	}
	for _, key := range keys(entry) {
		if !oneOf(key, commonKeywords, roleKeywords, otherKeywords) {
			params[key] = valueOf(member(entry, key))
		}
	}
	c.roleVars, c.params = c.roleVars.with(vars), c.params.with(params)
	if on, err := c.due(entry); !on {
		return nil, err
	}
	// In an entry, port is the SSH port and not a parameter.
	if err := cmp.Or(missing, c.enter(entry, append(slices.Collect(maps.Keys(params)), roleKeywords)...)); err != nil {
		return nil, err
	}
	c.inheritConditions(entry)
	key := fmt.Sprint(dir, params, vars, valueOf(member(entry, "when")), valueOf(member(entry, "tags")))
	meta, _, _ := readMain(dir, "meta") // convertRole reports an error
	if c.play.ran[key] == nil || truth(valueOf(member(meta, "allow_duplicates"))) {
		c.play.ran[key] = c.convertRole()
	}
	return c.play.ran[key], nil
}

// includeRole converts include_role and import_role.
func (c *converter) includeRole(t task, a *arguments) error {
	name, public := a.text("name"), a.flag(false, "public")
	dir, err := c.findRole(name, c.dir)
	if err := cmp.Or(a.rest(), err); err != nil {
		return err
	}
	if slices.Contains(c.roleDirs, dir) {
		return errors.New("roles include each other")
	}
	if public || t.module == "import_role" {
		c.expose(dir, t.node)
	}
	c.enterRole(dir)
	role := c.convertRole()
	c.requires = append(c.requires, role)
	if c.role.Declared() > 0 && role.role.Declared() > 0 {
		c.skip(t, "its place in the order: gyrum applies the role "+role.role.Name+" before the resources above")
	}
	return nil
}

// enterRole makes the scope that of a role.
func (c *converter) enterRole(dir string) {
	c.defaults, c.roleVars = c.defaults.with(c.roleVariables(dir, "defaults", nil)), c.roleVars.with(c.roleVariables(dir, "vars", nil))
	c.dir, c.file, c.roleDirs = dir, "tasks/main.yml", append([]string{dir}, c.roleDirs...)
}

// convertRole converts the role of the current scope, after its dependencies.
func (c *converter) convertRole() *converter {
	name := filepath.Base(c.dir)
	r := c.play.newConverter(name[strings.LastIndexByte(name, '.')+1:], c.scope)
	part := func(name string) *yaml.Node {
		n, file, err := readMain(r.dir, name)
		if err != nil {
			r.comment(file, err)
		}
		r.file = cmp.Or(file, r.file)
		return n
	}
	meta := part("meta")
	r.role.Description, _ = valueOf(member(member(meta, "galaxy_info"), "description")).(string)
	r.requires = r.useRoles(entries(member(meta, "dependencies")))
	r.addHandlers(part("handlers"))
	tasks := part("tasks")
	r.exposeImports(tasks)
	r.tasks(tasks)
	c.play.converters = append(c.play.converters, r)
	return r
}
