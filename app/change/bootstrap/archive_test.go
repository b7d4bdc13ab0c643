//go:build unix

package bootstrap

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"os"
	"os/exec"
	"syscall"
	"testing"
)

func packed(t *testing.T, text string) []byte {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	if err := w.WriteHeader(&tar.Header{Name: "catalog.yaml", Mode: 0o644, Size: int64(len(text))}); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// What somebody did in a fetched catalog must not be lost when it is fetched again.
func TestChangesOfAFetchedCatalog(t *testing.T) {
	dir := t.TempDir()
	sh := func(script string) {
		t.Helper()
		cmd := exec.Command("sh", "-ec", script)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL=/dev/null", "GIT_AUTHOR_NAME=t", "GIT_AUTHOR_EMAIL=t", "GIT_COMMITTER_NAME=t", "GIT_COMMITTER_EMAIL=t")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
	}
	sh("git init -q -b main origin; cd origin; echo ours >catalog.yaml; echo x.log >.gitignore; git add .; git commit -qm 1; git tag v1")
	if err := os.WriteFile(dir+"/c.tar", packed(t, "ours"), 0o644); err != nil {
		t.Fatal(err)
	}
	repository, archive := Source{Kind: Repository, Place: dir + "/origin"}, Source{Kind: Archive, Place: dir + "/c.tar"}
	for _, c := range []struct {
		source Source
		change string
		lost   bool
	}{
		{repository, "true", false},
		{Source{Kind: Repository, Place: dir + "/origin", Ref: "v1"}, "true", false},
		{repository, "echo mine >catalog.yaml", true},
		{repository, "echo mine >x.log", true},
		{repository, "git switch -qc fix; git commit -q --allow-empty -m 2", true},
		{repository, "git switch -qc fix; git commit -q --allow-empty -m 2; git switch -q main", true},
		{repository, "echo mine >catalog.yaml; git stash -q", true},
		{archive, "true", false},
		{archive, "echo mine >catalog.yaml", true},
		{archive, "touch mine", true},
		{archive, "rm catalog.yaml", true},
	} {
		folder := dir + "/catalog"
		if err := os.RemoveAll(folder); err != nil {
			t.Fatal(err)
		}
		if _, err := c.source.Fetch(t.Context(), folder); err != nil {
			t.Fatal(err)
		}
		sh("cd catalog; " + c.change)
		if err := unchanged(folder); (err != nil) != c.lost {
			t.Errorf("%s after %q: %v", c.source, c.change, err)
		}
	}
}

// The owner of an archive exchanges it when its digest has been compared. What is unpacked must have that digest.
func TestAnArchiveThatIsExchanged(t *testing.T) {
	dir := t.TempDir()
	archive, folder, ours := dir+"/c.tar", dir+"/catalog", packed(t, "ours")
	sum := sha256.Sum256(ours)
	if err := errors.Join(syscall.Mkfifo(archive, 0o644), os.WriteFile(dir+"/theirs", packed(t, "theirs"), 0o644)); err != nil {
		t.Fatal(err)
	}
	go func() { // the first reader gets our archive, and every later one theirs
		f, err := os.OpenFile(archive, os.O_WRONLY, 0)
		if err == nil {
			defer f.Close()
			_, err = f.Write(ours)
		}
		if err := errors.Join(err, os.Rename(dir+"/theirs", archive)); err != nil {
			t.Error(err)
		}
	}()
	if _, err := (Source{Kind: Archive, Place: archive, Ref: hex.EncodeToString(sum[:])}).Fetch(t.Context(), folder); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(folder + "/catalog.yaml"); err != nil || string(got) != "ours" {
		t.Errorf("unpacked %q, %v", got, err)
	}
}
