package corpus_test

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"gyrum.ai/app/evaluator/cuerole"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/lint"
)

// cue vet accepts every form that lint does not report, and all others after lint --fix, which changes neither plans nor comments.
func TestForms(t *testing.T) {
	for _, file := range cases(t, "forms") {
		t.Run(filepath.Base(file), func(t *testing.T) {
			dir := unpack(t, file)
			c, before, forms := inspect(t, dir)
			if len(forms) > 0 {
				if _, err := lint.Fix(c, ""); err != nil {
					t.Fatal(err)
				}
				if _, after, left := inspect(t, dir); len(left) > 0 || !slices.Equal(before, after) {
					t.Errorf("after the fix: %v\nbefore: %q\nafter: %q", left, before, after)
				}
			}
			for _, line := range vet(t, dir, "-c", ".") {
				t.Errorf("cue vet: %s", line)
			}
		})
	}
}

// inspect returns a valid catalog, its digests and comments, and the forms that lint reports.
func inspect(t *testing.T, dir string) (c *catalog.Catalog, content []string, forms []catalog.Finding) {
	t.Helper()
	c, err := catalog.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	c.SetEvaluator(cuerole.Direct{})
	found, err := lint.Catalog(c, lint.Options{})
	if err != nil || catalog.HasErrors(found) {
		t.Fatal(found, err)
	}
	c.Plans(func(_ string, p *catalog.HostPlan, _ []catalog.Finding) { content = append(content, p.Digest) })
	for _, pattern := range []string{"*.y*ml", "host*/*.y*ml"} {
		names, _ := fs.Glob(c.Files(), pattern)
		for _, name := range names {
			raw, err := fs.ReadFile(c.Files(), name)
			if err != nil {
				t.Fatal(err)
			}
			content = append(content, regexp.MustCompile(`# .*`).FindAllString(string(catalog.UTF8(raw)), -1)...)
		}
	}
	slices.Sort(content)
	return c, content, slices.DeleteFunc(found, func(f catalog.Finding) bool { return f.Rule != catalog.RuleForm })
}
