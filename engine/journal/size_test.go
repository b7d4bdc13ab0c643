//go:build linux

package journal

import (
	"errors"
	"os"
	"strings"
	"testing"

	"gyrum.ai/internal/system/fsys"
)

// A damaged file can claim any size. Nobody reads it to its end.
func TestAHugeFileIsNotRead(t *testing.T) {
	dir := t.TempDir()
	run := dir + "/runs/01KBCDEFGHJKMNPQRSTVWXYZ00" + runSuffix
	if err := errors.Join(os.Mkdir(dir+"/runs", 0o700), os.WriteFile(run, nil, 0o600), os.Truncate(run, 1<<40)); err != nil {
		t.Fatal(err)
	}
	_, list := List(fsys.System("/"), dir)
	_, load := Load(fsys.System("/"), dir)
	for _, err := range []error{list, load} {
		if err == nil || !strings.Contains(err.Error(), "01KBCDEFGHJKMNPQRSTVWXYZ00") || !strings.Contains(err.Error(), "move the file away") {
			t.Errorf("got %v", err)
		}
	}
}
