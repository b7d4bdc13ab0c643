package lint

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/system/git"
)

// ErrRevision means that Options.Since does not lead to a commit to compare with.
var ErrRevision = errors.New("no commit to compare with")

// errNoGit means that there is no earlier version to compare with. This is not a mistake of the user.
var errNoGit = errors.New("no git, no checkout, or no commit")

// repository is the git checkout that contains the catalog. It runs git instead of reading git's files, because git
// understands every way to name a revision and applies its filters to old files.
type repository struct{ git.Checkout }

// base returns the commit to compare with, and the roles that have changed since.
func (r repository) base(since string) (base string, changed []string, err error) {
	if since != "" {
		rev, err := r.Commit(since)
		if refused(err) {
			return "", nil, fmt.Errorf("%w: %w", ErrRevision, err)
		}
		if err != nil || rev == "" {
			return "", nil, fmt.Errorf("%w: %q is not a commit in the checkout of the catalog", ErrRevision, since)
		}
		base, err := r.Line("merge-base", rev, "HEAD")
		if err != nil {
			return "", nil, fmt.Errorf("%w: %q and HEAD have none in common; is the clone shallow?", ErrRevision, since)
		}
		changed, err = r.changed(base)
		return base, changed, err
	}
	head, err := r.Commit("HEAD")
	if refused(err) {
		return "", nil, fmt.Errorf("lint could not find out which roles have changed: %w", err)
	}
	if err != nil || head == "" {
		return "", nil, errNoGit
	}
	changed, err = r.changed(head)
	if err != nil || len(changed) > 0 {
		return head, changed, err
	}
	if base, err = r.Commit("HEAD^1"); err != nil || base == "" {
		return "", nil, errNoGit
	}
	changed, err = r.changed(base)
	return base, changed, err
}

// refused reports whether git does not read the checkout because it belongs to another user, as in many containers of a CI.
func refused(err error) bool { return err != nil && strings.Contains(err.Error(), "dubious ownership") }

// changed returns the roles that have at least one file that differs from the commit.
func (r repository) changed(base string) ([]string, error) {
	out, err := r.Run(nil, "diff", "--name-only", "--relative", "--no-renames", "-z", base, "--", "host-roles")
	if err != nil {
		return nil, err
	}
	var roles []string
	for name := range strings.SplitSeq(string(out), "\x00") {
		if role := roleOf(name); role != "" {
			roles = append(roles, role)
		}
	}
	slices.Sort(roles)
	return slices.Compact(roles), nil
}

// roleOf returns the role to which a file belongs.
func roleOf(file string) string {
	top, _, _ := strings.Cut(strings.TrimPrefix(file, "host-roles/"), "/")
	return tree.Stem(top)
}

// extractRoles writes some roles of a commit and its base role into an empty directory. It writes
// all roles if one of those may depend on another, as a role in CUE or a link can.
func (r repository) extractRoles(base, into string, all []git.Entry, roles []string) error {
	var needed []git.Entry
	for _, e := range all {
		role := roleOf(e.Name)
		if _, isListed := slices.BinarySearch(roles, role); !isListed && role != catalog.BaseRole {
			continue
		}
		if path.Dir(e.Name) == tree.RolesDir && (e.Link || path.Ext(e.Name) == tree.CueExtension) {
			needed = all
			break
		}
		needed = append(needed, e)
	}

	if err := r.ExtractEntries(base, into, needed); err != nil {
		return err
	}
	return os.MkdirAll(filepath.Join(into, tree.RolesDir), 0o700)
}

