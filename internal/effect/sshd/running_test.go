package sshd

import (
	"io/fs"
	"testing"

	"gyrum.ai/internal/format/sshdconfig"
)

const testKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"

// readable is a host on which only some files can be read.
type readable struct {
	Host
	texts map[string]string
}

func (h readable) ReadSettings(p string) ([]byte, error) {
	text, found := h.texts[p]
	if !found {
		return nil, fs.ErrPermission
	}
	return []byte(text), nil
}

func TestAnUnreadableFileMayHaveTheKey(t *testing.T) {
	srv := New(readable{texts: map[string]string{"/with": testKey + "\n", "/without": ""}}, nil)
	for _, c := range []struct {
		paths []string
		found string
		err   error
	}{
		{paths: []string{"/without"}},
		{paths: []string{"/closed", "/with"}, found: "/with"},
		{paths: []string{"/closed", "/without"}, err: fs.ErrPermission},
	} {
		found, err := srv.fileWithKey(Key{Line: sshdconfig.NewAuthorizedKey(testKey)}, c.paths...)
		if found != c.found || err != c.err {
			t.Errorf("%v: got %q and %v, want %q and %v", c.paths, found, err, c.found, c.err)
		}
	}
}
