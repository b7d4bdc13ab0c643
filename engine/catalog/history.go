package catalog

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/system/git"
)

// Version is something that a catalog declares, as one commit has it.
type Version struct {
	ID string
	// Lines counts each line of its text. It is nil if the commit cannot be read.
	Lines map[string]int
}

// carries reports whether v has the lines that another version has added to base, and lacks those that it has removed.
func (v Version) carries(base, other Version) bool {
	differs := false
	for _, lines := range []map[string]int{base.Lines, other.Lines} {
		for line := range lines {
			direction := other.Lines[line] - base.Lines[line]
			if direction*(v.Lines[line]-other.Lines[line]) < 0 {
				return false
			}
			differs = differs || direction != 0
		}
	}
	return differs && v.Lines != nil && other.Lines != nil
}

// ErrUncommitted says that a version was applied without a commit, and that the checkout's history does not have it.
var ErrUncommitted = errors.New("it was applied without a commit")

// History is the git history of a catalog's checkout. It asks git each question once, and is not safe for concurrent use.
type History struct {
	checkout git.Checkout
	head     *Commit
	answers  map[string][]string
}

// HistoryOf returns the history of the catalog in a directory.
func HistoryOf(dir string) *History {
	return &History{checkout: git.Checkout{Dir: dir, Foreign: true}, head: CommitOf(dir), answers: map[string][]string{}}
}

// Lacks names the commit that the checkout lacks in order to have a version that was applied from a. It returns "" if the checkout
// descends from that commit or from a rewrite of it, or has the same change from another one. An error says why that is unknown.
func (h *History) Lacks(a Ancestry, applied string, in func(commit string) Version) (string, error) {
	commit, isDirty := strings.CutSuffix(a.Revision, dirty)
	if !h.isInGit() {
		if commit == strings.TrimSuffix(h.head.ID, dirty) {
			return "", nil
		}
		return "", errors.New("the catalog is not in a git checkout")
	}
	if missing := h.missingInSubmodule(commit); missing != "" {
		return missing, nil
	}
	isApplied := func(commit string) bool { return in(commit).ID == applied }
	isUncommitted := !objectID().MatchString(commit) || isDirty && h.knows(commit) && !isApplied(commit)
	if !isUncommitted && h.includes(commit) {
		return "", nil
	}
	later := h.since(commit, a)
	if isApplied(h.head.ID) || later.beginWith(isApplied) || later.introduce(isApplied) {
		return "", nil
	}
	if isUncommitted {
		return "", ErrUncommitted
	}
	for _, successor := range h.successors(commit) { // git may have merged the change with others in the same file
		base := h.line("merge-base", commit, h.head.ID)
		isMerged := base != "" && later.introduce(func(c string) bool { return in(c).carries(in(base), in(successor)) })
		// If a branch has taken its own change back, only its other changes show that it was squashed.
		isTakenBack := len(later) > 0 && in(successor).ID == in(h.head.ID).ID
		if isMerged || isTakenBack && later.introduce(func(c string) bool { return h.hasAllOf(c, successor) }) {
			return "", nil
		}
	}
	reachesRoot := slices.ContainsFunc(later, func(c revision) bool { return len(c.parents) == 0 })
	if reachesRoot && h.line("rev-parse", "--is-shallow-repository") == "true" {
		return "", errors.New("the clone is shallow")
	}
	return fmt.Sprintf("commit %.12s", commit), nil
}

func (h *History) isInGit() bool { return h.head.ID != "" && !h.head.released }

// lines returns the output of git. A command that fails has none, and so proves nothing: the checkout then lacks the commit.
func (h *History) lines(args ...string) []string {
	key := fmt.Sprint(h.checkout.Dir, args)
	if _, asked := h.answers[key]; !asked {
		h.answers[key] = nil
		out, err := h.checkout.Line(args...)
		if err == nil && out != "" {
			h.answers[key] = strings.Split(out, "\n")
		}
	}
	return h.answers[key]
}

func (h *History) line(args ...string) string { return strings.Join(h.lines(args...), "") }

func (h *History) knows(commit string) bool {
	return objectID().MatchString(commit) && h.line("cat-file", "-t", commit) == "commit"
}

func (h *History) includes(commit string) bool {
	return slices.Contains(h.successors(commit), h.line("rev-parse", "HEAD"))
}

// hasAllOf reports whether merging another commit into a commit would change nothing.
func (h *History) hasAllOf(commit, other string) bool {
	merged := h.line("merge-tree", "--write-tree", commit, other)
	return merged != "" && merged == h.line("rev-parse", commit+"^{tree}")
}

// successors returns a commit with all that this clone has built on it, or has made of it by an amend or a rebase.
func (h *History) successors(commit string) []string {
	if !h.knows(commit) {
		return nil
	}
	var all []string
	rewrites := h.rewrites()
	for next := []string{commit}; len(next) > 0; next = next[1:] {
		all = slices.Concat(all, next[:1], h.lines("rev-list", "--ancestry-path", "--all", "--reflog", "^"+next[0]))
		for rewritten, old := range rewrites {
			if slices.Contains(all, old) && !slices.Contains(all, rewritten) && !slices.Contains(next, rewritten) {
				next = append(next, rewritten)
			}
		}
	}
	return all
}

