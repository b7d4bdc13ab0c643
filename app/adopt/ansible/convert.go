// Package ansible converts playbooks and roles of Ansible to manifests. It runs nothing. What it cannot compute or translate for
// certain becomes a comment in the manifest, at the place of the task:
//
//	roles, err := ansible.Convert("site.yml")
//
// Nothing verifies the result, which rests on these assumptions:
//
//   - The playbook runs as root with umask 022, without extra variables or a selection of tags.
//   - The hosts have this machine's release, architecture, service accounts and setgid directories.
//   - ansible_distribution_version has no point release, as with ansible-core 2.14 on Debian 12.
//   - A command creates the path in creates, and needs neither the login directory nor its
//     environment.
//   - The path of a lineinfile or of a directory is not a symlink. Ansible follows one, whereas
//     gyrum refuses to change the resource.
//   - A file that lineinfile edits has no CRLF line ends, which gyrum would keep.
//   - A new user without a password may have * in /etc/shadow, where Ansible leaves !.
//   - A dest without a trailing slash is a file, unless it ends in .d, or this machine or an
//     earlier task has a directory there.
package ansible

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"gopkg.in/yaml.v3"

	"gyrum.ai/app/discover"
	"gyrum.ai/internal/system/machine"
)

// maxResources limits a role.
const maxResources = 5000

// conversion is the state that outlives a play.
type conversion struct {
	config config
	// builtin are the variables that Ansible defines; included come from include_vars, and set from set_fact and register.
	builtin, included, set variables
	// hosts is the host pattern of the latest play.
	hosts string
	// converters has one entry for each use of a role, in the order in which they finished.
	converters []*converter
	// written are the paths that tasks create or remove, whether or not the tasks were converted.
	written []write
	// users are the accounts whose creation an earlier task covers.
	users map[string]bool
	// packages are the names of the packages that earlier tasks install.
	packages []string
	// steps counts tasks, to end recursive includes.
	steps int
}

// converter turns the tasks of one role or play into a role.
type converter struct {
	scope
	play     *play
	role     *discover.Role
	requires []*converter
	// notified maps a handler name or topic to the ids of the resources that notify it.
	notified map[string][]string
	// commands maps the ids of the playbook's own commands to their tasks.
	commands map[string]task
	// parents maps a file whose missing parents Ansible creates to the attributes of those.
	parents map[string]discover.Resource
}

// scope is what a task inherits from the play, roles, includes and blocks around it. Its maps and slices are never changed in place.
type scope struct {
	// dir is the directory of the role or playbook, and file the current file, relative to it.
	dir, file string
	// roleDirs are the directories of the role and of the roles that use it, innermost first.
	roleDirs                                    []string
	defaults, roleVars, taskVars, params, items variables
	conditions                                  []*yaml.Node
	notify, becomeUser                          *yaml.Node
	become, unprivileged                        bool
	depth                                       int
}

// Convert converts a playbook or the directory of a role. A playbook gives a role for its own tasks and one for each role that it uses.
func Convert(path string) ([]*discover.Role, error) {
	return convert(path, machine.Read(os.DirFS("/")).OS)
}

func convert(path string, release machine.Release) ([]*discover.Role, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if path, err = filepath.Abs(path); err != nil {
		return nil, err
	}
	v := &conversion{builtin: facts(release), included: variables{}, set: variables{}, users: map[string]bool{}}
	if info.IsDir() {
		err = v.loneRole(path)
	} else {
		v.config = readConfig(filepath.Dir(path))
		err = v.playbook(path, nil, scope{})
	}
	if err != nil {
		return nil, err
	}
	return v.finish(), nil
}

func (p *play) newConverter(name string, s scope) *converter {
	return &converter{scope: s, play: p, role: &discover.Role{Name: discover.RoleName(name)},
		notified: map[string][]string{}, commands: map[string]task{}, parents: map[string]discover.Resource{}}
}

// finish runs the passes that need all tasks, and returns the roles. Different roles with one name get numbers.
func (v *conversion) finish() (roles []*discover.Role) {
	var plays []*play
	for _, c := range v.converters {
		c.checkGuards()
		c.convertRemovals()
		c.addParents()
		c.tidy()
		if !slices.Contains(plays, c.play) {
			plays = append(plays, c.play)
		}
	}
	for _, p := range plays {
		p.convertHandlers()
	}
	for _, c := range v.converters {
		if c.play.local && slices.ContainsFunc(plays, func(p *play) bool { return !p.local && p.inventory != nil }) {
			c.comment("hosts: localhost", "this role is for the control node, unlike others of the playbook")
		}
		r, name := c.role, c.role.Name
		for _, required := range c.requires {
			if !slices.Contains(r.Requires, required.role.Name) {
				r.Requires = append(r.Requires, required.role.Name)
			}
		}
		for n := 2; ; n++ {
			at := slices.IndexFunc(roles, func(other *discover.Role) bool { return other.Name == r.Name })
			if at < 0 {
				roles = append(roles, r)
			}
			if at < 0 || bytes.Equal(roles[at].YAML(), r.YAML()) && reflect.DeepEqual(roles[at].Files, r.Files) {
				break
			}
			r.Name = fmt.Sprintf("%s-%d", name, n)
		}
	}
	return roles
}

// advice ends every comment about something that was not converted.
const advice = " Try adopt --run."

// notConverted returns a comment that gyrum lint reports. where is empty, or a position in parentheses after a space.
func notConverted(where, what string, why any) discover.Resource {
	printable := func(text string) string { // other characters could end the comment or make the YAML invalid
		return strings.Join(strings.FieldsFunc(strings.ToValidUTF8(text, "?"), func(r rune) bool { return !unicode.IsPrint(r) }), " ")
	}
	return discover.Resource{Comment: printable("Not converted"+where+": "+what) + "\n" + printable(fmt.Sprint(why)) + "." + advice}
}

// comment adds a comment in place of the next resource.
func (c *converter) comment(what string, why any) {
	c.role.Resources = append(c.role.Resources, notConverted("", what, why))
}

// skip adds a comment about a task, once.
func (c *converter) skip(t task, why any) {
	note := t.notConverted(why)
	if !slices.ContainsFunc(c.role.Resources, func(r discover.Resource) bool { return r.Comment == note.Comment }) {
		c.role.Resources = append(c.role.Resources, note)
	}
}
