package discover

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"gyrum.ai/engine/catalog"
)

// takes has the resource types of which Take can find out everything on the host, and how.
var takes = map[string]func(p *proposal, name string) (*Role, []Resource, error){
	"package": (*proposal).takePackage, "systemd_unit": (*proposal).takeUnit, "user": (*proposal).takeAccount, "group": (*proposal).takeAccount,
	"file": (*proposal).takeFile, "symlink": (*proposal).takeFile, "env": (*proposal).takeFile, "directory": (*proposal).takeFolder,
	"ufw_rule": (*proposal).takeFirewall, "sysctl": (*proposal).takeParameter, "cron_job": (*proposal).takeJob, "git": (*proposal).takeCheckout,
	"postgres_role": (*proposal).takePostgresRole, "postgres_database": (*proposal).takeDatabase,
	"postgres_grant": (*proposal).takeGrant, "mount": (*proposal).takeMount,
	"hostname": (*proposal).takeHostname, "timezone": (*proposal).takeTimezone, "locale": (*proposal).takeLocale,
	"compose": (*proposal).takeProject,
}

// CheckRequest returns an error for arguments of Take that are wrong, without reading the machine.
// It accepts the types that list their instances on this host.
func (h Host) CheckRequest(ids []string, role string) error {
	types := slices.Collect(maps.Keys(takes))
	for _, m := range h.Types {
		if h.listOf(m.Type) != nil {
			types = append(types, m.Type)
		}
	}
	slices.Sort(types)
	if role != "" && RoleName(role) != role {
		return fmt.Errorf("%q cannot be the name of a role; write lower-case letters, digits and hyphens", role)
	}
	for _, id := range ids {
		typ, name, _ := strings.Cut(id, ":")
		if !h.canTake(typ) || name == "" {
			return fmt.Errorf("%q: write TYPE:NAME, such as file:/etc/motd; the types are %s", id, strings.Join(types, ", "))
		}
		if !utf8.ValidString(name) {
			return fmt.Errorf("%q cannot be declared, because manifests are UTF-8; rename it first", id)
		}
	}
	return nil
}

// Take declares single things by their ids, such as package:nginx, whoever installed or changed them. They go into the role with the
// given name, or each into the role that Survey would choose. A package brings its changed configuration files.
func (m *Machine) Take(ids []string, role string, known Declared) ([]*Role, error) {
	p := m.newProposal(known)
	if err := m.host.CheckRequest(ids, role); err != nil {
		return nil, err
	}
	for _, id := range ids {
		typ, name, _ := strings.Cut(id, ":")
		if role != "" {
			p.only = p.role(role, "")
		}
		take := takes[typ]
		if take == nil {
			take, name = (*proposal).takeInstance, id
		}
		r, found, err := take(p, name)
		if err != nil {
			return nil, err
		}
		for _, x := range found {
			if !slices.ContainsFunc(r.Resources, func(known Resource) bool { return known.ID() == x.ID() }) {
				r.Resources = append(r.Resources, x)
			}
		}
	}
	p.packageFiles(ids)
	p.linkProjects()
	p.addContents()
	for _, r := range p.sortedRoles() {
		for _, v := range r.revealed {
			if v.resource.Text("source") == "" {
				return nil, errors.New("nothing was written: " + v.resource.Comment)
			}
		}
	}
	var all []*Role
	needed := p.m.neededPackages()
	for _, r := range p.sortedRoles() {
		p.folders(r)
		p.needReaders(r)
		p.recommendations(r, needed)
		p.addServiceSteps(r)
		p.newInputs(r)
		p.keepOnlyEdits(r)
		r.noteUnused()
		r.sort()
		if len(r.Resources) > 0 || len(r.revealed) > 0 {
			all = append(all, r)
		}
	}
	return all, nil
}

func (p *proposal) takePackage(name string) (*Role, []Resource, error) {
	of := p.m.packages[name]
	if slices.Contains(p.m.removed, name) {
		x := NewResource("package", "name", name)
		x.Set("state", "absent")
		return p.role(roleSystem, systemText), []Resource{x}, nil
	}
	if of == nil {
		return nil, nil, fmt.Errorf("the package %s is not installed", name)
	}
	return p.ofPackage(of), []Resource{p.m.packageResource(of)}, nil
}

