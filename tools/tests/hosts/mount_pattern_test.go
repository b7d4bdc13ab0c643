package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestAPatternCoversAMount uses services that show the mount point neither in their units nor in their open files.
func TestAPatternCoversAMount(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	m.Write("/etc/fstab", "")
	m.Write("/usr/local/bin/once", "#!/bin/sh\nls /srv/app/data >/run/seen\nsystemd-notify --ready\nexec sleep infinity\n")
	m.Shell("chmod +x /usr/local/bin/once; mkdir -p /srv/app/data /srv/disk; touch /srv/disk/marker")
	m.unit("app.service", "[Service]\nType=notify\nNotifyAccess=all\nExecStart=once\n")
	const (
		conf  = "- {type: file, path: /srv/app/conf, content: x}\n"
		data  = "- {type: mount, path: /srv/app/data, device: /srv/disk, fstype: none, options: bind}\n"
		users = `- {type: systemd_unit, name: app.service, state: started, restart_on: ["file:/srv/app/**"]}
			- {type: command, id: "command:index", run: "ls /srv/app/data >/run/index", run_on: ["file:/srv/app/**"]}
`
		seen = "grep -qx marker /run/seen; grep -qx marker /run/index"
	)
	m.resources(conf + users)
	m.converge()
	m.holds("test ! -s /run/seen; test ! -s /run/index")
	m.resources(conf + data + users)
	m.converge()
	m.holds(seen)

	// What a service writes there is no change, even without a record of its start.
	m.Shell("touch /srv/app/data/new; rm /srv/app/data/new /var/lib/gyrum/units.json")
	if it := m.check().find("systemd_unit:app.service"); it.Reason.Code != "" {
		t.Errorf("after a write into the mount: %+v", it)
	}

	// The restart and the run stay due if an apply leaves them out.
	m.Shell("umount /srv/app/data; systemctl restart app; : >/run/index")
	m.apply("--only", "mount")
	m.holds("test -e /srv/app/data/marker; test ! -s /run/seen")
	m.converge()
	m.holds(seen)

	// Somebody else mounts the file system after the start, and after the run.
	m.Shell("umount /srv/app/data; systemctl restart app")
	m.apply("--only", "command", "--rerun", "command:index")
	m.Shell("systemctl start srv-app-data.mount")
	m.holds("test -e /srv/app/data/marker; test ! -s /run/seen; test ! -s /run/index")
	m.converge()
	m.holds("grep -qx marker /run/seen")
	m.holds("grep -qx marker /run/index")

	// The order of a boot makes nothing due.
	m.Shell("systemctl stop app srv-app-data.mount; systemctl start srv-app-data.mount; systemctl start app")
	report := m.check()
	for _, id := range []string{"systemd_unit:app.service", "command:index"} {
		if it := report.find(id); it.Reason.Code != "" {
			t.Errorf("after a mount and then a start: %+v", it)
		}
	}

	// A mount that stays unmounted blocks nothing.
	spare := tmpfsAt("/srv/app/spare", "noauto", "")
	m.Shell("systemctl stop app")
	m.resources(strings.Replace(conf, "x}", "y}", 1) + data + spare + users)
	m.converge()
	m.holds("systemctl is-active app")

	// A mount can need the service whose pattern covers it.
	m.unit("early.service", "[Unit]\nDefaultDependencies=no\n[Service]\nExecStart=sleep infinity\n")
	m.resources(`- {type: systemd_unit, name: early.service, state: started, restart_on: ["file:/srv/late*"]}` + "\n" +
		tmpfsAt("/srv/late", "x-systemd.requires=early.service", ""))
	m.converge()
	m.holds("systemctl is-active early; mountpoint /srv/late")
	m.Shell("systemctl stop early; systemctl start srv-late.mount")
	if it := m.check().find("systemd_unit:early.service"); it.Reason.Code != "" {
		t.Errorf("after a mount that has started the service: %+v", it)
	}

	// A service can mount the file system itself.
	m.Write("/usr/local/bin/own", "#!/bin/sh\nexec $1 /srv/own\n")
	m.Shell("chmod +x /usr/local/bin/own")
	m.unit("own.service", "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=own mount\nExecStop=own umount\n")
	m.resources(tmpfsAt("/srv/own", "noauto", "") +
		`- {type: systemd_unit, name: own.service, state: started, restart_on: ["file:/srv/own*"]}` + "\n")
	m.converge()
	m.holds("mountpoint /srv/own")
}
