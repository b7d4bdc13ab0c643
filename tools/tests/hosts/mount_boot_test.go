package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestMountsAndTheirSurroundings covers what a mount means for systemd's units, for other resources and for the next boot.
func TestMountsAndTheirSurroundings(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	m.Write("/etc/fstab", "")
	t.Run("owners", func(t *testing.T) { m.in(t).mountWithNamedOwners() })
	t.Run("unit", func(t *testing.T) { m.in(t).generatedMountUnit() })
	t.Run("resources", func(t *testing.T) { m.in(t).resourcesBeneathAMount() })
	t.Run("services", func(t *testing.T) { m.in(t).servicesBeneathAMount() })
	t.Run("next boot", func(t *testing.T) { m.in(t).mountsForTheNextBoot() })
}

func tmpfsAt(path, options, more string) string {
	return "- {type: mount, path: " + path + ", device: tmpfs, fstype: tmpfs, options: '" + options + "'" + more + "}\n"
}

func (m *managed) mountWithNamedOwners() {
	const options = "size=8M,uid=www-data,gid=www-data,mode=0750"
	m.resources(tmpfsAt("/srv/cache", options, ""))
	m.tolerates("echo tmpfs /srv/cache tmpfs " + options + " 0 0 >>/etc/fstab; mkdir /srv/cache; mount /srv/cache; touch /srv/cache/f")
	m.declines(tmpfsAt("/srv/cache", strings.Replace(options, "www-data", "daemon", 1), ""), "discards the files")

	// The files outlive an option that the kernel rejects, although force allows an unmount.
	m.declines(tmpfsAt("/srv/cache", "mode=0700,typo", ", force: true"), "a trial failed")
	m.holds("test -e /srv/cache/f")

	// Root's check drops the capability that this takes to see PID 1.
	m.resources(tmpfsAt("/srv/cache", options, ""))
	m.tolerates("mount -o remount,hidepid=invisible,gid=33 /proc")
	m.Shell("mount -o remount,hidepid=off,gid=0 /proc")
}

func (m *managed) generatedMountUnit() {
	m.resources(tmpfsAt("/srv/u", "noexec", ""))
	m.converge()
	m.Shell("cp /etc/fstab /tmp/fstab")
	m.unit("late.service", "[Service]\nExecStart=sleep infinity\n")
	m.declines(tmpfsAt("/srv/u", "noexec,x-systemd.requires=missing.service", ""), "missing.service, which does not exist")
	m.declines(tmpfsAt("/srv/u", "noexec,x-systemd.requires=/srv/missing", ""), "srv-missing.mount not found")
	m.declines(tmpfsAt("/srv/u", "noexec,x-systemd.requires=late.service", ""), "systemd could not mount the entry")
	m.declines(tmpfsAt("/srv/never", "noauto,user_xattr", ""), "a trial failed")
	m.holds("cmp /etc/fstab /tmp/fstab")

	for _, dir := range []string{"/etc/systemd/system/srv-u.mount.d", "/run/systemd/system/srv-.mount.d"} {
		m.Shell("mkdir " + dir + "; printf '[Mount]\\nOptions=size=1M\\n' >" + dir + "/o.conf")
		m.declines(tmpfsAt("/srv/u", "noexec", ""), dir+"/o.conf sets Options=")
		m.Shell("printf '[Unit]\\nRequires=missing.service\\n' >" + dir + "/o.conf")
		m.warns(map[string]string{"mount:/srv/u": "lost-at-boot"})
		m.Shell("rm -r " + dir)
	}

	// A dependency can come from the same plan.
	m.resources(`- {type: file, path: /etc/systemd/system/early.service, content: "[Unit]\nDefaultDependencies=no\n[Service]\nType=oneshot\nExecStart=true\n"}` + "\n" +
		tmpfsAt("/srv/u", "noexec,x-systemd.requires=early.service", ""))
	m.applyPlan()
}

func (m *managed) resourcesBeneathAMount() {
	const inside = `- {type: symlink, path: /srv/link, target: b}
		- {type: file, path: /srv/link/through, content: x}
		- {type: command, id: 'command:here', run: touch here /srv/ran, cwd: /srv/b, creates: /srv/ran}
		- {type: file, path: /srv/b/f, content: x}
`
	const untouched = "test -z \"$(ls -A /srv/b)\""
	m.Shell("mkdir /srv/b")
	m.declines(inside+tmpfsAt("/srv/b", "noauto", ""), "it would write beneath mount:/srv/b, which is not mounted")
	m.holds(untouched)
	m.resources(inside + tmpfsAt("/srv/b", "defaults", ""))
	if o := m.apply("--skip", "mount"); o.code != 1 || !strings.Contains(o.find("file:/srv/b/f").Blocked, "left out of this run") {
		m.t.Errorf("without the mount: %s", o)
	}
	m.holds(untouched)
	m.converge()
	m.holds("cd /srv/b; test -e f -a -e through -a -e here; cd /; umount /srv/b; " + untouched)
}

