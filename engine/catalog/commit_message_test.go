package catalog_test

import (
	"os/exec"
	"testing"

	"gyrum.ai/engine/catalog"
)

func TestCommitMessage(t *testing.T) {
	dir := t.TempDir()
	if got := catalog.CommitMessage(dir); got != "" {
		t.Errorf("without git: %q", got)
	}
	cmd := exec.Command("sh", "-ec", "git init -q; git -c user.name=a -c user.email=a@example.org commit -q --no-gpg-sign --allow-empty -m Subject -m Body")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if got := catalog.CommitMessage(dir); got != "Subject\n\nBody" {
		t.Errorf("got %q", got)
	}
}
