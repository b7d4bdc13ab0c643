package ansible

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/engine/adopt"
)

// becomeUser is the variable with the user whose rights Ansible takes for all tasks of a play.
const becomeUser = "ansible_become_user"

// Convert converts a playbook, or the folder of a role. A playbook gives a role for its own tasks and one for each role that it uses.
func Convert(path string) ([]*adopt.Role, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return convertPlaybook(path, nil, 0)
	}
	if _, err := os.Stat(filepath.Join(path, "tasks")); err != nil {
		return nil, fmt.Errorf("%s is not a role: it has no directory tasks", path)
	}
	if path, err = filepath.Abs(path); err != nil {
		return nil, err
	}
	given := facts(release())
	if above, name := filepath.Split(filepath.Dir(path)); name == "roles" {
		_ = given.inventory(above, nil) // the plays that use the role say what is not known
	}
	return convertRole(path, nil, given, nil, 0)
}

var errCycle = errors.New("playbooks import each other")

// convertPlaybook converts the plays of a file, and of those that it imports. params are variables that win over those of the plays.
func convertPlaybook(path string, params variables, depth int) ([]*adopt.Role, error) {
	plays, err := read(path)
	if err != nil {
		return nil, err
	}
	if plays.Kind != yaml.SequenceNode {
		return nil, fmt.Errorf("%s is not a playbook: it is not a list of plays", path)
	}
	if depth > maxDepth {
		return nil, fmt.Errorf("%s: %w", path, errCycle)
	}
	var all []*adopt.Role
	for _, play := range plays.Content {
		imported := member(play, "import_playbook")
		if imported == nil {
			imported = member(play, "ansible.builtin.import_playbook")
		}
		var roles []*adopt.Role
		if imported == nil {
			roles, err = convertPlay(path, play, params)
		} else {
			roles, err = importPlaybook(path, play, imported.Value, params, depth)
		}
		if err != nil {
			return nil, err
		}
		all = add(all, roles)
	}
	return all, nil
}

// importPlaybook converts a playbook that another one imports. If that is not possible, the only role has a comment with the reason.
func importPlaybook(path string, entry *yaml.Node, name string, params variables, depth int) ([]*adopt.Role, error) {
	c, err := newPlay(path)
	if err != nil {
		return nil, err
	}
	_ = c.vars.inventory(c.dir, nil) // the plays say what is not known
	c.vars = c.vars.with(params)
	on, err := c.due(entry)
	if err == nil && !on {
		return nil, nil
	}
	if err == nil {
		err = runs(entry)
	}
	if err == nil {
		name, err = c.text(name)
	}
	if err == nil {
		more := variables{}
		more.add(member(entry, "vars"))
		var roles []*adopt.Role
		if roles, err = convertPlaybook(filepath.Join(c.dir, name), more.with(params), depth+1); err == nil || errors.Is(err, errCycle) {
			return roles, err
		}
	}
	c.comment(fmt.Sprintf("Not converted: the playbook %s, which line %d imports: %v.", name, entry.Line, err))
	return []*adopt.Role{c.role}, nil
}

// add adds roles. Several plays can use the same one, and each has tasks of its own. A role that differs from another one with its name gets
// a number.
func add(all, more []*adopt.Role) []*adopt.Role {
	renamed := map[string]string{}
	for _, r := range more {
		for i, name := range r.Requires {
			r.Requires[i] = cmp.Or(renamed[name], name)
		}
		name, known := r.Name, false
		for n := 2; ; n++ {
			at := slices.IndexFunc(all, func(other *adopt.Role) bool { return other.Name == r.Name })
			if known = at >= 0 && bytes.Equal(all[at].YAML(), r.YAML()) && reflect.DeepEqual(all[at].Files, r.Files); known || at < 0 {
				break
			}
			r.Name = fmt.Sprintf("%s-%d", name, n)
		}
		if renamed[name] = r.Name; !known {
			all = append(all, r)
		}
	}
	return all
}

// newPlay returns a converter for what a playbook does itself.
func newPlay(path string) (*converter, error) {
	dir, err := filepath.Abs(filepath.Dir(path))
	c := newConverter(strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)), dir, facts(release()))
	c.file = filepath.Base(path)
	return c, err
}

func convertPlay(path string, play *yaml.Node, params variables) ([]*adopt.Role, error) {
	own, err := newPlay(path)
	if err != nil {
		return nil, err
	}
	if err := runs(play); err != nil {
		own.comment("Not converted: the play in line " + fmt.Sprint(play.Line) + ": " + err.Error() + ".")
		return []*adopt.Role{own.role}, nil
	}
	hosts, _ := own.texts(member(play, "hosts"))
	unknown := own.vars.inventory(own.dir, hosts)
	own.vars[playbookFolder] = own.dir
	own.vars.add(member(play, "vars"))
	if who := member(play, "become_user"); who != nil {
		own.vars[becomeUser] = who.Value
	}
	unknown = append(unknown, own.readVars(member(play, "vars_files"))...)
	own.vars = own.vars.with(params)
	for _, err := range unknown {
		own.comment("Not converted: some variables are not known: " + err.Error())
	}
	for _, field := range []string{"environment", "module_defaults", "vars_prompt"} {
		if member(play, field) != nil {
			own.comment(fmt.Sprintf("Not converted: %s of the play in line %d, which its tasks depend on.", field, play.Line))
		}
	}
	if handlers := member(play, "handlers"); handlers != nil {
		own.handlers = handlers.Content
	}
	if roles := member(play, "roles"); roles != nil {
		own.useRoles(roles.Content, 0)
	}
	for _, list := range []string{"pre_tasks", "tasks", "post_tasks"} {
		if tasks := member(play, list); tasks != nil {
			own.tasks(tasks.Content, 0)
		}
	}
	own.finish()
	if len(own.role.Resources) > 0 {
		own.role.Description = "What the playbook " + own.file + " sets up itself."
		own.roles = append(own.roles, own.role)
	}
	return own.roles, nil
}

