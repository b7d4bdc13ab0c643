package vm

import (
	"os"
	"strings"
	"testing"
)

const partitionUUID = "5d0c7c7e-0f3b-4b57-9c61-0a54d3f1e2aa"

// The second partition is already in /etc/fstab under its UUID. The parameter of br_netfilter exists only once the module is loaded.
const swapAndModules = `
	- {type: swap, path: /swapfile, size: 16M}
	- {type: swap, path: /dev/disk/by-id/virtio-empty, priority: 5}
	- {type: swap, path: /dev/disk/by-id/virtio-known}
	- {type: mount, path: /srv/btrfs, device: /dev/disk/by-id/virtio-btrfs, fstype: btrfs}
	- {type: swap, path: /srv/btrfs/swapfile, size: 8M, priority: 2}
	- {type: kernel_module, name: br-netfilter}
	- {type: sysctl, name: net.bridge.bridge-nf-call-arptables, value: 0}
	- {type: kernel_module, name: dummy, options: [numdummies=2]}
	- {type: kernel_module, name: nbd, options: [nbds_max=1, max_part=0x3]}
	- {type: kernel_module, name: ext4}
	- {type: kernel_module, name: eql, blocked: true}`

// activeSwap prints the size in MiB and the priority of each area. A priority that the kernel chose is printed as auto.
const activeSwap = `awk 'NR > 1 { print int(($3 + 512) / 1024), $5 < 0 ? "auto" : $5 }' /proc/swaps | sort -n`

// TestSwapAndKernelModules has its own guest, because it also repairs, undoes and cleans up.
//
// Security claim: The type swap overwrites no other data.
func TestSwapAndKernelModules(t *testing.T) {
	t.Parallel()
	g := boot(t, disk{name: "empty", megabytes: 12}, disk{name: "known", megabytes: 10}, disk{name: "btrfs", megabytes: 128}, disk{name: "data", megabytes: 8}, disk{name: "raw", megabytes: 8})
	g.shell(`cd /dev/disk/by-id
		mkswap -q -U ` + partitionUUID + ` virtio-known
		mkfs.btrfs -q virtio-btrfs >/dev/null
		mkfs.ext4 -q virtio-data
		echo precious | dd of=virtio-raw bs=1M seek=5 status=none
		echo precious >/precious
		printf 'UUID=` + partitionUUID + ` none swap sw,discard 0 0' >>/etc/fstab
		modprobe eql`)
	g.await("test -e /dev/disk/by-uuid/" + partitionUUID)

	g.apply(swapAndModules)
	g.verifySwapAndModules("after the apply")
	g.reboot()
	g.prints("systemctl is-system-running --wait || systemctl --failed", "running")
	g.verifySwapAndModules("after a reboot")

	t.Run("repair and undo", func(t *testing.T) { g.in(t).repairsSwapAndModules() })
	t.Run("overrides", func(t *testing.T) { g.in(t).findsOverriddenOptions() })
	t.Run("refusals", func(t *testing.T) { g.in(t).keepsDataAndDevices() })
	t.Run("cleanup", func(t *testing.T) { g.in(t).cleansUpSwapAndModules() })
	t.Run("adopt", func(t *testing.T) { g.in(t).adoptsSwapAndModules() })
}

func (g *guest) verifySwapAndModules(when string) {
	g.t.Run(when, func(t *testing.T) {
		g := g.in(t)
		g.prints(activeSwap, "8 2\n10 auto\n12 5\n16 auto")
		g.prints("stat -c '%a %U' /swapfile; grep -c ' swap ' /etc/fstab; grep -c sw,discard /etc/fstab", "600 root\n4\n1")
		g.prints("cat /proc/sys/net/bridge/bridge-nf-call-arptables; ls -d /sys/class/net/dummy* /sys/block/nbd*",
			"0\n/sys/block/nbd0\n/sys/class/net/dummy0\n/sys/class/net/dummy1")
		g.prints("modprobe eql 2>/dev/null || test -e /sys/module/eql || echo blocked", "blocked")
	})
}

// adoptsSwapAndModules adopts what was set up by hand.
func (g *guest) adoptsSwapAndModules() {
	g.declare("[]")
	g.shell(`fallocate -l 8M /byhand; chmod 600 /byhand; mkswap -q /byhand
		echo '/byhand none swap sw,pri=2 0 0' >>/etc/fstab
		swapon -p 2 /byhand
		rmmod eql # the cleanup has loaded it again
		printf 'blacklist eql\ninstall eql /bin/false\n' >/etc/modprobe.d/zz-gyrum-eql.conf
		echo options nbd nbds_max=1 max_part=0x3 >/etc/modprobe.d/zz-gyrum-nbd.conf
		echo nbd >>/etc/modules
		modprobe nbd`)
	g.gyrum("adopt", hostName, "swap:/byhand", "kernel_module:nbd", "kernel_module:eql", "kernel_module:virtio_net", "--role", "adopted")
	adopted := g.takeRole("adopted")
	for _, want := range []string{"size: 8M, priority: 2", "max_part=0x3, nbds_max=1", "name: eql, blocked: true", "name: virtio_net"} {
		if !strings.Contains(adopted, want) {
			g.t.Errorf("adopt did not write %q:\n%s", want, adopted)
		}
	}
}

