package hosts

import (
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
	"gyrum.ai/tools/tests/mountcases"
	"gyrum.ai/tools/tests/realhost"
)

// loopDevices returns the binds that let a host mount image files.
func loopDevices(t *testing.T) (binds []realhost.Bind) {
	t.Helper()
	devices, _ := filepath.Glob("/dev/loop*")
	if len(devices) < 3 {
		t.Skip("needs loop devices")
	}
	for _, d := range devices {
		binds = append(binds, realhost.Bind{Outside: d, Inside: d, Writable: true})
	}
	return binds
}

// TestMountOptionsSurviveABoot applies known and generated options to each kind of file system.
//
// Security claim: A mount writes no entry that systemd cannot mount, and changes no mount that its
// plan does not name.
func TestMountOptionsSurviveABoot(t *testing.T) {
	t.Parallel()
	recipe := realhost.Base()
	recipe.Archive, recipe.Installed = mountcases.Packages, mountcases.Packages
	m := bareWith(t, &recipe, append(loopDevices(t), ownCache(t))...)
	m.Write("/etc/fstab", "")
	random, rounds := seed.Rand(t), 3
	if seed.Full() {
		rounds = 30
	}
	known := map[string]func(*managed, mountcases.FileSystem){
		"ext4": (*managed).optionsOfOtherSystems, "xfs": (*managed).optionsThatARemountIgnores, "btrfs": (*managed).subvolumes,
		"bind": (*managed).flagsThatABindMountIgnores,
	}
	for _, fs := range mountcases.FileSystems() {
		t.Run(fs.Name, func(t *testing.T) {
			m := m.in(t)
			m.Shell(fs.Create)
			defer m.Try("umount " + fs.Path() + "; true >/etc/fstab")
			m.judgeMount(fs.Plain())
			if cases := known[fs.Name]; cases != nil {
				cases(m, fs)
			}
			for range rounds {
				m.judgeMount(fs.Draw(random))
			}
		})
	}
}

// judgeMount applies a case. No other mount may change. After a refusal fstab is as it was, and otherwise systemd can mount the entry.
func (m *managed) judgeMount(c mountcases.Case) (converged bool) {
	m.t.Helper()
	if c.Shared {
		m.Shell("set -- /srv/neighbour; mkdir -p $1; " + c.Neighbour)
	}
	if c.Busy {
		m.Shell("systemd-run -q -u busy --service-type=exec -p WorkingDirectory=" + c.Path() + " sleep infinity")
	}
	others := "grep -v ' " + c.Path() + " ' /proc/1/mountinfo | grep -v ' /run/'"
	mountsBefore, fstabBefore := m.Shell(others), m.Shell("cat /etc/fstab")

	m.resources(c.Resource())
	o := m.apply()
	m.t.Logf("%s: exit %d", c, o.code)
	if after := m.Shell(others); after != mountsBefore {
		m.t.Fatalf("%s changed another mount:\n%s\n\n%s\n%s", c, mountsBefore, after, o)
	}
	if c.Busy {
		m.Shell("systemctl stop busy")
	}
	if c.Shared {
		m.Shell("umount /srv/neighbour")
	}
	keepsOption := o.code == 2 && m.check().find("mount:"+c.Path()).Reason.Code == "kernel-outdated" // until the mount below
	if o.code != 0 && !keepsOption {
		if c.MustConverge() || m.Shell("cat /etc/fstab") != fstabBefore {
			m.t.Fatalf("%s: %s\n%s", c, o, m.Shell("cat /etc/fstab"))
		}
		m.holds("findmnt -M " + c.Path())
		return false
	}

	fromNothing := "umount " + c.Path() + "; systemctl daemon-reload; systemctl reset-failed; systemctl start " + c.Unit() + "; findmnt -M " + c.Path()
	if r := m.Try("set -e; " + fromNothing); r.Code != 0 {
		m.t.Fatalf("%s converged, but systemd cannot mount it: %s\n%s", c, r, m.Try("journalctl -n 9 -u "+c.Unit()).Stdout)
	}
	if after := m.check(); after.code != 0 {
		m.t.Fatalf("%s is not in sync after systemd has mounted it: %s", c, after)
	}
	return true
}

// expectMount judges a plain case with more options, and asserts whether it converges.
func (m *managed) expectMount(c mountcases.Case, options string, want bool) {
	m.t.Helper()
	c.Options = append(c.Options, options)
	c.Doubtful = !want
	if got := m.judgeMount(c); got != want {
		m.t.Errorf("%s: converged is %t: %s", c, got, m.apply())
	}
}

