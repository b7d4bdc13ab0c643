package host_test

import "testing"

func TestAKeyFollowsOnlyRootsSymlinks(t *testing.T) {
	const key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJfkNV4OS33ImTXvorZr72q4v5XhVEQKfvqsxOEJ/XaR"
	for name, c := range map[string]struct {
		mode, dirOwner, linkOwner uint32
		target, reply, content    string
	}{
		"root's link":          {0o755, 0, 0, "/etc/keys", "{}", key + "\n"},
		"the user's link":      {0o755, 0, 1000, "/etc/keys", "unsafe-path", ""},
		"the user's directory": {0o700, 1000, 0, "/etc/keys", "unsafe-path", ""},
		"a writable directory": {0o775, 0, 0, "/etc/keys", "unsafe-path", ""},
		"a dangling link":      {0o755, 0, 0, "/etc/gone", "does not exist", ""},
		"a loop":               {0o755, 0, 0, "authorized_keys", "symlinks in the path", ""},
	} {
		t.Run(name, func(t *testing.T) {
			m := newModel(t, declare(`{"type":"ssh_key","id":"ssh_key:bob#a","user":"bob","name":"a","key":"`+key+`","state":"present"}`))
			m.FS.AddFile("/etc/keys", "", 0o644)
			m.FS.AddDir("/home/bob", 0o755, 0, 0)
			m.FS.AddDir("/home/bob/.ssh", c.mode, c.dirOwner, 0)
			m.FS.AddLink("/home/bob/.ssh/authorized_keys", c.target, c.linkOwner)
			m.do("ssh_key_write", `{"id":"ssh_key:bob#a","user":"bob"}`, c.reply)
			if got, _ := m.FS.Content("/etc/keys"); got != c.content {
				t.Errorf("the target has %q", got)
			}
		})
	}
}
