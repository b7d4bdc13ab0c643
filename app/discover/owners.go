package discover

import (
	"path/filepath"
	"slices"

	"gyrum.ai/internal/util/subpath"
	"gyrum.ai/internal/util/tool"
)

// keepOwner declares a package's directory that belongs to another account than root. Nothing shows
// whether the package or an administrator has given it away.
func (p *proposal) keepOwner(r *Role, dir string) {
	info, err := p.m.stat(dir)
	isOfPackage := slices.ContainsFunc(p.m.ownersOf(dir), func(of *pkg) bool { return !of.base })
	if err != nil || !info.IsDir() || !isOfPackage || p.declares(dir) {
		return
	}

	d := p.m.folder(dir, info)
	if d.Value("owner") != nil {
		r.Resources = append(r.Resources, d)
	}
}

// followParentOwners declares the owner of a user's directory for root's directories in it, if they
// have declared content. The engine enters no such directory, because that user can replace it.
func (p *proposal) followParentOwners(r *Role) {
	for i, x := range r.Resources {
		if x.Type != "directory" || x.Value("owner") != nil || p.isSubtracted(x) {
			continue
		}
		owner := p.m.ownerAbove(x.path())
		isBelow := func(other Resource) bool { return subpath.Below(other.path(), x.path()) }
		if owner == "" || p.find(isBelow) == nil {
			continue
		}

		r.Resources[i].Set("owner", owner)
		r.Notes = append(r.Notes, x.path()+" belongs to root, but "+owner+" could replace it, so checks fail. "+
			"On the adopted host, give its parents to root and adopt again, or inspect it and give it to "+owner+
			" as the role does: chown -h "+tool.ShellQuote(owner)+" "+tool.ShellQuote(x.path()))
	}
}

// ownerAbove returns the owner of the nearest parent of a path that is not root's, or "".
func (m *Machine) ownerAbove(path string) string {
	for dir := filepath.Dir(path); len(dir) > 1; dir = filepath.Dir(dir) {
		info, err := m.stat(dir)
		if err != nil {
			continue
		}
		uid, _ := ownerOf(info)
		if uid != 0 {
			return m.accounts.userName(uid)
		}
	}
	return ""
}
