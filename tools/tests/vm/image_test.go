package vm

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/tools/tests/realhost"
)

// guestPackages are installed in addition to those of realhost.Base and the kernel. The kernel's package requires an initramfs tool, and
// tiny-initramfs is the fastest.
var guestPackages = []string{
	"udev", "kmod", "linux-base", "apparmor", "iproute2", "openssh-server", "tiny-initramfs", "nftables", "ufw",
}

// model describes a kind of guest.
type model struct {
	// installed are packages in addition to guestPackages.
	installed []string
	// offered are packages that the guest can install from its local repository.
	offered []string
	// hasKernelUpdate is set if the guest has Debian's previous kernel, and its repository the current one.
	hasKernelUpdate bool
	// devices are further arguments of qemu.
	devices []string
}

// smallServer runs no service but sshd.
var smallServer = model{installed: []string{"xfsprogs", "btrfs-progs"}, hasKernelUpdate: true}

// kernelMetapackage depends on Debian's current kernel. This flavour has NVMe and ext4 built in, so it boots without an initramfs.
const kernelMetapackage = "linux-image-cloud-amd64"

// bootedMessage appears on the console when a boot has started all services.
const bootedMessage = "the guest has booted"

// enforcingMessage precedes bootedMessage if the kernel lists a profile that AppArmor enforces. A
// login could not ask for that in a guest that a test has locked.
const enforcingMessage = "AppArmor is enforcing"

// guestFiles configure the guest. They spare the emulator work that no test needs, but leave systemd's timeouts and dpkg's calls of
// fsync as they are on a real server.
var guestFiles = map[string]string{
	"etc/hostname":                    hostName + "\n",
	"etc/hosts":                       "127.0.0.1 localhost " + hostName + "\n",
	"etc/fstab":                       "/dev/nvme0n1 / ext4 defaults 0 1\n",
	"etc/modules-load.d/network.conf": "virtio_pci\nvirtio_net\n",

	"etc/systemd/system/systemd-udev-trigger.service.d/fewer-devices.conf": `[Service]
ExecStart=
ExecStart=udevadm trigger --action=add --subsystem-match=block --subsystem-match=pci --subsystem-match=virtio*
`,

	// qemu forwards the SSH port to this address.
	"etc/systemd/system/guest-network.service": `[Unit]
After=systemd-modules-load.service network-pre.target
Wants=network-pre.target network.target
Before=network.target
ConditionPathExists=/sys/class/net/eth0
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=ip address add 10.0.2.15/24 dev eth0
ExecStart=ip link set eth0 up
[Install]
WantedBy=multi-user.target
`,

	"etc/systemd/system/guest-booted.service": `[Unit]
After=multi-user.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=-sh -c 'grep -q "(enforce)" /sys/kernel/security/apparmor/profiles && echo ` + enforcingMessage + ` >/dev/console'
ExecStart=sh -c 'echo ` + bootedMessage + ` >/dev/console'
[Install]
WantedBy=multi-user.target
`,
}

// downloadScript runs in the guest's root.
// It downloads the packages in $1 for their installation, and adds those in $2 to the local
// repository, with what they need besides.
const downloadScript = `apt-get update -qq --error-on=any
apt-get install -qq --download-only --no-install-recommends $1
cd /srv/repo
apt-get install -qq --print-uris --no-install-recommends $1 $2 | cut -d' ' -f2 | cut -d_ -f1 |
	xargs -r apt-get download -qq -o APT::Sandbox::User=root
`

// olderKernelScript runs in the guest's root.
// It adds the metapackage, the current kernel and the one before it to the local repository,
// and writes the older kernel's name to /older-kernel.
const olderKernelScript = `current=$(apt-cache depends ` + kernelMetapackage + ` | sed -n 's/^ *Depends: //p')
older=$(apt-cache pkgnames linux-image- | grep '[0-9]-cloud-amd64$' | sort -V | grep -x -B1 -F "$current" | head -1)
if [ "$older" = "$current" ]; then
	echo "the mirror has no kernel that is older than $current"
	exit 1
fi
echo "$older" >/older-kernel
cd /srv/repo
apt-get download -qq -o APT::Sandbox::User=root ` + kernelMetapackage + ` "$current" "$older"
`

