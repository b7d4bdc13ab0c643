package systemd

import (
	"testing"

	"gyrum.ai/internal/system/sdbus"
)

// TestSameMount has the mounts of which the kernel says something else than their unit.
func TestSameMount(t *testing.T) {
	for _, c := range []struct {
		name, file string
		what, kind string // in the words of the kernel
		want       bool
	}{
		{"as declared", "What=one\nType=tmpfs", "one", "tmpfs", true},
		{"another source", "What=two\nType=tmpfs", "one", "tmpfs", false},
		{"another type", "What=one\nType=ramfs", "one", "tmpfs", false},
		{"the kernel names a version of NFS", "What=server:/srv\nType=nfs", "server:/srv", "nfs4", true},
		{"the type is found out", "What=/dev/none\nType=auto", "/dev/none", "ext4", true},
		{"a bind mount of another folder", "What=/usr\nType=none\nOptions=bind", "/dev/none", "ext4", false},
		{"a bind mount", "What=/etc/../usr/..\nType=none\nOptions=bind", "/dev/none", "ext4", true},
	} {
		u := Units{Config: Config{Read: func(string) ([]byte, error) { return []byte("[Mount]\nWhere=/\n" + c.file + "\n"), nil }}}
		if got := u.sameMount(sdbus.Properties{ActiveState: "active", Fragment: "/a.mount", What: c.what, Where: "/", Type: c.kind}); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}
