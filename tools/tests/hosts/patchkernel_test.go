package hosts

import (
	"context"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"gyrum.ai/tools/tests/realhost"
)

// kernelGuest runs at each boot of the virtual machine. Only gyrum reboots it; every other end is a poweroff.
const kernelGuest = `export GYRUM_CATALOG=/c
echo "running $(uname -r)"
if test ! -e /first-boot; then
	cat /proc/sys/kernel/random/boot_id >/first-boot
	gyrum apply --auto-confirm
	gyrum status --metrics | grep -x 'gyrum_reboot_due 0'
	gyrum patch --reboot --auto-confirm
	exec sleep 300
fi
test "$(cat /first-boot)" != "$(cat /proc/sys/kernel/random/boot_id)"
systemctl is-active web.service
gyrum check
gyrum history verify
gyrum status
gyrum status --metrics
gyrum patch --reboot
echo "second boot passed"
`

// The packages have two of Debian's kernels without their modules: NVMe and ext4 are built in. The test is the boot loader.
func TestSoakKernelReboot(t *testing.T) {
	if os.Getenv(roundsEnv) == "" || runtime.GOARCH != "amd64" {
		t.Skip("runs in make soak on amd64 only")
	}
	t.Parallel()
	realhost.OneRelease(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	dir := t.TempDir()
	sh := func(script string, args ...string) string {
		t.Helper()
		cmd := exec.CommandContext(ctx, "sh", append([]string{"-ec", script, "sh"}, args...)...)
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
		return string(out)
	}
	root, err := realhost.Base().Build(ctx)
	if err != nil {
		t.Fatal(err)
	}
	sh(`cp -a "$1" root; cp "$2"/* root/usr/bin/; cp /etc/resolv.conf root/etc/
		cp "$3" root/etc/apt/sources.list.d/debian.list
		chroot root sh -ec 'apt-get update; apt-get download $(apt-cache pkgnames linux-image- | grep "[0-9]-cloud-amd64$" | sort -V | tail -2)'
		for deb in root/*.deb; do dpkg-deb --fsys-tarfile $deb | tar -x ./boot; done
		rm root/*.deb root/etc/apt/sources.list.d/debian.list`,
		root, program, realhost.Base().MirrorSources(root))
	kernels := strings.Fields(sh("ls -v boot | sed -n s/vmlinuz-//p"))
	if len(kernels) != 2 {
		t.Fatalf("the mirror must have two kernels, and has %q", kernels)
	}

	m := boot(t, realhost.Bind{Outside: dir + "/root", Inside: "/vm", Writable: true})
	var packages []realhost.Deb
	for _, k := range kernels {
		packages = append(packages, debOf("p-kernel", k, "Depends: p-image-"+k), realhost.Deb{Name: "p-image-" + k, Version: "1",
			Files: map[string]string{"/boot/vmlinuz-" + k: sh("cat boot/vmlinuz-$1", k)}, Scripts: map[string]string{"postinst": "ln -f /boot/vmlinuz-" + k + " /vmlinuz"}})
	}
	m.Repository("/vm/srv/repo", packages...)
	m.resources("- {type: systemd_unit, name: web.service, state: started, enabled: true}")
	m.Write("/vm/guest.sh", kernelGuest)
	m.Write("/vm/etc/systemd/system/web.service", "[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=multi-user.target\n")
	m.Write("/vm/etc/systemd/system/guest.service", "[Unit]\nAfter=web.service dbus.service\n[Service]\nExecStart=sh -c 'sh -e /guest.sh 2>&1 | cat; systemctl poweroff'\nStandardOutput=tty\n")
	m.Shell("cp -r /c /vm/; echo t >/vm/etc/hostname; chroot /vm apt-get update && chroot /vm apt-get install -y p-kernel=" + kernels[0])
	sh("mke2fs -q -t ext4 -d root disk 1500M")

	for _, want := range [][]string{
		{"running " + kernels[0], "rebooting in a few seconds: kernel " + kernels[1], "reboot: Restarting system"},
		{"running " + kernels[1], "gyrum_updates_pending 0", "gyrum_reboot_due 0", "second boot passed", "reboot: Power down"},
	} {
		console := sh(`debugfs -R 'dump /vmlinuz vmlinuz' disk
			exec qemu-system-x86_64 -accel tcg -cpu Nehalem -m 1024 -nographic -nic none -no-reboot -kernel vmlinuz -append "$1" \
				-drive file=disk,format=raw,if=none,id=d,cache=unsafe -device nvme,drive=d,serial=1`,
			"root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet panic=-1 mitigations=off no_timer_check systemd.default_timeout_start_sec=600 "+
				"systemd.mask=getty.target systemd.mask=timers.target systemd.wants=guest.service")
		t.Log(strings.ReplaceAll(console, "\x1b", ""))
		if m.mentionsAll(console, want...); t.Failed() {
			return
		}
	}
}
