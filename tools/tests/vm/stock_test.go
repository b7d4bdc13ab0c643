package vm

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// stockServer returns a server with Debian's current kernel, the programs that gyrum's types query,
// and services that no container can run.
func stockServer() model {
	m := model{
		installed: []string{
			"sudo", "haveged", "qemu-guest-agent", "mariadb-server", "postgresql", "git", "locales", "tzdata",
			"docker.io", "docker-compose", "busybox-static",
		},
		offered: []string{"nginx", "systemd-timesyncd"},
		devices: []string{
			"-device", "virtio-serial-pci", "-chardev", "null,id=agent",
			"-device", "virtserialport,chardev=agent,name=org.qemu.guest_agent.0",
		},
	}
	if realhost.Base().Suite != "bookworm" {
		m.installed = append(m.installed, "docker-cli")
	}
	return m
}

// kernelSeries has the version of Linux in each Debian release.
var kernelSeries = map[string]string{"bookworm": "6.1", "trixie": "6.12"}

// TestAStockMachine runs on both Debian releases. Its steps share one boot, and each leaves the
// guest as the next one needs it.
func TestAStockMachine(t *testing.T) {
	t.Parallel()
	g := stockServer().boot(t)

	t.Run("the kernel", func(t *testing.T) { g.in(t).isStock() })
	t.Run("the README", func(t *testing.T) { g.in(t).followsTheREADME() })
	t.Run("live types", func(t *testing.T) { g.in(t).managesLiveTypes() })
	t.Run("AppArmor", func(t *testing.T) { g.in(t).reportsWhatAppArmorDenies() })
	t.Run("Yama", func(t *testing.T) { g.in(t).worksWithYama() })
	t.Run("no overlay", func(t *testing.T) { g.in(t).worksWithoutOverlay() })
}

func (g *guest) isStock() {
	g.prints("uname -r | cut -d. -f1,2", kernelSeries[realhost.Base().Suite])
	g.prints("systemctl is-system-running --wait || systemctl --failed", "running")
	g.prints("cat /proc/$(pidof haveged)/attr/apparmor/current", "/usr/sbin/haveged (enforce)")
	g.await("systemctl is-active qemu-guest-agent.service")
}

// adminScript creates the account with which the README logs in.
const adminScript = `useradd --create-home --shell /bin/bash --password '*' admin
cp -r /root/.ssh /home/admin
chown -R admin: /home/admin/.ssh
echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin
`

// clockRole installs a unit that refuses containers.
const clockRole = `role: clock
version: 1
resources:
  - {type: package, name: systemd-timesyncd}
  - {type: systemd_unit, name: systemd-timesyncd.service, state: started}
`

// askNginx prints the last line of the page that the README's role serves.
const askNginx = `bash -c 'exec 3<>/dev/tcp/127.0.0.1/8080 && printf "GET / HTTP/1.0\r\n\r\n" >&3 && tail -1 <&3'`

// followsTheREADME runs its commands from adopt to undo, with its role, and rehearses the apply.
func (g *guest) followsTheREADME() {
	g.shell(adminScript)
	must(g.t, os.RemoveAll(g.path("catalog")))
	must(g.t, os.Mkdir(g.path("catalog"), 0o755))

	g.ends(g.startFromREADME("ssh adopt admin@web-1"), 0)
	g.ends(g.startFromREADME("lint --fix"), 0)
	g.ends(g.startFromREADME("ssh check"), 0, "1 in sync")

	hello, err := os.ReadFile(repository + "examples/host-roles/hello.yaml")
	must(g.t, err)
	g.addRole("hello", string(hello))
	g.addRole("clock", clockRole)

	g.t.Run("rehearsal", func(t *testing.T) {
		g := g.in(t)
		var leftOut []string
		for _, name := range []string{"apparmor", "qemu-guest-agent", "systemd-timesyncd"} {
			leftOut = append(leftOut, "systemd_unit:"+name+".service is not tested")
		}
		g.ends(g.startGyrum("rehearse"), 0, append(leftOut, "tcp 8080")...)
		g.shell("test ! -e /usr/sbin/nginx; test ! -e /srv/hello")
	})

	g.ends(g.startFromREADME("ssh apply", "--auto-confirm"), 0, "1 host converged")
	g.prints(askNginx, "Hello!")
	g.prints("systemctl is-active systemd-timesyncd.service", "active")

	g.ends(g.startFromREADME("ssh undo", "--auto-confirm"), 0)
	g.shell("test ! -e /srv/hello/index.html; test ! -e /etc/nginx/conf.d/hello.conf")
	g.shell("! " + askNginx)
}

// startFromREADME starts a command that the README shows, with the guest in place of its server.
func (g *guest) startFromREADME(command string, flags ...string) *process {
	g.t.Helper()
	readme, err := os.ReadFile(repository + "README.md")
	must(g.t, err)
	if !strings.Contains(string(readme), "\n    gyrum "+command+" ") {
		g.t.Fatalf("the README does not show gyrum %s", command)
	}

	args := append(strings.Fields(strings.ReplaceAll(command, "web-1", hostName)), flags...)
	if args[0] == "ssh" {
		return g.startGyrum(args[1:]...)
	}
	return g.startController(args...)
}

// addRole adds a role to the host record that adopt has written.
func (g *guest) addRole(name, manifest string) {
	g.t.Helper()
	const file = "catalog/hosts/" + hostName + ".yaml"
	record, err := os.ReadFile(g.path(file))
	must(g.t, err)

	edited := regexp.MustCompile(`(?m)^(roles: \[[^]]*)\]`).ReplaceAllString(string(record), "$1, "+name+"]")
	if edited == string(record) {
		g.t.Fatalf("the host record has no list of roles:\n%s", record)
	}
	must(g.t, writeFiles(g.dir, map[string]string{file: edited, "catalog/host-roles/" + name + ".yaml": manifest}))
}
