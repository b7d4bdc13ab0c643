package discover

import (
	"context"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// capabilities declares a command for each file to which somebody gave capabilities. It runs again when the file or its package changes,
// because a new file has none.
func (p *proposal) capabilities() {
	for _, r := range p.sortedRoles() {
		for _, x := range slices.Clone(r.Resources) {
			if x.Type == "file" && p.m.hasCapabilities(x.path()) {
				p.addSetcap(r, x.path(), x.ID())
			}
		}
	}
	for _, path := range slices.Sorted(maps.Keys(p.m.owners)) {
		if !p.m.hasCapabilities(path) || !p.m.changedAfterInstall(path) {
			continue
		}
		of := p.m.owners[path][0]
		input := p.m.packageResource(of)
		r := p.declarer(input.ID())
		if r == nil {
			r = p.roleOfInstalled(of)
		}
		if p.addSetcap(r, p.m.resolved(path), input.ID()) {
			p.add(r, input)
		}
	}
}

func (m *Machine) hasCapabilities(path string) bool {
	size, err := unix.Lgetxattr(m.host.path(path), "security.capability", nil)
	return err == nil && size > 0
}

func setcapID(path string) string { return "command:setcap-" + RoleName(path) }

// addSetcap adds the command that gives a file its present capabilities, and reports whether it did. The file stays an omission if not.
func (p *proposal) addSetcap(r *Role, path, input string) bool {
	if p.has(setcapID(path)) || p.declarer(setcapID(path)) != nil {
		return false
	}
	line := strings.TrimSpace(p.m.host.output(context.Background(), "getcap", path))
	capabilities, found := strings.CutPrefix(line, path+" ")
	if !found {
		return false
	}
	x := NewResource("command", "id", setcapID(path))
	x.Comment = "A check does not notice if somebody removes these capabilities; gyrum rehearse --compare does."
	x.Set("run", []string{"setcap", capabilities, path})
	x.Set("run_on", []string{input})
	r.Resources = append(r.Resources, x)
	r.upToDate = append(r.upToDate, x.ID())
	r.needs = append(r.needs, "libcap2-bin")
	return true
}

// SetsCapabilities reports whether the catalog or a role has the command that gives a file its capabilities.
func (s *Survey) SetsCapabilities(path string) bool {
	path = s.p.m.resolved(path)
	return s.p.has(setcapID(path)) || s.p.find(func(x Resource) bool {
		run, _ := x.Value("run").([]string)
		return x.ID() == setcapID(path) && slices.Contains(run, path)
	}) != nil
}
