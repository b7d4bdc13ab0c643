package host_test

import (
	"io"
	"strings"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/secret"
)

func TestWhyASealedCopyCannotBeRead(t *testing.T) {
	const stateDir = "/var/lib/gyrum"
	s := newStage(t)
	key, err := secret.EnsureKey(files.NewWriteTree(s.fs, 0), stateDir)
	if err != nil {
		t.Fatal(err)
	}
	s.fs.AddFile("/etc/changed", "other", 0o600)
	for path, want := range map[string]string{"/etc/changed": "undo later runs first", "/etc/removed": "was not kept"} {
		digest := key.Digest([]byte(path))
		s.fs.AddFile(strings.TrimPrefix(host.KeptPrivately(stateDir, digest), "file:")+".sealed", path+"\x00sealed with an earlier content", 0o600)
		err := host.CopyContent(s.fs, stateDir, path, digest, io.Discard)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", path, err)
		}
	}
}
