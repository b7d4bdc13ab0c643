package ansible

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/app/discover"
)

// handler is a handler with the scope in which it was defined.
type handler struct {
	task
	scope scope
}

// addHandlers adds handlers to the play. Every role of the play can notify them.
func (c *converter) addHandlers(list *yaml.Node) {
	c.walk(list, map[string]bool{}, c.forgetTask)
	for _, n := range entries(list) {
		c.play.handlers = append(c.play.handlers, handler{c.parse(n), c.scope})
	}
}

// notifications returns the handler names and topics that a change of the current task notifies.
func (c *converter) notifications(t task) ([]string, error) {
	if when := member(t.node, "changed_when"); when != nil && c.notify != nil {
		if on, err := c.allHold(entries(when)); !on && err == nil {
			return nil, nil
		}
		return nil, errors.New("it uses changed_when")
	}
	return c.texts(c.notify)
}

// changed records that the handlers of a task wait for changes of resources.
func (c *converter) changed(t task, ids ...string) {
	names, err := c.notifications(t)
	if err != nil {
		c.skip(t, "converted except for notify: "+err.Error())
	}
	for _, name := range names {
		c.play.pending = true
		for _, id := range ids {
			if !slices.Contains(c.notified[name], id) {
				c.notified[name] = append(c.notified[name], id)
			}
		}
	}
}

func (c *converter) renameNotifier(from, to string) {
	for _, ids := range c.notified {
		if at := slices.Index(ids, from); at >= 0 {
			ids[at] = to
		}
	}
}

// flush records the facts at a point where handlers run. A fact that differs between such points is unknown to them.
func (p *play) flush() {
	if !p.pending {
		return
	}
	now := p.included.with(p.set)
	for name, value := range now.uncertain("changes between runs of the handlers") {
		if p.flushed != nil && !reflect.DeepEqual(p.flushed[name], now[name]) {
			now[name] = value
		}
	}
	p.pending, p.flushed = false, now
}

// convertHandlers converts the notified handlers of a play, in the order of their definitions.
func (p *play) convertHandlers() {
	p.included, p.set = nil, p.flushed
	for _, c := range p.converters {
		if c.play != p {
			continue
		}
		// A handler can notify others, even earlier ones.
		for before := ""; before != fmt.Sprint(c.notified); {
			before = fmt.Sprint(c.notified)
			c.eachNotified(func(h handler, name string) {
				c.notify = member(h.node, "notify")
				c.changed(h.task, c.notified[name]...)
			})
		}
		found := c.eachNotified(func(h handler, name string) {
			if err := c.handle(h, name); err != nil {
				c.unhandled(name, err)
			}
		})
		for _, name := range slices.Sorted(maps.Keys(c.notified)) {
			if !found[name] {
				c.unhandled(name, errors.New("it was not found; blocks and imports of handlers are not read"))
			}
		}
	}
}

// eachNotified calls do in the scope of each handler that this role may trigger. It returns all names and topics of handlers.
func (c *converter) eachNotified(do func(h handler, name string)) map[string]bool {
	defer c.restore(c.scope)
	found := map[string]bool{}
	for _, h := range c.play.handlers {
		c.scope = h.scope
		c.taskVars, c.items, c.conditions = c.taskVars.with(variablesOf(member(h.node, "vars"))), loopVariables(h.task), nil
		names, _ := c.texts(member(h.node, "listen")) // notifying an unknown name makes a comment
		if name, err := c.text(h.name); err == nil {
			names = append(names, name, filepath.Base(c.dir)+" : "+name)
		}
		for _, name := range names {
			found[name] = true
			if on, err := c.due(h.node); (on || err != nil) && len(c.notified[name]) > 0 {
				do(h, name)
			}
		}
	}
	return found
}

func (c *converter) unhandled(name string, err error) {
	c.comment(fmt.Sprintf("the handler %q, which runs after changes of %s", name, strings.Join(c.notified[name], ", ")), err)
}