func (m *managed) servicesBeneathAMount() {
	service := func(name, settings, more string) string {
		return `- {type: file, path: /etc/systemd/system/` + name + `.service, content: "[Service]\nType=exec\n` + settings + `\n"}` + "\n" +
			"- {type: systemd_unit, name: " + name + ".service, state: started" + more + "}\n"
	}
	// Only its process shows where the service "hidden" works.
	m.Shell(`mkdir /srv/s; printf '#!/bin/sh\ncd /srv/s && exec sleep infinity\n' >/usr/local/bin/hidden; chmod +x /usr/local/bin/hidden`)
	running := service("named", `WorkingDirectory=/srv/s\nExecStart=sleep infinity`, "") + service("hidden", "ExecStart=hidden", "") +
		service("unrelated", "ExecStart=sleep infinity", "")
	m.resources(running + service("input", "ExecStart=sleep infinity", ""))
	m.converge()
	m.await("test $(readlink /proc/$(systemctl show -P MainPID hidden)/cwd) = /srv/s")
	pids := func(units string) string { return m.Shell("systemctl show -P MainPID " + units) }
	unrelated, input := pids("unrelated"), pids("input")

	all := running + service("input", "ExecStart=sleep infinity", ", restart_on: ['mount:/srv/s']") +
		service("new", `EnvironmentFile=-/dev/null\nExecStartPre=sh -c 'cd /srv; touch s/new'\nExecStart=sleep infinity`, "")
	m.resources(all + tmpfsAt("/srv/s", "size=1M", ""))
	m.converge()
	m.await(`cd /srv/s; test "$(for unit in named hidden; do stat -L -c %d /proc/$(systemctl show -P MainPID $unit)/cwd; done | uniq)" = $(stat -c %d .)`)
	m.holds("test -e /srv/s/new; mkdir /tmp/root; mount --bind / /tmp/root; test ! -e /tmp/root/srv/s/new; umount /tmp/root")
	if pids("unrelated") != unrelated || pids("input") == input {
		m.t.Error("the mount restarted an unrelated service, or not the one that has it as an input")
	}

	others, input := pids("named hidden unrelated new"), pids("input")
	m.resources(all + tmpfsAt("/srv/s", "size=2M", ""))
	m.applyPlan()
	if pids("named hidden unrelated new") != others || pids("input") == input {
		m.t.Error("a remount must restart only the service with restart_on")
	}

	// Somebody else mounts it after the service has started.
	m.Shell("systemctl stop named hidden new; umount /srv/s")
	m.awaitState("srv-s.mount", "inactive")
	m.Shell("systemctl restart input; systemctl start srv-s.mount")
	if it := m.check().find("systemd_unit:input.service"); it.Reason.Code != "stale" {
		m.t.Errorf("a service that is older than its mount: %+v", it)
	}
}

func (m *managed) mountsForTheNextBoot() {
	const nextBoot = ", next_boot: true"
	m.Shell("mkdir /srv/n; touch /srv/n/old")
	m.declines(tmpfsAt("/srv/n", "size=1M", nextBoot), "would hide")
	m.declines(tmpfsAt("/srv/n", "typo", nextBoot+", force: true"), "a trial failed")
	later := tmpfsAt("/srv/n", "size=1M", nextBoot+", force: true")
	m.resources(later)
	m.convergeWith("mount:/srv/n", "mount-pending")
	m.holds("test -e /srv/n/old; findmnt -s -M /srv/n")
	m.reverts("undo", "last")
	m.holds("gone /srv/n")
	m.declines(later+"- {type: file, path: /srv/n/f, content: x}", "reboot first")

	source := strings.Fields(m.Shell("findmnt -nv -o SOURCE,FSTYPE -M /"))
	root := func(options, more string) string {
		return "- {type: mount, path: /, device: " + source[0] + ", fstype: " + source[1] + ", options: '" + options + "'" + more + "}\n"
	}
	m.declines(root("nodiratime,bg", ""), "fstab is unchanged")
	m.resources(root("nodiratime", nextBoot))
	m.convergeWith("mount:/", "mount-pending")
	m.holds("has / nonodiratime")
	m.resources(root("nodiratime", ""))
	m.converge()
	m.holds("has / +nodiratime")
	m.declines("- {type: mount, path: /, state: absent, next_boot: true}", "only changes its options")

	m.Shell("grep ' /srv/n ' /etc/fstab >/tmp/fstab; cp /tmp/fstab /etc/fstab")
	m.rebootCleanly()
	m.resources(later + "- {type: file, path: /srv/n/f, content: x}")
	m.converge()
	m.holds("has /srv/n size=1024k; test ! -e /srv/n/old; umount /srv/n")
	m.declines(later, "no apply has changed the entry since the boot")
}
