package patch

import (
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

func TestChangedMicrocodeNeedsAReboot(t *testing.T) {
	for changed, due := range map[int64]bool{999: false, 1001: true, time.Now().Unix() + 3600: false} {
		root := fstest.MapFS{
			"proc/stat":                              {Data: []byte("cpu 1 2\nbtime 1000\nprocesses 3\n")},
			"var/lib/dpkg/info/amd64-microcode.list": {ModTime: time.Unix(changed, 0)},
		}
		if got := rebootDue(root); strings.Contains(got, "amd64-microcode") != due {
			t.Errorf("changed at %d: %q", changed, got)
		}
		root["run/systemd/container"] = &fstest.MapFile{}
		if got := rebootDue(root); got != "" {
			t.Errorf("in a container: %q", got)
		}
	}
}

func TestRebootDue(t *testing.T) {
	for _, c := range []struct{ running, files, want string }{
		{"6.1.0-9-amd64", "boot/vmlinuz-6.1.0-8-amd64|boot/vmlinuz-6.1.0-9-amd64", ""},
		{"6.1.0-9-amd64", "boot/vmlinuz-6.1.0-10-amd64", "kernel 6.1.0-10-amd64"},
		{"6.1.0-9-amd64", "boot/vmlinuz-6.1.0-10-cloud-amd64|boot/vmlinuz-6.1.0-9-amd64.dpkg-tmp", ""},
		{"6.1.0-9-amd64", "boot/vmlinuz-6.1.0-10-amd64|run/systemd/container", ""},
		{"6.1.0-9-cloud-amd64", "boot/vmlinuz-6.12.43+deb12-cloud-amd64", "kernel 6.12.43"},
		{"6.12.74+deb13-cloud-amd64", "boot/vmlinuz-6.12.74+deb13+1-cloud-amd64", "kernel 6.12.74+deb13+1"},
		{"6.1.0-9-amd64", "boot/vmlinuz-6.1.0-9-amd64=6.1.0-9-amd64 (a@b) #1 Debian 6.1.27-1", ""},
		{"6.1.0-9-amd64", "boot/vmlinuz-6.1.0-9-amd64=6.1.0-9-amd64 (a@b) #1 Debian 6.1.27-2", "another build"},
		{"6.1.0-9-amd64", "run/reboot-required|run/systemd/container", "/run/reboot-required"},
		{"6.1.0-9-amd64", "run/reboot-required|run/reboot-required.pkgs=libc6\ndbus\nlibc6\n", "requested by dbus, libc6"},
	} {
		root := fstest.MapFS{}
		for file := range strings.SplitSeq(c.files+"|proc/sys/kernel/version=#1 Debian 6.1.27-1\n|proc/sys/kernel/osrelease="+c.running, "|") {
			name, content, _ := strings.Cut(file, "=")
			root[name] = &fstest.MapFile{Data: []byte(content)}
		}
		if got := rebootDue(root); !strings.HasPrefix(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s with %q: got %q, want %q", c.running, c.files, got, c.want)
		}
	}
}
