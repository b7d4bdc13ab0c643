package upgrade

import (
	"flag"
	"os"
	"regexp"
	"slices"

	"gyrum.ai/internal/compat"
)

var allReleases = flag.Bool("all-releases", false, "build every release, as make soak does")

// releases has the released versions, oldest first, and commits has the short commit of each.
var releases, commits = readReleases()

var newestRelease = releases[len(releases)-1]

// readReleases reads the table that packaging/next-version keeps, without release candidates.
func readReleases() ([]string, map[string]string) {
	table, err := os.ReadFile(repository + "/packaging/released-commits")
	if err != nil {
		panic(err)
	}

	var versions []string
	commitOf := map[string]string{}
	for _, row := range regexp.MustCompile(`(?m)^([0-9.]+) (\w{8})`).FindAllStringSubmatch(string(table), -1) {
		versions = append(versions, row[1])
		commitOf[row[1]] = row[2]
	}
	return versions, commitOf
}

// since reports whether a release is the given one or a later one.
func since(release, oldest string) bool { return !compat.Before(release, oldest) }

// archivedReleases returns the releases that have added a stored format or field, oldest first.
func archivedReleases() []string {
	var archived []string
	for _, release := range releases {
		if len(formats[release]) > 0 {
			archived = append(archived, release)
		}
	}
	return archived
}

func archiveFile(release string) string { return "testdata/" + commits[release] + suffix }

// builtReleases returns the releases whose code runs in the tests, oldest first: those whose limits
// internal/compat names, and the newest. For make soak, it returns all that can join a hub.
func builtReleases() []string {
	if *allReleases {
		return releases[slices.Index(releases, compat.FirstWithHub):]
	}
	return []string{compat.FirstWithHub, compat.FirstWithPools, compat.LastWithoutMarkers, newestRelease}
}
