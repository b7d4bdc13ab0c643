package keys_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/app/hub/keys"
)

func TestAnOlderHubRefusesTheFolderOfANewerOne(t *testing.T) {
	dir := t.TempDir()
	first, err := keys.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	again, err := keys.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	a, errA := first.Certificate()
	b, errB := again.Certificate()
	if errA != nil || errB != nil || keys.Pin(a.Leaf) != keys.Pin(b.Leaf) {
		t.Error("hosts would not know the hub after a restart")
	}
	file := filepath.Join(dir, keys.FileName)
	raw, _ := os.ReadFile(file)
	if err := os.WriteFile(file, []byte(strings.Replace(string(raw), `"format":1`, `"format":2`, 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := keys.Open(dir); err == nil || !strings.Contains(err.Error(), "a newer gyrum-hub") {
		t.Errorf("got %v", err)
	}
}
