package ansible

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"
)

// A task that is not converted still runs in Ansible. The functions here mark whatever it may set as unknown.

// walk visits tasks regardless of their conditions. If visit returns true, it descends into the block, file or role.
func (c *converter) walk(list *yaml.Node, seen map[string]bool, visit func(task) bool) {
	outer := c.scope
	for _, n := range entries(list) {
		t := c.parse(n)
		c.taskVars, c.items = c.taskVars.with(variablesOf(member(n, "vars"))), c.items.with(loopVariables(t))
		switch {
		case !visit(t):
		case t.module == "block":
			for _, part := range []string{"block", "rescue", "always"} {
				c.walk(member(n, part), seen, visit)
			}
		case oneOf(t.module, "include_role import_role"):
			c.walkRole(t.args["name"], seen, visit)
		case oneOf(t.module, "include include_tasks import_tasks"):
			a, err := c.arguments(t)
			if err == nil {
				_, err = c.enterFile(a)
			}
			files := []string{under(c.dir, c.file)}
			if err != nil { // it could be any file
				files = filesOf(c.dir, "*.y*ml", "tasks/*", "tasks/*/*")
				c.play.builtin[anyVariable] = unknown(fmt.Sprintf("the include at %s:%d may set it", t.file, n.Line))
			}
			c.walkFiles(files, seen, visit)
		}
		c.scope = outer
	}
}

func (c *converter) walkFiles(files []string, seen map[string]bool, visit func(task) bool) {
	for _, file := range files {
		if seen[file] {
			continue
		}
		seen[file] = true
		if list, err := read(file); err == nil {
			c.file, _ = filepath.Rel(c.dir, file) // both are absolute
			c.walk(list, seen, visit)
		}
	}
}

// walkRole visits all task files of a role and its dependencies, because tasks_from can name any of them.
func (c *converter) walkRole(name any, seen map[string]bool, visit func(task) bool) {
	defer c.restore(c.scope)
	dir, err := c.findRole(name, c.dir)
	if err != nil {
		c.play.builtin[anyVariable] = unknown(fmt.Sprintf("the role %v may set it", name))
	}
	if err != nil || seen[dir] {
		return
	}
	seen[dir] = true
	c.enterRole(dir)
	for _, dependency := range c.dependencies(dir) {
		c.walkRole(dependency, seen, visit)
	}
	c.walkFiles(filesOf(dir, "tasks/*"), seen, visit)
}

func (c *converter) forgetPlay(n *yaml.Node) {
	seen := map[string]bool{}
	for _, entry := range entries(member(n, "roles")) {
		c.walkRole(roleName(entry), seen, c.forgetTask)
	}
	for _, section := range taskSections {
		c.walk(member(n, section), seen, c.forgetTask)
	}
}

// forgetTask is the visitor for tasks that may run but are not converted.
func (c *converter) forgetTask(t task) bool {
	p, why := c.play, fmt.Sprintf("may be set at %s:%d, which was not converted", t.file, t.node.Line)
	c.register(t)
	c.noteWrite(t)
	anything := unreadable(errors.New("it " + why))
	switch t.module {
	case "set_fact":
		p.set = p.set.with(t.args.uncertain(why))
		if t.err != nil || t.args[freeForm] != nil || slices.ContainsFunc(slices.Collect(maps.Keys(t.args)), isTemplate) {
			p.set = anything
		}
	case "include_vars":
		if name, err := c.text(t.args["name"]); err == nil {
			p.included = p.included.with(variables{name: nil}.uncertain(why))
		} else if files := c.includedFiles(t); len(files) > 0 {
			p.included = p.included.with(readVariables(files...).uncertain(why))
		} else {
			p.included = anything
		}
	case "include_role":
		if dir, err := c.findRole(t.args["name"], c.dir); err == nil && t.args["public"] != nil {
			p.defaults = p.defaults.with(c.roleVariables(dir, "defaults", nil).uncertain(why))
			p.roleVars = p.roleVars.with(c.roleVariables(dir, "vars", nil).uncertain(why))
		}
	case "meta":
		if endsPlay(t) && p.ended == nil {
			p.ended = fmt.Errorf("the play may end at %s:%d", t.file, t.node.Line)
		}
	}
	return true
}

// includedFiles returns the files that an include_vars may read, or nil if it could be any.
func (c *converter) includedFiles(t task) []string {
	if a, err := c.arguments(t); err == nil {
		if file, err := c.vars().find("vars", a.text("file", freeForm)); err == nil && isFile(file) {
			return []string{file}
		}
	} else if len(c.roleDirs) > 0 && !strings.Contains(fmt.Sprint(valueOf(t.node)), "/") {
		return filesOf(c.dir, "vars/*", "vars/*/*")
	}
	return nil
}

// register marks the results of a task as unknown. Ansible registers a result for skipped tasks too.
func (c *converter) register(t task) {
	if name := member(t.node, "register"); name != nil {
		c.play.set[name.Value] = atRunTime(name.Value)
	}
	if name := map[string]string{"package_facts": "packages", "service_facts": "services"}[t.module]; name != "" {
		c.play.inventory = c.play.inventory.with(variables{name: atRunTime(name)})
	}
}
