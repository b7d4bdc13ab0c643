package hosts

import (
	"testing"
)

// TestUntidyHosts checks hosts on which something is missing or strange that has nothing to do with the declared resources.
func TestUntidyHosts(t *testing.T) {
	t.Parallel()
	m := boot(t)

	t.Run("a container without systemd", func(t *testing.T) {
		m := m.in(t)
		m.resources("- {type: file, path: /etc/systemd/system/made.service, content: \"[Service]\\nExecStart=/bin/true\\n\"}")
		line := append([]string{"unshare", "--mount", "--pid", "--fork", "--mount-proc", "sh", "-c", `mount -t tmpfs none /run && exec "$@"`, "sh"},
			command("apply", "--auto-confirm", "-o", "json")...)
		for _, want := range []string{"write file:/etc/systemd/system/made.service", ""} {
			if o := m.read(m.Run(line...)); o.code != 0 || o.done() != want {
				t.Errorf("no systemd has to read the unit file again: %s", o)
			}
		}
	})

	t.Run("a directory below a symlink", func(t *testing.T) {
		m := m.in(t)
		m.resources(`
			- {type: directory, path: /var/run/app}
			- {type: file, path: /var/run/app/a, content: x}
			- {type: directory, path: /var/run/app/b}
			- {type: file, path: /var/run/app/b/c, content: x}
			- {type: file, path: /run/app/d, content: x}
		`)
		if c := m.check(); c.code != 2 {
			t.Errorf("/var/run leads to /run: %s", c)
		}
		m.converge()
		m.Shell("rm -r /run/app")
		for _, list := range []string{ // by either name
			"- {type: directory, path: /var/run/app}\n- {type: directory, path: /run/app/b}\n- {type: file, path: /var/run/app/b/c, content: x}",
			"- {type: directory, path: /run/app}\n- {type: directory, path: /var/run/app/b}\n- {type: file, path: /run/app/b/c, content: x}",
		} {
			if m.resources(list); m.check().code != 2 {
				t.Errorf("/run/app/b is declared: %s", m.check())
			}
		}
		m.resources("- {type: directory, path: /var/run/other}\n- {type: file, path: /var/run/other/b/c, content: x}")
		if c := m.check(); c.code != 1 || c.find("file:/var/run/other/b/c").Blocked == "" {
			t.Errorf("nothing makes /var/run/other/b: %s", c)
		}
	})

	t.Run("no room in /tmp", func(t *testing.T) {
		m := m.in(t)
		m.resources("- {type: file, path: /etc/undone, content: x}")
		m.converge()
		m.Shell("mount -t tmpfs -o ro none /tmp; mkdir -p /var/lib/gyrum/work-1/hosts; touch -d '2 days ago' /var/lib/gyrum/work-1") // of a killed undo
		defer m.Shell("umount /tmp")
		if r := m.Run("gyrum", "undo", "last", "--auto-confirm"); r.Code != 0 || m.Run("test", "-e", "/etc/undone").Code == 0 {
			t.Errorf("undo: %s", r)
		}
		if left := m.Shell("ls -d /var/lib/gyrum/work-* || true"); left != "" {
			t.Errorf("the undo left %s", left)
		}
	})
}
