package main

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"
)

// target is a commit with the versions that it gets.
type target struct {
	commit string
	time   time.Time
	// version is that of the module, such as v1.2.0-rc.1.
	version string
	// programVersion is what the programs report, such as 1.2.0~rc.1.
	programVersion string
}

// moduleVersion converts a version of the changelog.
func moduleVersion(version string) string { return "v" + strings.ReplaceAll(version, "~", "-") }

// programVersion is the reverse of moduleVersion.
func programVersion(version string) string {
	return strings.ReplaceAll(strings.TrimPrefix(version, "v"), "-", "~")
}

func isVersion(text string) bool { return text != "" && semver.Canonical(text) == text }

// resolve returns the target that a revision names. It may move the HEAD of the clone.
func (c *clone) resolve(ctx context.Context, revision string) (target, error) {
	releases, err := c.releases(ctx)
	if err != nil {
		return target{}, err
	}
	for _, version := range []string{revision, moduleVersion(revision)} {
		if isVersion(version) {
			return c.resolveVersion(ctx, version, releases)
		}
	}

	commit, err := c.findCommit(ctx, revision)
	if err != nil {
		return target{}, err
	}
	for _, version := range sortedVersions(releases) {
		if releases[version] == commit {
			return c.newTarget(ctx, commit, version)
		}
	}
	return c.unreleasedTarget(ctx, commit, releases)
}

// releases returns the commit of each released version, from packaging/released-commits and from the tags.
func (c *clone) releases(ctx context.Context) (map[string]string, error) {
	releases := map[string]string{}
	recorded, _ := c.git(ctx, "show", "HEAD:packaging/released-commits") // older commits lack the file
	for line := range strings.Lines(recorded) {
		version, commit, _ := strings.Cut(strings.TrimSpace(line), " ")
		if isVersion(moduleVersion(version)) {
			releases[moduleVersion(version)] = commit
		}
	}

	tags, err := c.git(ctx, "tag", "--list", "v*")
	if err != nil {
		return nil, err
	}
	for tag := range strings.FieldsSeq(tags) {
		if !isVersion(tag) {
			continue
		}
		commit, err := c.findCommit(ctx, "refs/tags/"+tag+"^") // the tag names the module, a child of the sources
		if err != nil {
			return nil, err
		}
		releases[tag] = commit
	}
	return releases, nil
}

func sortedVersions(releases map[string]string) []string {
	return slices.SortedFunc(maps.Keys(releases), semver.Compare)
}

// resolveVersion returns a release, or else HEAD if that has this version and is about to be released.
func (c *clone) resolveVersion(ctx context.Context, version string, releases map[string]string) (target, error) {
	if recorded, isReleased := releases[version]; isReleased {
		commit, err := c.findCommit(ctx, recorded)
		if err != nil {
			return target{}, fmt.Errorf("%s: %w", version, err)
		}
		return c.newTarget(ctx, commit, version)
	}

	head, err := c.findCommit(ctx, "HEAD")
	if err != nil {
		return target{}, err
	}
	reported, err := c.versionOf(ctx, head)
	if err != nil {
		return target{}, err
	}
	if moduleVersion(reported) != version {
		return target{}, fmt.Errorf("%s has no version %s; name a commit, such as HEAD, or one of the releases %v", c.url, version, sortedVersions(releases))
	}
	return c.newTarget(ctx, head, version)
}

var commitID = regexp.MustCompile(`^[0-9a-f]{40}$`)

// findCommit returns the full ID of a revision.
func (c *clone) findCommit(ctx context.Context, revision string) (string, error) {
	parse := []string{"rev-parse", "--quiet", "--verify", "--end-of-options", revision + "^{commit}"}
	commit, err := c.git(ctx, parse...)
	if err != nil && commitID.MatchString(revision) {
		_, _ = c.git(ctx, "fetch", "--quiet", "origin", revision) // it may be on no branch; if this fails, so does the next call
		commit, err = c.git(ctx, parse...)
	}
	if err != nil {
		return "", fmt.Errorf("%s has no commit %q; name a commit that is on no branch by its full ID", c.url, revision)
	}
	return commit, nil
}

func (c *clone) newTarget(ctx context.Context, commit, version string) (target, error) {
	date, err := c.git(ctx, "log", "-1", "--no-show-signature", "--format=%cI", commit)
	if err != nil {
		return target{}, err
	}
	committed, err := time.Parse(time.RFC3339, date)
	if err != nil {
		return target{}, err
	}
	return target{commit: commit, time: committed.UTC(), version: version, programVersion: programVersion(version)}, nil
}

// unreleasedTarget returns a target with a pseudo-version. That names the commit, so the go command never takes one commit's
// module from its cache for that of another, even if their programs report the same version.
func (c *clone) unreleasedTarget(ctx context.Context, commit string, releases map[string]string) (target, error) {
	t, err := c.newTarget(ctx, commit, "")
	if err != nil {
		return target{}, err
	}

	previous := ""
	for _, version := range sortedVersions(releases) {
		if _, err := c.git(ctx, "merge-base", "--is-ancestor", releases[version], commit); err == nil {
			previous = version
		}
	}
	t.version = module.PseudoVersion(semver.Major(previous), previous, t.time, commit[:12])
	t.programVersion, err = c.versionOf(ctx, commit)
	return t, err
}

// versionOf returns the version that make build gives the programs of a commit.
func (c *clone) versionOf(ctx context.Context, commit string) (string, error) {
	if err := c.checkOut(ctx, commit); err != nil {
		return "", err
	}
	return c.run(ctx, "sh", "packaging/version")
}