// unraised returns the changed roles whose version may not have been raised since a commit, which
// has the given entries. It reads only their manifests.
func (l *linter) unraised(repo repository, entries []git.Entry, changed []string) ([]string, error) {
	var manifests []git.Entry
	for _, e := range entries {
		role := roleOf(e.Name)
		if _, isChanged := slices.BinarySearch(changed, role); !isChanged {
			continue
		}
		if e.Name == l.roles[role].File && tree.IsYAML(e.Name) && !e.Submodule {
			manifests = append(manifests, e)
		}
	}
	contents, err := repo.Contents(manifests)
	if err != nil {
		return nil, err
	}

	isRaised := map[string]bool{}
	for i, e := range manifests {
		// A link, or a file that git has encrypted, shows no version here.
		head, _ := document.CutAfter(contents[i], "version")
		if before := document.Parse(&document.Report{}, head).Get("version"); before != nil {
			version, err := strconv.ParseInt(before.Text, 10, 64)
			role := roleOf(e.Name)
			isRaised[role] = err == nil && version < l.roles[role].Version
		}
	}
	return slices.DeleteFunc(changed, func(role string) bool { return isRaised[role] }), nil
}

// versions reports roles whose version went back, and changed roles whose version was not raised. If since is empty and
// the catalog is not in a git checkout, there is nothing to compare with, and versions reports nothing.
func (l *linter) versions(checkout, since string) error {
	repo := repository{git.Checkout{Dir: checkout}}
	base, changed, err := repo.base(since)
	if errors.Is(err, errNoGit) {
		return nil
	}
	if err != nil {
		return err
	}
	changed = slices.DeleteFunc(changed, func(role string) bool { return l.roles[role] == nil })
	if len(changed) == 0 {
		return nil
	}

	entries, err := repo.Tree(base, tree.RolesDir)
	if err != nil {
		return err
	}
	changed, err = l.unraised(repo, entries, changed)
	if err != nil || len(changed) == 0 {
		return err
	}

	dir, err := os.MkdirTemp("", "gyrum-lint-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := repo.extractRoles(base, dir, entries, changed); err != nil {
		return err
	}
	was, err := catalog.Open(dir)
	if err != nil {
		return err
	}
	defer was.Close()
	was.SetEvaluator(evaluate.Fresh(l.catalog.Evaluator()))
	short := base[:min(len(base), 12)]
	fix := "gyrum lint --fix"
	if since != "" {
		fix += " --since " + short
	}

	for _, name := range changed {
		now, before := l.roles[name].RoleRecord, was.Role(name)
		switch {
		case before == nil || now.Text == "" && (!now.Complete || !before.Complete):
		case now.Version < before.Version:
			const text = "the version went back from %d (in %s) to %d"
			l.wantVersion(now, before.Version+1, fix, fmt.Sprintf(text, before.Version, short, now.Version))
		case now.Version == before.Version && !sameResources(now, before):
			const text = "the resources changed since %s and the version is still %d"
			l.wantVersion(now, before.Version+1, fix, fmt.Sprintf(text, short, now.Version))
		}
	}
	return nil
}

// wantVersion reports the version of a role, and notes the right one for Fix, which cannot edit CUE.
func (l *linter) wantVersion(r *catalog.RoleRecord, version int64, fix, message string) {
	hint := fmt.Sprintf("write version: %d", version)
	if tree.IsYAML(r.File) {
		hint = "run " + fix + " and git add, or " + hint
		l.wanted[r.File] = version
	}
	l.warn(r.VersionAt, RuleVersion, message, hint)
}

// withVersion returns a manifest with another version, or unchanged if that cannot be edited.
func withVersion(raw []byte, version int64) []byte {
	head, rest := document.CutAfter(raw, "version")
	changed, err := document.Update(head, func(root *document.Node) error {
		return root.Put([]string{"version"}, &document.Node{Kind: schema.Int, Text: fmt.Sprint(version)})
	})
	if err != nil {
		return raw
	}
	return slices.Concat(changed, rest)
}

// sameResources reports whether two manifests declare the same resources in the same order, with the same contents and
// sources. What a role in CUE declares depends on the host, so its text decides.
func sameResources(a, b *catalog.RoleRecord) bool {
	sameView := func(x, y drift.Resource) bool { return bytes.Equal(x.View, y.View) }
	return a.Text == b.Text && (a.Text != "" || slices.EqualFunc(a.Resources, b.Resources, sameView))
}
