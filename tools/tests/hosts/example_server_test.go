package hosts

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestExampleServer applies the roles sshd, hardening, nginx, docker and node_exporter to a bare host, in one plan.
func TestExampleServer(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootExample(t, "server-1")
	m.replace("hosts/server-1.yaml", "https://download.docker.com/linux/debian", "file:/srv/docker")
	m.put("host-roles/docker/files/docker.asc", m.dockerRepository())
	private, public := sshKey(t)
	m.replace("hosts/server-1.yaml", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJfkNV4OS33ImTXvorZr72q4v5XhVEQKfvqsxOEJ/XaR ann", public)
	m.Write("/root/key", private)
	m.Shell("chmod 600 /root/key")

	m.example("ssh.service", "nginx.service", "docker.service", "prometheus-node-exporter.service")
	m.Write("/srv/www/www.example.org/index.html", "It works.\n")

	const login = "ssh -i /root/key -o BatchMode=yes -o StrictHostKeyChecking=accept-new ops@127.0.0.1 "
	const get = `get() { exec 3<>/dev/tcp/127.0.0.1/$1; printf "GET $3 HTTP/1.0\r\nHost: $2\r\n\r\n" >&3; cat <&3; }; `
	for name, test := range map[string]struct{ ask, want string }{
		"sshd":                   {login + "sudo id -un", "root"},
		"sshd without a key":     {"ssh -o BatchMode=yes -o StrictHostKeyChecking=accept-new ops@127.0.0.1 2>&1 | grep -o 'Permission denied.*'", "Permission denied (publickey)."},
		"hardening: logins":      {"echo wrong | runuser -u nobody -- su ops -c true 2>/dev/null; faillock --user ops | grep -c ' V$'", "1"},
		"hardening: core dumps":  {login + "'ulimit -H -c'", "0"},
		"hardening: modules":     {"modprobe --show-depends --ignore-install sctp >/dev/null 2>&1; modprobe --showconfig | grep -x 'install sctp /bin/false'", "install sctp /bin/false"},
		"hardening: the kernel":  {"sysctl -n net.ipv4.conf.all.accept_redirects", "0"},
		"nginx":                  {get + "get 80 www.example.org / | tail -1", "It works."},
		"nginx, an unknown name": {get + "get 80 other.example.org / | head -1 | cut -d' ' -f2", "404"},
		"docker":                 {"cat /run/docker.json | grep -o 'max-size.*'; id -nG ops", "max-size\": \"50m\"\nops docker"},
		"node_exporter":          {get + "get 9100 any /metrics | grep -c '^node_load1 '", "1"},
	} {
		t.Run(name, func(t *testing.T) {
			if r := m.Run("bash", "-c", test.ask); strings.TrimSpace(r.Stdout) != test.want {
				t.Errorf("%s, want %q", r, test.want)
			}
		})
	}

	t.Run("an error in one file changes nothing", func(t *testing.T) {
		m := m.in(t)
		m.replace("hosts/server-1.yaml", "{www.example.org: {}}", "{www.example.org: {extra: no_such_directive;}}")
		m.replace("host-roles/sshd/files/hardening.conf.tmpl", "X11Forwarding no", "X11Forwarding never")
		const files = "find /etc/nginx /etc/ssh -type f | sort | xargs sha256sum"
		before := m.Shell(files)
		if o := m.apply("--host", "server-1"); o.code != 1 || !strings.Contains(o.String(), "conf.d/sites.conf:") || !strings.Contains(o.String(), "00-hardening.conf") {
			t.Errorf("apply: %s", o)
		}
		if after := m.Shell(files); after != before {
			t.Errorf("before\n%s\nafter\n%s", before, after)
		}
	})
}

// replace replaces a text in a file of the catalog, which has it once.
func (m *managed) replace(name, old, by string) {
	m.t.Helper()
	raw, err := os.ReadFile(filepath.Join(m.catalog, name))
	if err != nil {
		m.t.Fatal(err)
	}
	if strings.Count(string(raw), old) != 1 {
		m.t.Fatalf("%s does not have %q once", name, old)
	}
	m.put(name, strings.Replace(string(raw), old, by, 1))
}

// dockerRepository makes a signed repository with packages that stand in for Docker's, and returns its key. Their daemon only
// copies its configuration.
func (m *managed) dockerRepository() (key string) {
	m.t.Helper()
	packages := []realhost.Deb{{
		Name: "docker-ce", Version: "5:27.3.1-1", Files: map[string]string{
			"/usr/bin/dockerd":                   "#!/bin/sh\nif test \"$1\" = --validate; then grep -q '^}' \"$3\"; exit; fi\ncp /etc/docker/daemon.json /run/docker.json; exec sleep infinity\n",
			"/lib/systemd/system/docker.service": "[Service]\nExecStart=/usr/bin/dockerd\n[Install]\nWantedBy=multi-user.target\n",
		},
		Scripts: map[string]string{"postinst": "getent group docker >/dev/null || groupadd --system docker"},
	}}
	for _, name := range []string{"docker-ce-cli", "containerd.io", "docker-buildx-plugin", "docker-compose-plugin"} {
		packages = append(packages, realhost.Deb{Name: name, Version: "1"})
	}
	m.Repository("/srv/docker", packages...)
	index := "stable/binary-" + m.Shell("dpkg --print-architecture") + "/Packages"
	m.Shell("cd /srv/docker; install -D Packages dists/bookworm/" + index)
	return m.sign("/srv/docker/dists/bookworm", index)
}

// sshKey returns a new pair of keys for SSH.
func sshKey(t *testing.T) (private, public string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "key")
	if out, err := exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "ann", "-f", path).CombinedOutput(); err != nil {
		t.Fatalf("ssh-keygen: %v\n%s", err, out)
	}
	a, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(path + ".pub")
	if err != nil {
		t.Fatal(err)
	}
	return string(a), strings.TrimSpace(string(b))
}
