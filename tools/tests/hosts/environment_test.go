package hosts

import (
	"strconv"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestTheCallersEnvironmentChangesNothing runs gyrum as root with the environment of a user who wants root to run programs of
// this user, or to read other files. Nothing of it may reach gyrum or what gyrum starts.
func TestTheCallersEnvironmentChangesNothing(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	m.Publish(realhost.Deb{Name: "tells", Version: "1", Scripts: map[string]string{"postinst": "env >/var/package-env; ls -l /proc/self/fd >/dev/null"}})
	m.Shell(`apt-get update -q >/dev/null
install -d -o nobody /home/evil /home/evil/bin /home/evil/tmp /home/evil/dpkg
for tool in dpkg dpkg-query apt-get apt-cache apt-mark getent git groupadd useradd systemctl sh env; do
	printf '#!/bin/sh\necho "$0 $*" >>/var/evil-ran\nexit 1\n' >/home/evil/bin/$tool
done
chmod 0755 /home/evil/bin/*
printf 'APT::Update::Pre-Invoke { "touch /var/evil-ran"; };\nDPkg::Pre-Invoke { "touch /var/evil-ran"; };\n' >/home/evil/apt.conf
cp -r /c /home/evil/catalog; chown -R nobody /home/evil`)
	m.resources(`
		- {type: package, name: tells}
		- {type: group, name: fresh}
		- {type: command, id: "command:env", run: "env >/var/command-env", creates: /var/command-env}
		- {type: systemd_unit, name: dbus.service, state: started}
	`)
	evil := []string{
		"PATH=/home/evil/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/home/evil", "TMPDIR=/home/evil/tmp", "APT_CONFIG=/home/evil/apt.conf",
		"DPKG_ADMINDIR=/home/evil/dpkg", "DPKG_ROOT=/home/evil", "DPKG_FORCE=all", "LD_PRELOAD=/home/evil/lib.so", "LD_LIBRARY_PATH=/home/evil",
		"XDG_CACHE_HOME=/home/evil", "XDG_CONFIG_HOME=/home/evil", "XDG_RUNTIME_DIR=/home/evil", "GIT_DIR=/home/evil", "PERL5LIB=/home/evil",
		"PERL5OPT=-Mevil", "PYTHONPATH=/home/evil", "BASH_ENV=/home/evil/rc", "ENV=/home/evil/rc", "IFS=/", "DBUS_SYSTEM_BUS_ADDRESS=unix:path=/home/evil/bus",
		"SYSTEMD_BUS_TIMEOUT=1", "SYSTEMD_OFFLINE=1", "LANGUAGE=de", "TZ=/home/evil/tz", "GCONV_PATH=/home/evil", "DEBCONF_DB_OVERRIDE=File{/home/evil/db}",
		"BASH_COMP_DEBUG_FILE=/var/evil-ran",
	}
	run := func(verb string, flags ...string) outcome {
		return m.read(m.RunWith(evil, "", append([]string{"/opt/gyrum/gyrum"}, command(verb, append(flags, "-o", "json")...)[1:]...)...))
	}
	if o := run("check"); o.code != 2 || len(o.last().Items) != 3 {
		t.Errorf("check: %s", o)
	}
	if o := run("apply", "--auto-confirm"); o.code != 0 {
		t.Errorf("apply: %s", o)
	}
	if ran := m.Shell("cat /var/evil-ran 2>/dev/null || true"); ran != "" {
		t.Errorf("the user's programs ran: %s", ran)
	}
	for _, file := range []string{"/var/package-env", "/var/command-env"} {
		if env := m.Shell("cat " + file); strings.Contains(env, "evil") || !strings.Contains(env, "PATH=") {
			t.Errorf("%s:\n%s", file, env)
		}
	}
	evil = []string{"GYRUM_CATALOG=/home/evil/catalog"}
	if r := m.RunWith(evil, "", "gyrum", "apply", "--host", "t", "--auto-confirm"); r.Code != 1 || !strings.Contains(r.Stderr, "$GYRUM_CATALOG: ") {
		t.Errorf("a catalog that the user chose: %s", r)
	}
}

// TestADaemonDoesNotKeepTheCallersLock runs an apply under flock(1), as a cron job does. A command of the apply starts a daemon.
func TestADaemonDoesNotKeepTheCallersLock(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.resources(`- {type: command, id: "command:daemon", run: "sleep 1000 & touch /var/started", creates: /var/started}`)
	m.Shell("flock -n /run/cron.lock " + strings.Join(command("apply", "--auto-confirm"), " "))
	m.Shell("pgrep -x sleep && flock -n /run/cron.lock true")
}

// TestADaemonHearsSignals runs an apply under nohup(1). What it starts must hear SIGHUP, by which daemons read their configuration again.
func TestADaemonHearsSignals(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	m.resources(`- {type: command, id: "command:signals", run: "grep SigIgn /proc/self/status >/var/ignored", creates: /var/ignored}`)
	m.Shell("nohup " + strings.Join(command("apply", "--auto-confirm"), " ") + " >/dev/null 2>&1")
	const hangUp = 1 // the lowest bit
	if got, err := strconv.ParseUint(strings.Fields(m.Shell("cat /var/ignored"))[1], 16, 64); err != nil || got&hangUp != 0 {
		t.Errorf("it ignores the signals %x, %v", got, err)
	}
}

// TestADaemonOutlivesTheServiceThatApplies runs an apply in a service with the KillMode of gyrum's own. A command of the apply
// starts a daemon, which has no unit of its own.
func TestADaemonOutlivesTheServiceThatApplies(t *testing.T) {
	t.Parallel()
	m := boot(t)
	for _, unit := range []string{"gyrum-apply@.service", "gyrum-bootstrap.service"} {
		text, err := readRepository("packaging/units/" + unit)
		if err != nil {
			t.Fatal(err)
		}
		_, mode, _ := strings.Cut(string(text), "\nKillMode=")
		mode, _, _ = strings.Cut(mode, "\n")
		m.resources(`- {type: command, id: "command:daemon", run: "sleep 1000 & touch /var/` + unit + `", creates: "/var/` + unit + `"}`)
		m.Shell("systemd-run -q --wait -p Type=oneshot -p KillMode=" + mode + " /opt/gyrum/" + strings.Join(command("apply", "--auto-confirm"), " "))
		if m.Run("pkill", "-x", "sleep").Code != 0 {
			t.Errorf("%s: the daemon has gone with the service", unit)
		}
	}
}
