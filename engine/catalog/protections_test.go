package catalog_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/testdata/fixture"
)

const unfilled = `- {type: file, path: /a, content: "${secret:db}"}`

// withSettings returns a catalog that has no catalog.yaml if the settings are empty.
func withSettings(t *testing.T, settings, resources string) string {
	dir := fixture.One(t, resources)
	if settings != "" {
		fixture.Write(t, filepath.Join(dir, "catalog.yaml"), settings)
	}
	return dir
}

func TestTheProtectionsAreOnUnlessTurnedOff(t *testing.T) {
	digests := map[string]bool{}
	for _, c := range []struct {
		settings, undoOn       string
		strict, failOnProblems bool
	}{
		{"", "unhealthy", true, true},
		{"prune: true", "unhealthy", true, true},
		{"strict: true\nundo_on: unhealthy\nfail_on_problems: true", "unhealthy", true, true},
		{"strict: false", "unhealthy", false, true},
		{"fail_on_problems: false", "unhealthy", true, false},
		{"undo_on: never", "never", true, true},
		{"undo_on: lockout", "lockout", true, true},
		{"undo_on: outage", "outage", true, true},
	} {
		whole := fixture.Open(t, withSettings(t, c.settings, "- {type: group, name: a}"))
		plan, _ := whole.Host("t")
		contact, _ := whole.Contact("t")
		if whole.UndoOn() != c.undoOn || plan.Strict() != c.strict || contact.FailOnProblems != c.failOnProblems {
			t.Errorf("%+v: got %s, %t and %t", c, whole.UndoOn(), plan.Strict(), contact.FailOnProblems)
		}

		files := sentPart(t, plan)
		for line := range strings.Lines(files["catalog.yaml"]) {
			if !strings.HasPrefix(line, "x-") {
				t.Errorf("%+v: an earlier version may refuse %q", c, line)
			}
		}
		part := fixture.Open(t, fixture.NewCatalog(t, files))
		onHost, _ := part.Host("t")
		if part.UndoOn() != c.undoOn || onHost.Strict() != c.strict {
			t.Errorf("%+v: the host has %s and %t", c, part.UndoOn(), onHost.Strict())
		}
		digests[plan.Digest] = true
		digests[onHost.Digest] = true

		refused, _ := fixture.Open(t, withSettings(t, c.settings, unfilled)).Host("t")
		if (refused == nil) != c.strict {
			t.Errorf("%+v: refused is %t", c, refused == nil)
		}
	}
	if len(digests) != 1 {
		t.Errorf("the settings change the digest: %v", digests)
	}
}

// The approval of a pool covers the files of its release.
func TestADefaultAddsNoFileToARelease(t *testing.T) {
	files := sentPart(t, fixture.Plan(t, fixture.One(t, "- {type: group, name: a}")))
	if settings, has := files["catalog.yaml"]; has {
		t.Errorf("the part has the settings %q", settings)
	}
}

func TestADerivedCatalogStaysValid(t *testing.T) {
	lenient := fixture.Plan(t, withSettings(t, "strict: false", unfilled))
	withRevision := func(text string) *catalog.Catalog {
		dir := fixture.One(t, unfilled)
		fixture.Write(t, filepath.Join(dir, catalog.RevisionFile), text)
		return fixture.Open(t, dir)
	}
	stored := fixture.Open(t, fixture.One(t, unfilled))
	stored.MarkDerived()

	for name, c := range map[string]*catalog.Catalog{
		"a part":                  fixture.Open(t, fixture.NewCatalog(t, sentPart(t, lenient))),
		"an undo":                 fixture.Open(t, withSettings(t, catalog.DerivedSettings, unfilled)),
		"a release of 0.11.0":     withRevision("0123abcd\n"),
		"the state of a pool":     withRevision(""),
		"a stored part of 0.11.0": stored,
	} {
		plan, found := c.Host("t")
		if plan == nil || plan.Digest != lenient.Digest || len(plan.Pitfalls("file:/a")) != 1 {
			t.Errorf("%s: %q", name, fixture.Lines(found))
		}
	}
}

func TestAPartOverSSHShowsThatItIsDerivedOnlyIfItMayHavePitfalls(t *testing.T) {
	stored := fixture.Open(t, fixture.One(t, unfilled))
	stored.MarkDerived()

	for c, want := range map[*catalog.Catalog]string{
		stored: "x-gyrum-strict: true\n",
		fixture.Open(t, fixture.One(t, "- {type: group, name: a}")): "",
	} {
		plan, _ := c.Host("t")
		files := map[string][]byte{}
		plan.AddSSHSettings(files, time.Now())

		got, has := files["catalog.yaml"]
		if string(got) != want || has != (want != "") {
			t.Errorf("the settings are %q, want %q", got, want)
		}
	}
}
