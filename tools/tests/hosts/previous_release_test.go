package hosts

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/tools/internal/oldrelease"
	"gyrum.ai/tools/tests/realhost"
)

// previous runs the gyrum of the previous release. Its compiled plugins must not replace today's.
const previous = "/c/.previous/gyrum --cache-dir /var/cache/gyrum-previous "

// addPreviousRelease gives a host the programs of the last released commit.
func (m *managed) addPreviousRelease() {
	m.t.Helper()
	table, err := readRepository("packaging/released-commits")
	if err != nil {
		m.t.Fatal(err)
	}

	words := strings.Fields(string(table))
	dir, err := oldrelease.Programs(repository(), words[len(words)-1][:8])
	if err == nil {
		err = os.CopyFS(filepath.Join(m.catalog, ".previous"), os.DirFS(filepath.Join(dir, "bin")))
	}
	if err != nil {
		m.t.Fatal(err)
	}
}

// staysAsItIs asserts that a host has neither an action nor a problem, before and after a reboot.
func (m *managed) staysAsItIs(flags string) {
	m.t.Helper()
	const services = `systemctl list-units -t service --state running --plain --no-legend | cut -d' ' -f1 |
		grep -v '^systemd-\|@' | xargs systemctl show -p Id,InvocationID`
	isLeftAlone := func(when string) {
		m.t.Helper()
		before := m.Shell(services)
		for _, command := range []string{"check", "apply --auto-confirm"} {
			r := m.Try("gyrum " + command + " -v " + flags)
			if r.Code != 0 || strings.Contains(r.Stdout, " applied") {
				m.t.Fatalf("%s %s: %s", command, when, r)
			}
		}
		m.prints(services, before)
	}

	isLeftAlone("before the reboot")
	m.rebootCleanly()
	m.Await("gyrum check " + flags + " | grep -c 'is not running\\|fails its health' | grep -x 0")
	isLeftAlone("after the reboot")
}

func TestAHostOfThePreviousReleaseGetsNoAction(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	upgrade := func(m *managed) {
		flags := "--catalog /c --host " + m.Name()
		m.addPreviousRelease()
		m.Shell(previous + "apply --auto-confirm " + flags)
		m.staysAsItIs(flags)
	}

	t.Run("library", func(t *testing.T) { upgrade(bootWithLibraryRoles(t)) })
	t.Run("nginx-1", func(t *testing.T) { upgrade(bootExample(t, "nginx-1")) })
	t.Run("db-1", func(t *testing.T) {
		m := bootExample(t, "db-1")
		m.secret("db-app-password", "open-sesame\n")
		m.secret("pgbouncer-userlist", `"app" "open-sesame"`+"\n")
		upgrade(m)
	})
	t.Run("edge-1", func(t *testing.T) {
		m := bootExample(t, "edge-1")
		certificate, key := pair(t, 90, "www.example.org", "api.example.org")
		m.secret("example.org.pem", certificate)
		m.secret("example.org.key", key)
		m.Shell(`printf '#!/bin/sh\necho token\n' | install -m 700 /dev/stdin /etc/gyrum/secrets.d/issuer-token`)
		upgrade(m)
	})
}

func TestAHostOfThePreviousReleaseAdoptsWithoutAProblem(t *testing.T) {
	t.Parallel()
	recipe := realhost.WithArchive()
	recipe.Archive = []string{"cloud-init", "sudo", "openssh-server", "nginx", "cron", "memcached"}
	m := bootWithEmptyCatalog(t, "t", realhost.Options{Recipe: &recipe})
	m.addPreviousRelease()

	m.Shell(localCloudInit)
	m.Shell("export DEBIAN_FRONTEND=noninteractive\n" + cloudImage.script + `setup
		apt-get install -y --no-install-recommends openssh-server nginx cron memcached
		sed -i 's/^#PasswordAuthentication yes/PasswordAuthentication no/' /etc/ssh/sshd_config
		echo 'server { listen 8080; }' >/etc/nginx/conf.d/site.conf
		echo '@daily root true' | tee /etc/cron.d/job >/etc/cron.d/job.bak
		sed -i 's/^-m 64/-m 32/' /etc/memcached.conf
		ssh-keygen -q -t ed25519 -N '' -f /root/ann; install -D -m 600 /root/ann.pub /root/.ssh/authorized_keys`)
	m.rebootCleanly()
	m.Await("test -e /var/lib/cloud/instance/boot-finished")

	const byPrevious = "--catalog /root/old --host t"
	m.Shell(previous + "adopt " + byPrevious + " && " + previous + "apply --auto-confirm " + byPrevious)
	m.exits(0, m.Try("gyrum check "+byPrevious))

	const byThis = "--catalog /root/new --state-dir /root/state --host t"
	m.Shell("gyrum adopt " + byThis)
	m.staysAsItIs(byThis)
}
