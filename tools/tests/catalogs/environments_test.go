package catalogs

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// environments returns a copy of the example with the files of gyrum init.
func environments(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "catalog")
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(repository(t), "examples", "environments"))); err != nil {
		t.Fatal(err)
	}
	must(t, dir, gyrum(t), "init", ".")
	t.Setenv("PATH", filepath.Dir(cue)+":"+os.Getenv("PATH"))
	return dir
}

func TestTheExampleWithSharedValues(t *testing.T) {
	needPreCommit(t)
	dir := environments(t)
	for _, fact := range []string{"example.org", "10.0.0.11", "10.0.0.12", "10.0.1.11", "ann", "bob"} {
		lines := must(t, dir, "grep", "-rwF", fact, "catalog.yaml", "hosts", "host-roles")
		if strings.Count(lines, "\n") != 1 {
			t.Errorf("%s does not stand once:\n%s", fact, lines)
		}
	}
	if out := must(t, dir, gyrum(t), "render", "staging-1", "lb"); !strings.Contains(out, " staging.example.org ") {
		t.Errorf("staging has the load balancer %s", out)
	}

	must(t, dir, "git", "init", "-q", "-b", "main")
	must(t, dir, "pre-commit", "install")
	must(t, dir, "git", "add", "-A")
	if out := must(t, dir, "git", "commit", "-qm", "begin"); strings.Count(out, "Passed") != 2 {
		t.Errorf("the hooks did not run: %s", out)
	}
	must(t, dir, "sh", "ci/check")
	generated := must(t, dir, "git", "ls-files", ":(attr:linguist-generated)")
	if !strings.Contains(generated, "cue/types.cue") || !strings.Contains(generated, "schemas/") ||
		strings.Contains(generated, ".yaml") {
		t.Errorf("these files count as generated:\n%s", generated)
	}

	// The hook refuses a commit that lacks a template.
	must(t, dir, "git", "rm", "-q", "--cached", "host-roles/lb/files/haproxy.cfg.tmpl")
	if r := command(t, dir, nil, "git", "commit", "-am", "lacks a file"); r.code == 0 || !strings.Contains(r.out,
		"haproxy.cfg.tmpl: warning: untracked-file") {
		t.Errorf("the commit has the exit code %d:\n%s", r.code, r.out)
	}
}

func TestPrometheusAcceptsTheExample(t *testing.T) {
	if _, err := exec.LookPath("promtool"); err != nil {
		t.Skip("needs promtool")
	}
	dir := environments(t)
	out := must(t, dir, gyrum(t), "render", "prod-1", "monitoring", "-o", "json")
	_, content, _ := strings.Cut(out, `"content":`)
	var config string
	if err := json.NewDecoder(strings.NewReader(content)).Decode(&config); err != nil {
		t.Fatal(err, out)
	}
	if err := os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte(config), 0o644); err != nil {
		t.Fatal(err)
	}

	found := must(t, dir, "promtool", "check", "service-discovery", "--timeout=6s", "prometheus.yml", "node")
	for _, want := range []string{"10.0.0.11:9100", "10.0.0.12:9100", "10.0.1.11:9100", `"env": "staging"`} {
		if !strings.Contains(found, want) {
			t.Errorf("Prometheus does not find %s:\n%s", want, found)
		}
	}
}

// cue vet lets the same group win as gyrum, wherever it stands.
func TestCUEJudgesTheNarrowerGroup(t *testing.T) {
	dir := environments(t)
	settings := filepath.Join(dir, "catalog.yaml")
	edit(t, settings, "subdomain: www", "subdomain: no name")
	edit(t, settings, "groups:\n", "groups:\n  - {where: {env: production}, values: {host: {subdomain: shop}}}\n")
	must(t, dir, cue, "vet", "-c", ".")
	must(t, dir, gyrum(t), "validate")

	edit(t, settings, "{subdomain: shop}", "{}")
	for _, args := range [][]string{{cue, "vet", "-c", "."}, {gyrum(t), "validate"}} {
		if r := command(t, dir, nil, args...); r.code != 1 || !strings.Contains(r.out, "values.host.subdomain") {
			t.Errorf("%s: exit code %d\n%s", args[1], r.code, r.out)
		}
	}
}

func TestTheCheckForCILeavesOnlyValuesToGyrum(t *testing.T) {
	dir := environments(t)
	rules := filepath.Join(dir, "rules.cue")
	addRule := func(rule string) {
		if err := os.WriteFile(rules, []byte("package catalog\n"+rule+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	// This rule fails if the field values exists, which shows whether cue has judged them.
	addRule(`values?: error("the values were judged")`)
	must(t, dir, "sh", "ci/check")
	if r := command(t, dir, nil, cue, "vet", "-c", "."); !strings.Contains(r.out, "the values were judged") {
		t.Errorf("plain cue vet: exit code %d\n%s", r.code, r.out)
	}

	addRule(`files: [=~"^hosts/"]: name: =~"^team-"`)
	if r := command(t, dir, nil, "sh", "ci/check"); r.code != 1 || !strings.Contains(r.out, "^team-") {
		t.Errorf("a rule of the team: exit code %d\n%s", r.code, r.out)
	}

	// The catalog.cue of 0.11.0 lacks the tag.
	addRule("")
	edit(t, filepath.Join(dir, "catalog.cue"), "#validated: _ @tag(gyrum_validated,type=bool)", "")
	must(t, dir, "sh", "ci/check")
}

// The conversion compares the manifests of all hosts, so these roles read the same values in CUE.
func TestTheCheckForCIAcceptsRolesInCUE(t *testing.T) {
	dir := environments(t)
	for _, role := range []string{"accounts", "app", "lb"} {
		must(t, dir, gyrum(t), "role", "to-cue", role)
	}
	if out := must(t, dir, "sh", "ci/check"); out != "" {
		t.Errorf("with gyrum, the script prints %s", out)
	}

	withoutGyrum := func(cmd *exec.Cmd) {
		dirname, _ := exec.LookPath("dirname") // the script fails without it
		tools := t.TempDir()
		must(t, tools, "ln", "-s", dirname, cue, ".")
		cmd.Env = append(cmd.Env, "PATH="+tools)
	}
	for _, dir := range []string{dir, newCatalog(t)} {
		r := command(t, dir, withoutGyrum, "sh", "ci/check")
		for _, want := range []string{"not checked", "roles in CUE", "patterns", "gyrum lint"} {
			if r.code != 0 || !strings.Contains(r.out, want) {
				t.Errorf("without gyrum, want exit code 0 and %q, got %d: %s", want, r.code, r.out)
			}
		}
	}
}
