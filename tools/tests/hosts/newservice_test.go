package hosts

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// newServices are services whose package, role and unit have one name. Each has a file that moves
// its port.
var newServices = []struct{ name, path, content string }{
	{"memcached", "/etc/memcached.conf", "-u memcache\n-l 127.0.0.1\n-p %d\n"},
	{"dnsmasq", "/etc/dnsmasq.d/local.conf", "port=%d\n"},
	{"slapd", "/etc/default/slapd", "SLAPD_USER=openldap\nSLAPD_GROUP=openldap\nSLAPD_SERVICES=ldap://127.0.0.1:%d/\n"},
	{"redis-server", "/etc/redis/redis.conf", "port %d\ndir /var/lib/redis\n"},
	{"mosquitto", "/etc/mosquitto/conf.d/local.conf", "listener %d\n"},
	{"postgresql", "/etc/postgresql/MAJOR/main/conf.d/local.conf", "port = %d\n"},
}

// bootForNewServices starts a host that can install newServices.
func bootForNewServices(t *testing.T, installed ...string) *managed {
	recipe := realhost.Base()
	recipe.Archive = []string{"openssh-server", "sudo", "openssl", "nginx"}
	for _, s := range newServices {
		recipe.Archive = append(recipe.Archive, s.name)
	}
	recipe.Installed = installed
	return bootSSH(t, "t", recipe, nil)
}

// declareNewServices gives the host the first of newServices, on consecutive ports.
func (m *managed) declareNewServices(count, firstPort int) {
	const role = `role: %s
version: 1
resources:
  - {type: package, name: %[1]s, recommends: false}
  - {type: file, path: %s, content: %q}
  - {type: systemd_unit, name: %[1]s.service, state: started}
`
	major := m.Shell(`apt-cache show postgresql | sed -n 's/^Version: \([0-9]*\).*/\1/p'`)

	var roles []string
	for i, s := range newServices[:count] {
		path := strings.Replace(s.path, "MAJOR", major, 1)
		m.put("host-roles/"+s.name+".yaml", fmt.Sprintf(role, s.name, path, fmt.Sprintf(s.content, firstPort+i)))
		roles = append(roles, s.name)
	}
	m.put("hosts/t.yaml", "name: t\nssh: nopw@t\nroles: ["+strings.Join(roles, ", ")+"]\n")
}

func connectTo(port int) string { return fmt.Sprintf("bash -c ': </dev/tcp/127.0.0.1/%d'", port) }

func TestANewServiceRunsWithItsDeclaredFile(t *testing.T) {
	t.Parallel()
	m := bootForNewServices(t)
	const firstPort = 12300

	// The undo leaves the package's init script, so the next plan finds a stopped unit.
	m.declareNewServices(1, firstPort)
	m.operator(0, "gyrum ssh apply --auto-confirm")
	m.Await(connectTo(firstPort))
	m.operator(0, "gyrum ssh undo t --auto-confirm")
	m.Shell("! " + connectTo(firstPort))

	m.declareNewServices(len(newServices), firstPort)
	m.operator(0, "gyrum ssh apply --auto-confirm")
	for i := range newServices {
		m.Await(connectTo(firstPort + i))
	}
	settled := m.check()
	if len(settled.last().Items) != 0 {
		t.Errorf("after the first apply: %s", settled)
	}

	// A later change restarts a database only for its environment file.
	m.declareNewServices(len(newServices), firstPort+100)
	m.operator(2, "gyrum ssh apply --auto-confirm", "The change succeeded on")
	warnings := m.says(2, "gyrum ssh check")
	for i, s := range newServices {
		isDatabase := slices.Contains([]string{"slapd", "redis-server", "postgresql"}, s.name)
		if !isDatabase || strings.Contains(m.property(s.name+".service", "EnvironmentFiles"), s.path) {
			m.Await(connectTo(firstPort + 100 + i))
			continue
		}

		m.Shell(connectTo(firstPort + i))
		if !strings.Contains(warnings, "run systemctl restart "+s.name) {
			t.Errorf("no warning about %s: %s", s.name, warnings)
		}
	}
}

func TestAPackagedSuccessorGetsItsPort(t *testing.T) {
	t.Parallel()
	const broker = "- {type: systemd_unit, name: broker.service, state: started}\n"
	const install = "- {type: package, name: mosquitto, recommends: false}\n"
	const start = "- {type: systemd_unit, name: mosquitto.service, state: started}\n"
	stop := strings.Replace(broker, "started", "stopped", 1)
	brokerFile := storyFile("/etc/systemd/system/broker.service",
		"[Service]\nExecStart=systemd-socket-activate --accept --inetd --listen 127.0.0.1:1883 true\n")

	m := bootForNewServices(t)
	m.put("catalog.yaml", "prune: true\n")
	m.put("hosts/t.yaml", "name: t\nssh: nopw@t\nroles: [a, b, c]\n")
	for _, c := range []struct{ name, after string }{
		{"the old unit is deleted", nextRole + install + start},
		{"the old unit is declared stopped", brokerFile + install + stop + start},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := m.in(t)
			m.Shell("apt-get purge -qy mosquitto; rm -rf /var/lib/gyrum")
			m.storyRoles(brokerFile + broker)
			m.operator(0, "gyrum ssh apply --auto-confirm")
			m.Await(connectTo(1883))

			m.storyRoles(c.after)
			m.operator(0, "gyrum ssh apply --auto-confirm")
			m.prints("systemctl is-active broker mosquitto", "inactive\nactive")
			m.Shell(connectTo(1883))
		})
	}
}
