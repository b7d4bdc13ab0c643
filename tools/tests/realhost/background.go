package realhost

import (
	"os"
	"path/filepath"
)

// QuietGit is the environment that keeps git from starting maintenance in the background, where it would race with the test.
var QuietGit = []string{
	"GIT_CONFIG_COUNT=2",
	"GIT_CONFIG_KEY_0=gc.auto", "GIT_CONFIG_VALUE_0=0",
	"GIT_CONFIG_KEY_1=maintenance.auto", "GIT_CONFIG_VALUE_1=false",
}

// QuietPostgres is a script that restarts the cluster 15/main so that it writes only for clients.
// By default, even an idle server writes to its write-ahead log 15 seconds after its start.
const QuietPostgres = `
printf '%s\n' autovacuum=off wal_level=minimal max_wal_senders=0 checkpoint_timeout=1d \
	>/etc/postgresql/15/main/conf.d/quiet.conf
systemctl restart postgresql@15-main`

// quietServices act on the host by themselves, as fail2ban does when it bans a test's logins. If a recipe installs one, it is disabled
// before the first boot. A test that needs it starts or enables it.
var quietServices = []string{"fail2ban.service"}

// quietLinks returns the links that would start quietServices at boot, relative to the root directory.
func quietLinks() []string {
	var links []string
	for _, name := range quietServices {
		links = append(links, "etc/systemd/system/multi-user.target.wants/"+name)
	}
	return links
}

// calendarTimers are Debian's timers that take apt's lock or write files at a time of day. The first name is a prefix.
var calendarTimers = []string{"apt-", "dpkg-db-backup", "e2scrub_all", "logrotate", "man-db", "phpsessionclean"}

// quietTimers returns the mounts that keep Debian's timers from firing during a test. The timers stay enabled and active, and the root file
// system stays as Debian made it.
func quietTimers(scratch string) ([]Bind, error) {
	dir := filepath.Join(scratch, "timers")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	const never = "[Timer]\nOnCalendar=\nOnCalendar=2199-01-01\n"
	if err := os.WriteFile(filepath.Join(dir, "never.conf"), []byte(never), 0o644); err != nil {
		return nil, err
	}
	var binds []Bind
	for _, name := range calendarTimers {
		binds = append(binds, Bind{Outside: dir, Inside: "/run/systemd/system/" + name + ".timer.d"})
	}
	return binds, nil
}
