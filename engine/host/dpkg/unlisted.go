package dpkg

import (
	"context"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/format/aptsource"
	"gyrum.ai/internal/system/fsys"
)

// Unlisted returns the components of a .sources file that have no package list, although apt may
// have updated its lists since the file was written. hasFailed is set if it certainly has. Unlisted
// runs apt only if a list seems to be missing.
func Unlisted(ctx context.Context, file string) (components []string, hasFailed bool) {
	text, err := os.ReadFile(file)
	lists := packageLists()
	if err != nil || len(lists) == 0 || seemsListed(string(text), lists) { // images are shipped without lists
		return nil, false
	}
	mayHave, has := updatedSince(file)
	if !mayHave {
		return nil, false
	}

	targets, err := targetsOf(ctx, file)
	if err != nil {
		return []string{file}, false // apt could not say
	}
	return unlisted(targets), has
}

// packageLists returns the names of apt's package lists, without their escapes.
func packageLists() (names []string) {
	entries, _ := os.ReadDir(listsDir)
	for _, e := range entries {
		if name, err := url.PathUnescape(e.Name()); err == nil && strings.Contains(name, "_Packages") {
			names = append(names, name)
		}
	}
	return names
}

// seemsListed reports whether each component of a source has a list under the name that apt usually derives from its URL.
func seemsListed(source string, lists []string) bool {
	has := func(dir string) bool {
		return slices.ContainsFunc(lists, func(name string) bool { return strings.HasPrefix(name, strings.ReplaceAll(dir, "/", "_")) })
	}
	for fields := range aptsource.Stanzas(source) {
		components := strings.Fields(fields["components"])
		for _, uri := range strings.Fields(fields["uris"]) {
			_, site, _ := strings.Cut(uri, ":")
			site = strings.TrimSuffix(strings.TrimPrefix(site, "//"), "/") + "/"
			for _, suite := range strings.Fields(fields["suites"]) {
				if len(components) == 0 && !has(site+strings.TrimPrefix(suite, "/")+"Packages") ||
					slices.ContainsFunc(components, func(c string) bool { return !has(site + path.Join("dists", suite, c, "binary-")) }) {
					return false
				}
			}
		}
	}
	return true
}

// updatedSince reports whether apt has tried to fetch its lists after a file was written. Each
// attempt creates files in the directory partial. An update of all sources also touches each copy
// of a Release file, even one that has not changed, unless its server is down.
func updatedSince(file string) (mayHave, has bool) {
	written, missing := os.Stat(file)
	dir, err := fsys.System(listsDir).Root()
	if missing != nil || err != nil {
		return false, false
	}
	defer dir.Close()

	since := written.ModTime().UnixNano()
	partial, err := dir.Lstat("partial")
	if err != nil || partial.CTime <= since {
		return false, false
	}

	isUntouched := func(release string) bool {
		info, err := dir.Lstat(path.Base(release))
		return err != nil || (info.Kind == fsys.KindFile && info.CTime <= since)
	}
	releases, _ := filepath.Glob(listsDir + "/*Release") // the pattern is valid
	isOnlyLocked := partial.MTime <= since               // as by apt-get clean
	return true, !isOnlyLocked && !slices.ContainsFunc(releases, isUntouched)
}
