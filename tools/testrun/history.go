package main

import (
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// landingSpan is how far back a landing's commits are assumed to reach if no branch shows where they begin.
const landingSpan = 3 * time.Hour

func git(ctx context.Context, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(stderr.String()))
	}
	return strings.TrimSpace(string(out)), nil
}

// shareOfCommit returns the share that the checked-out commit chooses.
func shareOfCommit(ctx context.Context, shares part) (part, error) {
	commit, err := git(ctx, "rev-parse", "HEAD")
	if err != nil {
		return noPart, err
	}
	number, err := strconv.ParseUint(commit[:12], 16, 64)
	if err != nil {
		return noPart, err
	}
	return part(number%uint64(shares)) + 1, nil
}

// base is the commit of the previous landing, and how it was found.
type base struct {
	commit, reason string
}

// previousLanding returns the revision since if that is not empty, and otherwise the previous landing as far as the history shows it.
func previousLanding(ctx context.Context, since string) (base, error) {
	if since != "" {
		commit, err := git(ctx, "rev-parse", "--verify", "--end-of-options", since+"^{commit}")
		if err != nil {
			return base{}, fmt.Errorf("%s=%s must name a commit: %w", sinceEnv, since, err)
		}
		return base{commit, sinceEnv}, nil
	}
	head, err := git(ctx, "rev-parse", "HEAD")
	if err != nil {
		return base{}, err
	}
	// A clone without a remote has no such branch, and in a fresh clone it is HEAD itself.
	const landed = "origin/main"
	fork, err := git(ctx, "merge-base", "HEAD", landed)
	isAhead := err == nil && fork != head
	if isAhead {
		return base{fork, "the last commit that is also in " + landed}, nil
	}
	return lastCommitBeforeSpan(ctx)
}

func lastCommitBeforeSpan(ctx context.Context) (base, error) {
	date, err := git(ctx, "show", "--no-patch", "--format=%cI", "HEAD")
	if err != nil {
		return base{}, err
	}
	committed, err := time.Parse(time.RFC3339, date)
	if err != nil {
		return base{}, err
	}
	before := "--before=" + committed.Add(-landingSpan).Format(time.RFC3339)
	commit, err := git(ctx, "rev-list", "--first-parent", "--max-count=1", before, "HEAD")
	if err != nil {
		return base{}, err
	}
	if commit != "" {
		return base{commit, fmt.Sprintf("the last commit that is %.0f hours older than HEAD", landingSpan.Hours())}, nil
	}
	commit, err = git(ctx, "rev-list", "--first-parent", "--max-parents=0", "HEAD")
	return base{commit, "the oldest commit of this clone; if it is shallow, earlier changes are missed"}, err
}

// changedFiles returns the files that differ from a commit, including those that are not committed.
// It leaves out a file that has only moved, even into a package of another name.
func changedFiles(ctx context.Context, commit string) ([]string, error) {
	counts, err := git(ctx, "diff", "--numstat", "-z", "--find-renames", "--ignore-matching-lines=^package [a-z0-9_]*$",
		"--diff-filter=d", commit, "--")
	if err != nil {
		return nil, err
	}
	untracked, err := git(ctx, "ls-files", "-z", "--others", "--exclude-standard")
	if err != nil {
		return nil, err
	}

	files := strings.FieldsFunc(untracked, func(r rune) bool { return r == 0 })
	for _, entry := range numstatEntry.FindAllStringSubmatch(counts, -1) {
		hasOnlyMoved := strings.HasPrefix(entry[0], "0\t0\t\x00")
		if !hasOnlyMoved {
			files = append(files, entry[1])
		}
	}
	return files, nil
}

// numstatEntry matches what git diff --numstat -z prints for a file: the added and the deleted
// lines, the earlier name if it has moved, and the name, which is the submatch.
var numstatEntry = regexp.MustCompile(`[-0-9]+\t[-0-9]+\t(?:\x00[^\x00]+\x00)?([^\x00]+)\x00`)
