package arm64

import (
	"path/filepath"
	"runtime"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// sshSetup lets the user op log in as root, and gives op a controller that has the arm64 build beside it. A login finds the uname in
// /usr/sbin first, and so takes the host for an arm64 machine.
const sshSetup = `useradd -m op
runuser -u op -- ssh-keygen -q -t ed25519 -N '' -f /home/op/.ssh/id_ed25519
install -D -m 600 /home/op/.ssh/id_ed25519.pub /root/.ssh/authorized_keys
echo 'StrictHostKeyChecking accept-new' >/etc/ssh/ssh_config.d/test.conf
printf '#!/bin/sh\n/usr/bin/uname "$@" | sed s/x86_64/aarch64/\n' >/usr/sbin/uname
chmod 755 /usr/sbin/uname
ln -s /opt/gyrum /opt/controller/linux-arm64`

// TestSSHFromAmd64 has the amd64 build upload the arm64 build, and apply a role with it.
func TestSSHFromAmd64(t *testing.T) {
	t.Parallel()
	if runtime.GOARCH != "amd64" {
		t.Skip("runs on amd64 only")
	}
	controller, err := filepath.Abs(filepath.Join(repository, "bin/gyrum"))
	if err != nil {
		t.Fatal(err)
	}
	recipe := realhost.WithArchive()
	recipe.Installed = []string{"openssh-server", "sudo"}
	m := boot(t, realhost.Options{Recipe: &recipe, Binds: []realhost.Bind{{Outside: controller, Inside: "/opt/controller/gyrum"}}})
	m.Shell(sshSetup)
	m.Write("/c/hosts/t.yaml", "name: t\nssh: root@127.0.0.1\nroles: [t]\n")
	m.Write("/c/host-roles/t.yaml", "role: t\nversion: 1\nresources:\n  - {type: file, path: /etc/greeting, content: hello}\n")

	const gyrumSSH = "cd /c; runuser -u op -- /opt/controller/gyrum ssh "
	m.Shell(gyrumSSH + "apply --auto-confirm")
	m.prints("cat /etc/greeting", "hello")
	m.Shell(gyrumSSH + "check")
	m.prints("find /var/cache/gyrum -type d -name 'wazero-*' | sed 's/.*-\\(.*\\)-linux$/\\1/' | sort -u", "arm64")
}
