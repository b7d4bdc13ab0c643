package discover

import (
	"os"
	"slices"
	"strings"

	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/util/lazy"
)

// inUnit matches the paths that a unit file names.
var inUnit = lazy.Regexp(`(?:^|[=\s"':-])(/[^\s"':;]+)`)

// unitText returns the text of a unit's file.
func (m *Machine) unitText(u *unit) string {
	if u.text == nil {
		raw, _ := os.ReadFile(m.host.path(u.file))
		u.text = new(string(raw))
	}
	return *u.text
}

// mentions returns the files that a unit names, such as its program. The caller must not change them.
func (m *Machine) mentions(u *unit) []string {
	if u.mentioned == nil {
		u.mentioned = []string{}
		text, _ := splitDenials(u.file, m.unitText(u))
		for _, found := range inUnit().FindAllStringSubmatch(text, -1) {
			u.mentioned = append(u.mentioned, found[1])
		}
	}
	return u.mentioned
}

// unitField returns the last value of a field of a unit's file.
func (m *Machine) unitField(u *unit, name string) string {
	value := ""
	for _, s := range unitfile.Parse(u.file, []byte(m.unitText(u))) {
		if s.Key == name {
			value = s.Value
		}
	}
	return value
}

// describe returns a sentence about a unit that somebody added.
func (m *Machine) describe(u *unit) string {
	text := m.unitField(u, "Description")
	if text != "" && !m.isPrivate(u.file) {
		return sentence(strings.TrimSuffix(text, "."))
	}
	return "The service " + u.name + "."
}

// accounts lists the users and groups that the role's resources use.
func (r *Role) accounts() []string {
	names := slices.Clone(r.runsAs)
	for _, x := range r.Resources {
		if x.Type != "postgres_database" {
			names = append(names, x.Text("owner"), x.Text("group"), x.Text("user"))
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

// memberOf lists the groups to which users of the role are added.
func (r *Role) memberOf() []string {
	var groups []string
	for _, x := range r.Resources {
		if names, ok := x.Value("groups").([]string); ok && x.Type == "user" {
			groups = append(groups, names...)
		}
	}
	return groups
}

// homeOf declares the home folder of a person and the keys with which they log in.
func (m *Machine) homeOf(u user) []Resource {
	var all []Resource
	for _, dir := range []string{u.home, u.home + "/.ssh"} {
		info, err := m.stat(dir)
		if err != nil || !info.IsDir() || strings.Count(dir, "/") < 2 || len(m.owners[dir]) > 0 {
			return all
		}
		all = append(all, m.folder(dir, info))
	}
	return all
}
