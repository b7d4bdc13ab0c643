package files_test

import (
	"os"
	"path/filepath"
	"testing"

	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

func TestAStateFileIsWrittenWhileAnotherProcessSavesItsOwn(t *testing.T) {
	dir := t.TempDir()
	saves := 0
	saveOther := func() {
		temporary, _ := filepath.Glob(filepath.Join(dir, ".gyrum-*"))
		if len(temporary) == 0 || saves == 2 {
			return
		}

		saves++
		err := files.WritableOwn(fsys.System("/")).ReplaceOwn(filepath.Join(dir, "agent.json"), nil, 0o600)
		if err != nil {
			t.Error(err)
		}
	}

	paused := filepath.Join(dir, "paused.json")
	err := files.WritableOwn(watched{fsys.System("/"), saveOther}).ReplaceOwn(paused, []byte("{}"), 0o600)
	if err != nil {
		t.Fatal(err)
	}

	content, err := os.ReadFile(paused)
	if string(content) != "{}" || saves != 2 {
		t.Errorf("after %d saves of the other process, the file has %q: %v", saves, content, err)
	}
}
