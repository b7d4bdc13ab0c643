package discover

import "testing"

func TestFUSEAndNetworkFileSystemsAreNotEntered(t *testing.T) {
	m := readMachine(t, machine(t, map[string]string{
		"/proc/self/mountinfo": "1 0 0:1 / / rw - fuse.overlay root rw\n2 1 0:2 / /etc/cluster rw - fuse /dev/fuse rw\n3 1 0:3 / /srv/nas rw - nfs4 nas:/ rw\n" +
			"4 1 8:1 / /etc/disk rw - fuseblk /dev/sda1 rw\n",
		"/etc/nginx/nginx.conf":        "ssl_certificate /etc/cluster/nodes/a.pem;\nroot /srv/nas/www;\n",
		"/etc/cluster/nodes/a.pem":     "certificate\n",
		"/etc/cluster/guests/100.conf": "memory: 512\n",
		"/etc/disk/own.conf":           "x\n",
		"/srv/nas/www/index.html":      "x\n",
		"/srv/nas/code/.git/HEAD":      "x\n",
	}))
	s := adoptAll(t, m, Declared{})
	expectParts(t, described(s), "path: /etc/disk/own.conf", "!path: /etc/cluster", "!path: /srv/nas", "!/srv/nas/code")

	named := must(adoptSome(t, m, []string{"file:/etc/cluster/guests/100.conf"}, "", Declared{}))
	expectParts(t, string(named[0].YAML()), "memory: 512")
}
