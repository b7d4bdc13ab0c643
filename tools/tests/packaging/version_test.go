package packaging

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestVersionsSortByAge reads the version of each commit of a small repository, and lets dpkg compare them.
func TestVersionsSortByAge(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	run := func(name string, args ...string) string {
		t.Helper()
		cmd := exec.Command(name, args...)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL=/dev/null", "GIT_AUTHOR_NAME=t", "GIT_AUTHOR_EMAIL=t@example.org", "GIT_COMMITTER_NAME=t", "GIT_COMMITTER_EMAIL=t@example.org")
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
		}
		return strings.TrimSpace(string(out))
	}
	run("git", "init", "-q")
	scripts, err := filepath.Abs(filepath.Join(repository, "packaging"))
	if err != nil {
		t.Fatal(err)
	}
	run("cp", "-r", scripts, "packaging")
	run("cp", "-r", filepath.Join(scripts, "../scripts"), "scripts")
	run("git", "add", ".")
	var last string
	for _, tag := range []string{"", "v0.9.0", "", "v1.0.0-rc.1", "", "v1.0.0-rc.2", "v1.0.0", "", "", "v1.0.1", "v1.10.0"} {
		run("git", "commit", "-q", "--allow-empty", "-m", "x")
		if tag != "" {
			run("git", "tag", tag)
		}
		version := run("packaging/version")
		if want := strings.Replace(strings.TrimPrefix(tag, "v"), "-", "~", 1); tag != "" && version != want {
			t.Errorf("tag %s is version %s, want %s", tag, version, want)
		}
		if last != "" {
			run("dpkg", "--compare-versions", last, "lt", version)
		}
		last = version
	}
	// What is not committed has a version of its own, and is no release.
	run("sh", "-c", "echo >>packaging/nfpm.yaml; ! packaging/release")
	if version := run("packaging/version"); version != last+"+dirty" {
		t.Errorf("with changes: %s", version)
	}
}