func (p *proposal) takeUnit(name string) (*Role, []Resource, error) {
	if filepath.Ext(name) == "" {
		name += ".service"
	}
	u := p.m.units[name]
	if u == nil {
		return nil, nil, fmt.Errorf("systemd does not know the unit %s", name)
	}
	x, ok := p.m.unitResource(u)
	if !ok {
		x.Set("state", "stopped")
	}
	if u.of != nil {
		r := p.ofPackage(u.of)
		r.noteFailure(u)
		return r, []Resource{x}, nil
	}
	stem, _, _ := strings.Cut(strings.TrimSuffix(name, filepath.Ext(name)), "@")
	r := p.role(stem, p.m.describe(u))
	r.noteFailure(u)
	if f := p.m.look(u.file); u.local() && f != nil && p.owner(f.path) == nil {
		r.addFile(p.m, f)
	}
	return r, []Resource{x}, nil
}

func (p *proposal) takeAccount(name string) (*Role, []Resource, error) {
	for _, u := range p.m.accounts.users {
		if u.name == name {
			return p.role(roleUsers, usersText), []Resource{p.m.accounts.userResource(u)}, nil
		}
	}
	for _, g := range p.m.accounts.groups {
		if g.name == name {
			return p.role(roleUsers, usersText), []Resource{p.m.accounts.groupResource(g)}, nil
		}
	}
	return nil, nil, fmt.Errorf("there is no user or group %s", name)
}

func (p *proposal) takeFile(path string) (*Role, []Resource, error) {
	f := p.m.read(filepath.Clean(path))
	if f == nil {
		return nil, nil, fmt.Errorf("%s is not a file that can be read", path)
	}
	if f.tooLarge {
		return nil, nil, fmt.Errorf("%s is larger than 1 MiB; install it from a package", path)
	}
	f.plain, f.whole = p.known.Plain, true
	declared := p.declaredAt(f.path)
	if len(declared) > 0 {
		r, err := p.redeclare(f, declared)
		return r, nil, err
	}
	if filepath.Dir(f.path) == lingerDir {
		return p.takeLinger(f)
	}
	if source := p.m.sourceOf(f.path); source != "" {
		return nil, nil, fmt.Errorf("%s is compiled from %s; adopt file:%[2]s, which adds the command that compiles it", f.path, source)
	}
	r := p.roleFor(f)
	if earlier := p.owner(f.path); earlier != nil { // it was named twice, or came with its unit
		r = earlier
		r.remove(func(x Resource) bool { return x.path() == f.path })
	}
	r.addFile(p.m, f)
	return r, nil, nil
}

// roleFor is roleOf, except that a file of no application joins the role that declares its directory, or else the role whose
// configuration names it. The role for the system might be applied before the first, or after the second.
func (p *proposal) roleFor(f *file) *Role {
	r := p.roleOf(f)
	for dir := filepath.Dir(f.path); r.Name == roleSystem && dir != filepath.Dir(dir) && !p.m.brought(dir); dir = filepath.Dir(dir) {
		for _, known := range p.known.Resources {
			if known.ID == "directory:"+dir && known.Role != catalog.BaseRole {
				return p.role(known.Role, "Files in "+dir+".")
			}
		}
	}
	if r.Name != roleSystem {
		return r
	}
	if role := p.roleThatNames(f.path); role != "" {
		return p.role(role, "")
	}
	return r
}

// roleThatNames returns the first role of the catalog with a file whose settings name a path, or "".
func (p *proposal) roleThatNames(path string) string {
	isSeparator := func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`"'=:;,()<>`, r) }
	for _, known := range p.known.Resources {
		if known.Text("path") == "" || known.Role == catalog.BaseRole {
			continue
		}
		f := p.m.look(known.Text("path"))
		if f == nil {
			continue
		}
		settings := commentLine().ReplaceAllString(string(f.raw), "")
		if slices.Contains(strings.FieldsFunc(settings, isSeparator), path) {
			return known.Role
		}
	}
	return ""
}

func (p *proposal) takeFolder(path string) (*Role, []Resource, error) {
	path = filepath.Clean(path)
	info, err := p.m.stat(path)
	if err == nil && info.Mode()&fs.ModeType != fs.ModeDir {
		err = fmt.Errorf("%s is not a directory", path)
	}
	if err != nil {
		return nil, nil, err
	}
	return p.roleFor(&file{path: path, info: info, of: p.m.ownerOf(path)}), []Resource{p.m.folder(path, info)}, nil
}
