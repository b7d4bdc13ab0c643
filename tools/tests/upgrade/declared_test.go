package upgrade

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/record/state"
)

// placeNames has the last element of the directory of each place, where that is always the same.
var placeNames = map[state.Place]string{
	state.RunsDir:             "runs",
	state.FleetDir:            "fleet",
	state.ScheduledProgramDir: "gyrum-schedule",
}

const isCached = "it is in the cache, which may change in any release"

// unlistedFiles has the reason for each declared file that needs no entry in formats.
var unlistedFiles = map[state.File]string{
	state.Layout:       "no release writes it, because a directory without it has the first layout",
	state.AppliedIndex: isCached,
	state.SeenRecords:  isCached,
	state.SeenStamp:    isCached,
	state.Updates:      isCached,
}

// declaredFiles returns the files that internal/record/state declares in any place.
func declaredFiles(t *testing.T) (all []state.File) {
	const mostPlaces = 100 // the package does not count them, and a new one must not be missed
	for place := range state.Place(mostPlaces) {
		all = append(all, state.Files(place)...)
	}
	if len(all) == 0 {
		t.Fatal("internal/record/state declares no file")
	}
	return all
}

// placedName returns the name of a file together with that of its place, such as fleet/pool.json.
func placedName(file state.File) string { return path.Join(placeNames[file.In], file.Name) }

// isInFormats reports whether a pattern of any version ends in the name of a file.
func isInFormats(file state.File) bool {
	name := placedName(file)
	depth := strings.Count(name, "/") + 1
	for _, added := range formats {
		for _, format := range added {
			elements := strings.Split(format[0], "/")
			end := path.Join(elements[max(0, len(elements)-depth):]...)
			matches, _ := path.Match(name, end)
			if matches {
				return true
			}
		}
	}
	return false
}

func TestFormatsHaveAllStateFiles(t *testing.T) {
	t.Parallel()
	for _, file := range declaredFiles(t) {
		reason := unlistedFiles[file]
		isListed := isInFormats(file)
		isForgotten := !isListed && reason == ""
		hasStaleReason := isListed && reason != ""
		if isForgotten {
			t.Errorf("formats lacks %s: list it under the coming version, or give the reason in unlistedFiles",
				placedName(file))
		}
		if hasStaleReason {
			t.Errorf("formats has %s: remove it from unlistedFiles", placedName(file))
		}
	}
}

// The table has one row for the whole cache. It names each other file, or has a pattern for it.
func TestTheTableOfFormatsHasAllStateFiles(t *testing.T) {
	t.Parallel()
	const page = "docs/reference/compatibility.md"
	_, table, _ := strings.Cut(read(t, repository+"/"+page), "| data | marker | versions |")
	table, _, _ = strings.Cut(table, "\n\n")
	quoted := regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(table, -1)
	for _, file := range declaredFiles(t) {
		if file.In == state.CacheDir {
			continue
		}
		name := placedName(file)
		isNamed := slices.ContainsFunc(quoted, func(match []string) bool {
			isPattern, _ := path.Match(match[1], name)
			return isPattern || strings.HasSuffix(match[1], "/"+name)
		})
		if !isNamed {
			t.Errorf("the table of stored formats in %s lacks %s", page, name)
		}
	}
}
