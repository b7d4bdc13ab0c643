package dpkg

import (
	"context"
	"maps"
	"os"
	"slices"
	"strings"

	"gyrum.ai/engine/host/fault"
)

// CheckSource returns an error if apt has no package list for a repository in a source file, even after fetching the lists. apt itself
// would go on, and take packages from other sources. Lists from an earlier update are enough, since apt then still knows which packages
// come from there.
func (m *Manager) CheckSource(ctx context.Context, file string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	targets, err := indexTargets(ctx, "-o", "Dir::Etc::sourcelist="+file, "-o", "Dir::Etc::sourceparts="+os.DevNull)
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

// unlisted returns the components among apt's index targets that have a package list for none of their architectures.
func unlisted(targets string) []string {
	listed := map[string]bool{}
	for line := range strings.Lines(targets) {
		if f := strings.Split(strings.TrimSpace(line), "\t"); len(f) == 3 {
			name := strings.TrimSuffix(f[0], " $(COMPONENT)") // a flat repository has none
			listed[name] = listed[name] || hasList(f[1], f[2])
		}
	}
	maps.DeleteFunc(listed, func(_ string, is bool) bool { return is })
	return slices.Sorted(maps.Keys(listed))
}

// hasList reports whether apt has a package list, or knows from the Release file that it is empty and so does not fetch it. key is
// its name in the Release file.
func hasList(key, file string) bool {
	for _, extension := range []string{"", ".lz4", ".gz", ".xz", ".zst", ".bz2", ".lzma"} {
		if _, err := os.Stat(file + extension); err == nil {
			return true
		}
	}
	for range strings.Count(key, "/") + 1 { // apt names its copies after their URLs, with _ for /
		file = file[:max(0, strings.LastIndexByte(file, '_'))]
	}
	return slices.ContainsFunc([]string{"_InRelease", "_Release"}, func(name string) bool {
		release, err := os.ReadFile(file + name)
		return err == nil && strings.Contains(string(release), " 0 "+key+"\n")
	})
}
