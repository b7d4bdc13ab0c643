//go:build fixtures

package upgrade

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/tools/internal/plugincache"
	"gyrum.ai/tools/tests/realhost"
)

// TestRecordCorpus stores the results of a release's programs for its own catalogs and for those of earlier releases.
func TestRecordCorpus(t *testing.T) {
	beginRecording(t)

	release := *releaseName
	bin := filepath.Join(*checkout, "bin")
	cache := plugincache.New(t)
	if examples := filepath.Join(corpusDir, release, "examples", "catalog"); len(namesIn(examples)) == 0 {
		copyExamples(t, examples)
	}
	for _, c := range corpusCatalogs(t) {
		if !slices.Contains(c.releases, release) {
			continue
		}
		t.Run(c.name(), func(t *testing.T) {
			run := c.start(t, bin, cache)
			all := run.withoutTapes()
			if !c.has("site") {
				run.record(release, all)
			}
			var text strings.Builder
			for _, key := range slices.Sorted(maps.Keys(all)) {
				text.WriteString(all.line(key) + "\n")
			}
			write(t, c.path(release+".txt"), text.String())
			c.deleteRepeatedRecords(t)
		})
	}
}

// deleteRepeatedRecords deletes the results and the tapes of the records that add nothing.
func (c corpusCatalog) deleteRepeatedRecords(t *testing.T) {
	for _, release := range c.repeatedRecords(t) {
		tapes, _ := filepath.Glob(c.path(tapeName(release, "*")))
		for _, file := range append(tapes, c.path(release+".txt")) {
			err := os.Remove(file)
			if err != nil {
				t.Fatal(err)
			}
		}
	}
}

// copyExamples copies the catalog in the checkout's examples.
func copyExamples(t *testing.T, to string) {
	from := filepath.Join(*checkout, "examples")
	for _, dir := range []string{"hosts", "host-roles"} {
		if err := os.CopyFS(filepath.Join(to, dir), os.DirFS(filepath.Join(from, dir))); err != nil {
			t.Fatal(err)
		}
	}
	write(t, filepath.Join(to, "catalog.yaml"), read(t, filepath.Join(from, "catalog.yaml")))
}

// record checks each host of the catalog on a test host, adds the plans and stores the tapes.
func (r *corpusRun) record(release string, all results) {
	recipe := realhost.WithArchive()
	if r.has("packages") {
		recipe.Archive = strings.Fields(read(r.t, r.path("packages")))
	}
	h := realhost.Boot(r.t, realhost.Options{Recipe: &recipe, Hostname: "corpus", Network: realhost.NewNetwork(r.t), Binds: []realhost.Bind{
		{Outside: r.bin, Inside: "/opt/gyrum"}, {Outside: r.cache, Inside: "/var/cache/gyrum", Writable: true}, {Outside: r.tmp, Inside: "/w", Writable: true}}})
	if r.has("prepare.sh") {
		h.Shell("set -e\n" + read(r.t, r.path("prepare.sh")))
	}
	if err := os.MkdirAll(r.path("tapes"), 0o755); err != nil {
		r.t.Fatal(err)
	}
	for _, host := range r.hosts() {
		got := h.Run("gyrum", "check", "-o", "json", "--catalog", "/w/catalog", "--host", host, "--record", "/w/"+host+".tape")
		if all.addPlan(r.t, host, got.Stdout, got.Code); got.Stdout == "" {
			r.t.Logf("%s was not checked: %s", host, got.Stderr)
			continue
		}
		write(r.t, r.path(tapeName(release, host)), read(r.t, filepath.Join(r.tmp, host+".tape")))
	}
}
