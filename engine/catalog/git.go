package catalog

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/git"
	"gyrum.ai/internal/util/words"
)

// usedFiles returns the files that a host's plan depends on, including files that may be missing.
func usedFiles(h *host, uses []use, roles map[string]*manifest.Role) []string {
	used := []string{tree.CatalogFile, tree.Short(tree.CatalogFile), h.file,
		path.Join(tree.RolesDir, BaseRole+tree.Extension), path.Join(tree.RolesDir, BaseRole+tree.ShortExtension), path.Join(tree.RolesDir, BaseRole+tree.CueExtension)}
	for _, u := range uses {
		used = append(used, roles[u.name].Sources...)
		for i := range roles[u.name].Resources {
			if content := roles[u.name].Resources[i].Content; content != nil && content.Source != "" {
				used = append(used, content.Source)
			}
		}
	}
	return used
}

// dirty follows the id of a commit if the catalog has changes that are not committed.
const dirty = "+dirty"

// Commit describes the git checkout that contains a catalog.
type Commit struct {
	// ID is the id of the commit that is checked out. It is empty without git, a checkout or a commit.
	ID string
	// Behind is the number of commits that the upstream branch had at the last fetch and the checkout does not have. It
	// is nil when the number is unknown.
	Behind *int
	// Fetched is when the checkout last heard from its upstream. It is zero if it never fetched after it was cloned.
	Fetched time.Time
	// NoRemote is set if the repository has no remote.
	NoRemote bool

	files map[string]string // the object ids of the catalog's files
	// released is set for a catalog without git that a hub has delivered. Nobody changes its files.
	released bool
}

// RevisionFile has the commit of a catalog that was delivered without git. It is empty in the state
// of a pool, which it only marks as delivered.
const RevisionFile = ".gyrum-revision"

// releasedCommit returns the commit that RevisionFile names.
func releasedCommit(dir string) *Commit {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return &Commit{}
	}
	defer root.Close()
	raw, err := tree.ReadRegular(root, RevisionFile, 100)
	info, wrong := root.Stat(RevisionFile)
	if err != nil || wrong != nil || len(raw) == 0 {
		return &Commit{}
	}
	return &Commit{ID: words.Printable(strings.TrimSpace(string(raw))), Fetched: info.ModTime().UTC().Truncate(time.Second), released: true}
}

// Commit returns the commit that is checked out. It runs git, which takes a few milliseconds, so call it in parallel
// with other work.
func (c *Catalog) Commit() *Commit {
	commit := CommitOf(c.path)
	if commit.ID == "" || commit.released {
		return commit
	}
	if commit.list(c.path, tree.CatalogFile, tree.Short(tree.CatalogFile), tree.HostsDir, tree.RolesDir) != nil {
		return &Commit{}
	}
	return commit
}

// CommitMessage returns the message of the commit that the catalog in dir has checked out, or "" outside a git repository.
func CommitMessage(dir string) string {
	raw, _ := git.Checkout{Dir: dir, Foreign: true}.Run(nil, "cat-file", "commit", "HEAD")
	_, text, _ := strings.Cut(string(raw), "\n\n")
	return strings.TrimSpace(text)
}

// Loses reports whether a revision, as HostPlan.Revision returns it, has changes that the checkout of a catalog lacks. It does not if
// nobody can tell, as in a shallow clone.
func Loses(dir, revision string) bool {
	if revision == "" {
		return false
	}
	checkout := git.Checkout{Dir: dir, Foreign: true} // in the container of a CI job, the checkout often belongs to another user
	if _, err := checkout.Run(nil, "merge-base", "--is-ancestor", strings.TrimSuffix(revision, dirty), "HEAD"); err == nil {
		return false
	}
	shallow, err := checkout.Line("rev-parse", "--is-shallow-repository")
	return err == nil && shallow == "false"
}

// list notes the ids of files and of the files in folders, as the commit has them. dir is the catalog.
func (c *Commit) list(dir string, names ...string) error {
	c.files = map[string]string{}
	return c.listTree(git.Checkout{Dir: dir, Foreign: true}, c.ID, "", names...)
}