// readVars reads the files in the vars_files of a play. Of a list in that list, the first file that exists counts.
func (c *converter) readVars(list *yaml.Node) (unknown []error) {
	if list == nil {
		return nil
	}
	entries := list.Content
	if list.Kind != yaml.SequenceNode {
		entries = []*yaml.Node{list}
	}
	for _, entry := range entries {
		files, err := c.texts(entry)
		for _, file := range files {
			if !filepath.IsAbs(file) {
				file = filepath.Join(c.dir, file)
			}
			var n *yaml.Node
			if n, err = read(file); err == nil {
				c.vars.add(n)
				break
			}
		}
		if err != nil {
			unknown = append(unknown, err)
		}
	}
	return unknown
}

// useRoles converts the roles that a play or another role lists. It returns their names.
func (c *converter) useRoles(entries []*yaml.Node, depth int) (names []string) {
	for _, entry := range entries {
		name, err := c.useRole(entry, depth)
		if err != nil {
			c.comment("Not converted: the role in line " + fmt.Sprint(entry.Line) + ": " + err.Error())
		} else if name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// settings are fields of an entry in a list of roles that are no variables of the role.
var settings = []string{"role", "name", "when", "tags", "vars", "become", "become_user", "become_method", "any_errors_fatal", "ignore_errors", "public"}

// useRole converts a role with the variables that its entry in a list gives it. The name is empty if the role is not used here.
func (c *converter) useRole(entry *yaml.Node, depth int) (string, error) {
	name, given, params := entry.Value, c.vars.with(nil), variables{}
	if entry.Kind == yaml.MappingNode {
		for _, field := range []string{"role", "name"} {
			if n := member(entry, field); n != nil {
				name = n.Value
			}
		}
		if on, err := c.due(entry); !on || err != nil {
			return "", err
		}
		if err := runs(entry); err != nil {
			return "", err
		}
		params.add(entry)
		for _, field := range settings {
			delete(params, field)
		}
		params.add(member(entry, "vars"))
		if who := member(entry, "become_user"); who != nil {
			given[becomeUser] = who.Value
		}
	}
	for _, dir := range []string{name, filepath.Join(c.dir, "roles", name), filepath.Join(c.dir, name), filepath.Join(c.dir, "..", "roles", name), filepath.Join(c.dir, "..", name)} {
		if _, err := os.Stat(filepath.Join(dir, "tasks")); err == nil && name != "" {
			for name, value := range c.defaults {
				if reflect.DeepEqual(given[name], value) {
					delete(given, name)
				}
			}
			roles, err := convertRole(dir, c.defaults, given, params, depth+1)
			if err != nil {
				return "", err
			}
			c.roles = add(c.roles, roles)
			return roles[len(roles)-1].Name, nil
		}
	}
	return "", fmt.Errorf("the directory of %s was not found beside the playbook", name)
}

// convertRole converts the folder of a role, and before it the roles that it uses. given are the variables of the play, which win over the
// defaults of the role, as these do over the defaults of the role that uses it. params are those that only this role gets. They win over all
// others.
func convertRole(dir string, defaults, given, params variables, depth int) ([]*adopt.Role, error) {
	if depth > maxDepth {
		return nil, errors.New("roles depend on each other")
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	own, err := readVariables(dir, "defaults")
	if err != nil {
		return nil, err
	}
	fixed, err := readVariables(dir, "vars")
	if err != nil {
		return nil, err
	}
	defaults = defaults.with(own)
	vars := defaults.with(given).with(fixed)
	vars = vars.with(params)
	vars[roleFolder] = dir
	name := filepath.Base(dir)
	c := newConverter(name[strings.LastIndexByte(name, '.')+1:], dir, vars)
	c.defaults = variables{}
	for name, value := range defaults {
		if reflect.DeepEqual(vars[name], value) {
			c.defaults[name] = value
		}
	}
	if meta, err := readMain(dir, "meta"); err == nil {
		if info := member(meta, "galaxy_info"); info != nil && member(info, "description") != nil {
			c.role.Description = member(info, "description").Value
		}
		if needed := member(meta, "dependencies"); needed != nil {
			c.role.Requires = c.useRoles(needed.Content, depth)
		}
	}
	if handlers, err := readMain(dir, "handlers"); err == nil {
		c.handlers = handlers.Content
	}
	if _, err := os.Stat(filepath.Join(dir, "tasks", "main.yaml")); err == nil {
		c.include("main.yaml", 0)
	} else {
		c.include("main.yml", 0)
	}
	c.finish()
	return append(c.roles, c.role), nil
}

// readVariables reads the variables of a role: those of the file main.yml, or of all files in the folder main.
func readVariables(dir, part string) (variables, error) {
	vars := variables{}
	n, err := readMain(dir, part)
	if err == nil {
		vars.add(n)
		return vars, nil
	}
	files, _ := filepath.Glob(filepath.Join(dir, part, "main", "*.y*ml")) // the pattern is valid
	for _, file := range files {
		if n, err := read(file); err != nil {
			return nil, err
		} else {
			vars.add(n)
		}
	}
	if errors.Is(err, os.ErrNotExist) {
		err = nil
	}
	return vars, err
}

// readMain reads the file of a role's folder that Ansible reads by itself.
func readMain(dir, part string) (*yaml.Node, error) {
	n, err := read(filepath.Join(dir, part, "main.yml"))
	if errors.Is(err, os.ErrNotExist) {
		return read(filepath.Join(dir, part, "main.yaml"))
	}
	return n, err
}
