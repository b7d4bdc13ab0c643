package checkout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// Git runs git with the arguments, as the checkout's owner.
type Git func(ctx context.Context, args ...string) error

// gitSettings keep git from running hooks and background jobs, and from writing formats that Survey cannot read.
var gitSettings = []string{
	"core.hooksPath=/dev/null", "core.fsmonitor=false", "core.splitIndex=false", "core.sparseCheckout=false", "core.sharedRepository=false",
	"gc.autoDetach=false", "maintenance.autoDetach=false", "protocol.ext.allow=never", "submodule.recurse=false", "init.defaultRefFormat=files",
	"http.lowSpeedLimit=1", "http.lowSpeedTime=60", "fetch.pruneTags=false", "user.name=gyrum", "user.email=gyrum@localhost",
}

// updater is an update in progress.
type updater struct {
	Target
	ctx  context.Context
	host files.WriteTree
	work fsys.Dir
	run  Git
	// gitDir is the name of the repository in the work tree: .git, or a temporary name until a new one is complete.
	gitDir string
}

// CheckParents returns an error if a third user could exchange the checkout while the owner runs git in it.
func (t Target) CheckParents(host files.Tree) error {
	if t.Group != nil && *t.Group != t.Owner.GID && *t.Group != 0 && t.Owner.Mode&0o1020 == 0o020 {
		return errors.New("with this mode, the group could exchange .git; remove its write permission, or set the sticky bit")
	}
	real, err := host.Resolve(t.Path)
	for dir := path.Dir(real); err == nil && len(dir) > 1; dir = path.Dir(dir) {
		var s files.Stat
		s, err = host.StatUnchecked(dir)
		writable := s.Mode&0o1000 == 0 && (s.Mode&0o002 != 0 || s.Mode&0o020 != 0 && s.GID != t.Owner.GID && s.GID != 0)
		if writable || s.UID != 0 && s.UID != t.Owner.UID {
			return fmt.Errorf("another user than root and the owner can change %s; declare that user as owner, or choose another path", dir)
		}
	}
	return err
}

// Update creates the checkout or brings it to the target. The work tree changes only after the commit has been fetched.
func (t Target) Update(ctx context.Context, host files.WriteTree, run Git) error {
	top, err := host.Stat(t.Path)
	if err = cmp.Or(err, t.CheckParents(host.Tree)); err != nil {
		return err
	}
	if !top.Exists {
		if err := host.MakeDirectory(t.Path, t.ownerOf(".", t.Owner.Mode)); err != nil {
			return err
		}
	}
	work, err := host.OpenWritable(t.Path)
	if err != nil {
		return err
	}
	u := &updater{t, ctx, host, work, run, ".git"}
	defer func() { u.work.Close() }()
	if err = u.update(); err != nil && !top.Exists {
		_ = host.RemoveDirectory(t.Path) // only if it is still empty
	}
	return err
}

func (u *updater) update() (err error) {
	before, err := u.survey(u.ctx, u.work, u.host.Fence)
	if err != nil {
		return err
	}
	top, err := u.work.Stat()
	if err = cmp.Or(err, u.permits(before)); err != nil {
		return err
	}
	previous := files.Owner{UID: top.UID, GID: top.GID, Mode: top.Mode}
	if err := u.setTop(u.ownerOf(".", u.Owner.Mode)); err != nil {
		return err
	}
	defer func() {
		if u.gitDir != ".git" {
			err = errors.Join(err, u.host.RemoveTree(path.Join(u.Path, u.gitDir)))
		}
	}()
	s, err := u.prepare(before)
	if err != nil {
		return errors.Join(err, u.setTop(previous))
	}
	if before.Found != Repository { // at once, so that an interrupted clone resumes
		if err := u.publish(); err != nil {
			return err
		}
	}
	if err := u.checkOut(s); err != nil {
		return err
	}
	if before.Unusable != "" {
		if err := u.exchange(previous); err != nil {
			return err
		}
	}
	for _, name := range s.leftovers {
		err = errors.Join(err, u.host.RemoveTree(path.Join(u.Path, name)))
	}
	return err
}

// checkOut writes the files and the index, and then moves HEAD.
func (u *updater) checkOut(s *State) error {
	if err := u.writeFiles(s); err != nil {
		return err
	}
	if s.URL == "" {
		if err := u.git("config", "--replace-all", "remote.origin.fetch", branches); err != nil {
			return err
		}
	}
	if s.URL != u.URL {
		if err := u.git("config", "--replace-all", "remote.origin.url", u.URL); err != nil {
			return err
		}
	}
	return u.git("update-ref", "--no-deref", "-m", "gyrum apply", "HEAD", u.Commit)
}

func (u *updater) git(args ...string) error {
	all := []string{"--git-dir=" + path.Join(u.Path, u.gitDir), "--work-tree=" + u.Path, "--no-replace-objects"}
	for _, setting := range gitSettings {
		all = append(all, "-c", setting)
	}
	if err := u.run(u.ctx, append(all, args...)...); err != nil {
		return fmt.Errorf("git %s: %w", args[0], err)
	}
	return nil
}

