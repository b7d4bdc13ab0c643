package plan

import (
	"cmp"
	"encoding/json"
	"path"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/backend/mount"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/subpath"
)

// Changes is an index of steps whose actions change the host. It answers what those changes mean for another resource without
// going through all of them. The zero value is empty.
type Changes struct {
	byID   map[string]*Step
	byPath map[string][]*Step
	// byDefinition has the steps that write a part of a unit's definition, by the name that the part is for.
	byDefinition map[unitfile.Definition][]*Step
	// emptied has the steps that remove what is in a directory, by its path.
	emptied map[string][]*Step
	// trees has the directories whose contents may get another owner.
	trees []string
	// mounts has the paths at which a file system comes or goes.
	mounts []string
	// links has the paths of the symlinks that change.
	links []string
	// touched has the path of every step.
	touched map[string]bool
	// accounts has the users and groups that the steps change, in the form of a footprint.
	accounts    map[string]bool
	wide, units bool
	// kernel is set if a step changes a kernel setting, which can reset others, and tables if one may write a drop-in of nftables.service.
	kernel, tables bool
}

// ChangesOf indexes those of the steps that act.
func ChangesOf(steps []*Step) *Changes {
	c := &Changes{}
	for _, s := range steps {
		if s.Acts() {
			c.Add(s)
		}
	}
	return c
}

// Add enters a step, which must have a decision.
func (c *Changes) Add(s *Step) {
	if c.byID == nil {
		c.byID, c.byPath, c.byDefinition, c.touched = map[string]*Step{}, map[string][]*Step{}, map[unitfile.Definition][]*Step{}, map[string]bool{}
		c.accounts, c.emptied = map[string]bool{}, map[string][]*Step{}
	}
	f := s.footprint
	c.wide = c.wide || f.wide
	c.kernel = c.kernel || f.kernel
	c.tables = c.tables || f.ruleset
	c.units = c.units || f.unit != ""
	for _, account := range f.accounts {
		c.accounts[account] = true
	}
	if f.kind == "" { // what owns nothing, such as a membership, is a part of the accounts that it names
		for _, account := range f.belongsTo {
			c.accounts[account] = true
		}
	}
	if f.mount != "" {
		c.mounts, c.byPath[f.mount] = append(c.mounts, f.mount), append(c.byPath[f.mount], s)
		if s.mountState().BringsFileSystem() {
			c.byID[mount.Contents(&s.Resource)] = s
		}
	}
	if f.path != "" {
		c.touched[f.path] = true
		if f.kind == drift.Directory && s.Resource.Enables("recursive") {
			c.trees = append(c.trees, cmp.Or(s.realPath, f.path)+"/")
		}
	}
	if !s.changesInput() {
		return
	}
	c.byID[s.Resource.ID] = s
	if f.target != "" {
		c.links = append(c.links, f.path)
	}
	if f.kind == drift.Directory && s.Decision.Verb != drift.Chmod && s.Decision.Verb != drift.Chown {
		c.emptied[f.path] = append(c.emptied[f.path], s)
	}
	if f.path != "" {
		c.byPath[f.path] = append(c.byPath[f.path], s)
		if s.realPath != "" {
			c.byPath[s.realPath] = append(c.byPath[s.realPath], s)
		}
		if d, ok := unitfile.DefinitionAt(f.path); ok {
			c.byDefinition[d] = append(c.byDefinition[d], s)
		}
	}
}

// changesInput reports whether the step's action changes what a running unit works with. The mode and the owner of a file do not,
// since its content stays. Of a directory they are all that is declared.
func (s *Step) changesInput() bool {
	if s.footprint.mount != "" {
		return s.mountState().Action != "" // its entry in fstab is no input
	}
	if s.Decision.Reason.Code == "url-differs" {
		return false // the same file is only fetched again
	}
	switch s.Decision.Verb {
	case drift.Run:
		return s.footprint.kind == "" // a command is an input by its id
	case drift.Chmod, drift.Chown:
		return s.footprint.kind == drift.Directory
	case drift.Enable, drift.Disable:
		return false // the unit runs as before
	}
	return true
}

// input is an input of a resource that a step changes.
type input struct {
	name string
	by   *Step
}

// inputsOf lists the inputs of a resource that the steps change, each step once.
func (c *Changes) inputsOf(s *Step) []input {
	var found []input
	add := func(name string, by *Step) {
		if by == nil || by == s || by.Resource.ID == s.Resource.ID || s.comesTooLate(by) ||
			slices.ContainsFunc(found, func(in input) bool { return in.by == by }) {
			return
		}
		found = append(found, input{name, by})
	}
	for _, name := range s.Observation.Inputs {
		add(name, c.byID[name])
		if p := cleanPath(strings.TrimPrefix(name, string(drift.File)+":")); p != "" { // lines change the content of a file resource, too
			for _, by := range c.byPath[p] {
				add(name, by)
			}
			for dir := path.Dir(p); dir != path.Dir(dir); dir = path.Dir(dir) {
				for _, by := range c.emptied[dir] {
					if by.removes(p) {
						add(name, by)
					}
				}
			}
		}
	}
	// A unit file or a drop-in that does not exist yet is in no list of inputs.
	if s.footprint.unit != "" {
		for _, d := range unitfile.Definitions(s.footprint.unit) {
			for _, by := range c.byDefinition[d] {
				add(by.footprint.path, by)
			}
		}
	}
	return found
}

