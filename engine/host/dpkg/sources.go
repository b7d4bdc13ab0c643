package dpkg

import (
	"context"
	"iter"
	"maps"
	"os"
	"slices"
	"strings"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/pkgdb"
)

// CheckSource returns an error if apt has no package list for a repository in a source file, even after fetching the lists. apt itself
// would go on, and take packages from other sources. Lists from an earlier update are enough, since apt then still knows which packages
// come from there.
func (m *Manager) CheckSource(ctx context.Context, file string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	targets, err := targetsOf(ctx, file)
	if err != nil {
		return err
	}
	if !m.isRefreshed() && (sourcesChanged() || unlisted(targets) != nil) {
		m.refresh(ctx)
	}
	switch names := unlisted(targets); {
	case names == nil:
		return nil
	case m.notFetched != nil:
		return fault.New(fault.Of(m.notFetched).Code, "apt has no package list for %s: %w", joinNames(names), m.notFetched)
	default:
		return fault.New(fault.NotAvailable, "apt has no package list for %s: the repository lacks the component or the architecture", joinNames(names))
	}
}

// indexTargets returns the package lists that apt's sources ask for, as unlisted reads them.
func indexTargets(ctx context.Context, options ...string) (string, error) {
	a, err := run(ctx, true, slices.Concat([]string{"apt-get"}, aptOptions(readOnly, options),
		[]string{"indextargets", "--no-release-info", "--format", "$(SITE) $(RELEASE) $(COMPONENT)\t$(METAKEY)\t$(FILENAME)", "Created-By: Packages"})...)
	if err == nil && a.exit != 0 {
		err = fault.New(fault.Invalid, "%s", errorLines(a.err))
	}
	return a.out, err
}

// targetsOf returns the index targets of one source file. apt's cache is for all sources, so it is neither read nor written.
func targetsOf(ctx context.Context, file string) (string, error) {
	return indexTargets(ctx, "-o", "Dir::Etc::sourcelist="+file, "-o", "Dir::Etc::sourceparts="+os.DevNull, "-o", "Dir::Cache::srcpkgcache=")
}

// indexes yields the component, the name in the Release file and the local file of each of apt's index targets.
func indexes(targets string) iter.Seq[[3]string] {
	return func(yield func([3]string) bool) {
		for line := range strings.Lines(targets) {
			f := strings.Split(strings.TrimSpace(line), "\t")
			if len(f) == 3 && !yield([3]string{strings.TrimSuffix(f[0], " $(COMPONENT)"), f[1], f[2]}) { // a flat repository has no component
				return
			}
		}
	}
}

// unlisted returns the components among apt's index targets that have a package list for none of their architectures.
func unlisted(targets string) []string {
	listed := map[string]bool{}
	for f := range indexes(targets) {
		listed[f[0]] = listed[f[0]] || hasList(f[1], f[2])
	}
	maps.DeleteFunc(listed, func(_ string, is bool) bool { return is })
	return slices.Sorted(maps.Keys(listed))
}

// missingLists returns the components for which apt-get update would fetch a list that is missing, and those that have no list because
// their repository lacks the component or the architecture.
func missingLists(targets string) (unfetched, skipped []string) {
	skipped = unlisted(targets)
	for f := range indexes(targets) {
		if strings.Contains(f[1], "/binary-all/") || hasList(f[1], f[2]) { // apt takes the list for all architectures only from some repositories
			continue
		}
		release := releaseOf(f[1], f[2])
		if slices.Contains(strings.Fields(release), f[1]) || !pkgdb.ParseRelease(release).HasChecksums() && slices.Contains(skipped, f[0]) {
			unfetched = append(unfetched, f[0])
		}
	}
	slices.Sort(unfetched)
	return slices.Compact(unfetched), skipped
}

// hasSecurityList reports whether one of apt's index targets is a list of a security repository, even an empty one.
func hasSecurityList(targets string) bool {
	for f := range indexes(targets) {
		if hasList(f[1], f[2]) && pkgdb.ParseRelease(releaseOf(f[1], f[2])).Security() {
			return true
		}
	}
	return false
}

// hasList reports whether apt has a package list, or knows from the Release file that it is empty and so does not fetch it. key is
// its name in the Release file.
func hasList(key, file string) bool {
	for _, extension := range []string{"", ".lz4", ".gz", ".xz", ".zst", ".bz2", ".lzma"} {
		if _, err := os.Stat(file + extension); err == nil {
			return true
		}
	}
	return strings.Contains(releaseOf(key, file), " 0 "+key+"\n")
}

// releaseOf returns apt's copy of the Release file that a package list belongs to, or "".
func releaseOf(key, file string) string {
	for range strings.Count(key, "/") + 1 { // apt names its copies after their URLs, with _ for /
		file = file[:max(0, strings.LastIndexByte(file, '_'))]
	}
	release, err := os.ReadFile(file + "_InRelease")
	if err != nil {
		release, _ = os.ReadFile(file + "_Release")
	}
	return string(release)
}
