package discover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/backend/checkout"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/subpath"
)

// repository is a git checkout. State is nil if no resource can declare it.
type repository struct {
	*checkout.State
	role *Role
}

func (m *Machine) isCheckout(dir string) bool {
	if m.host.isForeign(dir) {
		return false
	}
	_, err := m.stat(dir + "/.git")
	return err == nil && dir != "/" && !subpath.Within(dir, "/etc")
}

// checkoutOf returns the nearest checkout that has a path, or "".
func (m *Machine) checkoutOf(path string) string {
	for ; path != "/"; path = filepath.Dir(path) {
		if m.isCheckout(path) && !m.isHome(path) {
			return path
		}
	}
	return ""
}

// checkouts declares those in the usual places for deployed code. Elsewhere, configuration has to name them.
func (p *proposal) checkouts() {
	for _, top := range []string{"/srv", "/opt", "/var/www", "/usr/local"} {
		p.checkoutsIn(top, 3)
	}
}

// checkoutsIn declares the checkouts that are at most some levels below a directory, and not behind a link.
func (p *proposal) checkoutsIn(top string, levels int) {
	if levels == 0 || p.m.host.isForeign(top) || p.m.resolved(top) != top {
		return
	}
	entries, _ := os.ReadDir(p.m.host.path(top)) // the host need not have it
	for _, e := range entries {
		switch dir := filepath.Join(top, e.Name()); {
		case !e.IsDir() || p.repositories[dir] != nil:
		case p.m.isCheckout(dir) && p.m.checkoutOf(top) == "":
			p.checkout(p.roleOfCheckout(dir), dir)
		default:
			p.checkoutsIn(dir, levels-1)
		}
	}
}

func (p *proposal) roleOfCheckout(dir string) *Role {
	return p.role(filepath.Base(dir), "The checkout "+dir+".")
}

// checkout adds a checkout to a role, unless one has it already.
func (p *proposal) checkout(r *Role, dir string) *repository {
	if p.repositories[dir] == nil {
		if err := p.addCheckout(r, dir); err != nil {
			r.omit(dir, Data, "a git checkout that cannot be declared: "+err.Error())
		}
	}
	return p.repositories[dir]
}

func (p *proposal) addCheckout(r *Role, dir string) error {
	repo := &repository{role: r}
	p.repositories[dir] = repo
	info, err := p.m.stat(dir)
	if err != nil {
		return err
	}
	uid, gid := ownerOf(info)
	tree := files.Tree{FS: fsys.ReadOnly(fsys.System(p.m.host.Root)), Self: uint32(os.Geteuid())}
	s, err := checkout.Target{Path: dir, Owner: files.Owner{UID: uid, GID: gid}}.Survey(context.Background(), tree)
	if err != nil {
		return err
	}
	x := NewResource("git", "path", dir)
	x.Set("url", s.URL)
	x.Set("commit", s.Head)
	switch why := cmp.Or(s.Unsupported, s.Unusable); {
	case p.has(x.ID()):
		repo.State = s
		if !p.skips(x.ID()) { // it may be the input of a unit
			r.Resources = append(r.Resources, x)
		}
		return nil
	case why != "":
		return errors.New(why)
	case s.Head == "" || s.URL == "":
		return errors.New("it has no commit or no remote origin")
	case s.Unpushed():
		return errors.New("its commit was not pushed")
	case x.Invalid() != "": // the message could quote the URL
		return errors.New("its URL has a password or an unsupported form")
	}
	repo.State = s
	x.SetUnless("owner", p.m.accounts.userName(uid), "root")
	if group := p.m.accounts.groupName(gid); group != p.m.accounts.userName(uid) {
		x.Set("group", group)
	}
	x.SetUnless("mode", modeOf(info), "0755")
	unmanaged := slices.Clone(s.Missing) // the host does without them
	for _, name := range s.Changed() {
		name = strings.TrimSuffix(name, "/")
		f := p.m.look(dir + "/" + name)
		switch {
		case f != nil && !f.tooLarge && s.Tracks(name):
			r.addFile(p.m, f)
		case f == nil && s.Tracks(name):
			r.omit("the deletion of "+dir+"/"+name, Unsupported, "")
			fallthrough
		default:
			for parent := filepath.Dir(name); parent != "." && !s.Tracks(parent); parent = filepath.Dir(parent) { // it will get more files
				name = parent
			}
			if !slices.Contains(unmanaged, name) {
				unmanaged = append(unmanaged, name)
			}
			if info, err := p.m.stat(dir + "/" + name); err == nil && info.IsDir() && !IsGenerated(dir+"/"+name+"/x") {
				r.directories = append(r.directories, dir+"/"+name)
			}
		}
	}
	if len(unmanaged) > 0 {
		x.Set("unmanaged", unmanaged)
	}
	for _, missing := range s.Incomplete {
		r.omit(missing+" of "+dir, Unsupported, "")
	}
	r.Resources = append(r.Resources, x)
	return nil
}

// tracked returns the declared checkout that provides a path, or nil.
func (p *proposal) tracked(path string) *repository {
	for dir, repo := range p.repositories {
		if repo.State != nil && (path == dir || subpath.Within(path, dir) && repo.Tracks(path[len(dir)+1:])) {
			return repo
		}
	}
	return nil
}

func (p *proposal) takeCheckout(dir string) (*Role, []Resource, error) {
	if dir = filepath.Clean(dir); !filepath.IsAbs(dir) || !p.m.isCheckout(dir) {
		return nil, nil, fmt.Errorf("%s is not the top directory of a git checkout outside /etc", dir)
	}
	r := p.roleOfCheckout(dir)
	if p.repositories[dir] != nil {
		return r, nil, nil
	}
	if err := p.addCheckout(r, dir); err != nil {
		return nil, nil, fmt.Errorf("the checkout %s cannot be declared: %w", dir, err)
	}
	return r, nil, nil
}
