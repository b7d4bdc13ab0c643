package checkout

import (
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// maxConfigFiles limits includes, which can form a cycle.
const maxConfigFiles = 32

// repositoryName matches a URL as its host and path, without what only selects the way there.
var repositoryName = lazy.Regexp(`^(?:[a-z+]+://(?:[^/]*@)?([^/]*?)(?::[0-9]+)?(?:/|$)|(?:[^/]*@)?([^/:]+):)?/*(.*?)(?:\.git)?/*$`)

func sameRepository(a, b string) bool {
	const name = "$1$2 $3"
	return repositoryName().ReplaceAllString(a, name) == repositoryName().ReplaceAllString(b, name)
}

// Redirection describes a setting that makes the owner's git use another repository than the target's URL, or returns "". Another
// protocol or other credentials are not another repository. read returns the text of a file, or "".
func (t Target) Redirection(home string, read func(file string) string) string {
	own := path.Join(t.Path, ".git/config")
	files := []string{"/etc/gitconfig", path.Join(home, ".config/git/config"), path.Join(home, ".gitconfig"), own}
	var prefix, url, from string
	for i := 0; i < min(len(files), maxConfigFiles); i++ {
		file := files[i]
		c := parseConfig(read(file))
		for _, included := range t.includes(c, home) {
			if rest, inHome := strings.CutPrefix(included, "~/"); inHome {
				included = path.Join(home, rest)
			} else if !path.IsAbs(included) {
				included = path.Join(path.Dir(file), included)
			}
			files = append(files, included)
		}
		if origin := c.originURL(); file != own && origin != "" && !sameRepository(origin, t.URL) {
			return file + " gives the remote origin another URL; remove that setting"
		}
		for _, key := range slices.Sorted(maps.Keys(c)) {
			base, isURL := strings.CutPrefix(key, "url.")
			base, rewrites := strings.CutSuffix(base, ".insteadof")
			for _, old := range c[key] {
				if rest, matches := strings.CutPrefix(t.URL, old); isURL && rewrites && matches && (from == "" || len(old) > len(prefix)) {
					prefix, url, from = old, base+rest, file
				}
			}
		}
	}
	if from == "" || sameRepository(url, t.URL) {
		return ""
	}
	return "insteadOf in " + from + " redirects the URL to another repository; declare that one, or remove the setting"
}

// includes returns the files that a configuration includes for the target. A condition counts as met, unless it is a directory without
// wildcards that does not hold the checkout.
func (t Target) includes(c config, home string) []string {
	files := slices.Clone(c["include.path"])
	for _, key := range slices.Sorted(maps.Keys(c)) {
		condition, conditional := strings.CutPrefix(key, "includeif.")
		condition, isPath := strings.CutSuffix(condition, ".path")
		if !conditional || !isPath {
			continue
		}
		dir, byDirectory := strings.CutPrefix(strings.Replace(condition, ":~/", ":"+home+"/", 1), "gitdir:")
		literal := dir[:strings.IndexAny(dir+"*", "*?[")]
		if !byDirectory || !path.IsAbs(dir) || strings.HasPrefix(path.Join(t.Path, ".git"), literal) {
			files = append(files, c[key]...)
		}
	}
	return files
}
