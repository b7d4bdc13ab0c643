package checkout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"gyrum.ai/internal/backend/unpack"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// Target is a declared checkout.
type Target struct {
	Path, URL, Commit string
	// Owner has the owner's ids and the mode of the top directory.
	Owner files.Owner
	// Group is the declared group of the work tree. If it is nil, new files get the owner's, and the group is not compared.
	Group *uint32
	// Absent means that the checkout is to be removed. URL, Commit and Owner are then unused.
	Absent bool
	Force  bool
	// Claims has what other resources declare inside, by relative path.
	Claims map[string]unpack.Claim
	// Admit may be nil.
	Admit unpack.Admit
}

// The values of State.Found.
const (
	Empty      = "empty"
	Repository = "repository"
	// Foreign is a directory with entries, but without a .git directory.
	Foreign = "foreign"
)

// State is how a directory differs from its target.
type State struct {
	Found string
	// Head is the commit that is checked out, and URL that of the remote origin. Each may be empty.
	Head, URL string
	// Unusable says why .git has to be replaced.
	Unusable string
	// Unsupported names a feature of the repository that rules out any update, even with force.
	Unsupported string
	// Local describes what exists only here and would be lost, such as "modified app.py".
	Local []string
	// Untracked lists the untracked paths of Local. A directory without tracked files stands for its contents.
	Untracked []string
	// Kept lists in the same way what an earlier commit ignored and the target does not. An update leaves it in place.
	Kept []string
	// Incomplete describes what git would provide and an update does not, such as "submodule lib".
	Incomplete []string
	// Missing lists the paths among those that certainly lack their content: empty submodules, and
	// pointers of Git LFS.
	Missing []string
	// Repairs lists the paths that can be corrected without losing anything: a wrong owner or mode, or a stale index.
	Repairs []string
	// Unmanaged lists the claimed paths whose content does not come from the commit alone.
	Unmanaged []string
	// Shared lists the other claimed paths: HEAD has them, and another resource declares their mode or owners.
	Shared []string

	// have is the tree of HEAD. want is that of the target commit, or have until that is fetched.
	have, want *tree
	// fetched reports whether the repository has the target commit.
	fetched bool
	// localHead is the element of Local for an unpublished HEAD.
	localHead string
	// paths has the path of each element of Local that is about one.
	paths map[string]string
	// kept is the content of keptList, and keep is its content after an update.
	kept, keep map[string]bool
	// clean has the files that need no change and equal the target commit.
	clean map[string]fsys.Info
	// An update removes discard and obsolete, and then creates or replaces write. leftovers are its own temporary directories.
	discard, obsolete, leftovers []string
	write                        map[string]entry
}

// Survey compares the directory at the target's path with the target.
func (t Target) Survey(ctx context.Context, host files.Tree) (*State, error) {
	work, err := host.OpenDir(t.Path)
	if err != nil {
		return nil, err
	}
	defer work.Close()
	s, err := t.survey(ctx, work, host.Fence)
	if err = cmp.Or(ctx.Err(), err); err != nil {
		return nil, fmt.Errorf("%s: %w", t.Path, err)
	}
	return s, nil
}

func (t Target) survey(ctx context.Context, work fsys.ReadDir, fence *files.Fence) (*State, error) {
	info, err := work.Lstat(".git")
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return t.surveyWithoutRepository(work)
	case err != nil:
		return nil, err
	case info.Kind != fsys.KindDirectory:
		return &State{Found: Foreign, Unsupported: ".git is not a directory, as in a linked work tree or a submodule; declare another path"}, nil
	}
	r, err := openRepository(ctx, work, ".git")
	if err != nil {
		return nil, err
	}
	defer r.close()
	if empty, err := r.dir.Empty(); err == nil && empty {
		return t.surveyWithoutRepository(work)
	}
	c := &comparison{Target: t, State: &State{Found: Repository, paths: map[string]string{}}, r: r, fence: fence}
	if err := c.readRepository(); err != nil || c.want == nil {
		return c.State, err
	}
	if err := c.compareFiles(work); err != nil {
		return nil, err
	}
	if err = c.compareIndex(); c.Unusable != "" {
		c.Repairs = nil
	}
	return c.State, err
}

func (t Target) surveyWithoutRepository(work fsys.ReadDir) (*State, error) {
	const spare = 100 // for lost+found and temporary files
	names, err := work.Names("", len(t.Claims)+spare)
	if len(names) == len(t.Claims)+spare || slices.ContainsFunc(names, func(name string) bool {
		_, claimed := t.Claims[name]
		return name != ".git" && !files.IsTemp(name) && (t.Absent || !claimed && name != lostAndFound)
	}) {
		return &State{Found: Foreign}, err
	}
	return &State{Found: Empty}, err
}

