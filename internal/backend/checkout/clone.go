package checkout

import (
	"cmp"
	"errors"
	"fmt"
	"path"

	"gyrum.ai/internal/system/files"
)

// clone fetches the commit into a new repository under a temporary name, and compares the work tree with it. git init runs nowhere
// else, because it rewrites the format settings of an existing repository.
func (u *updater) clone(before *State) (*State, error) {
	staging := u.host.TempName()
	if err := u.host.MakeDirectory(path.Join(u.Path, staging), u.repositoryOwner(0o755)); err != nil {
		return nil, err
	}
	u.gitDir = staging
	if err := u.git("init", "--quiet", "--template=", "--object-format=sha1"); err != nil {
		return nil, err
	}
	if err := u.git("config", "--unset", "core.worktree"); err != nil { // init sets it unless the name is .git
		return nil, err
	}
	if err := u.fetch(); err != nil {
		return nil, err
	}
	r, err := openRepository(u.ctx, u.work, staging)
	if err != nil {
		return nil, err
	}
	defer r.close()
	s := &State{Found: Repository, Head: before.Head, have: cmp.Or(before.have, newTree()), kept: before.kept, paths: map[string]string{}}
	if s.want, err = r.tree(u.Commit); err != nil {
		return nil, err
	}
	c := &comparison{Target: u.Target, State: s, r: r, fence: u.host.Fence, staging: staging}
	return s, c.compareFiles(u.work)
}

// publish names the new repository .git.
func (u *updater) publish() error {
	if err := u.work.Rename(u.gitDir, ".git"); err != nil {
		return fmt.Errorf(".git: %w", err)
	}
	u.gitDir = ".git"
	return u.work.Sync()
}

// exchange replaces an unusable .git by the new repository, which is complete. The directory has its previous owner while the old
// one is removed, because RemoveTree judges by that owner who could have put it there.
func (u *updater) exchange(previous files.Owner) error {
	old := u.host.TempName()
	if err := u.work.SyncAll(); err != nil {
		return err
	}
	if err := u.work.Rename(".git", old); err != nil {
		return fmt.Errorf(".git: %w", err)
	}
	if err := u.publish(); err != nil {
		return errors.Join(err, u.work.Rename(old, ".git"))
	}
	err := u.setTop(previous)
	if err == nil {
		err = u.host.RemoveTree(path.Join(u.Path, old))
	}
	if err != nil {
		err = fmt.Errorf("the checkout is complete, but the old .git remains as %s: %w", old, err)
	}
	return errors.Join(err, u.setTop(u.ownerOf(".", u.Owner.Mode)))
}