func (g *guest) repairsSwapAndModules() {
	g.shell("swapoff /dev/disk/by-id/virtio-empty; rmmod nbd; modprobe --ignore-install eql; rm /etc/modules-load.d/zz-gyrum-dummy.conf")
	g.declare(strings.NewReplacer("16M", "20M", "priority: 2", "priority: 3", "numdummies=2", "numdummies=3").Replace(swapAndModules))
	g.ends(g.startGyrum("apply", "--auto-confirm"), 2, "it was loaded before its options changed")
	g.prints(activeSwap, "8 3\n10 auto\n12 5\n20 auto")
	g.prints("ls -d /sys/module/eql /sys/module/nbd 2>/dev/null || true; cat /etc/modules-load.d/zz-gyrum-dummy.conf", "/sys/module/nbd\ndummy")
	g.ends(g.startGyrum("check"), 2, "it was loaded before its options changed")

	g.gyrum("undo", "--auto-confirm")
	g.prints(activeSwap, "8 2\n10 auto\n16 auto")
	g.prints("test -e /sys/module/nbd || cat /etc/modprobe.d/zz-gyrum-dummy.conf", "options dummy numdummies=2")
}

// findsOverriddenOptions wants a problem for an option of another file, unless that is declared.
func (g *guest) findsOverriddenOptions() {
	const module = "- {type: kernel_module, name: nbd, options: [nbds_max=1, max_part=0x3]}\n"
	g.shell("modprobe nbd; echo options nbd nbds_max=2 >/etc/modprobe.d/zzz.conf")
	defer g.shell("rm /etc/modprobe.d/zzz.conf; rmmod nbd")

	g.declare(module)
	g.ends(g.startGyrum("check"), 2, "sets nbds_max to 2")
	g.declare(module + `- {type: file, path: /etc/modprobe.d/zzz.conf, content: "options nbd nbds_max=2\n"}`)
	g.ends(g.startGyrum("check"), 0)
}

func (g *guest) keepsDataAndDevices() {
	const digests = "cd /dev/disk/by-id; cksum /precious virtio-data virtio-raw /etc/fstab"
	before := g.shell(digests)
	g.declare(`
		- {type: swap, path: /precious, size: 8M}
		- {type: swap, path: /dev/disk/by-id/virtio-data}
		- {type: swap, path: /dev/disk/by-id/virtio-raw}
		- {type: swap, path: /toolarge, size: 900G}`)
	g.ends(g.startGyrum("apply", "--auto-confirm"), 1, "/precious has data", "virtio-data has data", "virtio-raw has data", "No space left")
	g.declare(`
		- {type: kernel_module, name: virtio_net, state: absent}
		- {type: kernel_module, name: nbd, options: [nbd_max=1]}
		- {type: kernel_module, name: fs-xfs}
		- {type: kernel_module, name: ext4, blocked: true}`)
	g.ends(g.startGyrum("apply", "--auto-confirm"), 1, "the device virtio0 uses it",
		"has no parameter nbd_max", "declare the module xfs", "built into the kernel")
	g.prints(digests, before)
	g.prints("find / -maxdepth 1 -name 'toolarge*'; ls -d /sys/module/virtio_net", "/sys/module/virtio_net")
}

func (g *guest) cleansUpSwapAndModules() {
	g.declare("[]")
	g.gyrum("cleanup", hostName, "--auto-confirm")
	g.prints(activeSwap, "10 auto")
	g.prints("find /swapfile /etc/modprobe.d /etc/modules-load.d /sys/module/dummy -maxdepth 1 -name '*gyrum*' -o -name swapfile -o -name dummy 2>/dev/null || true", "")
	g.prints("grep -c ' swap ' /etc/fstab", "1")
}

// takeRole returns the manifest of a role that adopt has written, and removes the role from the catalog.
func (g *guest) takeRole(name string) string {
	path := g.path("catalog/host-roles/" + name + ".yaml")
	manifest, err := os.ReadFile(path)
	must(g.t, err)
	must(g.t, os.Remove(path))
	must(g.t, writeFiles(g.dir, map[string]string{"catalog/hosts/" + hostName + ".yaml": "name: " + hostName + "\nroles: [test]\n"}))
	return string(manifest)
}