// handle converts a handler into restart_on, reload_on or run_on.
func (c *converter) handle(h handler, name string) error {
	if oneOf(h.module, readOnly) {
		return nil
	}
	if !oneOf(h.module, "service systemd systemd_service command shell") {
		return fmt.Errorf("it uses the module %s", h.module)
	}
	if h.name != "" && slices.ContainsFunc(c.play.handlers, func(other handler) bool {
		return other.name == h.name && (!reflect.DeepEqual(other.args, h.args) || isTemplate(fmt.Sprint(h.args)) && other.node != h.node)
	}) {
		return errors.New("several handlers have its name, and Ansible runs only one")
	}
	_, err := c.due(h.node)
	if err := cmp.Or(c.play.ended, c.supported(h.task), h.err, c.enter(h.node, h.key, handlerKeywords), err); err != nil {
		return err
	}
	a, err := c.arguments(h.task)
	if err != nil {
		return err
	}
	r, field, err := reaction(h.module, a)
	if err := cmp.Or(err, a.rest()); err != nil || field == "" {
		return err
	}
	var inputs []string
	declared := c.declared()
	for _, id := range c.notified[name] {
		r.Set(field, []string{id})
		switch {
		case id == r.ID(): // a unit that starts need not restart
		case !slices.Contains(declared, id) || r.Invalid() != "":
			err = fmt.Errorf("%s cannot name %s", field, id)
		default:
			inputs = append(inputs, id)
		}
	}

	switch {
	case len(inputs) > 0:
		r.Set(field, inputs)
	case r.Value("enabled") == true: // nothing restarts the unit, but the handler still enables it
		r = r.Without(func(name string, _ any) bool { return name == field })
	default:
		return err
	}
	return cmp.Or(c.attach(r), err)
}

// reaction returns the resource for a handler and its field for the inputs. The field is empty for a daemon-reload, which is automatic.
func reaction(module string, a *arguments) (r discover.Resource, field string, err error) {
	if convert := map[string]func(*arguments) (discover.Resource, error){"command": program, "shell": shell}[module]; convert != nil {
		if r, err = convert(a); err != nil || a.text("cmd", freeForm) == "systemctl daemon-reload" {
			return r, "", err
		}
		if guardOf(r) != "" {
			return r, "", errors.New("it has creates or removes")
		}
		r.Set("id", fmt.Sprintf("%s-%.3x", r.ID(), sha256.Sum256(fmt.Append(nil, r))))
		r.Comment = "This handler also runs at the first apply, even if its inputs are in sync."
		return r, "run_on", nil
	}
	units, err := service(a)
	if len(units) == 0 {
		return r, "", err
	}
	field = map[string]string{"restarted": "restart_on", "reloaded": "reload_on"}[a.text("state")]
	turnsOff := units[0].Value("enabled") == false || units[0].Value("masked") == true
	if field == "" || turnsOff {
		return r, "", errors.New("it does something other than restart or reload a unit")
	}
	return units[0], field, nil
}

// attach merges the resource of a handler into the role of the play that declares it, or else adds it to this role.
func (c *converter) attach(r discover.Resource) error {
	for _, owner := range append([]*converter{c}, c.play.converters...) {
		list := owner.role.Resources
		at := slices.IndexFunc(list, func(known discover.Resource) bool { return known.Type != "" && known.ID() == r.ID() })
		if at < 0 || owner.play != c.play {
			continue
		}
		if list[at].Text("state") == "stopped" || list[at].Value("masked") == true {
			return errors.New("a task stops or masks its unit")
		}
		if list[at].Value("enabled") == false && r.Value("enabled") == true {
			return errors.New("it enables a unit that a task disables")
		}
		list[at] = list[at].With(r)
		if r.Type != "command" && slices.ContainsFunc(list[at:], func(later discover.Resource) bool { return later.Value("run_on") != nil }) {
			return fmt.Errorf("converted except for the order: move %s below the commands with run_on", r.ID())
		}
		return nil
	}
	c.role.Resources = append(c.role.Resources, r)
	return nil
}