// listTree notes the files of a commit, and of its submodules, under a prefix.
func (c *Commit) listTree(checkout git.Checkout, commit, prefix string, names ...string) error {
	entries, err := checkout.Tree(commit, names...)
	for _, e := range entries {
		name := path.Join(prefix, e.Name)
		if e.Submodule {
			if sub, initialized := checkout.Submodule(e.Name); initialized && c.listTree(sub, e.ID, name) == nil {
				continue
			}
		}
		c.files[name] = e.ID
	}
	return err
}

// CheckoutOf returns what a status says about the catalog in a folder, without reading its manifests. It compares only files that the
// host can use with the commit: those of the roles, and its own record.
func CheckoutOf(dir, host string) drift.Checkout {
	c := CommitOf(dir)
	found := drift.Checkout{Revision: c.ID, BehindUpstream: c.Behind, FetchedAt: c.Fetched, NoRemote: c.NoRemote}
	if c.ID == "" || c.released || c.list(dir, tree.CatalogFile, tree.Short(tree.CatalogFile), path.Join(tree.HostsDir, host+tree.Extension), path.Join(tree.HostsDir, host+tree.ShortExtension), tree.RolesDir) != nil {
		return found
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return found
	}
	defer root.Close()
	index := git.Index{}
	for name, object := range c.files {
		if ids := tree.FileIDs(root, name); ids == nil || !slices.Contains(ids, object) && !index.Untouched(filepath.Join(dir, name), object) {
			found.Revision += dirty
			break
		}
	}
	return found
}

// CommitOf returns the commit that is checked out in a folder. It does not say which files differ from it.
func CommitOf(dir string) *Commit {
	if !mayBeInCheckout(dir) {
		return releasedCommit(dir)
	}
	checkout := git.Checkout{Dir: dir, Foreign: true}
	// Without an upstream branch git fails, but it prints HEAD before that.
	found, _ := checkout.Run(nil, "rev-parse", "--git-path", "FETCH_HEAD", "--revs-only", "HEAD", "@{upstream}")
	fetched, revisions, _ := strings.Cut(strings.TrimSpace(string(found)), "\n")
	head, upstream, _ := strings.Cut(revisions, "\n")
	if head == "" {
		return releasedCommit(dir)
	}
	commit := &Commit{ID: head}
	if upstream == "" {
		remotes, err := checkout.Line("remote")
		commit.NoRemote = err == nil && remotes == ""
	}
	if !filepath.IsAbs(fetched) {
		fetched = filepath.Join(dir, fetched)
	}
	if info, err := os.Stat(fetched); err == nil {
		if info.Size() == 0 { // git empties the file first, so the last fetch has failed
			return commit
		}
		commit.Fetched = info.ModTime().UTC().Truncate(time.Second)
	}
	switch upstream {
	case "":
	case head:
		commit.Behind = new(0)
	default:
		commit.Behind = missing(checkout, head, upstream)
	}
	return commit
}

// mayBeInCheckout reports whether a directory or one above it may have a .git. Starting git would take a tenth of a check's time.
func mayBeInCheckout(dir string) bool {
	dir, err := filepath.Abs(dir)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	for ; err == nil; dir = filepath.Dir(dir) {
		if _, err := os.Lstat(filepath.Join(dir, ".git")); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		if dir == filepath.Dir(dir) {
			return false
		}
	}
	return true
}

// Fetch asks the upstream of a folder's checkout for its newest commits. It changes no file of the catalog. git refuses the
// checkout of another user, because its configuration could name programs to run.
func Fetch(dir string) error {
	_, err := git.Checkout{Dir: dir}.Run(nil, "fetch", "--quiet")
	return err
}

// missing returns the number of commits that upstream has and head does not have. It returns nil when the number is
// unknown, as in a shallow clone whose histories do not meet.
func missing(checkout git.Checkout, head, upstream string) *int {
	out, err := checkout.Run(nil, "rev-list", "--boundary", head+".."+upstream)
	if err != nil {
		return nil
	}
	commits := strings.Count(string(out), "\n")
	meet := strings.Count(string(out), "-") // - marks a commit that both have
	if commits > 0 && meet == 0 {
		return nil
	}
	return new(commits - meet)
}

