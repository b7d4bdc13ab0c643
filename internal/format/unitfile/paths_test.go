package unitfile

import (
	"slices"
	"testing"
)

func TestDefines(t *testing.T) {
	for _, c := range []struct {
		file, unit        string
		defines, fragment bool
	}{
		{"/etc/systemd/system/a.service", "a.service", true, true},
		{"/usr/lib/systemd/system/a.service", "a.service", true, true},
		{"/run/systemd/transient//a.service", "a.service", true, true},
		{"/etc/systemd/system/t@.service", "t@x.service", true, true},
		{"/etc/systemd/system/t@x.service", "t@y.service", false, false},
		{"/etc/systemd/system/b.service", "a.service", false, false},
		{"/etc/a.service", "a.service", false, false},
		{"/etc/systemd/system/a.service.d/10.conf", "a.service", true, false},
		{"/etc/systemd/system/a.service.d/10.txt", "a.service", false, false},
		{"/lib/systemd/system/t@.service.d/10.conf", "t@x.service", true, false},
		{"/etc/systemd/system/web-.service.d/10.conf", "web-front-1.service", true, false},
		{"/etc/systemd/system/web-front-.service.d/10.conf", "web-front-1@x.service", true, false},
		{"/etc/systemd/system/web-.service.d/10.conf", "web.service", false, false},
		{"/etc/systemd/system/service.d/10.conf", "a.service", true, false},
		{"/etc/systemd/system/service", "a.service", false, false},
		{"/etc/systemd/system/web-.service", "web-front.service", false, false},
		{"/etc/systemd/system/multi-user.target.wants/a.service", "a.service", false, false},
	} {
		if got := Defines(c.file, c.unit); got != c.defines {
			t.Errorf("Defines(%s, %s) = %t", c.file, c.unit, got)
		}
		if got := isFragment(c.file, c.unit); got != c.fragment {
			t.Errorf("isFragment(%s, %s) = %t", c.file, c.unit, got)
		}
	}
}

func TestUnitOf(t *testing.T) {
	for file, want := range map[string]string{
		"/etc/systemd/system/a.service":                         "a.service",
		"/etc/systemd/system/t@.service.d/10.conf":              "t@.service",
		"/etc/systemd/system/multi-user.target.wants/a.service": "a.service",
		"/etc/systemd/system/service.d/10.conf":                 "",
		"/etc/systemd/system/.hidden.service":                   "",
		"/lib/systemd/system/a.service.dpkg-tmp":                "",
		"/etc/systemd/system/a.service.bak":                     "",
		"/etc/systemd/system/README":                            "",
	} {
		if got := UnitOf(file); got != want {
			t.Errorf("UnitOf(%s) = %q, want %q", file, got, want)
		}
	}
}

func TestGenerates(t *testing.T) {
	for _, c := range []struct {
		file, unit string
		want       bool
	}{
		{"/etc/fstab", "srv.mount", true},
		{"/etc/fstab", "srv.automount", true},
		{"/etc/fstab", "a.service", false},
		{"/etc/crypttab", "systemd-cryptsetup@a.service", true},
		{"/etc/crypttab", "a.service", false},
		{"/etc/rc.local", "rc-local.service", true},
		{"/etc/init.d/a", "a.service", true},
		{"/etc/init.d/a.sh", "a.service", true},
		{"/etc/init.d/a", "b.service", false},
		{"/usr/lib/systemd/system-generators/x", "b.service", true},
		{"/etc/fstab.bak", "srv.mount", false},
		{"/etc/systemd/system/a.service", "a.service", false},
	} {
		if got := Generates(c.file, c.unit); got != c.want {
			t.Errorf("Generates(%s, %s) = %t", c.file, c.unit, got)
		}
	}
}

// systemd prefers the file with the unit's own name over the template's, and of two files with the same name the one
// in the earlier folder.
func TestOutranked(t *testing.T) {
	for _, c := range []struct {
		file, stands string
		want         bool
	}{
		{"/etc/systemd/system/t@a.service", "/lib/systemd/system/t@a.service", false},
		{"/lib/systemd/system/t@a.service", "/etc/systemd/system/t@a.service", true},
		{"/usr/lib/systemd/system/t@a.service", "/lib/systemd/system/t@a.service", false},
		{"/lib/systemd/system/t@a.service", "/usr/lib/systemd/system/t@a.service", false},
		{"/lib/systemd/system/t@a.service", "/etc/systemd/system/t@.service", false},
		{"/etc/systemd/system/t@.service", "/lib/systemd/system/t@a.service", true},
		{"/etc/systemd/system/t@.service", "/lib/systemd/system/else.service", false},
		{"/etc/systemd/system/t@a.service", "/lib/systemd/system/else.service", false},
		{"/etc/systemd/system/else.service", "/lib/systemd/system/t@a.service", false},
		{"/etc/systemd/system/t@a.service", "/opt/t@a.service", false},
		{"/opt/t@a.service", "/etc/systemd/system/t@a.service", false},
		{"/etc/systemd/system/t@a.service", "", false},
	} {
		if got := slices.Contains(Outranked("t@a.service", c.stands), c.file); got != c.want {
			t.Errorf("%s behind %s: %t", c.file, c.stands, got)
		}
	}
}

// isFragment reports whether a file is the unit's own file or that of its template.
func isFragment(file, unit string) bool {
	d, ok := DefinitionAt(file)
	return ok && !d.DropIn && slices.Contains(FileNames(unit), d.Name)
}

func TestLocal(t *testing.T) {
	for dropIn, want := range map[string]bool{
		"/etc/systemd/system/a.service.d/override.conf": true, "/run/systemd/system/a.service.d/override.conf": true,
		"/etc/systemd/system.control/a.service.d/50-MemoryMax.conf": true, "/etc/systemd/system/service.d/a.conf": true,
		"/usr/lib/systemd/system/a.service.d/a.conf": false, "/run/systemd/generator/ssh.socket.d/addresses.conf": false,
		"/run/systemd/system/service.d/zzz-lxc-service.conf": false, "/etc/systemd/system/timer.d/" + RehearsalDropIn: false,
	} {
		if Local(dropIn) != want {
			t.Errorf("%s: want %t", dropIn, want)
		}
	}
}
