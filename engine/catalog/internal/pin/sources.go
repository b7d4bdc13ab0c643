package pin

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/manifest/document"
)

// SourcesFile is the file of the catalog that records what each pin was resolved from.
const SourcesFile = "pins.lock"

const sourcesHeader = "# gyrum pin records here what it has resolved each commit or digest from. Commit this file.\n"

// record is a line of SourcesFile.
type record struct {
	pin string
	// source has the URL, and the ref of a repository.
	source string
}

// records are the lines of SourcesFile. Any line is valid, so a merge that keeps the lines of both sides is right.
type records []record

func parseRecords(text string) (all records) {
	for line := range strings.Lines(strings.TrimPrefix(text, "\ufeff")) {
		pin, source, _ := strings.Cut(strings.TrimSpace(line), " ")
		if digest().MatchString(pin) || commitID().MatchString(pin) {
			all = append(all, record{pin, source})
		}
	}
	return all
}

func readRecords(root *os.Root) (records, error) {
	raw, err := tree.ReadRegular(root, SourcesFile, document.MaxFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s: %w", SourcesFile, err)
	}
	return parseRecords(string(raw)), nil
}

// recorded returns a source as SourcesFile has it, on one line.
func (s source) recorded() string {
	return strings.Join(strings.Fields(s.url+" "+s.ref), " ")
}

// formerSources finds what a pin was resolved from.
type formerSources struct {
	byPin map[string]string
	known map[record]bool
}

func (all records) index() formerSources {
	index := formerSources{byPin: map[string]string{}, known: map[record]bool{}}
	for _, r := range all {
		index.byPin[r.pin], index.known[r] = r.source, true
	}
	return index
}

// other returns what a pin was resolved from, if that is not its present source. It returns "" for a pin without a record, such as
// one that was written by hand.
func (f formerSources) other(p *pin) string {
	if f.known[record{p.deployed, p.source.recorded()}] {
		return ""
	}
	return f.byPin[p.deployed]
}

// updated returns the records after some pins have been written. If these are all pins of the catalog, it drops those of other pins.
func (all records) updated(pins []*pin, areAll bool) records {
	current := map[record]bool{}
	var next records
	for _, p := range pins {
		areAll = areAll && p.Err == nil
		if p.Err != nil {
			continue
		}
		r := record{p.New, p.source.recorded()}
		current[r] = true
		if p.isResolved {
			next = append(next, r)
		}
	}
	for _, r := range all {
		if current[r] || !areAll {
			next = append(next, r)
		}
	}
	slices.SortFunc(next, func(a, b record) int { return strings.Compare(a.source+" "+a.pin, b.source+" "+b.pin) })
	return slices.Compact(next)
}

func (all records) text() []byte {
	text := []byte(sourcesHeader)
	for _, r := range all {
		text = fmt.Appendln(text, r.pin, r.source)
	}
	return text
}
