package owntype

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/internal/util/canonical"
)

// After the modules were checked, changes to their files have no effect: a run loads the bytes that it verified.
func TestWhatWasJudgedIsWhatIsLoaded(t *testing.T) {
	dir := t.TempDir()
	folder := filepath.Join(dir, "plugins", "x_t")
	if err := os.MkdirAll(folder, 0o755); err != nil {
		t.Fatal(err)
	}
	write := func(file, text string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(folder, file), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write("observe.wasm", "looks")
	write("apply.wasm", "acts")
	write("plugin.json", fmt.Sprintf(`{"plugin":{"type":"x_t","version":1,"abi":1,"verbs":["write"],"decision":"0001-t","observe":{},"apply":{},"digests":{"observe":%q,"apply":%q}}}`,
		canonical.Digest([]byte("looks")), canonical.Digest([]byte("acts"))))
	c, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	typ := c.Type("x_t")
	c.Close()
	if found := c.Changed([]string{"file"}); len(found) > 0 || len(typ.verified) > 0 {
		t.Errorf("a type that is not used was read: %v", found)
	}
	if found := c.Changed([]string{"x_t"}); len(found) > 0 {
		t.Fatal(found)
	}
	write("apply.wasm", "acts otherwise")
	if raw, err := fs.ReadFile(typ.Modules(), "x_t.apply.wasm"); err != nil || string(raw) != "acts" {
		t.Errorf("%q %v", raw, err)
	}
	again, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()
	if found := again.Changed([]string{"x_t"}); len(found) != 1 || !strings.Contains(found[0].Message, "its digest is "+canonical.Digest([]byte("acts otherwise"))) {
		t.Error(found)
	} else if !strings.HasSuffix(found[0].Message, "run plugins/x_t/build") {
		t.Errorf("the advice is not to build: %v", found)
	}
}
