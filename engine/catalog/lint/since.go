package lint

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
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

// base returns the commit to compare with.
func (r repository) base(since string) (string, error) {
	if since != "" {
		rev, err := r.Commit(since)
		if refused(err) {
			return "", fmt.Errorf("%w: %w", ErrRevision, err)
		}
		if err != nil || rev == "" {
			return "", fmt.Errorf("%w: %q is not a commit in the checkout of the catalog", ErrRevision, since)
		}
		base, err := r.Line("merge-base", rev, "HEAD")
		if err != nil {
			return "", fmt.Errorf("%w: %q and HEAD have none in common; is the clone shallow?", ErrRevision, since)
		}
		return base, nil
	}
	head, err := r.Commit("HEAD")
	if refused(err) {
		return "", fmt.Errorf("lint could not find out which roles have changed: %w", err)
	}
	if err != nil || head == "" {
		return "", errNoGit
	}
	changed, err := r.changed(head)
	if err != nil || len(changed) > 0 {
		return head, err
	}
	if head, err = r.Commit("HEAD^1"); err != nil || head == "" {
		return "", errNoGit
	}
	return head, nil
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
		role, _, _ := strings.Cut(strings.TrimPrefix(name, "host-roles/"), "/")
		if role = tree.Stem(role); role != "" {
			roles = append(roles, role)
		}
	}
	slices.Sort(roles)
	return slices.Compact(roles), nil
}

// versions reports roles whose version went back, and changed roles whose version was not raised. If since is empty and
// the catalog is not in a git checkout, there is nothing to compare with, and versions reports nothing.
func (l *linter) versions(checkout, since string) error {
	repo := repository{git.Checkout{Dir: checkout}}
	base, err := repo.base(since)
	if errors.Is(err, errNoGit) {
		return nil
	}
	if err != nil {
		return err
	}
	changed, err := repo.changed(base)
	if err != nil {
		return err
	}
	changed = slices.DeleteFunc(changed, func(role string) bool { return l.catalog.Role(role) == nil })
	if len(changed) == 0 {
		return nil
	}
	dir, err := os.MkdirTemp("", "gyrum-lint-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := os.Mkdir(filepath.Join(dir, "host-roles"), 0o700); err != nil {
		return err
	}
	if err := repo.Extract(base, dir, "host-roles"); err != nil {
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
		now, before := l.catalog.Role(name), was.Role(name)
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
	changed, err := document.Update(raw, func(root *document.Node) error {
		return root.Put([]string{"version"}, &document.Node{Kind: schema.Int, Text: fmt.Sprint(version)})
	})
	if err != nil {
		return raw
	}
	return changed
}

// sameResources reports whether two manifests declare the same resources in the same order, with the same contents and
// sources. What a role in CUE declares depends on the host, so its text decides.
func sameResources(a, b *catalog.RoleRecord) bool {
	sameView := func(x, y drift.Resource) bool { return bytes.Equal(x.View, y.View) }
	return a.Text == b.Text && (a.Text != "" || slices.EqualFunc(a.Resources, b.Resources, sameView))
}
