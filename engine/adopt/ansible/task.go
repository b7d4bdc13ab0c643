package ansible

import (
	"cmp"
	"errors"
	"fmt"
	"gyrum.ai/engine/internal/lazy"
	"path/filepath"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"
)

// plain are fields of a task that do not change what the host becomes.
var plain = []string{"name", "tags", "notify", "become", "become_method", "changed_when", "check_mode", "diff", "no_log", "when", "loop", "with_items", "with_dict", "with_first_found", "become_user", "loop_control",
	"vars", "args", "retries", "delay", "until", "register", "any_errors_fatal", "ignore_errors", "failed_when", "listen", "rescue", "always"}

// silent are modules that change nothing on the host.
var silent = []string{"debug", "assert", "fail", "setup", "service_facts", "package_facts", "gather_facts", "meta", "pause", "ping", "wait_for", "stat", "getent"}

// anybody are modules that do nothing themselves, so it does not matter whose rights they have.
var anybody = append([]string{"block", "include_tasks", "import_tasks", "include", "include_vars", "set_fact", "include_role", "import_role"}, silent...)

// task is one task with its module.
type task struct {
	name, module string
	args         map[string]any
	line         int
	node         *yaml.Node
}

// include converts a file with tasks.
func (c *converter) include(name string, depth int) {
	before := c.file
	defer func() { c.file = before }()
	dir := filepath.Join(c.dir, "tasks")
	if c.file != "" && !strings.HasPrefix(c.file, "tasks/") {
		dir = c.dir // a playbook includes files beside it
	}
	n, err := read(filepath.Join(dir, name))
	if err != nil || depth > 20 {
		c.comment(fmt.Sprintf("Not converted: the tasks in %s: %v", name, err))
		return
	}
	c.file, _ = filepath.Rel(c.dir, filepath.Join(dir, name))
	c.tasks(n.Content, depth+1)
}

// tasks converts tasks in their order.
func (c *converter) tasks(list []*yaml.Node, depth int) {
	for _, n := range list {
		if len(c.role.Resources) > maxResources {
			c.comment(fmt.Sprintf("Not converted: what follows from %s:%d on, because the role has more than %d resources.", c.file, n.Line, maxResources))
			return
		}
		t, err := c.parse(n)
		if err == nil {
			err = c.perform(t, depth)
		}
		if err != nil {
			c.forget(t)
			c.comment(fmt.Sprintf("Not converted (%s:%d): %s\n%s.", c.file, n.Line, cmp.Or(t.name, t.module), err))
		}
	}
}

// forget removes the variables that a task may have set, because it could not be computed. What uses them is not certain either.
func (c *converter) forget(t task) {
	unknown := t.args
	switch t.module {
	case "set_fact":
	case "include_vars":
		unknown = map[string]any{}
		file, err := c.includedFile(t)
		files := []string{file}
		if err != nil { // it could be any
			files, _ = filepath.Glob(filepath.Join(c.dir, "vars", "*"))
		}
		for _, file := range files {
			if n, err := read(file); err == nil {
				variables(unknown).add(n)
			}
		}
	default:
		return
	}
	c.vars = c.vars.with(nil)
	for name := range unknown {
		c.lost[name] = true
		delete(c.found, name)
		delete(c.vars, name)
	}
}

// set sets variables for all tasks that follow.
func (c *converter) set(vars variables) {
	c.vars = c.vars.with(vars)
	for name, value := range vars {
		c.found[name] = value
		delete(c.lost, name)
	}
}

// parse finds the module of a task and its arguments.
func (c *converter) parse(n *yaml.Node) (task, error) {
	t := task{node: n, line: n.Line}
	if name := member(n, "name"); name != nil {
		t.name = strings.TrimSpace(name.Value)
	}
	for i := 0; i+1 < len(n.Content) && n.Kind == yaml.MappingNode; i += 2 {
		key, value := n.Content[i].Value, n.Content[i+1]
		if slices.Contains(plain, key) {
			continue
		}
		if t.module != "" || strings.HasPrefix(key, "with_") || slices.Contains([]string{"delegate_to", "environment", "run_once", "async"}, key) {
			return t, fmt.Errorf("it uses %s", key)
		}
		t.module = key[strings.LastIndexByte(key, '.')+1:]
		args := valueOf(value, 0)
		if text, ok := args.(string); ok {
			args = shortArgs(t.module, text)
		}
		t.args, _ = args.(map[string]any)
	}
	if t.module == "" {
		return t, errors.New("it has no module")
	}
	if err := runs(n); err != nil {
		return t, err
	}
	if more := member(n, "args"); more != nil {
		merged := variables(t.args).with(nil)
		merged.add(more)
		t.args = merged
	}
	who, _ := c.vars[becomeUser].(string)
	if own := member(n, "become_user"); own != nil {
		who = own.Value
	}
	if who != "" && who != "root" && !slices.Contains(anybody, t.module) {
		if t.module != "command" && t.module != "shell" {
			return t, errors.New("it uses become_user")
		}
		t.args = variables(t.args).with(map[string]any{"become_user": who})
	}
	return t, nil
}

