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

	"gyrum.ai/app/discover"
	"gyrum.ai/internal/util/lazy"
)

// readOnly are the modules that change nothing on the host.
const readOnly = "debug setup service_facts package_facts gather_facts pause ping wait_for stat getent"

// maxSteps limits the tasks of a conversion.
const maxSteps = 100_000

// task is one task with its module.
type task struct {
	// key is the module's name as written.
	name, module, key, file string
	args                    variables
	node                    *yaml.Node
	// err is the reason why the module or the arguments cannot be read.
	err error
}

func (t task) notConverted(why any) discover.Resource {
	return notConverted(fmt.Sprintf(" (%s:%d)", t.file, t.node.Line), cmp.Or(t.name, t.module), why)
}

// collection matches the collections whose modules are known. A module of the same name elsewhere may do anything.
var collection = lazy.Regexp(`^(ansible\.(builtin|legacy|posix)|community\.(general|mysql|postgresql))\.`)

// parse finds the module of a task and its arguments.
func (c *converter) parse(n *yaml.Node) task {
	t := task{node: n, file: c.file}
	if name := member(n, "name"); name != nil {
		t.name = strings.TrimSpace(name.Value)
	}
	for _, key := range keys(n) {
		if !oneOf(key, commonKeywords, taskKeywords, blockKeywords, handlerKeywords, otherKeywords) && !strings.HasPrefix(key, "with_") {
			t.key = cmp.Or(t.key, key)
		}
	}
	switch t.module = collection().ReplaceAllString(t.key, ""); t.module {
	case "":
		t.err = errors.New("it has no module")
		return t
	case "block":
		return t
	}
	for _, key := range []string{"args", t.key} {
		value := valueOf(member(n, key))
		if m, ok := value.(mapping); ok {
			t.args = t.args.with(named(m))
		} else if text, ok := value.(string); ok && key != "args" {
			args, err := shortArgs(t.module, text)
			t.args, t.err = t.args.with(args), cmp.Or(t.err, err)
		} else if value != nil {
			t.err = errors.New("its arguments are not a mapping")
		}
	}
	return t
}

func (c *converter) restore(s scope) { c.scope = s }

// tasks converts a list of tasks in order.
func (c *converter) tasks(list *yaml.Node) {
	for _, n := range entries(list) {
		t := c.parse(n)
		if c.play.steps++; len(c.role.Resources) > maxResources || c.play.steps > maxSteps || c.depth > maxDepth {
			c.skip(t, "this task and the following ones exceed the limit on resources, tasks or nested includes")
			return
		}
		c.perform(t)
		c.register(t)
	}
}

// perform converts a task, once for each item of its loop.
func (c *converter) perform(t task) {
	if oneOf(t.module, readOnly) {
		return
	}
	defer c.restore(c.scope)
	c.depth++
	if vars := variablesOf(member(t.node, "vars")); oneOf(t.module, "include_tasks include_role") {
		c.params = c.params.with(vars)
	} else {
		c.taskVars = c.taskVars.with(vars)
	}
	turns, err := c.loop(t)
	if err != nil {
		turns = []variables{loopVariables(t)}
	}
	outer := c.scope
	for _, turn := range turns {
		c.scope = outer
		c.items = c.items.with(turn)
		inner := c.scope
		on, failed := c.due(t.node)
		if !on && failed == nil {
			continue
		}
		c.noteWrite(t)
		if failed = cmp.Or(c.play.ended, c.supported(t), t.err, err, failed); failed == nil {
			failed = c.once(t)
		}
		if failed != nil {
			c.scope = inner
			c.walk(t.node, map[string]bool{}, c.forgetTask)
			c.skip(t, failed)
		}
	}
}

// supported returns an error unless the module of a task can be converted.
func (c *converter) supported(t task) error {
	for _, dir := range []string{c.dir, c.play.dir} {
		if isFile(filepath.Join(dir, "library", t.key+".py")) || isFile(filepath.Join(dir, "action_plugins", t.key+".py")) {
			return fmt.Errorf("%s is a custom module", t.key)
		}
	}
	switch {
	case t.module == "" || modules[t.module] != nil ||
		oneOf(t.module, "block include include_tasks import_tasks include_role import_role include_vars set_fact meta fail assert"):
		return nil
	case instead[t.module] != "":
		return fmt.Errorf("gyrum does not convert the module %s; %s", t.module, instead[t.module])
	}
	return fmt.Errorf("gyrum does not convert the module %s", t.module)
}

// loopKeyword returns the keyword of a task's loop, or "".
func loopKeyword(t task) string {
	for _, key := range keys(t.node) {
		if key == "loop" || strings.HasPrefix(key, "with_") {
			return key
		}
	}
	return ""
}

// loopVariables returns the variables of a task's loop, with unknown values.
func loopVariables(t task) variables {
	v := variables{}
	if loopKeyword(t) != "" {
		v[itemName(t)] = nil
	}
	if index := member(member(t.node, "loop_control"), "index_var"); index != nil {
		v[index.Value] = nil
	}
	return v.uncertain("comes from a loop that was not converted")
}

func itemName(t task) string {
	if name := member(member(t.node, "loop_control"), "loop_var"); name != nil {
		return name.Value
	}
	return "item"
}

