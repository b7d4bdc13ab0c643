package vm

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
	"gyrum.ai/tools/tests/mountcases"
)

// nextBootMount is a mount that only the reboot brings.
const nextBootMount = "- {type: mount, path: /srv/later, device: tmpfs, fstype: tmpfs, options: size=4M, next_boot: true}\n"

// TestGeneratedMountsSurviveAReboot applies a seeded sequence of options to each kind of file system, and reboots. An apply may refuse
// an option, but what it leaves in /etc/fstab must boot, and must give the mounts the flags that they had.
func TestGeneratedMountsSurviveAReboot(t *testing.T) {
	t.Parallel()
	g := boot(t)
	fileSystems := mountcases.FileSystems()
	var plain []mountcases.Case
	for _, fs := range fileSystems {
		g.shell(fs.Create)
		plain = append(plain, fs.Plain())
	}
	g.applyMounts(plain)

	random := seed.Rand(t)
	for range 2 {
		var drawn []mountcases.Case
		for _, fs := range fileSystems {
			drawn = append(drawn, fs.Draw(random))
		}
		g.applyMounts(drawn)
	}

	// XFS rejects acl in a mount, but ignores it in a remount.
	g.declare("- {type: mount, path: /srv/xfs, device: /var/xfs.img, fstype: xfs, options: acl}\n" + nextBootMount)
	g.ends(g.startGyrum("apply", "--auto-confirm"), 1, "acl")
	g.shell("! mountpoint -q /srv/later")

	var script strings.Builder
	for _, fs := range fileSystems {
		fmt.Fprintf(&script, "findmnt -nro TARGET,FSTYPE,VFS-OPTIONS -M %s\n", fs.Path())
	}
	before := g.shell(script.String())
	t.Log(g.shell("cat /etc/fstab"))
	g.reboot()

	g.prints("systemctl is-system-running --wait || systemctl --failed", "running")
	g.prints(script.String(), before)
	g.prints("findmnt -nro FSTYPE -M /srv/later", "tmpfs")
}

// applyMounts applies one case for each file system. No other mount may change, and a case without a reason for refusal must reach fstab.
func (g *guest) applyMounts(cases []mountcases.Case) {
	g.t.Helper()
	var resources strings.Builder
	for _, c := range cases {
		g.t.Log(c)
		resources.WriteString(c.Resource())
		if c.Shared {
			g.shell("set -- /mnt/" + c.Name + "; mkdir -p $1; " + c.Neighbour)
		}
		if c.Busy {
			g.shell("systemd-run -q -u busy-" + c.Name + " --service-type=exec -p WorkingDirectory=" + c.Path() + " sleep infinity")
		}
	}
	const otherMounts = "awk '$5 !~ /^.(srv|run)./' /proc/1/mountinfo"
	before := g.shell(otherMounts)

	g.declare(resources.String())
	g.t.Log(g.startGyrum("apply", "--auto-confirm").wait())

	g.prints(otherMounts, before)
	for _, c := range cases {
		if c.MustConverge() {
			g.prints("findmnt --fstab -nro OPTIONS -M "+c.Path(), strings.Join(c.Options, ","))
		}
		if c.Shared {
			g.shell("umount /mnt/" + c.Name)
		}
		if c.Busy {
			g.shell("systemctl stop busy-" + c.Name)
		}
	}
}