// Revision returns the id of a commit. It appends "+dirty" when a file that the plan depends on was read with other
// content than the committed one.
func (p *HostPlan) Revision(commit *Commit) string {
	if commit.ID == "" || commit.released {
		return commit.ID
	}
	selects := slices.ContainsFunc(p.Roles, func(u RoleUse) bool { return p.roles[u.Name].Selects })
	if p.catalog.differs(commit, p.files) || selects && p.catalog.hostsDiffer(commit) {
		return commit.ID + dirty
	}
	return commit.ID
}

// hostsDiffer reports whether a host record was added, changed or deleted since a commit.
func (c *Catalog) hostsDiffer(commit *Commit) bool {
	differs, _ := c.dirtyHosts.get(commit.ID, func(string) (bool, []Finding) {
		var names []string
		for name := range commit.files {
			if path.Dir(name) == tree.HostsDir && tree.IsYAML(name) && path.Base(name)[0] != '.' {
				names = append(names, name)
			}
		}
		for _, name := range c.hosts {
			h, _ := c.host(name) // valid, or no role could select hosts
			names = append(names, h.file)
		}
		return c.differs(commit, names), nil
	})
	return differs
}

// differs reports whether one of some files was read with other content than a commit has.
func (c *Catalog) differs(commit *Commit, names []string) bool {
	index := git.Index{}
	for _, name := range names {
		ids, _ := c.dir.Blobs.Load(name)
		read, _ := ids.([]string)
		if read != nil && !slices.Contains(read, commit.files[name]) { // git has a link's target, not the content behind it
			var links map[string]string
			name, links = tree.Resolve(os.DirFS(c.path), name)
			for link, target := range links {
				if !slices.Contains(tree.ObjectIDs([]byte(target)), commit.files[link]) {
					return true
				}
			}
		}
		object := commit.files[name]
		if (read != nil || object != "") && !slices.Contains(read, object) && !converted(index, c.path, name, object, read) {
			return true
		}
	}
	return false
}

// converted reports whether a file differs from its object only because git converted it. read identifies the bytes that the plan used.
func converted(index git.Index, dir, name, object string, read []string) bool {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return false
	}
	defer root.Close()
	if !index.Untouched(filepath.Join(dir, name), object) {
		return false
	}
	return read != nil && slices.Equal(tree.FileIDs(root, name), read)
}

// Checkout writes the catalog as it was in a git revision into a folder. dir is the catalog's folder in a checkout.
func Checkout(dir, revision, into string) error {
	checkout := git.Checkout{Dir: dir}
	commit, err := checkout.Commit(revision)
	if err != nil {
		return fmt.Errorf("%s is neither a directory nor a revision that git can read: %w", revision, err)
	}
	if commit == "" {
		return fmt.Errorf("%s is neither a directory nor a revision in the checkout of %s", revision, dir)
	}
	return checkout.Extract(commit, into, tree.CatalogFile, tree.Short(tree.CatalogFile), tree.HostsDir, tree.RolesDir, "secrets", "plugins", "docs/adr", "gyrum.lock")
}

// Ignored returns a warning for each needed file that a clone would lack, because git ignores it.
// The needed files are the given ones and those that the catalog has read so far, so call it after
// linting. It returns nothing outside a repository that git can read.
func (c *Catalog) Ignored(needed ...string) (found []Finding) {
	checkout := git.Checkout{Dir: c.path} // not Foreign, so that the user's global patterns count
	ignored, _ := checkout.Run(nil, "ls-files", "-z", "--others", "--ignored", "--exclude-standard")
	for name := range strings.SplitSeq(string(ignored), "\x00") {
		_, isRead := c.dir.Blobs.Load(name)
		_, isSecret := c.sealed.read.Load(name)
		if isRead || isSecret || slices.Contains(needed, name) {
			found = append(found, Finding{Pos: drift.Position{File: name}, Rule: RuleIgnored, Severity: SeverityWarn,
				Message: "the catalog needs this file, but git ignores it",
				Hint:    "unless it has secrets, add it with git add --force"})
		}
	}
	return found
}
