package upgrade

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gopkg.in/yaml.v3"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/compat"
	"gyrum.ai/tools/internal/oldrelease"
)

// reading is what a release makes of a host's catalog: a refusal, or its digest and the files that it would publish.
type reading struct {
	Refusal string
	Digest  string
	Files   map[string][]byte
}

// reader is testdata/probe.go.txt, built with the catalog code of one release.
type reader struct {
	t       *testing.T
	version string
	asking  io.Writer
	answers *json.Decoder
}

func startReader(t *testing.T, release string) *reader {
	program, err := oldrelease.Probe(repository, commits[release], read(t, "testdata/probe.go.txt"))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(program)
	cmd.Stderr = os.Stderr
	asking, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	answers, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		asking.Close()
		if err := cmd.Wait(); err != nil {
			t.Error(err)
		}
	})
	return &reader{t, release, asking, json.NewDecoder(bufio.NewReader(answers))}
}

func (r *reader) read(dir, host string) reading {
	fmt.Fprintln(r.asking, dir, host)
	var answer reading
	if err := r.answers.Decode(&answer); err != nil {
		r.t.Fatal(err)
	}
	return answer
}

// sample is one host of a catalog that is valid today.
type sample struct {
	name, dir, host string
	editions        []catalog.Edition
	// published is a directory with the files that today's version publishes for the host.
	published string
}

// TestReleasesAgreeOnCatalogs compares the editions of many catalogs with what the code of builtReleases really does with them. If it
// fails for a new feature, give the feature a new field: the recorded definitions then show that it needs the coming version.
func TestReleasesAgreeOnCatalogs(t *testing.T) {
	if testing.Short() {
		t.Skip("it builds the catalog code of earlier releases")
	}
	t.Parallel()
	samples := collectSamples(t)
	for _, version := range builtReleases() {
		t.Run(version, func(t *testing.T) {
			old, usable := startReader(t, version), 0
			for _, s := range samples {
				fitting := slices.IndexFunc(s.editions, func(e catalog.Edition) bool { return !compat.Before(version, e.Since) })
				if fitting < 0 {
					s.isRefusedBy(t, old)
				} else {
					usable++
					s.isReadBy(t, old, s.editions[fitting])
				}
				s.isPublishedBy(t, old)
			}
			t.Logf("it can use %d of %d samples", usable, len(samples))
			if usable < 50 {
				t.Error("that is too few to show anything")
			}
		})
	}
}

// isRefusedBy checks that a host of a release which is too old does not install the sample.
func (s sample) isRefusedBy(t *testing.T, old *reader) {
	signed := s.editions[0]
	if compat.Before(compat.LastWithoutMarkers, signed.Since) {
		return // the marker stops it
	}
	if old.read(s.published, s.host).Digest == signed.Digest {
		t.Errorf("%s: it accepts the catalog, although %s needs %s", s.name, signed.Reason, signed.Since)
	}
}

// isReadBy checks that a host of a release installs its edition.
func (s sample) isReadBy(t *testing.T, old *reader, edition catalog.Edition) {
	if got := old.read(s.published, s.host); got.Digest != edition.Digest {
		t.Errorf("%s: it cannot use the edition since %s: %s %s", s.name, edition.Since, got.Refusal, got.Digest)
	}
}

// isPublishedBy checks that today's version installs what a release publishes for the sample, if that release can read the sources.
func (s sample) isPublishedBy(t *testing.T, old *reader) {
	published := old.read(s.dir, s.host)
	if published.Refusal != "" {
		return
	}
	if old.version == "0.2.0" && strings.Contains(s.editions[len(s.editions)-1].Reason, "the word keep") {
		return // for 0.2.0, that is the name of an account
	}
	published.Files[compat.DigestFile] = []byte(published.Digest)
	plan, found := planOf(t, directoryWith(t, published.Files), s.host)
	if plan == nil || plan.Digest != published.Digest {
		t.Errorf("%s: today's version cannot use its release: %v", s.name, found)
	}
}

// planOf returns today's plan for a host, or nil and the findings.
func planOf(t *testing.T, dir, host string) (*catalog.HostPlan, []catalog.Finding) {
	c, err := catalog.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c.Host(host)
}