// runs returns an error if Ansible leaves out a task, a role or a play unless somebody names one of its tags.
func runs(n *yaml.Node) error {
	if tags := member(n, "tags"); tags != nil && slices.Contains((&arguments{all: map[string]any{"tags": valueOf(tags, 0)}, used: map[string]bool{}}).list("tags"), "never") {
		return errors.New("it runs only if somebody asks for one of its tags")
	}
	return nil
}

// argument matches one name=value. Expressions and quoted texts can have blanks.
var argument = lazy.Regexp(`(?:\{\{.*?\}\}|"[^"]*"|'[^']*'|\S)+`)

// shortArgs reads arguments that are written as name=value in one line. The text of a command is its argument cmd.
func shortArgs(module, text string) map[string]any {
	args := map[string]any{}
	if module == "command" || module == "shell" {
		args["cmd"] = text
		return args
	}
	if !strings.Contains(text, "=") {
		args["_raw"] = text
		return args
	}
	for _, word := range argument().FindAllString(text, -1) {
		name, value, _ := strings.Cut(word, "=")
		value = strings.Trim(value, `"'`)
		if b, ok := words[strings.ToLower(value)]; ok {
			args[name] = b
		} else {
			args[name] = value
		}
	}
	return args
}

// perform converts a task, once for each item of its loop.
func (c *converter) perform(t task, depth int) error {
	if slices.Contains(silent, t.module) {
		return nil
	}
	before := c.vars
	defer func() { // the variables of the task itself end with it, but not those that it has set
		c.vars = before.with(c.found)
		for name := range c.lost {
			delete(c.vars, name)
		}
	}()
	if vars := member(t.node, "vars"); vars != nil {
		c.vars = c.vars.with(nil)
		c.vars.add(vars)
	}
	if files := member(t.node, "with_first_found"); files != nil {
		list, err := c.vars.resolve(valueOf(files, 0), 0)
		if err == nil {
			list, err = c.vars.firstFound(list)
		}
		if err != nil {
			return err
		}
		c.vars = c.vars.with(map[string]any{"item": list})
		return c.once(t, depth)
	}
	if !slices.ContainsFunc([]string{"loop", "with_items", "with_dict"}, func(field string) bool { return member(t.node, field) != nil }) {
		return c.once(t, depth)
	}
	name, items, err := c.loop(t.node)
	if err != nil {
		return err
	}
	scope := c.vars
	for _, item := range items {
		c.vars = scope.with(map[string]any{name: item})
		if err := c.once(t, depth); err != nil {
			return err
		}
	}
	return nil
}

// loop returns the items of a task's loop, and the name of the variable for them.
func (c *converter) loop(n *yaml.Node) (name string, items []any, err error) {
	name = "item"
	if control := member(n, "loop_control"); control != nil {
		for i := 0; i+1 < len(control.Content); i += 2 {
			switch control.Content[i].Value {
			case "label", "pause":
			case "loop_var":
				name = control.Content[i+1].Value
			default:
				return "", nil, fmt.Errorf("it uses %s in loop_control", control.Content[i].Value)
			}
		}
	}
	list := member(n, "loop")
	flat := list == nil
	for _, field := range []string{"with_items", "with_dict"} {
		if list == nil {
			list = member(n, field)
		}
	}
	value, err := c.vars.resolve(valueOf(list, 0), 0)
	if err != nil {
		return "", nil, err
	}
	all, ok := value.([]any)
	if m, isMap := value.(map[string]any); isMap && member(n, "with_dict") != nil {
		all, ok = itemsOf(m), true
	}
	if !ok {
		return "", nil, errors.New("the list of its loop is not known")
	}
	for _, item := range all {
		if inner, ok := item.([]any); ok && flat { // with_items takes the items of lists in its list
			items = append(items, inner...)
		} else {
			items = append(items, item)
		}
	}
	return name, items, nil
}

