package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// holds fails the test unless a script succeeds. In it, "has PATH OPTIONS" asks findmnt.
func (m *managed) holds(script string) {
	m.t.Helper()
	realhost.RefuseIgnoredNegation(m.t, script)
	if r := m.Try(`set -ex; has() { findmnt -M "$1" -O "${2:-rw}"; }; gone() { test -z "$(findmnt -M "$1"; findmnt -s -M "$1")"; }; ` + script); r.Code != 0 {
		m.t.Fatalf("%s\n%s", r, m.Try("cat /etc/fstab; grep /srv /proc/1/mountinfo").Stdout)
	}
}

func TestMountsNowAndAtBoot(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	const (
		others = "# mine\nnone\t/srv/other   tmpfs  noauto 0 0 # too\n"
		data   = "- {type: mount, path: /srv/my data, device: tmpfs, fstype: tmpfs, options: [size=8M, mode=0750, noexec, nofail]}\n"
		all    = "- {type: file, path: /srv/my data/f, content: x}\n- {type: directory, path: /srv/my data, owner: daemon, mode: '0750'}\n" +
			"- {type: mount, path: /srv/a/view, device: /srv/my data, fstype: none, options: 'bind,ro', parents: true}\n" + data
		works = `has "/srv/my data" rw,size=8192k,mode=750,+noexec; has /srv/a/view ro; test $(findmnt -n -M /srv/a/view | wc -l) = 1; test $(cat /srv/a/view/f) = x`
	)
	m.Write("/etc/fstab", others)
	m.resources(all)
	if got := m.rehearse(); got.Exit != 0 {
		t.Errorf("rehearsal: %+v", got.Executed)
	}
	m.holds(`gone "/srv/my data"`)
	if r := m.Run(append([]string{"unshare", "-m"}, command("apply", "--auto-confirm", "--only", "mount:/srv/my data")...)...); !strings.Contains(r.String(), "namespace") {
		t.Errorf("in another mount namespace: %s", r)
	}
	m.repairs("true")
	m.holds(works + `; test $(stat -c %U /srv/a/view) = daemon; systemctl show -P SourcePath srv-a-view.mount | grep fstab`)
	m.reverts("undo", "last")
	m.holds(`gone "/srv/my data"; gone /srv/a/view; test ! -e /srv/a; test ! -e "/srv/my data"`)
	if got := m.Shell("cat /etc/fstab") + "\n"; got != others {
		t.Errorf("after the undo, fstab is %q", got)
	}

	m.converge()
	m.tolerates(`sed -i 's/noexec,nofail/rw,nofail,noexec/' /etc/fstab`)
	for _, change := range []string{
		`mount -o remount,exec,size=9M "/srv/my data"`, `mount -o remount,nosuid,noatime "/srv/my data"`, "mount -o remount,bind,rw /srv/a/view",
		"umount /srv/a/view", "sed -i /view/d /etc/fstab", "sed -i s/8M/9M/ /etc/fstab",
	} {
		m.repairs(change)
		m.holds(works + `; has "/srv/my data" relatime,nonosuid`)
	}
	m.PowerCut()
	m.PowerOn()
	m.holds(`has "/srv/my data" size=8192k; has /srv/a/view ro`)
	if o := m.check("--only", "mount"); o.code != 0 {
		t.Errorf("after a boot: %s", o)
	}
	m.converge()

	// The check unit's sandbox has every mount read-only. A tape needs no mount.
	unit, err := readRepository("packaging/units/gyrum-check.service")
	if err != nil {
		t.Fatal(err)
	}
	m.unit("gyrum-check.service", string(unit))
	m.holds(`ln -s /opt/gyrum/gyrum /usr/bin/gyrum; echo GYRUM_CATALOG=/c >/etc/default/gyrum; systemctl start gyrum-check; gyrum status --catalog /c
		gyrum check --catalog /c --record /tmp/tape; umount /srv/a/view; gyrum check --catalog /c --replay /tmp/tape
		systemctl start gyrum-check; grep '"missing"' /var/lib/gyrum/status.json`)

	m.resources(strings.Replace(data, "8M", "25%", 1))
	m.converge()
	m.reverts("undo", "last")
	m.holds(`has "/srv/my data" size=8192k; findmnt -s -M "/srv/my data" -O size=8M; test -e "/srv/my data/f"`)
	m.declines(strings.Replace(data, "0750", "0700", 1), "discards the files")
	m.Shell(`systemd-run -q -u busy --service-type=exec -p WorkingDirectory="/srv/my data" sleep infinity; cp /etc/fstab /tmp/fstab; mkdir /srv/full; touch /srv/full/f`)
	m.declines("- {type: mount, path: /srv/my data, state: absent, force: true}", "is busy")
	m.declines("- {type: mount, path: /srv/my data, device: /srv/full, fstype: none, options: bind, force: true}", "is busy")
	m.Shell("systemctl stop busy; ln -s full /srv/link; mkdir /srv/taken; mount -t tmpfs x /srv/taken")
	const full = "- {type: mount, path: /srv/full, device: tmpfs, fstype: tmpfs"
	m.declines(full+"}", "would hide")
	m.declines("- {type: mount, path: /srv/link, device: tmpfs, fstype: tmpfs}", "declare /srv/full")
	m.declines("- {type: mount, path: /srv/taken, device: /srv/full, fstype: none, options: bind}", "another file system")
	m.declines("- {type: mount, path: /srv/new, device: UUID=1234, fstype: ext4, options: nofail}", "by-uuid/1234 does not exist")
	m.declines("- {type: file, path: /srv/new/f, content: x}\n- {type: mount, path: /srv/new, device: tmpfs, fstype: tmpfs, options: 'typo,nofail'}", "fstab is unchanged")
	m.holds(`cmp /etc/fstab /tmp/fstab; test ! -e /srv/new; has "/srv/my data"`)

	// A mount that is not in fstab comes back as it was.
	m.resources("- {type: mount, path: /srv/taken, device: tmpfs, fstype: tmpfs, options: [nodev, size=1M]}\n" + full + ", force: true}\n" +
		"- {type: mount, path: /srv/later, device: tmpfs, fstype: tmpfs, options: noauto}")
	m.converge()
	m.holds("mount /srv/later; has /srv/taken +nodev,size=1024k; test ! -e /srv/full/f")
	m.reverts("undo", "last")
	m.holds("cmp /etc/fstab /tmp/fstab; gone /srv/later; has /srv/taken nonodev; test $(findmnt -bno SIZE /srv/taken) -gt 9999999; test -e /srv/full/f")

	// An undo reaches the files that the apply reached, and none that a mount hides or shows at their paths.
	m.resources("- {type: directory, path: /srv/src}\n- {type: mount, path: /srv/bind, device: /srv/src, fstype: none, options: bind}\n" +
		"- {type: file, path: /srv/bind/f, content: x}\n- {type: file, path: /srv/full/f, content: x}\n" + full + ", force: true}")
	m.converge()
	m.reverts("undo", "last")
	m.holds("test ! -e /srv/src; test ! -e /srv/bind; gone /srv/full; test -e /srv/full/f; mkdir /srv/off; echo /srv/full /srv/off none bind >>/etc/fstab; mount /srv/off")
	m.resources("- {type: mount, path: /srv/off, state: absent}\n- {type: file, path: /srv/off/f, content: ''}")
	m.converge()
	m.reverts("undo", "last")
	m.holds("test -e /srv/full/f; test -e /srv/off/f; umount /srv/off; rm -r /srv/off; sed -i /off/d /etc/fstab")

	m.holds(`mount /srv/a/view; gyrum adopt --catalog /root/new mount:/srv/a/view "mount:/srv/my data" mount:/srv/other; gyrum check --catalog /root/new`)
	m.resources("")
	m.reverts("cleanup")
	m.holds(`gone "/srv/my data"; gone /srv/a/view; has /srv/taken; grep -q other /etc/fstab; test ! -e /srv/a`)
}

