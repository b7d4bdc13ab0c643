package catalog

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/engine/internal/git"
	"gyrum.ai/internal/lazy"
)

// Ancestry identifies a commit of a catalog so that another clone can tell whether it has that commit's changes.
type Ancestry struct {
	// Revision is as HostPlan.Revision returns it.
	Revision string `json:"revision,omitempty"`
	// Tree is the ID of the catalog's directory in the commit. A squash or a rebase keeps it.
	Tree string `json:"tree,omitempty"`
	// Superseded are the earlier commits with the same tree, to which a revert has returned. A clone that has only those still lacks
	// the revert.
	Superseded []string `json:"superseded,omitempty"`
	// Committed is the commit's date in seconds since 1970, or 0. A shallow clone of an older commit cannot have its changes.
	Committed int64 `json:"committed,omitempty"`
}

var objectID = lazy.Regexp(`^([0-9a-f]{40}|[0-9a-f]{64})$`)

// AncestryOf returns the ancestry of the commit that is checked out in a catalog's directory. It is empty outside git.
func AncestryOf(dir string) Ancestry {
	commit := CommitOf(dir)
	if commit.ID == "" || commit.released {
		return Ancestry{Revision: commit.ID}
	}
	a := Ancestry{Revision: commit.ID, Committed: commitDate(git.Checkout{Dir: dir, Foreign: true}, commit.ID)}
	versions, err := versionsOf(git.Checkout{Dir: dir, Foreign: true}, commit.ID)
	if err != nil || len(versions) == 0 {
		return a // the commit alone is stricter
	}
	a.Tree = versions[0].tree
	hasDiffered := false
	for _, v := range versions {
		if v.tree != a.Tree {
			hasDiffered = true
		} else if hasDiffered {
			a.Superseded = append(a.Superseded, v.commit)
		}
	}
	return a
}

// MissingFrom reports whether the history of the checkout in dir lacks the commit, and any other with its content. An error says why
// that cannot be verified.
func (a Ancestry) MissingFrom(dir string) (bool, error) {
	head := CommitOf(dir)
	applied := strings.TrimSuffix(a.Revision, dirty)
	switch {
	case head.released && strings.TrimSuffix(head.ID, dirty) == applied:
		return false, nil
	case head.ID == "" || head.released:
		return false, errors.New("the catalog is not in a git checkout")
	case !objectID().MatchString(applied):
		return false, errors.New("the last apply recorded no commit")
	}
	checkout := git.Checkout{Dir: dir, Foreign: true}
	if isAncestor(checkout, applied, head.ID) {
		return false, nil
	}
	hasContent, err := a.hasContentIn(checkout, applied, head.ID)
	if hasContent || err != nil {
		return false, err
	}
	if isAncestor(checkout, head.ID, applied) {
		return true, nil
	}
	shallow, err := checkout.Line("rev-parse", "--is-shallow-repository")
	if err != nil {
		return false, err
	}
	headDate := commitDate(checkout, head.ID)
	isOlder := headDate != 0 && headDate < a.Committed
	if shallow == "true" && !isOlder {
		return false, errors.New("the clone is shallow")
	}
	return true, nil
}

// hasContentIn reports whether the history of head has the tree of the applied commit.
func (a Ancestry) hasContentIn(checkout git.Checkout, applied, head string) (bool, error) {
	versions, err := versionsOf(checkout, head)
	if err != nil {
		return false, err
	}
	isRecorded := a.Tree != ""
	if !isRecorded { // a local apply records only the commit, which this clone may have fetched
		a.Tree, err = checkout.Line("rev-parse", "--verify", "--quiet", applied+":./")
		if err != nil {
			return false, nil
		}
	}
	for i, v := range versions {
		if v.tree != a.Tree {
			continue
		}
		isSuperseded := slices.Contains(a.Superseded, v.commit) || !isRecorded && isAncestor(checkout, v.commit, applied)
		if i == 0 || !isSuperseded {
			return true, nil
		}
	}
	return false, nil
}

// commitDate returns 0 if git does not know the commit.
func commitDate(checkout git.Checkout, commit string) int64 {
	line, _ := checkout.Line("log", "-1", "--no-show-signature", "--format=%ct", commit, "--")
	date, _ := strconv.ParseInt(line, 10, 64)
	return date
}

func isAncestor(checkout git.Checkout, ancestor, descendant string) bool {
	_, err := checkout.Run(nil, "merge-base", "--is-ancestor", ancestor, descendant)
	return err == nil
}

// version is a commit with the tree of the catalog's directory.
type version struct{ commit, tree string }

// versionsOf returns a commit and those in its history that changed the directory, each before its parents.
func versionsOf(checkout git.Checkout, head string) ([]version, error) {
	listed, err := checkout.Line("rev-list", "--full-history", "--topo-order", head, "--", ".")
	if err != nil {
		return nil, err
	}
	commits := append([]string{head}, strings.Fields(listed)...)
	var names strings.Builder
	for _, commit := range commits {
		fmt.Fprintf(&names, "%s:./\n", commit)
	}
	out, err := checkout.Run(strings.NewReader(names.String()), "cat-file", "--batch-check=%(objectname)")
	if err != nil {
		return nil, err
	}
	trees := strings.Split(strings.TrimSpace(string(out)), "\n")
	if len(trees) != len(commits) {
		return nil, fmt.Errorf("git cat-file: %d answers for %d commits", len(trees), len(commits))
	}
	if !objectID().MatchString(trees[0]) {
		return nil, errors.New("the catalog's directory is not committed")
	}
	versions := make([]version, len(commits))
	for i, commit := range commits {
		versions[i] = version{commit: commit, tree: trees[i]}
	}
	return versions, nil
}