// installScript installs the downloaded packages in $2 into the root $1,
// removes the mirror, and installs the packages in $3 from the
// local repository. It runs in its own namespaces.
const installScript = `cd "$1"
mount -t proc proc proc
printf '#!/bin/sh\nexit 101\n' >usr/sbin/policy-rc.d
chmod 755 usr/sbin/policy-rc.d
guest() { env -i PATH=` + realhost.Path + ` LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive chroot . "$@"; }

guest apt-get install -qq --no-install-recommends $2
rm etc/apt/sources.list.d/mirror.list
: >etc/resolv.conf
guest apt-get update -qq
guest apt-get install -qq --no-install-recommends $3
guest apt-get clean

guest systemctl enable guest-network.service guest-booted.service
guest systemctl mask getty.target user@.service e2scrub_reap.service apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer \
	e2scrub_all.timer fstrim.timer systemd-tmpfiles-clean.timer
rm -rf usr/sbin/policy-rc.d older-kernel etc/dpkg/dpkg.cfg.d/test-host etc/systemd/system.conf.d
`

// olderVersion is the version of the metapackage that the guest starts with. Every version of Debian's is newer.
const olderVersion = "1"

// root returns the directory with the guest's root file system, which is built once and kept in the cache of realhost.
func (m model) root(ctx context.Context) (string, error) {
	base, err := realhost.Base().Build(ctx)
	if err != nil {
		return "", err
	}

	key := []any{
		filepath.Base(base), guestPackages, guestFiles, downloadScript, olderKernelScript, installScript,
		m.installed, m.offered, m.hasKernelUpdate,
	}
	return realhost.Cached("vm", key, func(root string) error {
		fmt.Fprintln(os.Stderr, "vm: building the root file system of the virtual machines once:", root)
		return m.buildRoot(ctx, base, root)
	})
}

func (m model) buildRoot(ctx context.Context, base, root string) error {
	if err := realhost.Execute(ctx, "cp", "-a", "--reflink=auto", base, root); err != nil {
		return err
	}
	if err := writeFiles(root, guestFiles); err != nil {
		return err
	}

	fromMirror := strings.Join(slices.Concat(guestPackages, m.installed), " ")
	fromRepository := ""
	if m.hasKernelUpdate {
		fromRepository = kernelMetapackage + "=" + olderVersion
	} else {
		fromMirror += " " + kernelMetapackage
	}
	if err := downloadPackages(ctx, base, root, fromMirror, strings.Join(m.offered, " ")); err != nil {
		return err
	}

	var built []realhost.Deb
	if m.hasKernelUpdate {
		metapackage, err := downloadOlderKernel(ctx, root)
		if err != nil {
			return err
		}
		built = append(built, metapackage)
	}
	if err := realhost.WriteRepository(ctx, filepath.Join(root, "srv/repo"), built...); err != nil {
		return err
	}

	return realhost.Execute(ctx, "unshare", "--mount", "--pid", "--uts", "--net", "--fork",
		"sh", "-ec", installScript, "install", root, fromMirror, fromRepository)
}

// downloadPackages runs downloadScript with the mirror from which base was built.
func downloadPackages(ctx context.Context, base, root, installed, offered string) error {
	sources := realhost.Base().MirrorSources(base)
	if err := realhost.Execute(ctx, "cp", sources, filepath.Join(root, "etc/apt/sources.list.d/mirror.list")); err != nil {
		return err
	}
	if err := realhost.Execute(ctx, "cp", "/etc/resolv.conf", filepath.Join(root, "etc/resolv.conf")); err != nil {
		return err
	}
	return realhost.Download(ctx, "chroot", root, "sh", "-ec", downloadScript, "download", installed, offered)
}

// downloadOlderKernel runs olderKernelScript, and returns a metapackage for the older kernel.
// A mirror keeps earlier kernels, but no
// earlier metapackage.
func downloadOlderKernel(ctx context.Context, root string) (realhost.Deb, error) {
	if err := realhost.Download(ctx, "chroot", root, "sh", "-ec", olderKernelScript); err != nil {
		return realhost.Deb{}, err
	}

	name, err := os.ReadFile(filepath.Join(root, "older-kernel"))
	return realhost.Deb{
		Name:    kernelMetapackage,
		Version: olderVersion,
		Arch:    "amd64",
		Control: []string{"Depends: " + strings.TrimSpace(string(name))},
	}, err
}

// writeFiles writes files with their parents below dir.
func writeFiles(dir string, files map[string]string) error {
	for name, content := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
			return err
		}
	}
	return nil
}