// due reports whether the condition of a task or a role holds.
func (c *converter) due(n *yaml.Node) (bool, error) {
	when := member(n, "when")
	if when == nil {
		return true, nil
	}
	conditions, ok := valueOf(when, 0).([]any)
	if !ok {
		conditions = []any{valueOf(when, 0)}
	}
	for _, condition := range conditions {
		on, isBool := condition.(bool)
		if !isBool {
			var err error
			if on, err = c.vars.condition(fmt.Sprint(condition), 0); err != nil {
				return false, fmt.Errorf("its condition cannot be evaluated: %w", err)
			}
		}
		if !on {
			return false, nil
		}
	}
	return true, nil
}

// once converts a task if its condition holds.
func (c *converter) once(t task, depth int) error {
	if on, err := c.due(t.node); !on || err != nil {
		return err
	}
	if who := member(t.node, "become_user"); who != nil { // it counts for the tasks in a block or a role, too
		c.vars = c.vars.with(map[string]any{becomeUser: who.Value})
	}
	switch t.module {
	case "block":
		c.tasks(member(t.node, "block").Content, depth+1)
		if rescue := member(t.node, "rescue"); rescue != nil {
			c.comment(fmt.Sprintf("Not converted (%s:%d): the tasks under rescue\nthey run only after a failure.", c.file, rescue.Line))
		}
		if always := member(t.node, "always"); always != nil {
			c.tasks(always.Content, depth+1)
		}
		return nil
	case "include_role", "import_role":
		return c.includeRole(t, depth)
	case "include_tasks", "import_tasks", "include":
		name := t.args["file"]
		if name == nil {
			name = t.args["_raw"]
		}
		file, err := c.text(name)
		if err == nil {
			c.include(file, depth)
		}
		return err
	case "include_vars":
		return c.includeVars(t)
	case "set_fact":
		return c.setFact(t)
	}
	convert := modules[t.module]
	if convert == nil {
		if hint := instead[t.module]; hint != "" {
			return fmt.Errorf("gyrum does not convert the module %s; %s", t.module, hint)
		}
		return fmt.Errorf("gyrum does not convert the module %s", t.module)
	}
	resolved, err := c.vars.resolve(t.args, 0)
	if err != nil {
		return err
	}
	args := &arguments{converter: c, all: resolved.(map[string]any), used: map[string]bool{}}
	found, err := convert(args)
	if err := cmp.Or(args.err, err); err != nil { // an argument that is not known explains the rest
		return err
	}
	if err := args.rest(); err != nil {
		return err
	}
	for _, x := range found {
		c.declare(t, x)
	}
	return nil
}

// includeRole converts a role that a task uses.
func (c *converter) includeRole(t task, depth int) error {
	name, err := c.text(t.args["name"])
	if err != nil {
		return err
	}
	for field := range t.args {
		if field != "name" && field != "public" {
			return fmt.Errorf("gyrum does not convert its option %s", field)
		}
	}
	entry := &yaml.Node{Kind: yaml.ScalarNode, Value: name}
	_, err = c.useRole(entry, depth)
	return err
}

// text returns a value as a text, with its variables filled in.
func (c *converter) text(value any) (string, error) {
	value, err := c.vars.resolve(value, 0)
	if err != nil {
		return "", err
	}
	if u, missing := value.(undefined); missing {
		return "", fmt.Errorf("the variable %s is not known", u.name)
	}
	return textOf(value)
}

func (c *converter) includeVars(t task) error {
	file, err := c.includedFile(t)
	if err != nil {
		return err
	}
	n, err := read(file)
	if err != nil {
		return fmt.Errorf("its variables cannot be read: %w", err)
	}
	vars := variables{}
	vars.add(n)
	c.set(vars)
	return nil
}

// includedFile returns the path of the file whose variables a task reads.
func (c *converter) includedFile(t task) (string, error) {
	name := t.args["file"]
	if name == nil {
		name = t.args["_raw"]
	}
	file, err := c.text(name)
	if err != nil || filepath.IsAbs(file) {
		return file, err
	}
	return filepath.Join(c.dir, "vars", file), nil
}

func (c *converter) setFact(t task) error {
	for name, value := range t.args {
		if name == "cacheable" {
			continue
		}
		resolved, err := c.vars.resolve(value, 0)
		if err != nil {
			return err // then the task is forgotten
		}
		c.set(variables{name: resolved})
	}
	return nil
}
