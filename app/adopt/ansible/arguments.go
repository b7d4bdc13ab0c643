package ansible

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/app/discover"
)

// arguments are those of one task. Each that nobody asks for is an error, because it may matter.
type arguments struct {
	converter *converter
	all       variables
	// user runs the task.
	user string
	// omitted describes effects of the task that its resources lack.
	omitted []string
	used    map[string]bool
	err     error
}

func newArguments(c *converter, all variables) *arguments {
	return &arguments{converter: c, all: all, used: map[string]bool{}}
}

// arguments evaluates the arguments of a task.
func (c *converter) arguments(t task) (a *arguments, err error) {
	a, vars := newArguments(c, variables{}), c.vars()
	if modules[t.module] != nil {
		if a.user, err = c.runsAs(); err != nil {
			return nil, err
		}
		if a.user != "root" && !oneOf(t.module, "command shell") {
			return nil, errors.New("it uses become_user")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(t.args)) {
		value, err := vars.resolve(t.args[name], 0)
		if err != nil {
			return nil, err
		}
		if value != omit {
			a.all[name] = value
		}
	}
	return a, nil
}

// fail records the first problem with an argument.
func (a *arguments) fail(name string, err error) {
	if err != nil && a.err == nil {
		a.err = fmt.Errorf("%s: %w", name, err)
	}
}

// partly records an effect of the task that is not converted, although the rest is.
func (a *arguments) partly(what string) { a.omitted = append(a.omitted, what) }

// flag returns a boolean argument.
func (a *arguments) flag(otherwise bool, names ...string) bool {
	value := a.get(names...)
	if value == nil {
		return otherwise
	}
	on, err := boolean(value)
	a.fail(names[0], err)
	return on
}

// only accepts boolean arguments if they have the given value. rest reports the others.
func (a *arguments) only(value bool, names ...string) {
	for _, name := range names {
		a.used[name] = a.flag(value, name) == value
	}
}

// absent reports whether the state is absent. The only other valid state is present.
func (a *arguments) absent() bool {
	state := cmp.Or(a.text("state"), "present")
	if !oneOf(state, "present absent") {
		a.fail("state", fmt.Errorf("%s is not supported", state))
	}
	return state == "absent"
}

// path returns an argument that is an absolute path. Ansible expands ~ and environment variables in paths.
func (a *arguments) path(names ...string) string {
	name := a.text(names...)
	if !path.IsAbs(name) || strings.Contains(name, "$") || strings.Contains(name+"/", "/../") {
		a.fail(names[0], fmt.Errorf("%q is not a literal absolute path", name))
	}
	return path.Clean(name)
}

// setNumber copies an integer argument, which may be written as a string, to the field of the same name.
func (a *arguments) setNumber(r *discover.Resource, name string) {
	if a.get(name) == nil {
		return
	}
	n, err := strconv.Atoi(a.text(name))
	if err != nil {
		a.fail(name, errors.New("it is not an integer"))
	}
	r.Set(name, n)
}

// get returns the first argument with one of the names, or nil.
func (a *arguments) get(names ...string) any {
	var found any
	for _, name := range names {
		a.used[name] = true
		value, ok := a.all[name]
		if u, missing := value.(undefined); missing {
			if a.err == nil {
				a.err = fmt.Errorf("the variable %s is not known", u.name)
			}
			continue
		}
		if ok && found == nil {
			found = value
		}
	}
	return found
}

// text returns an argument as a text, or "".
func (a *arguments) text(names ...string) string {
	value := a.get(names...)
	if value == nil {
		return ""
	}
	text, err := textOf(value)
	if err != nil && a.err == nil {
		a.err = fmt.Errorf("%s: %w", names[0], err)
	}
	return text
}

// list returns an argument that is a list, or a text with commas.
func (a *arguments) list(names ...string) []string {
	value := a.get(names...)
	if text, ok := value.(string); ok {
		return strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' })
	}
	if value == nil {
		return nil
	}
	var all []string
	for _, item := range flatten([]any{value}) {
		text, err := textOf(item)
		if err != nil && a.err == nil {
			a.err = err
		}
		all = append(all, text)
	}
	return all
}

// ignore names arguments that do not change what the host becomes.
func (a *arguments) ignore(names ...string) {
	for _, name := range names {
		a.used[name] = true
	}
}

// rest returns an error if an argument was not understood.
func (a *arguments) rest() error {
	for _, name := range slices.Sorted(maps.Keys(a.all)) {
		if !a.used[name] && a.all[name] != nil {
			return fmt.Errorf("gyrum does not convert its option %s", name)
		}
	}
	return a.err
}

// mode returns permissions as a manifest has them, or "".
func (a *arguments) mode(name string) string {
	switch v := a.get(name).(type) {
	case nil:
		return ""
	case untyped:
		a.fail(name, errors.New("a templated number is octal in only some versions of Ansible; quote it"))
	case int64:
		return fmt.Sprintf("%04o", v)
	case string:
		if n, err := strconv.ParseUint(v, 8, 12); err == nil {
			return fmt.Sprintf("%04o", n)
		}
		if n, ok := lettered(v); ok {
			return fmt.Sprintf("%04o", n)
		}
	}
	if a.err == nil {
		a.err = errors.New("its mode is not written in digits")
	}
	return ""
}

// lettered returns the permissions of a text such as u=rw,g=r,o=, if they do not depend on those that the file has.
func lettered(text string) (mode uint64, ok bool) {
	whole := uint64(0)
	for part := range strings.SplitSeq(text, ",") {
		who, what, _ := strings.Cut(part, "=")
		if who == "" || !strings.Contains(part, "=") || strings.Trim(who, "ugoa") != "" || strings.Trim(what, "rwx") != "" {
			return 0, false
		}
		for class, shift := range map[string]int{"u": 6, "g": 3, "o": 0} {
			if !strings.ContainsAny(who, class+"a") {
				continue
			}
			whole |= 7 << shift
			mode &^= 7 << shift
			for letter, bit := range map[string]uint64{"r": 4, "w": 2, "x": 1} {
				if strings.Contains(what, letter) {
					mode |= bit << shift
				}
			}
		}
	}
	return mode, whole == 0o777
}

// access adds mode, owner and group to a resource, also if they are the usual ones: an earlier task could have set others.
func (a *arguments) access(r *discover.Resource) {
	setText(r, "mode", a.mode("mode"))
	setText(r, "owner", a.text("owner"))
	setText(r, "group", a.text("group"))
}

// setText adds a field unless it is empty.
func setText(r *discover.Resource, field, value string) {
	if value != "" {
		r.Set(field, value)
	}
}