// rewrites returns, for each commit with which an amend or a rebase has ended, the one that it has replaced. The reflog of HEAD outlasts a
// deleted branch, and those of the branches have the work of other worktrees.
func (h *History) rewrites() map[string]string {
	replaced := map[string]string{}
	for _, refs := range []string{"HEAD", "--branches"} {
		// tips has the commit at which HEAD has left each branch. The first branch has the name "" until an entry names it.
		last, tips, branch := map[string]string{}, map[string]string{}, ""
		for _, entry := range slices.Backward(h.lines("log", "--walk-reflogs", "--no-show-signature", "--format=%H %gd %gs", refs, "--")) {
			commit, rest, _ := strings.Cut(entry, " ")
			ref, _, _ := strings.Cut(rest, "@{")
			action, message, _ := strings.Cut(rest, ": ")
			target := strings.TrimPrefix(message[strings.LastIndex(message, " ")+1:], "refs/heads/")
			switch {
			case strings.HasSuffix(action, "(amend)"), strings.HasSuffix(action, "(finish)") && refs != "HEAD":
				replaced[commit] = last[ref]
			case strings.HasSuffix(action, "(start)"):
				tips[branch] = last[ref]
			case strings.HasSuffix(action, "(finish)"):
				replaced[commit] = cmp.Or(tips[target], tips[""])
				delete(tips, "")
				branch = target
			case strings.HasSuffix(action, " checkout"), strings.HasSuffix(action, " rebase"):
				left, _, _ := strings.Cut(strings.TrimPrefix(message, "moving from "), " ")
				tips[cmp.Or(branch, left)] = last[ref]
				branch = target
			}
			last[ref] = commit
		}
	}
	return replaced
}

// missingInSubmodule names what a commit has pinned in a submodule that git pull has left behind, or returns "".
func (h *History) missingInSubmodule(commit string) string {
	pins := h.pinsOf(h.head.ID)
	needed := pins
	if len(pins) > 0 && h.knows(commit) {
		needed = h.pinsOf(commit)
	}
	for name, pin := range pins {
		checkout, isInitialized := h.checkout.Submodule(name)
		if !isInitialized || needed[name] == "" {
			continue
		}
		sub := &History{checkout: checkout, answers: h.answers}
		if !sub.includes(pin) && !sub.includes(needed[name]) {
			return fmt.Sprintf("commit %.12s of the submodule %s", needed[name], name)
		}
	}
	return ""
}

// pinsOf returns the commit of each submodule, by path.
func (h *History) pinsOf(commit string) map[string]string {
	pins := map[string]string{}
	for _, entry := range h.lines("ls-tree", "-r", "-d", commit) {
		if pin, isSubmodule := strings.CutPrefix(entry, "160000 commit "); isSubmodule {
			id, name, _ := strings.Cut(pin, "\t")
			pins[name] = id
		}
	}
	return pins
}

// revision is a commit that changes the catalog's directory, with the nearest earlier ones that do.
type revision struct {
	id      string
	parents []string
}

type revisions []revision

// since returns the checkout's commits that did not precede an applied one, the oldest first.
func (h *History) since(commit string, a Ancestry) revisions {
	args := []string{"rev-list", "--reverse", "--full-history", "--parents", "--ignore-missing", h.head.ID}
	if !h.knows(commit) {
		args = append(args, fmt.Sprint("--max-age=", a.Committed))
	}
	for _, earlier := range append([]string{commit}, a.Superseded...) {
		if objectID().MatchString(earlier) {
			args = append(args, "^"+earlier)
		}
	}
	var later revisions
	for _, line := range h.lines(append(args, "--", ".")...) {
		ids := strings.Fields(line)
		later = append(later, revision{id: ids[0], parents: ids[1:]})
	}
	return later
}

// introduce reports whether one of the commits has something that none of its parents has. A branch that was merely begun before a
// resource was added does not thereby remove it.
func (r revisions) introduce(has func(commit string) bool) bool {
	return slices.ContainsFunc(r, func(c revision) bool { return has(c.id) && !slices.ContainsFunc(c.parents, has) })
}

// beginWith reports whether all earlier commits on which these build have something.
func (r revisions) beginWith(has func(commit string) bool) bool {
	var earlier []string
	for _, c := range r {
		earlier = append(earlier, c.parents...)
	}
	isLater := func(id string) bool { return slices.ContainsFunc(r, func(c revision) bool { return c.id == id }) }
	earlier = slices.DeleteFunc(earlier, isLater)
	return len(earlier) > 0 && !slices.ContainsFunc(earlier, func(id string) bool { return !has(id) })
}