// removes reports whether the step removes a file together with others that are in its directory.
func (s *Step) removes(p string) bool {
	below, ok := strings.CutPrefix(p, s.footprint.path+"/")
	if !ok {
		return false
	}
	var params struct {
		Force  bool     `json:"force"`
		Remove []string `json:"remove"` // names, or a dot for each if they are private
	}
	_ = json.Unmarshal(OrNull(s.Decision.Params), &params) // the parameters were checked when the plugin answered
	entry, _, _ := strings.Cut(below, "/")
	return params.Force || slices.ContainsFunc(params.Remove, func(name string) bool { return name == "." || strings.TrimSuffix(name, "/") == entry })
}

// changersOf returns the steps that change an input of s.
func (c *Changes) changersOf(s *Step) []*Step {
	var steps []*Step
	for _, in := range c.inputsOf(s) {
		steps = append(steps, in.by)
	}
	return steps
}

// comesTooLate reports whether a step changes a package only after this step's own package would have taken it along. A package
// that is removed by the plan may be removed later.
func (s *Step) comesTooLate(by *Step) bool {
	return s.footprint.kind == drift.Package && by.footprint.kind == drift.Package && by.footprint.present && by.position > s.position
}

// Disturb reports whether one of the actions may have changed what a plan saw of a resource. A package or a command may change
// anything, others only their own path or unit and what depends on it.
func (c *Changes) Disturb(s *Step) bool {
	f := s.footprint
	switch {
	case c.wide, f.path != "" && c.touched[f.path], s.inside != nil && c.touched[s.inside.footprint.path]:
		return true
	case slices.ContainsFunc(c.trees, func(dir string) bool { return strings.HasPrefix(cmp.Or(s.realPath, f.path), dir) }):
		return true
	case len(c.accounts) > 0 && s.dependsOnAccounts(), slices.ContainsFunc(f.belongsTo, func(account string) bool { return c.accounts[account] }):
		return true
	case len(c.accounts) > 0 && f.path != "" && c.renamesOwner(s):
		return true
	case f.kernel && (c.kernel || c.units || len(c.touched) > 0), c.units && f.ruleset:
		return true // files configure the kernel, and units load them
	case c.disturbMount(s), c.Redirect(s):
		return true
	case c.tables && f.unit == "nftables.service":
		return true
	case c.units && s.needsService(), c.units && f.inDaemon:
		return true
	case c.units && f.unit != "": // units start and stop each other, so an action on one counts as an action on all of them
		return true
	}
	return len(c.inputsOf(s)) > 0
}

// Redirect reports whether a changed symlink may lead the step's path to another place. Any link on its way may lead through that one.
func (c *Changes) Redirect(s *Step) bool {
	return slices.ContainsFunc(c.links, func(link string) bool { return s.realPath != "" || subpath.Below(s.footprint.path, link) })
}

// renamesOwner reports whether what is at a path may belong to another name now, although nobody has touched it: without its account an owner
// is a number, and a new account gives a number a name.
func (c *Changes) renamesOwner(s *Step) bool {
	observed := canonical.Members(s.Observation.Observed)
	return slices.ContainsFunc([]string{observed.Text("owner"), observed.Text("group")}, func(name string) bool {
		_, err := strconv.ParseUint(name, 10, 32)
		return err == nil || c.accounts[string(drift.User)+":"+name] || c.accounts[string(drift.AccountGroup)+":"+name]
	})
}

// dependsOnAccounts reports whether a change of any account may concern the step. Accounts take each other along: a user its
// group, a group its members.
func (s *Step) dependsOnAccounts() bool {
	return len(s.footprint.accounts) > 0 || s.Decision != nil && slices.ContainsFunc(s.Decision.Needs, func(n drift.Need) bool {
		return isAccount(drift.ThingKind(n.Kind))
	})
}

func isAccount(kind drift.ThingKind) bool { return kind == drift.User || kind == drift.AccountGroup }

// Remaining returns what steps will still change of a resource's inputs. What was changed before shows in its observation.
func (c *Changes) Remaining(s *Step, done func(*Step) bool) drift.Changing {
	var changing drift.Changing
	for _, in := range c.inputsOf(s) {
		if !done(in.by) {
			changing.Inputs = append(changing.Inputs, in.name)
		}
	}
	changing.Inputs = sortedSet(changing.Inputs)
	return changing
}

func sortedSet(names []string) []string {
	slices.SortFunc(names, strings.Compare)
	return slices.Compact(names)
}
