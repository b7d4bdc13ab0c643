package plugin

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/internal/util/compat"
)

// Build identifies the two modules of a built-in type in one build of gyrum.
type Build struct {
	// Release names the release. It is empty for the sources of this program.
	Release string
	// Observe and Apply are the digests of the modules, with the prefix "sha256:".
	Observe, Apply string
}

// Lineage lists other builds of the built-in types, by type. A built-in type may take their place in gyrum.lock.
type Lineage struct {
	// Reference has the digests that this program's sources have when they are built with the Go version that the repository names.
	Reference map[string]Build
	// Released has one entry for each release and Go version, oldest release first.
	Released []map[string]Build
}

// readLineage reads the files SHA256SUMS and RELEASES beside the modules. Both are optional.
func readLineage(modules fs.FS) (*Lineage, error) {
	builds := map[string]map[string]Build{}
	for file, columns := range map[string]int{"SHA256SUMS": 2, "RELEASES": 4} {
		raw, err := fs.ReadFile(modules, file)
		if err == nil {
			err = parseSums(string(raw), columns, builds)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	l := &Lineage{Reference: builds[""]}
	delete(builds, "")
	for _, name := range slices.SortedFunc(maps.Keys(builds), compareBuilds) {
		l.Released = append(l.Released, builds[name])
	}
	return l, nil
}

// compareBuilds orders names of the form "RELEASE GOVERSION". A candidate counts as its release.
func compareBuilds(a, b string) int {
	release := func(name string) string { return name[:strings.IndexAny(name, "~ ")] }
	return cmp.Or(compat.Compare(release(a), release(b)), strings.Compare(a, b))
}

// parseSums adds lines of the form "[RELEASE GOVERSION] SHA256 TYPE.PHASE.wasm" to builds, by the optional columns and by type.
func parseSums(text string, columns int, builds map[string]map[string]Build) error {
	for line := range strings.Lines(text) {
		f := strings.Fields(line)
		if len(f) == 0 || strings.HasPrefix(line, "#") {
			continue
		}
		if len(f) != columns {
			return fmt.Errorf("the line %.100q does not have %d columns", line, columns)
		}
		name, digest := strings.Join(f[:columns-2], " "), "sha256:"+f[columns-2]
		typ, module, _ := strings.Cut(f[columns-1], ".")
		if builds[name] == nil {
			builds[name] = map[string]Build{}
		}
		b := builds[name][typ]
		b.Release, _, _ = strings.Cut(name, " ")
		switch module {
		case "observe.wasm":
			b.Observe = digest
		case "apply.wasm":
			b.Apply = digest
		default:
			return fmt.Errorf("the line %.100q does not name a module", line)
		}
		builds[name][typ] = b
	}
	return nil
}