// comparison is a survey in progress.
type comparison struct {
	Target
	*State
	r     *repository
	fence *files.Fence
	// staging is the name of the repository if it has yet to become .git.
	staging string
	// seen has the tracked files that exist, and emptied the untracked directories that go with their files.
	seen, emptied map[string]bool
	// converted has the files that match the target commit with other bytes than the committed ones.
	converted map[string]bool
	// localRuleBytes is the size of the .gitignore files that were read from the work tree.
	localRuleBytes int64
}

// readRepository reads HEAD and the target commit. It leaves want nil if there is nothing to compare the files with.
func (c *comparison) readRepository() (err error) {
	refs, refsErr := c.r.refs()
	config, configErr := c.r.config()
	c.kept, err = c.r.kept()
	if err = cmp.Or(refsErr, configErr, err); err != nil {
		return err
	}
	c.Head, c.State.URL, c.Unsupported, c.have = refs["HEAD"], config.originURL(), c.r.unsupported(config), newTree()
	if !c.r.isComplete() {
		c.Unusable, c.have.damaged = ".git is not a complete repository", true
	} else if c.Head != "" {
		have, err := c.r.tree(c.Head)
		switch {
		case errors.Is(err, fs.ErrPermission):
			return err
		case err != nil:
			c.Unusable, c.have.damaged = "the objects of HEAD are missing or damaged", true
		default:
			c.have, c.want, c.fetched = have, have, c.Head == c.Commit
		}
	}
	if c.Unsupported != "" && c.want == nil {
		c.Unusable = c.Unsupported // nothing is known to be damaged
		return nil
	}
	if !c.Absent && c.Unusable == "" {
		if err := c.checkOwnership(); err != nil {
			return err
		}
	}
	if c.Absent || c.Unusable != "" { // .git goes, with everything that only it has
		history, err := c.r.localHistory(refs)
		for _, name := range history {
			c.Local = append(c.Local, "unpushed "+name)
		}
		if c.Absent && !c.have.damaged {
			c.want = c.have
		}
		return err
	}
	if c.Head != c.Commit {
		if want, err := c.r.tree(c.Commit); err == nil {
			c.want, c.fetched = want, true
		}
		if c.Head != "" && c.r.unpublished(refs, []string{c.Head}, c.Commit)[c.Head] {
			c.localHead = "unpushed commit " + c.Head[:12]
			c.Local = append(c.Local, c.localHead)
		}
	}
	return nil
}

// checkOwnership finds out whether the owner may run git here: nobody but the owner and root must have a say in .git.
func (c *comparison) checkOwnership() error {
	visit := func(_ fsys.ReadDir, name string, info fsys.Info) (bool, error) {
		writable := info.Kind != fsys.KindSymlink && (info.Mode&0o002 != 0 || info.Mode&0o020 != 0 && info.GID != c.Owner.GID)
		switch {
		case info.Kind == fsys.KindFile && info.Nlink > 1 && strings.HasPrefix(name, ".git/objects/"): // shared by a local clone
		case writable || info.UID != c.Owner.UID && info.UID != 0:
			c.Unusable = cmp.Or(c.Unusable, fmt.Sprintf("another user than the owner can change %q", name))
		case info.UID != c.Owner.UID && info.Kind != fsys.KindSymlink:
			c.Repairs = append(c.Repairs, name)
		}
		return true, nil
	}
	info, err := c.r.dir.Stat()
	if err != nil {
		return err
	}
	_, _ = visit(nil, ".git", info)
	return c.r.walk(c.r.dir, ".git", visit)
}

// compareIndex finds staged changes, which an update would lose. The index has no say in whether a file is modified.
func (c *comparison) compareIndex() error {
	index, err := c.r.index()
	switch {
	case errors.Is(err, fs.ErrNotExist):
		c.Repairs = append(c.Repairs, ".git/index")
		return nil
	case errors.Is(err, errCorrupt):
		c.Local = append(c.Local, "unreadable .git/index")
		return nil
	case err != nil:
		return err
	}
	var staged []string
	for name, e := range index {
		if e != c.have.entries[name] && e != c.want.entries[name] {
			staged = append(staged, name)
		}
	}
	for name, e := range c.have.entries {
		if e.isBlob() && c.want.entries[name].isBlob() && index[name].mode == 0 {
			staged = append(staged, name)
		}
	}
	slices.Sort(staged)
	for _, name := range staged {
		c.report("staged", name, "")
	}
	return nil
}
