package checkout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"gyrum.ai/engine/host/files"
	"gyrum.ai/engine/host/fsys"
	"gyrum.ai/engine/internal/unpack"
)

// Target is a declared checkout.
type Target struct {
	Path, URL, Commit string
	// Owner has the owner's ids and the mode of the top directory.
	Owner files.Owner
	// Absent means that the checkout is to be removed. URL, Commit and Owner are then unused.
	Absent bool
	Force  bool
	// Claims has what other resources declare inside, by relative path.
	Claims map[string]unpack.Claim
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
	// Local describes what exists only here and would be lost, such as "modified app.py".
	Local []string
	// Repairs lists the paths that can be corrected without losing anything: a wrong owner or mode, or a stale index.
	Repairs []string
	// Unmanaged lists the claimed paths whose content does not come from the commit alone.
	Unmanaged []string

	// fetched reports whether the repository has the target commit.
	fetched bool
	// localHead is the element of Local for an unpublished HEAD.
	localHead string
	// An update removes discard and obsolete, and then creates or replaces write.
	discard, obsolete []string
	write             map[string]entry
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
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if info.Kind != fsys.KindDirectory {
		names, err := work.Names("", len(t.Claims)+2)
		if slices.ContainsFunc(names, func(name string) bool {
			_, claimed := t.Claims[name]
			return t.Absent || !claimed && name != lostAndFound
		}) {
			return &State{Found: Foreign}, err
		}
		return &State{Found: Empty}, err
	}
	r, err := openRepository(ctx, work)
	if err != nil {
		return nil, err
	}
	defer r.close()
	c := &comparison{Target: t, State: &State{Found: Repository}, r: r, fence: fence}
	if err := c.readRepository(); err != nil || c.Unusable != "" || c.want == nil {
		return c.State, err
	}
	if err := c.compareFiles(work); err != nil {
		return nil, err
	}
	return c.State, c.compareIndex()
}

// comparison is a survey in progress.
type comparison struct {
	Target
	*State
	r     *repository
	fence *files.Fence
	// have is the tree of HEAD. want is that of the target commit, or have until that is fetched.
	have, want *tree
	// seen has the tracked files that exist, and emptied the untracked directories that go with their files.
	seen, emptied map[string]bool
}

func (c *comparison) readRepository() error {
	refs, err := c.r.refs()
	config, configErr := c.r.text("config")
	if err = cmp.Or(err, configErr); err != nil {
		return err
	}
	c.Head, c.State.URL, c.have = refs["HEAD"], originURL(config), &tree{}
	if c.Head != "" {
		if c.have, err = c.r.tree(c.Head); errors.Is(err, fs.ErrPermission) {
			return err
		} else if err != nil {
			c.Unusable = "the objects of HEAD are missing, damaged or unsupported"
			return nil
		}
		c.want, c.fetched = c.have, c.Head == c.Commit
	}
	if c.Absent {
		history, err := c.r.localHistory(refs)
		for _, name := range history {
			c.Local = append(c.Local, "unpushed "+name)
		}
		c.want = c.have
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
	return c.checkOwnership()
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
	data, err := readFile(c.r.dir, "index", 8*maxMetadata)
	if errors.Is(err, fs.ErrNotExist) {
		c.Repairs = append(c.Repairs, ".git/index")
		return nil
	} else if err != nil {
		return fmt.Errorf(".git/index: %w", err)
	}
	index, err := parseIndex(data)
	if err != nil {
		c.Local = append(c.Local, "unreadable .git/index")
		return nil
	}
	var staged []string
	for name, e := range index {
		if e != c.have.entries[name] && e != c.want.entries[name] {
			staged = append(staged, "staged "+name)
		}
	}
	for name, e := range c.have.entries {
		if e.isBlob() && c.want.entries[name].isBlob() && index[name].mode == 0 {
			staged = append(staged, "staged "+name)
		}
	}
	slices.Sort(staged)
	c.Local = append(c.Local, staged...)
	return nil
}
