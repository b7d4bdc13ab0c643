package upgrade

import (
	"flag"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/tools/internal/plugincache"
)

var acceptRow = flag.String("accept", "",
	"list the corpus's unlisted differences under the upgrade step that has this phrase")

// corpusDir has a directory for each release, with the catalogs that were written for it. Its README.md describes the files.
const corpusDir = "testdata/corpus"

// TestCorpus compares today's results for each catalog with those of every release that has recorded it.
func TestCorpus(t *testing.T) {
	t.Parallel()
	steps := readUpgradeSteps(t)
	cache := plugincache.New(t)
	acceptedIn := ""
	if *acceptRow != "" {
		acceptedIn = steps.versionOf(t, *acceptRow)
	}

	for _, c := range corpusCatalogs(t) {
		t.Run(c.name(), func(t *testing.T) {
			t.Parallel()
			c.checkRecords(t)

			listed := c.corrections(t, steps)
			run := c.start(t, programs(t), cache)
			common := run.withoutTapes()
			var unlisted []string
			for _, record := range c.records() {
				now := maps.Clone(common)
				run.replay(record, now)
				then := parseResults(t, c.path(record+".txt"))
				release := c.lastCoveredBy(record)
				for _, key := range then.differences(now) {
					line := now.line(key)
					i := slices.IndexFunc(listed, func(l correction) bool {
						return l.line == line && !since(release, l.version)
					})
					switch {
					case i >= 0:
						listed[i].occurs = true
					case *acceptRow != "" && !since(release, acceptedIn):
						unlisted = append(unlisted, line)
					default:
						t.Errorf("an unlisted difference; see %s/README.md\n%7s: %s\n  today: %s", corpusDir, release, then.line(key), line)
					}
				}
			}
			for _, l := range listed {
				if !l.occurs {
					t.Errorf("%s lists a difference that does not occur: %s", c.path(correctedFile), l.line)
				}
			}
			c.accept(t, unlisted)
		})
	}
}

// corpusCatalog is a catalog of the corpus, with the releases that must have recorded it.
type corpusCatalog struct {
	dir      string
	releases []string
}

func corpusCatalogs(t *testing.T) (all []corpusCatalog) {
	for i, release := range releases {
		for _, name := range namesIn(filepath.Join(corpusDir, release, "*")) {
			all = append(all, corpusCatalog{filepath.Join(corpusDir, release, name), releases[i:]})
		}
	}
	if len(all) == 0 {
		t.Fatal("the corpus is empty")
	}
	return all
}

// namesIn returns the last elements of the paths that match a pattern.
func namesIn(pattern string) []string {
	names, _ := filepath.Glob(pattern)
	for i := range names {
		names[i] = filepath.Base(names[i])
	}
	return names
}

func (c corpusCatalog) name() string { return filepath.Base(c.dir) + "@" + c.releases[0] }

func (c corpusCatalog) path(name string) string { return filepath.Join(c.dir, name) }

func (c corpusCatalog) has(name string) bool {
	_, err := os.Stat(c.path(name))
	return err == nil
}

// records returns the releases whose results are kept, oldest first.
func (c corpusCatalog) records() []string {
	var kept []string
	for _, release := range c.releases {
		if c.has(release + ".txt") {
			kept = append(kept, release)
		}
	}
	return kept
}

// lastCoveredBy returns the last release before the next record. All releases up to that one have
// had the results of the given record.
func (c corpusCatalog) lastCoveredBy(record string) string {
	last := record
	for _, release := range c.releases[slices.Index(c.releases, record)+1:] {
		if c.has(release + ".txt") {
			break
		}
		last = release
	}
	return last
}

// repeatedRecords returns the records before the newest that have their predecessor's results.
func (c corpusCatalog) repeatedRecords(t *testing.T) []string {
	var repeated []string
	records := c.records()
	for i := 1; i < len(records)-1; i++ {
		if read(t, c.path(records[i]+".txt")) == read(t, c.path(records[i-1]+".txt")) {
			repeated = append(repeated, records[i])
		}
	}
	return repeated
}

// checkRecords requires the first record and the newest, and allows others only if they differ.
func (c corpusCatalog) checkRecords(t *testing.T) {
	for _, release := range []string{c.releases[0], newestRelease} {
		if !c.has(release + ".txt") {
			t.Errorf("%s has not recorded %s", release, c.dir)
		}
	}

	for _, release := range c.repeatedRecords(t) {
		t.Errorf("%s repeats the record before it: delete it and its tapes", c.path(release+".txt"))
	}
}

// upgradeStep is a list item under "Before you upgrade" in the changelog, on one line.
type upgradeStep struct{ version, text string }

type upgradeSteps []upgradeStep

func readUpgradeSteps(t *testing.T) (steps upgradeSteps) {
	for section := range strings.SplitSeq(read(t, repository+"/CHANGELOG.md"), "\n## ") {
		version, _, _ := strings.Cut(section, " ")
		_, list, _ := strings.Cut(section, "\n### Before you upgrade")
		list, _, _ = strings.Cut(list, "\n### ")

		for item := range strings.SplitSeq(list, "\n- ") {
			steps = append(steps, upgradeStep{version, strings.Join(strings.Fields(item), " ")})
		}
	}
	return steps
}

// versionOf returns the version of the only step that has a phrase, in upper or lower case.
func (steps upgradeSteps) versionOf(t *testing.T, phrase string) string {
	t.Helper()
	var versions []string
	for _, step := range steps {
		if strings.Contains(strings.ToLower(step.text), strings.ToLower(phrase)) {
			versions = append(versions, step.version)
		}
	}

	if len(versions) != 1 {
		t.Fatalf("%d upgrade steps in CHANGELOG.md have the phrase %q, want 1", len(versions), phrase)
	}
	return versions[0]
}

const correctedFile, rowPrefix = "corrected.txt", "row: "

// correction is a line of today's results that may differ from those of the releases before version.
type correction struct {
	version, line string
	occurs        bool
}

func (c corpusCatalog) corrections(t *testing.T, steps upgradeSteps) (all []correction) {
	if !c.has(correctedFile) {
		return nil
	}
	version := ""
	for line := range strings.SplitSeq(read(t, c.path(correctedFile)), "\n") {
		if phrase, isRow := strings.CutPrefix(line, rowPrefix); isRow {
			version = steps.versionOf(t, phrase)
		} else if line != "" {
			all = append(all, correction{version: version, line: line})
		}
	}
	return all
}

// accept lists lines under the row that the flag names.
func (c corpusCatalog) accept(t *testing.T, lines []string) {
	if len(lines) == 0 {
		return
	}
	slices.Sort(lines)
	text := rowPrefix + *acceptRow + "\n" + strings.Join(slices.Compact(lines), "\n") + "\n"
	if c.has(correctedFile) {
		text = read(t, c.path(correctedFile)) + "\n" + text
	}
	write(t, c.path(correctedFile), text)
}
