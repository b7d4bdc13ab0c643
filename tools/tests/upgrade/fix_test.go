package upgrade

import (
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/tools/internal/plugincache"
)

// TestFixChangesOnlyWhatLintReports runs lint --fix in a git checkout of each catalog of the corpus.
func TestFixChangesOnlyWhatLintReports(t *testing.T) {
	t.Parallel()
	cache := plugincache.New(t)
	for _, c := range corpusCatalogs(t) {
		t.Run(c.name(), func(t *testing.T) {
			t.Parallel()
			run := c.start(t, programs(t), cache)
			run.git("init", "-q")
			run.git("add", "-A")
			run.git("-c", "user.name=a", "-c", "user.email=a@example.com", "commit", "-qm", "a")
			before, manifests := run.lintFindings(), run.manifests()
			run.gyrum("lint", "--fix")
			for _, f := range run.lintFindings() {
				if !slices.ContainsFunc(before, func(old lintFinding) bool { return old.Rule == f.Rule }) {
					t.Errorf("a new finding: %+v", f)
				}
			}
			for _, name := range strings.Fields(run.git("diff", "--name-only")) {
				if !slices.ContainsFunc(before, func(f lintFinding) bool { return f.File == "catalog/"+name }) {
					t.Errorf("%s has changed without a finding", name)
				}
			}
			after := run.manifests()
			for _, key := range slices.Sorted(maps.Keys(manifests)) {
				if after[key] != manifests[key] {
					t.Errorf("before: %s\n after: %s", manifests.line(key), after.line(key))
				}
			}
		})
	}
}

type lintFinding struct{ File, Rule string }

func (r *corpusRun) lintFindings() []lintFinding {
	stdout, _ := r.gyrum("lint")
	return decode[struct{ Findings []lintFinding }](r.t, stdout).Findings
}

// manifests returns the rendered manifests of the hosts that have no errors.
func (r *corpusRun) manifests() results {
	all := results{}
	for _, host := range r.hosts() {
		if stdout, code := r.gyrum("render", host); code == 0 {
			all.addManifests(r.t, host, stdout)
		}
	}
	return all
}

func (r *corpusRun) git(args ...string) string {
	cmd := exec.Command("git", args...)
	cmd.Dir, cmd.Env = filepath.Join(r.tmp, "catalog"), []string{"HOME=" + r.tmp}
	out, err := cmd.CombinedOutput()
	if err != nil {
		r.t.Fatalf("git %s: %v\n%s", args, err, out)
	}
	return string(out)
}
