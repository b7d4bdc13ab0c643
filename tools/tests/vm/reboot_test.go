package vm

import (
	"slices"
	"strings"
	"testing"
)

// lasting is a state that an apply establishes, and that every later boot must establish again.
type lasting struct {
	name  string
	disks []disk
	// prepare runs before the apply. It may be nil.
	prepare func(g *guest)
	// resources is a YAML list.
	resources string
	// verify asks the guest after the apply and after each boot.
	verify func(g *guest)
}

// lastingStates share one guest, one apply and the boots of TestStatesSurviveRebootAndKernelPatch.
var lastingStates = []lasting{disksByUUID, swapFile, kernelParameters, firewalls}

// TestStatesSurviveRebootAndKernelPatch applies lastingStates, reboots with the disks in another order, and then lets gyrum install a
// new kernel and reboot into it.
func TestStatesSurviveRebootAndKernelPatch(t *testing.T) {
	t.Parallel()
	var disks []disk
	var resources []string
	for _, state := range lastingStates {
		disks = append(disks, state.disks...)
		resources = append(resources, state.resources)
	}
	g := boot(t, disks...)
	for _, state := range lastingStates {
		if state.prepare != nil {
			state.prepare(g)
		}
	}

	g.apply(strings.Join(resources, "\n"))
	g.verifyLastingStates("after the apply")

	const firstDisk = "cat /sys/block/vda/serial"
	g.prints(firstDisk, disks[0].name)
	slices.Reverse(g.disks)
	g.reboot()
	g.prints(firstDisk, g.disks[0].name)
	g.verifyLastingStates("after a reboot")
	g.ends(g.startGyrum("check"), 0, "1 in sync")

	g.patchKernel()
	g.verifyLastingStates("with the new kernel")
}

func (g *guest) verifyLastingStates(when string) {
	g.t.Run(when, func(t *testing.T) {
		g.in(t).prints("systemctl is-system-running --wait || systemctl --failed", "running")
		for _, state := range lastingStates {
			t.Run(state.name, func(t *testing.T) { state.verify(g.in(t)) })
		}
	})
}

// patchKernel installs Debian's current kernel with gyrum, which must reboot the guest and wait for it.
func (g *guest) patchKernel() {
	older := g.shell("uname -r")
	current := g.shell(`cd /srv/repo; ls linux-image-[0-9]* | sort -V | tail -1 | sed 's/^linux-image-//; s/_.*//'`)
	if current == older {
		g.t.Fatalf("the guest already runs the newest kernel of its repository, %s", current)
	}

	patch := g.startGyrum("patch", "--reboot", "--auto-confirm", "--reboot-timeout", limit.String())
	g.awaitShutdown(patch)
	g.powerOn()
	g.ends(patch, 0, "rebooted, checked and healthy")

	g.prints("uname -r", current)
	g.prints("dpkg --audit", "")
	// The kernel that ran during the patch stays as a fallback.
	g.prints("ls -v /boot/vmlinuz-*", "/boot/vmlinuz-"+older+"\n/boot/vmlinuz-"+current)
}

const (
	ext4UUID = "3e6be9de-8139-11d1-9106-a43f08d823a6"
	xfsUUID  = "7b1c5a52-20c4-4d0e-8f3b-6f1d9e2c4a17"
)

var disksByUUID = lasting{
	name:  "disks by UUID",
	disks: []disk{{name: "data", megabytes: 64}, {name: "archive", megabytes: 320}},
	prepare: func(g *guest) {
		g.shell("mkfs.ext4 -q -U " + ext4UUID + " /dev/disk/by-id/virtio-data")
		g.shell("mkfs.xfs -q -m uuid=" + xfsUUID + " /dev/disk/by-id/virtio-archive")
		g.await("test -e /dev/disk/by-uuid/" + ext4UUID + " && test -e /dev/disk/by-uuid/" + xfsUUID)
	},
	resources: `
		- {type: mount, path: /srv/data, device: UUID=` + ext4UUID + `, fstype: ext4, options: [noatime, nodev], pass: 2}
		- {type: mount, path: /srv/archive, device: UUID=` + xfsUUID + `, fstype: xfs, options: [nosuid]}
		- {type: file, path: /srv/data/marker, content: on the data disk}`,
	verify: func(g *guest) {
		g.prints("findmnt -nro UUID,FSTYPE,VFS-OPTIONS /srv/data", ext4UUID+" ext4 rw,nodev,noatime")
		g.prints("findmnt -nro UUID,FSTYPE,VFS-OPTIONS /srv/archive", xfsUUID+" xfs rw,nosuid,relatime")
		g.prints("cat /srv/data/marker", "on the data disk")
	},
}

var swapFile = lasting{
	name:      "swap",
	resources: "- {type: swap, path: /swapfile, size: 32M}",
	verify: func(g *guest) {
		g.prints("swapon --show=NAME,TYPE,SIZE --noheadings --raw", "/swapfile file 32M")
	},
}

// At boot, the parameter of br_netfilter can be set only after its module is loaded.
var kernelParameters = lasting{
	name: "sysctl",
	prepare: func(g *guest) {
		g.shell("echo br_netfilter >/etc/modules-load.d/bridge.conf; modprobe br_netfilter")
		g.prints("sysctl -n vm.swappiness net.ipv4.ip_forward net.bridge.bridge-nf-call-arptables", "60\n0\n1")
	},
	resources: `
		- {type: sysctl, name: vm.swappiness, value: 7}
		- {type: sysctl, name: net.ipv4.ip_forward, value: 1}
		- {type: sysctl, name: net.bridge.bridge-nf-call-arptables, value: 0}`,
	verify: func(g *guest) {
		g.prints("sysctl -n vm.swappiness net.ipv4.ip_forward net.bridge.bridge-nf-call-arptables", "7\n1\n0")
	},
}

// Port 8001 passes both firewalls. Only nftables closes 8002, and only ufw closes 8003. Both reject, so no probe has to time out.
var firewalls = lasting{
	name: "firewalls",
	prepare: func(g *guest) {
		g.write("/etc/systemd/system/probed.socket", "[Socket]\nListenStream=8001\nListenStream=8002\nListenStream=8003\nAccept=yes\n")
		g.write("/etc/systemd/system/probed@.service", "[Service]\nExecStart=true\n")
		g.prints(probeScript, "8001 open\n8002 open\n8003 open")
	},
	resources: `
		- type: nftables_table
		  family: inet
		  name: edge
		  rules: |
		    chain input {
		      type filter hook input priority filter; policy accept
		      tcp dport 8002 reject with tcp reset
		    }
		- {type: ufw_rule, name: ssh, port: 22, proto: tcp}
		- {type: ufw_rule, name: probes, port: "8001,8002", proto: tcp}
		- {type: ufw_rule, name: default, policy: reject}`,
	verify: func(g *guest) {
		g.prints(probeScript, "8001 open\n8002 closed\n8003 closed")
	},
}

// probeScript connects to the guest's ports from a network namespace in the guest, because firewalls admit everything on the loopback
// interface.
const probeScript = `systemctl start probed.socket
if ! test -e /run/netns/client; then
	ip netns add client
	ip link add lan type veth peer name lan netns client
	ip address add 192.0.2.1/24 dev lan
	ip link set lan up
	ip -n client address add 192.0.2.2/24 dev lan
	ip -n client link set lan up
fi
for port in 8001 8002 8003; do
	if ip netns exec client bash -c ": </dev/tcp/192.0.2.1/$port"; then echo "$port open"; else echo "$port closed"; fi
done
`