// directoryWith returns a new directory with some files. A name that ends in a slash is a directory.
func directoryWith(t *testing.T, files map[string][]byte) string {
	dir := t.TempDir()
	for name, content := range files {
		if err := os.MkdirAll(filepath.Dir(dir+"/"+name), 0o755); err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(name, "/") {
			write(t, filepath.Join(dir, name), string(content))
		}
	}
	return dir
}

// collectSamples returns the hosts without roles in CUE of the corpus and the examples, and a host for each resource that their
// manifests, the manual or the test data of the definitions show.
func collectSamples(t *testing.T) []sample {
	var samples []sample
	add := func(name, dir, host string) *catalog.HostPlan {
		plan, _ := planOf(t, dir, host)
		if plan == nil {
			return nil
		}
		files, err := plan.Alone(time.Now())
		if err != nil {
			return nil // the example names an encrypted secret that does not exist
		}
		samples = append(samples, sample{name, dir, host, plan.Editions(time.Now()), directoryWith(t, files)})
		return plan
	}

	resources := append(resourcesInManual(t), resourcesIn(read(t, "testdata/edges.yaml"))...)
	valid, _ := filepath.Glob(repository + "/cue/testdata/good/*.yaml")
	for _, manifest := range valid {
		resources = append(resources, resourcesIn(read(t, manifest))...)
	}
	catalogs := []string{repository + "/examples"}
	for _, c := range corpusCatalogs(t) {
		catalogs = append(catalogs, c.path("catalog"))
	}
	for _, dir := range catalogs {
		for _, record := range namesIn(dir + "/hosts/*.yaml") {
			host := strings.TrimSuffix(record, ".yaml")
			plan := add(dir+": "+host, dir, host)
			if plan == nil {
				continue
			}
			for _, manifest := range plan.Manifests() {
				resources = append(resources, resourcesIn(string(manifest.YAML))...)
			}
		}
	}
	slices.Sort(resources)
	for _, resource := range slices.Compact(resources) {
		add(resource, directoryWith(t, map[string][]byte{
			"hosts/a.yaml":      []byte("name: a\nroles: [r]\n"),
			"host-roles/r.yaml": []byte("role: r\nversion: 1\nresources:\n" + resource),
		}), "a")
	}
	return samples
}

// resourcesInManual returns the resources in the YAML examples of the manual.
func resourcesInManual(t *testing.T) []string {
	var resources []string
	block := regexp.MustCompile("(?s)```yaml[^\n]*\n(.*?)```")
	for _, pattern := range []string{"/docs/*.md", "/docs/*/*.md"} {
		pages, _ := filepath.Glob(repository + pattern)
		for _, page := range pages {
			for _, match := range block.FindAllStringSubmatch(read(t, page), -1) {
				resources = append(resources, resourcesIn(match[1])...)
			}
		}
	}
	return resources
}

// resourcesIn returns each resource of a manifest or of a list as a list of its own. It returns nothing for other texts.
func resourcesIn(text string) []string {
	var manifest struct{ Resources []yaml.Node }
	if yaml.Unmarshal([]byte(text), &manifest) != nil && yaml.Unmarshal([]byte(text), &manifest.Resources) != nil {
		return nil
	}
	var resources []string
	for _, resource := range manifest.Resources {
		if alone, err := yaml.Marshal([]*yaml.Node{&resource}); err == nil {
			resources = append(resources, string(alone))
		}
	}
	return resources
}

// The version that new features need is the first one of the changelog, and each earlier one has its definitions recorded.
func TestTheCurrentVersionFollowsTheRecordedOnes(t *testing.T) {
	t.Parallel()
	newest := regexp.MustCompile(`(?m)^## ([0-9.]+)`).FindStringSubmatch(read(t, repository+"/CHANGELOG.md"))[1]
	isRecorded := newest == newestRelease
	if !isRecorded && newest != compat.Current {
		t.Errorf("set Current in internal/compat to %s", newest)
	}
	for _, release := range releases[1:] {
		read(t, repository+"/engine/internal/manifest/schema/released/"+release+".json.gz")
		if !compat.Before(release, compat.Current) {
			t.Errorf("%s is released: set Current in internal/compat to the coming version", release)
		}
	}
}
