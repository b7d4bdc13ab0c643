//go:build linux

package starter

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// TestACloneOfANewCatalogKeepsItsLineEnds clones with the setting that is usual on Windows.
func TestACloneOfANewCatalogKeepsItsLineEnds(t *testing.T) {
	const script = "#!/bin/sh\necho hello\n"
	const clone = `git init -q && git add -A && git -c user.name=t -c user.email=t@example.org commit -qm 1 &&
		git clone -q -c core.autocrlf=true . ../clone && cat ../clone/script`
	for name, create := range map[string]func(dir string) error{
		"adopt": Empty,
		"init": func(dir string) error {
			_, err := Init(dir, "web-1", "1.0")
			return err
		},
	} {
		dir := filepath.Join(t.TempDir(), "catalog")
		if err := create(dir); err != nil {
			t.Fatal(err)
		}
		put(t, dir, "script", script)
		cmd := exec.Command("sh", "-c", clone)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL=/dev/null")
		got, err := cmd.CombinedOutput()
		if err != nil || string(got) != script {
			t.Errorf("after %s, the clone has %q: %v", name, got, err)
		}
	}
}

func TestANewCatalogKeepsExistingAttributes(t *testing.T) {
	const own = "*.png binary\n"
	dir := t.TempDir()
	put(t, dir, gitAttributes, own)
	if err := Empty(dir); err != nil {
		t.Fatal(err)
	}
	if _, err := Init(dir, "web-1", "1.0"); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(filepath.Join(dir, gitAttributes))
	if err != nil || !bytes.Equal(got, []byte(own)) {
		t.Errorf("the file has %q: %v", got, err)
	}
}