func (m *managed) optionsOfOtherSystems(fs mountcases.FileSystem) {
	busy := fs.Plain()
	busy.Busy = true
	m.expectMount(busy, "nobootwait", false)
	m.expectMount(busy, "bg", false)
	m.expectMount(busy, "nofail,commit=5,acl", true)
	m.expectMount(busy, "discard,sb=12345", false)
	m.holds("has /srv/ext4 nodiscard")
	m.optionsOfTheFirstMount(fs)

	// The kernel parses the options of a disk that is not attached.
	const detached = "- {type: mount, path: /srv/usb, device: UUID=1234, fstype: ext4, options: 'noauto,"
	m.declines(detached+"typo'}", "a trial failed")
	m.resources(detached + "noatime'}")
	m.converge()
}

// While another mount holds the file system, the kernel ignores dirsync in a new mount, at the same path or at another one.
func (m *managed) optionsOfTheFirstMount(fs mountcases.FileSystem) {
	c := fs.Plain()
	c.Options = append(c.Options, "dirsync")
	m.Shell("set -- /srv/neighbour; mkdir -p $1; " + fs.Neighbour)
	m.declines(c.Resource(), "also mounted at /srv/neighbour")
	m.Shell("umount /srv/neighbour")
	m.declines(strings.Replace(c.Resource(), fs.Path(), "/srv/second", 1), "also mounted at "+fs.Path())
	m.holds("! grep -q dirsync /etc/fstab")

	m.expectMount(fs.Plain(), "dirsync", true)
	m.holds("findmnt -no FS-OPTIONS " + fs.Path() + " | grep -qw dirsync")
}

func (m *managed) optionsThatARemountIgnores(fs mountcases.FileSystem) {
	busy := fs.Plain()
	busy.Busy = true
	m.expectMount(busy, "acl", false)
	m.expectMount(busy, "largeio", false)
	m.expectMount(busy, "nofail,logdev=/missing", false)
	m.expectMount(fs.Plain(), "logdev=/missing", false)
	m.declines(strings.Replace(fs.Plain().Resource(), "'}", ",sunit=7,swidth=7', next_boot: true}", 1), "would stop the next boot")
	m.expectMount(fs.Plain(), "largeio", true)

	// An entry that would not mount is not in sync, whoever wrote it.
	m.Shell("cp /etc/fstab /tmp/fstab; sed -i s/largeio/acl/ /etc/fstab")
	m.declines(strings.Replace(fs.Plain().Resource(), "'}", ",acl'}", 1), "acl")
	m.Shell("cp /tmp/fstab /etc/fstab")
}

// Whether this converges depends on the version of mount(8). If it does, the flag must survive a boot.
func (m *managed) flagsThatABindMountIgnores(fs mountcases.FileSystem) {
	c := fs.Plain()
	c.Options, c.Doubtful = append(c.Options, "strictatime"), true
	m.judgeMount(c)
}

func (m *managed) subvolumes(fs mountcases.FileSystem) {
	declare := func(data, old string) string {
		return "- {type: mount, path: /srv/btrfs, device: /var/btrfs.img, fstype: btrfs, options: 'subvol=data" + data + "'}\n" +
			"- {type: mount, path: /srv/old, device: /var/btrfs.img, fstype: btrfs, options: 'subvol=old" + old + "'}\n"
	}
	const separate = "touch /srv/btrfs/f; has /srv/old ro"
	m.declines(declare("", ",compress=lzo"), "would also change /srv/btrfs")
	for _, old := range []string{"", ",ro", ",ro,nodev"} {
		m.resources(declare("", old))
		m.applyPlan()
	}
	m.holds(separate + ",+nodev")
	m.reverts("undo", "last")
	m.holds(separate + ",nonodev")
	m.declines(declare("", ",ro,compress=zstd"), "would also change /srv/btrfs")
	m.declines(declare(",sync", ",ro"), "would also change /srv/old")
	m.resources(declare(",compress=zstd", ",ro,compress=zstd"))
	m.applyPlan()
	m.holds(separate + ",compress=zstd:3; umount /srv/old; sed -i /old/d /etc/fstab")

	// An entry without a subvolume mounts the default one.
	m.resources("- {type: mount, path: /srv/btrfs, device: /var/btrfs.img, fstype: btrfs}\n")
	m.converge()
	m.holds("test $(findmnt -no FSROOT /srv/btrfs) = /; umount /srv/btrfs; mount -o subvol=old /var/btrfs.img /srv/btrfs")
	m.warns(map[string]string{"mount:/srv/btrfs": "mount-unverified"})
	m.judgeMount(fs.Plain())

	// An image that was attached read-only becomes writable again.
	m.expectMount(fs.Plain(), "ro", true)
	m.expectMount(fs.Plain(), "rw", true)
	m.holds("touch /srv/btrfs/writable")
}
