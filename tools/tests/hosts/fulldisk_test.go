package hosts

import (
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestDoctorExaminesAHostWithAFullDisk(t *testing.T) {
	t.Parallel()
	m := bootSSH(t, "t", realhost.Library(), nil)
	m.Shell("mkdir -p /var/lib/gyrum; mount -t tmpfs -o size=150m,mode=700 none /var/lib/gyrum")
	m.resources("- {type: file, path: /etc/motd, content: hello}")
	const fill = "cat /dev/zero >/var/lib/gyrum/filler || true"

	m.Shell(fill)
	m.operator(1, "gyrum ssh doctor", "no room for the upload", "free some space")

	m.Shell("rm /var/lib/gyrum/filler")
	m.operator(0, "gyrum ssh apply --auto-confirm")
	m.Shell(fill)
	m.operator(1, "gyrum ssh doctor", "/var/lib/gyrum", "100")
}