// prepare provides a repository with the commit, and returns what has to change in the work tree.
func (u *updater) prepare(before *State) (s *State, err error) {
	if before.Found == Repository && before.Unusable == "" {
		s, err = u.fetchInPlace()
	} else {
		s, err = u.clone(before)
	}
	switch {
	case err != nil:
		return nil, err
	case before.Head == "" && len(s.Local) > 0: // a mistyped path must not cost a directory its contents
		return nil, fmt.Errorf("the directory was not a checkout, and differs from the commit (%s); move it away", brief(s.Local))
	case before.localHead == "" && s.Head == before.Head: // the remote may have rewritten its history
		s.Local = slices.DeleteFunc(s.Local, func(text string) bool { return text == s.localHead })
	}
	if err := u.permits(s); err != nil {
		return nil, err
	}
	if lost := s.unplanned(before); len(lost) > 0 {
		return nil, fmt.Errorf("the commit would discard what the plan did not name (%s), so no file was changed; move that away, "+
			"or check again and read the new plan", brief(lost))
	}
	if err := cmp.Or(u.checkLocks(), u.checkBlobs(s)); err != nil {
		return nil, err
	}
	return s, u.admit(s)
}

var errChanged = errors.New(".git has changed meanwhile; apply again")

// permits returns an error if the action is impossible, or needs force and lacks it.
func (t Target) permits(s *State) error {
	switch {
	case s.Unsupported != "" && (!t.Absent || s.Found == Foreign):
		return errors.New(s.Unsupported)
	case t.Force:
		return nil
	case s.Found == Foreign:
		return errors.New("the directory is not empty and not a checkout")
	case s.Unusable != "":
		return errors.New(s.Unusable)
	case len(s.Local) > 0:
		return fmt.Errorf("local changes would be lost (%s); move them away, or add force: true", brief(s.Local))
	}
	return nil
}

// fetchInPlace gets the commit unless .git has it.
func (u *updater) fetchInPlace() (*State, error) {
	// Look again: until setTop, the directory's previous owner could exchange .git.
	s, err := u.survey(u.ctx, u.work, u.host.Fence)
	if err != nil || s.Found != Repository || s.Unusable != "" || s.Unsupported != "" {
		return nil, cmp.Or(err, errChanged)
	}
	if err := u.takeRepository(s.Repairs); err != nil {
		return nil, err
	}
	if s.fetched {
		return s, u.keepIfPublished()
	}
	if err := u.fetch(); err != nil {
		return nil, err
	}
	if s, err = u.survey(u.ctx, u.work, u.host.Fence); err != nil || !s.fetched || s.Unusable != "" {
		return nil, cmp.Or(err, errChanged)
	}
	return s, nil
}

const branches = "+refs/heads/*:refs/remotes/origin/*"

func (u *updater) fetch() error {
	fetch := slices.Concat([]string{"fetch", "--quiet", "--no-recurse-submodules"}, u.localSource())
	if err := u.git(slices.Concat(fetch, []string{"--prune", "--", u.URL, branches, "+refs/tags/*:" + fetchedRefs + "tags/*"})...); err != nil {
		return err
	}
	err := u.readCommit()
	if errors.Is(err, fs.ErrNotExist) {
		if err := u.git(append(fetch, "--", u.URL, u.Commit)...); err != nil {
			return fmt.Errorf("no branch or tag of %s has the commit %s: %w", u.URL, u.Commit, err)
		}
		err = u.readCommit()
	}
	if err != nil {
		return err
	}
	return u.keep()
}

// keep records that the commit came from the remote. It then does not count as local work once its branch is gone.
func (u *updater) keep() error {
	return u.git("update-ref", fetchedRefs+"commits/"+u.Commit, u.Commit)
}

// keepIfPublished is keep for a commit that the repository already has, and that somebody may have made here.
func (u *updater) keepIfPublished() error {
	r, err := openRepository(u.ctx, u.work, u.gitDir)
	if err != nil {
		return err
	}
	defer r.close()
	refs, err := r.refs()
	if err != nil || r.unpublished(refs, []string{u.Commit})[u.Commit] {
		return err
	}
	return u.keep()
}

// checkLocks returns an error if git could not record an update. The files would then be of another commit than HEAD.
func (u *updater) checkLocks() error {
	for _, name := range []string{"config", "index", "HEAD"} {
		lock := path.Join(u.Path, u.gitDir, name+".lock")
		if s, err := u.host.Stat(lock); err != nil || s.Exists {
			return cmp.Or(err, fmt.Errorf("%s exists; remove it unless git is running there", lock))
		}
	}
	return nil
}

// localSource returns the option that lets the owner fetch from a repository of root on this host, which git would refuse.
func (u *updater) localSource() []string {
	source := Target{Path: path.Join(strings.TrimPrefix(u.URL, "file://"), ".git", "config"), Owner: u.Owner}
	if !path.IsAbs(source.Path) || u.Owner.UID == 0 || source.CheckParents(u.host.Tree) != nil {
		return nil
	}
	if s, err := u.host.Stat(path.Dir(path.Dir(source.Path))); err != nil || !s.Exists { // git would try other names
		return nil
	}
	return []string{"--upload-pack=git -c 'safe.directory=*' upload-pack"}
}

func (u *updater) readCommit() error {
	r, err := openRepository(u.ctx, u.work, u.gitDir)
	if err != nil {
		return err
	}
	defer r.close()
	_, err = r.tree(u.Commit)
	return err
}

// Remove deletes the checkout. Without force, it must contain nothing that exists only here, not even ignored files.
func (t Target) Remove(ctx context.Context, host files.WriteTree) error {
	s, err := t.Survey(ctx, host.Tree)
	if err != nil {
		return err
	}
	t.Force = t.Force && s.Found != Foreign
	if err := t.permits(s); err != nil {
		return err
	}
	return host.RemoveTree(t.Path)
}