// loop returns the loop variable for each turn of a task. A task without a loop has one turn.
func (c *converter) loop(t task) (turns []variables, err error) {
	keyword := loopKeyword(t)
	if keyword == "" {
		return []variables{nil}, nil
	}
	if !oneOf(keyword, loopKeywords) {
		return nil, fmt.Errorf("it uses %s", keyword)
	}
	for _, key := range keys(member(t.node, "loop_control")) {
		if !oneOf(key, "label pause loop_var") {
			return nil, fmt.Errorf("it uses %s in loop_control", key)
		}
	}
	value, err := c.vars().resolve(valueOf(member(t.node, keyword)), 0)
	if err := cmp.Or(err, complete(value)); err != nil {
		return nil, fmt.Errorf("%s: %w", keyword, err)
	}
	items, ok := value.([]any)
	switch keyword {
	case "with_items":
		items = flatten(items)
	case "with_dict":
		m, is := value.(mapping)
		items, ok = itemsOf(m), is
	case "with_first_found":
		ok = true
		items, err = c.vars().firstFound(cmp.Or(map[string]string{"template": "templates", "include_vars": "vars"}[t.module], "files"), value)
	}
	if !ok {
		return nil, fmt.Errorf("the value of %s has an unsupported type", keyword)
	}
	for _, item := range items {
		turns = append(turns, variables{itemName(t): final{item}})
	}
	return turns, err
}

// once converts one turn of a task whose conditions hold.
func (c *converter) once(t task) error {
	allowed := taskKeywords
	if t.module == "block" {
		allowed = blockKeywords
	}
	if err := c.enter(t.node, t.key, allowed); err != nil {
		return err
	}
	if oneOf(t.module, "block include import_tasks import_role") {
		c.inheritConditions(t.node)
	}
	switch t.module {
	case "block":
		c.block(t)
		return nil
	case "fail", "assert":
		return c.assertion(t)
	case "meta":
		if endsPlay(t) {
			return fmt.Errorf("it uses meta: %v", t.args[freeForm])
		}
		pending := c.play.pending
		if c.play.flush(); pending && fmt.Sprint(t.args[freeForm]) == "flush_handlers" {
			c.skip(t, "converted except for the order: Ansible runs the notified handlers here; move their resources here if later tasks need them")
		}
		return nil
	}
	a, err := c.arguments(t)
	if err != nil {
		return err
	}
	if apply, _ := a.all["apply"].(mapping); len(apply) == 1 && apply[0].key == "tags" && !strings.Contains(fmt.Sprint(apply), "never") {
		a.ignore("apply")
	}
	switch t.module {
	case "include_role", "import_role":
		return c.includeRole(t, a)
	case "include_tasks", "import_tasks", "include":
		list, err := c.enterFile(a)
		if err := cmp.Or(a.rest(), err); err != nil {
			return err
		}
		c.tasks(list)
		return nil
	case "include_vars":
		file, err := c.vars().find("vars", a.text("file", freeForm))
		if err := cmp.Or(a.rest(), err); err != nil {
			return err
		}
		n, err := read(file)
		c.play.included = c.play.included.with(variablesOf(n))
		return err
	case "set_fact":
		return c.setFact(a)
	}
	if oneOf(t.module, "command shell") && cmp.Or(member(t.node, "until"), member(t.node, "retries")) != nil {
		return errors.New("it repeats a command with until or retries")
	}
	found, err := modules[t.module](a)
	if err := cmp.Or(a.err, err, a.rest()); err != nil { // an unknown argument explains the rest
		return err
	}
	return c.declareAll(t, found, a.omitted)
}

func (c *converter) block(t task) {
	c.tasks(member(t.node, "block"))
	if rescue := member(t.node, "rescue"); rescue != nil {
		c.walk(rescue, map[string]bool{}, c.forgetTask)
		c.skip(task{name: "the tasks under rescue", file: c.file, node: rescue}, "they run only after a failure")
	}
	c.tasks(member(t.node, "always"))
}

// assertion returns an error unless an assert is known to pass.
func (c *converter) assertion(t task) error {
	if t.module == "assert" {
		that := member(member(t.node, t.key), "that")
		if that == nil {
			return errors.New("its arguments are not a mapping")
		}
		if on, err := c.allHold(entries(that)); on || err != nil {
			return err
		}
	}
	c.play.ended = fmt.Errorf("the play fails at %s:%d", t.file, t.node.Line)
	return c.play.ended
}

// endsPlay reports whether a meta task may end the play or invalidate its variables.
func endsPlay(t task) bool {
	return !oneOf(fmt.Sprint(t.args[freeForm]), "flush_handlers noop reset_connection clear_host_errors")
}

// enterFile reads the tasks that an include names, and makes their file the current one.
func (c *converter) enterFile(a *arguments) (*yaml.Node, error) {
	name := a.text("file", freeForm)
	for _, dir := range []string{filepath.Dir(under(c.dir, c.file)), filepath.Join(c.dir, "tasks"), c.dir, c.play.dir} {
		if file := under(dir, name); isFile(file) {
			c.file, _ = filepath.Rel(c.dir, file) // both are absolute
			return read(file)
		}
	}
	return nil, fmt.Errorf("the file %s was not found", name)
}

func (c *converter) setFact(a *arguments) error {
	for _, name := range slices.Sorted(maps.Keys(a.all)) {
		value := a.get(name)
		if isTemplate(name) || name == freeForm {
			return errors.New("the name of its variable is a template")
		}
		if err := complete(value); err != nil {
			return err
		}
		c.play.set[name] = final{value}
		if text, _ := value.(string); oneOf(strings.ToLower(text), "yes no true false") {
			c.play.set[name] = unknown("set_fact makes the variable " + name + " a boolean in only some versions of Ansible")
		}
	}
	return a.err
}
