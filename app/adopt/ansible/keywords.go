package ansible

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"
)

// The keywords that are converted, or that cannot change the resulting host. Any other keyword makes a comment.
const (
	commonKeywords = "name vars tags become become_user become_method check_mode ignore_errors diff no_log any_errors_fatal throttle"
	playKeywords   = "hosts connection remote_user gather_facts gather_subset gather_timeout serial strategy order max_fail_percentage force_handlers " +
		"vars_files vars_prompt roles pre_tasks tasks post_tasks handlers"
	taskKeywords    = "when args notify register changed_when until retries delay loop_control " + loopKeywords
	loopKeywords    = "loop with_items with_list with_dict with_first_found"
	blockKeywords   = "when notify rescue always"
	handlerKeywords = "when args notify listen register changed_when"
	roleKeywords    = "role when"
	// otherKeywords only tells unsupported keywords from module names and role parameters.
	otherKeywords = "async poll collections connection debugger delegate_to delegate_facts environment failed_when ignore_unreachable " +
		"module_defaults port remote_user run_once timeout become_flags become_exe"
)

// oneOf reports whether a word occurs in one of the space-separated lists.
func oneOf(word string, lists ...string) bool {
	return slices.ContainsFunc(lists, func(list string) bool { return slices.Contains(strings.Fields(list), word) })
}

// enter applies the keywords of a play, role, block or task to the scope. It refuses keys that are neither common nor allowed.
func (c *converter) enter(n *yaml.Node, allowed ...string) error {
	for _, key := range keys(n) {
		if !oneOf(key, commonKeywords) && !oneOf(key, allowed...) {
			return fmt.Errorf("it uses %s", key)
		}
		if !oneOf(key, "become check_mode ignore_errors") {
			continue
		}
		text, err := c.text(valueOf(member(n, key)))
		on, invalid := boolean(text)
		switch err = cmp.Or(err, invalid); {
		case err != nil:
			return fmt.Errorf("%s: %w", key, err)
		case key == "become":
			c.become, c.unprivileged = on, !on && member(n, "hosts") == nil
		case on:
			return fmt.Errorf("it uses %s", key)
		}
	}
	if login := member(n, "remote_user"); login != nil && login.Value != "root" && !c.become {
		c.unprivileged = true
	}
	c.becomeUser, c.notify = cmp.Or(member(n, "become_user"), c.becomeUser), cmp.Or(member(n, "notify"), c.notify)
	tags, err := c.texts(member(n, "tags"))
	if oneOf("never", strings.ReplaceAll(strings.Join(tags, " "), ",", " ")) {
		return errors.New("it runs only if somebody asks for one of its tags")
	}
	return err
}

// runsAs returns the user who runs the current task. Without keywords that say otherwise, that is root.
func (c *converter) runsAs() (string, error) {
	vars := c.vars()
	become := c.become
	if value, set := vars["ansible_become"]; set {
		become = truth(value)
	}
	if c.unprivileged && !become {
		return "", errors.New("it runs as the login user, without become")
	}
	value, set := vars["ansible_become_user"]
	if !set {
		value = valueOf(c.becomeUser)
	}
	if value == nil {
		return "root", nil
	}
	who, err := c.text(value)
	if err == nil && who != "root" && !become {
		err = errors.New("it has become_user without become, so its user depends on the command line")
	}
	return who, err
}

// inheritConditions passes the conditions of a block, role or import on to its tasks. Ansible evaluates them again for each task.
func (c *converter) inheritConditions(n *yaml.Node) {
	c.conditions = slices.Concat(c.conditions, entries(member(n, "when")))
}

// due reports whether the own and inherited conditions of a task or role hold.
func (c *converter) due(n *yaml.Node) (bool, error) {
	return c.allHold(slices.Concat(c.conditions, entries(member(n, "when"))))
}

// allHold reports whether all conditions hold. One that is false decides, even if others are unknown.
func (c *converter) allHold(conditions []*yaml.Node) (bool, error) {
	var failed error
	for _, n := range conditions {
		text, err := textOf(valueOf(n))
		on := false
		if err == nil && isTemplate(text) {
			err = errors.New("it contains a template")
		}
		if err == nil {
			on, err = c.vars().condition(text, 0)
		}
		if err != nil {
			failed = cmp.Or(failed, fmt.Errorf("its condition cannot be evaluated: %w", err))
		} else if !on {
			return false, nil
		}
	}
	return failed == nil, failed
}
