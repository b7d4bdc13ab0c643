package discover

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/lint"
	"gyrum.ai/internal/system/services"
)

// workingDirectories adds the programs in the working directory of each added unit. Only systemd knows that of a template's instance.
func (p *proposal) workingDirectories() {
	for _, name := range slices.Sorted(maps.Keys(p.units)) {
		for _, u := range p.units[name] {
			if filepath.IsAbs(u.directory) {
				p.followPath(p.roles[name], &file{path: u.file}, filepath.Clean(u.directory), "WorkingDirectory=")
			}
		}
	}
	p.followAll()
}

// addInputs makes a unit react to the files that it reads, in whichever role they are, and test them first.
func (p *proposal) addInputs(r *Role, x *Resource, u *unit) {
	reading := p.readingOf(u)
	sharesRole := r.Name == roleSystem || u.of != nil && u.of.Source == "systemd"
	isOwn := func(other *Role) bool { return other == r && !sharesRole }
	unread := map[string]bool{}
	for _, other := range p.sortedRoles() {
		for _, candidate := range other.Resources {
			if !reading.includes(candidate, isOwn(other)) {
				unread[candidate.ID()] = true
			}
		}
	}
	exact := map[string]bool{}
	isExact := func(pattern string) bool {
		if _, isKnown := exact[pattern]; !isKnown {
			exact[pattern] = !slices.ContainsFunc(slices.Collect(maps.Keys(unread)), inputMatcher([]string{pattern}))
		}
		return exact[pattern]
	}

	inputs := map[string][]string{}
	for _, other := range p.sortedRoles() {
		for _, input := range other.Resources {
			if unread[input.ID()] {
				continue
			}
			x.inputRoles = append(x.inputRoles, other)
			if slices.Contains(u.environment, input.path()) && slices.Contains(shared, filepath.Dir(input.path())) {
				continue // it is an input without being listed
			}
			field, name := u.fieldFor(input.path()), p.inputID(input)
			patterns := reading.patternsFor(input, isOwn(other))
			at := slices.IndexFunc(patterns, isExact)
			if at >= 0 && field == u.inputField() && name == input.ID() {
				name = patterns[at]
			}
			inputs[field] = append(inputs[field], name)
		}
	}
	r.after = append(r.after, x.inputRoles...)
	for _, field := range slices.Sorted(maps.Keys(inputs)) {
		x.Set(field, slices.Compact(slices.Sorted(slices.Values(inputs[field]))))
	}

	// A validator runs as root, and possibly on the host itself. A test that needs the unit's user
	// would leave files of root there, so it stays a built-in test.
	tested := slices.IndexFunc(u.services, func(s service) bool { return s.Test != "" && !s.AsUnitUser })
	if len(inputs) > 0 && tested >= 0 {
		x.Set("validate", u.services[tested].Test)
	}
}

// placeUnits moves a unit whose role cannot require the role of one of its inputs, because that one requires it, into that later role.
func (p *proposal) placeUnits(all []*Role) {
	for _, r := range all {
		for _, x := range slices.Clone(r.Resources) {
			home := r
			for _, other := range x.inputRoles {
				switch {
				case p.follows(home, other):
				case p.follows(other, home):
					home = other
				default:
					home.Requires = slices.Sorted(slices.Values(append(home.Requires, other.Name)))
				}
			}
			if home == r {
				continue
			}
			r.remove(func(y Resource) bool { return y.ID() == x.ID() })
			x.Comment = strings.TrimSpace("This unit of the role " + r.Name + " is here, because it reads files of this role.\n" + x.Comment)
			home.Resources = append(home.Resources, x)
		}
	}
}

// markUnread tells the reader, and lint, that it is no oversight if a file lies beside the inputs of the role's units and is none.
func (r *Role) markUnread() {
	var ofUnits, ofCommands []string
	for _, x := range r.Resources {
		ofUnits = slices.Concat(ofUnits, x.list(services.Restart.Field()), x.list(services.Reload.Field()))
		ofCommands = append(ofCommands, x.list("run_on")...)
	}
	isOfUnit, isOfCommand := inputMatcher(ofUnits), inputMatcher(ofCommands)

	hasInputs := map[string]bool{}
	for _, x := range r.Resources {
		if dir := filepath.Dir(x.path()); x.path() != "" && isOfUnit(x.ID()) && !slices.Contains(shared, dir) {
			hasInputs[dir] = true
		}
	}
	for i, x := range r.Resources {
		isPresent := x.Type != "directory" && x.path() != "" && x.Text("state") != "absent"
		if isPresent && hasInputs[filepath.Dir(x.path())] && !isOfUnit(x.ID()) && !isOfCommand(x.ID()) {
			r.Resources[i].Comment = strings.TrimSpace(x.Comment + "\nAdopt found no service of this role that loads this file.\nlint:allow " + lint.RuleInputs)
		}
	}
}

// list returns a field that is a list of strings, or nil.
func (r Resource) list(name string) []string {
	items, _ := r.Value(name).([]string)
	return items
}

// inputMatcher returns a function that reports whether a list of inputs names an id.
func inputMatcher(inputs []string) func(id string) bool {
	var matchers []func(id string) bool
	for _, input := range inputs {
		pattern := catalog.Pattern(input)
		matchers = append(matchers, func(id string) bool { return catalog.Meets(pattern, id) })
	}

	return func(id string) bool {
		return slices.ContainsFunc(matchers, func(matches func(string) bool) bool { return matches(id) })
	}
}
