package baseline

import (
	"os"
	"path/filepath"
	"testing"
)

func TestACheckKeepsTheTemporaryFileOfAnother(t *testing.T) {
	dir := t.TempDir()
	other := filepath.Join(dir, CacheTree().TempName())
	err := os.WriteFile(other, nil, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	err = Seen{CacheDir: dir, StateDir: "/state"}.Write(&Baseline{Serial: "1"}, nil, "", "stamp")
	if err != nil {
		t.Fatal(err)
	}
	_, err = os.Stat(other)
	if err != nil {
		t.Error(err)
	}
}