func TestMountsOfImageFiles(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t, loopDevices(t)...)
	const uuid = "3e6be9de-8139-11d1-9106-a43f08d823a6"
	disk := func(device, options string) string {
		return "- {type: mount, path: /srv/d, device: " + device + ", fstype: ext4, options: '" + options + "'}\n"
	}
	m.Shell(`cd /var; truncate -s 8M a.img b.img blank.img; mkdir a; touch a/upload; mkfs.ext4 -q -U ` + uuid + ` -d a a.img; mkfs.ext4 -q b.img; sha256sum *.img >sums`)
	m.resources(disk("/var/a.img", "defaults") + "- {type: file, path: /srv/d/f, content: x}")
	if got := m.rehearse(); got.Exit != 0 {
		t.Errorf("rehearsal: %+v", got.Executed)
	}
	m.declines(disk("/var/blank.img", "nofail"), "fstab is unchanged")
	m.holds("gone /srv/d; cd /var; sha256sum -c sums")

	// The plan could not name the files on the disk.
	m.resources(disk("/var/a.img", "loop,noatime,commit=5,discard,barrier=0") + "- {type: directory, path: /srv/d, only_declared: true, force: true}")
	m.apply()
	m.holds("has /srv/d +noatime,discard; test -e /srv/d/upload")
	m.resources(disk("/var/a.img", "loop,noatime,commit=5,discard,barrier=0"))
	m.tolerates("true")
	m.repairs("mount -o remount,nodiscard /srv/d")
	m.holds("has /srv/d discard")
	m.declines(disk("/var/blank.img", "defaults"), "fstab is unchanged")
	m.holds("test -e /srv/d/upload; grep a.img /etc/fstab")

	m.Shell("mkdir -p /dev/disk/by-uuid; ln -s $(findmnt -n -o SOURCE /srv/d) /dev/disk/by-uuid/" + uuid)
	m.resources(disk("UUID="+uuid, "noatime"))
	if o := m.apply(); o.code != 2 || !strings.Contains(m.check().String(), "discard") {
		t.Errorf("an option that a remount keeps: %s\n%s", o, m.check())
	}
	m.reverts("undo", "last")
	m.resources(disk("/var/b.img", "ro"))
	m.converge()
	m.holds("has /srv/d ro; test ! -e /srv/d/upload")
	m.reverts("undo", "last")
	m.holds("has /srv/d rw,discard; test -e /srv/d/upload; umount /srv/d")
}
