package ansible

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"gopkg.in/yaml.v3"
)

// play is the state that the roles and tasks of one play share.
type play struct {
	*conversion
	dir string
	// defaults and roleVars are those that roles expose to the whole play.
	defaults, inventory, vars, roleVars variables
	handlers                            []handler
	// pending is set while notified handlers have not run, and flushed has the facts that they saw.
	pending bool
	flushed variables
	// local is set if the play is for the control node.
	local bool
	// ran has the roles that ran, by directory and parameters. Ansible runs each once.
	ran map[string]*converter
	// ended is the reason why the remaining tasks may not run.
	ended error
}

var errCycle = errors.New("playbooks import each other")

func (v *conversion) newPlay(dir string) *play {
	return &play{conversion: v, dir: dir, ran: map[string]*converter{}}
}

// playbook converts the plays of a file and of those that it imports. vars and outer come from import_playbook.
func (v *conversion) playbook(path string, vars variables, outer scope) error {
	plays, err := read(path)
	if err != nil {
		return err
	}
	if plays.Kind != yaml.SequenceNode {
		return fmt.Errorf("%s is not a playbook: it is not a list of plays", path)
	}
	if outer.depth > maxDepth {
		return fmt.Errorf("%s: %w", path, errCycle)
	}
	dir, file := filepath.Dir(path), filepath.Base(path)
	for _, n := range plays.Content {
		v.builtin["playbook_dir"] = dir
		c := v.newPlay(dir).newConverter(strings.TrimSuffix(file, filepath.Ext(file)),
			scope{dir: dir, file: file, conditions: outer.conditions, depth: outer.depth + 1, become: v.config.become})
		c.play.vars = variablesOf(member(n, "vars")).with(vars)
		what := fmt.Sprintf("the play in line %d", n.Line)
		if imported := cmp.Or(member(n, "import_playbook"), member(n, "ansible.builtin.import_playbook")); imported != nil {
			what = fmt.Sprintf("the playbook %s, which line %d imports", imported.Value, n.Line)
			if err = c.importPlaybook(n, imported); err != nil {
				v.builtin[anyVariable] = unknown(imported.Value + " may set it")
			}
		} else if err = c.convertPlay(n); err != nil {
			c.forgetPlay(n)
		}
		if errors.Is(err, errCycle) {
			return err
		}
		if err != nil {
			c.comment(what, err)
		}
		c.keepIfUsed()
	}
	return nil
}

// keepIfUsed adds the role for a play's own tasks to the result, unless it is empty.
func (c *converter) keepIfUsed() {
	if len(c.role.Resources) > 0 {
		c.play.converters = append(c.play.converters, c)
	}
}

func (c *converter) importPlaybook(entry, imported *yaml.Node) error {
	if err := c.enter(entry, "import_playbook ansible.builtin.import_playbook when"); err != nil {
		return err
	}
	name, err := c.text(valueOf(imported))
	if err != nil {
		return err
	}
	c.inheritConditions(entry)
	return c.play.playbook(under(c.dir, name), c.play.vars, c.scope)
}

func (c *converter) convertPlay(n *yaml.Node) error {
	p := c.play
	patterns, _ := c.texts(member(n, "hosts")) // without a pattern, only the variables of all hosts are certain
	hosts := strings.Join(patterns, ",")
	if hosts == "" || hosts != p.hosts && p.hosts != "all" {
		const why = "is set by a play for other hosts"
		p.included, p.set = p.included.uncertain(why), p.set.uncertain(why)
		clear(p.users)
	}
	p.hosts, p.local = hosts, oneOf(hosts, "localhost 127.0.0.1")
	p.inventory = p.config.inventoryVariables(p.dir, hosts)
	for _, prompt := range entries(member(n, "vars_prompt")) {
		name := fmt.Sprint(valueOf(member(prompt, "name")))
		p.vars[name] = atRunTime(name)
	}
	for _, entry := range entries(member(n, "vars_files")) {
		p.vars = p.vars.with(c.varsFile(entry))
	}
	if err := cmp.Or(p.config.err, c.enter(n, playKeywords)); err != nil {
		return err
	}
	if why := cmp.Or(p.vars[anyVariable], p.inventory[anyVariable]); why != nil {
		c.comment("some variables", why)
	}
	c.role.Description = "What the playbook " + c.file + " sets up itself."
	roles := entries(member(n, "roles"))
	c.exposeRoles(roles)
	for _, section := range taskSections {
		c.exposeImports(member(n, section))
	}
	c.addHandlers(member(n, "handlers"))
	if len(roles) == 0 {
		c.tasks(member(n, "pre_tasks"))
	} else {
		pre := p.newConverter(c.role.Name+"-pre", c.scope)
		pre.role.Description = "The pre_tasks of the playbook " + c.file + "."
		pre.tasks(member(n, "pre_tasks"))
		pre.keepIfUsed()
	}
	p.flush()
	c.useRoles(roles)
	c.tasks(member(n, "tasks"))
	p.flush()
	c.tasks(member(n, "post_tasks"))
	p.flush()
	return nil
}

var taskSections = []string{"pre_tasks", "tasks", "post_tasks"}

// varsFile reads an entry of vars_files. Of a list, the first file that exists counts.
func (c *converter) varsFile(entry *yaml.Node) variables {
	names, err := c.texts(entry)
	for _, name := range names {
		var file string
		if file, err = c.vars().find("vars", name); err == nil {
			return readVariables(file)
		}
	}
	return unreadable(cmp.Or(err, errors.New("an entry of vars_files is empty")))
}
