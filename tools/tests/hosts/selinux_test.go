package hosts

import (
	"net/http"
	"strings"
	"testing"
)

// Labels are ordinary attributes to a kernel without SELinux, and libselinux's tools work there too.
func TestSELinuxLabels(t *testing.T) {
	t.Parallel()
	m := bootInstalled(t, "selinux-utils")
	want := func(labels map[string]string) {
		t.Helper()
		for path, label := range labels {
			if got := m.Try("stat -c %C " + path); strings.TrimSpace(got.Stdout) != label {
				t.Errorf("%s: %s, want %s", path, got, label)
			}
		}
	}
	m.Shell("useradd -m ann; install -o ann /dev/null /home/ann/f; setfilecon u:r:own_t:s0 /home/ann/f")
	m.resources("- {type: file, path: /home/ann/f, owner: ann, content: new}")
	m.converge()
	want(map[string]string{"/home/ann/f": "u:r:own_t:s0"})

	m.Shell(`mkdir -p /etc/selinux/test/contexts/files; cd /etc/selinux; printf 'SELINUX=permissive\nSELINUXTYPE=test\n' >config
		cd test/contexts; echo container_file_t >customizable_types
		printf '%s\n' '/.* u:r:default_t:s0' '/srv/.* -- u:r:file_t:s0' '/srv/.* -d u:r:dir_t:s0' '/srv/.* -l u:r:link_t:s0' '/srv/free <<none>>' \
			'/home/[^/]+/\.ssh(/.*)? u:r:ssh_home_t:s0' >files/file_contexts
		echo '/srv/d/local u:r:local_t:s0' >files/file_contexts.local
		cd /srv; touch free edited; setfilecon u:r:own_t:s0 free edited; ln -s /etc/hostname was-link
		mkdir volume; setfilecon u:r:container_file_t:s0:c2 volume`)
	mux := http.NewServeMux()
	app := serveApp(t, mux, "1")
	go http.Serve(m.Listen("127.0.0.1:80"), mux)
	m.resources(`
	- {type: directory, path: /srv/d}
	- {type: file, path: /srv/d/local, content: a}
	- {type: file, path: /srv/f, content: a}
	- {type: file, path: /srv/free, content: a}
	- {type: file, path: /srv/was-link, content: a}
	- {type: file, path: /srv/volume/f, content: a}
	- {type: download, path: /srv/app.zip, ` + app + `}
	- {type: download, path: /srv/app, ` + app + `, unpack: true, strip: 1}
	- {type: symlink, path: /srv/l, target: /etc/hostname}
	- {type: line, path: /srv/edited, key: a, line: a}
	- {type: line, path: /srv/created, key: a, line: a, create: "0644"}
	- {type: ssh_key, user: ann, name: a, key: ` + laptop + `}`)
	if o := m.converge(); strings.Contains(o.String(), "label-differs") {
		t.Errorf("labels were set only afterwards: %s", o)
	}
	labels := map[string]string{
		"/srv/d": "u:r:dir_t:s0", "/srv/d/local": "u:r:local_t:s0", "/srv/f": "u:r:file_t:s0", "/srv/free": "u:r:own_t:s0", "/srv/was-link": "u:r:file_t:s0",
		"/srv/l": "u:r:link_t:s0", "/srv/edited": "u:r:own_t:s0", "/srv/created": "u:r:file_t:s0",
		"/srv/volume/f": "u:r:container_file_t:s0:c2", "/srv/app.zip": "u:r:file_t:s0", "/srv/app/bin": "u:r:dir_t:s0", "/srv/app/bin/app": "u:r:file_t:s0",
		"/home/ann/.ssh": "u:r:ssh_home_t:s0", "/home/ann/.ssh/authorized_keys": "u:r:ssh_home_t:s0",
	}
	want(labels)

	m.Shell("chcon -h u:r:etc_t:s0 /srv/d /srv/l /srv/app /srv/app.zip; chcon staff_u:r:etc_t:s0:c1 /srv/f; chcon u:r:container_file_t:s0 /srv/d/local")
	if o := m.check(); o.code != 2 || len(o.last().Items) != 5 || o.find("file:/srv/f").Reason.Code != "label-differs" {
		t.Errorf("check: %s", o)
	}
	m.converge()
	labels["/srv/f"], labels["/srv/d/local"] = "staff_u:r:file_t:s0:c1", "u:r:container_file_t:s0"
	want(labels)
}
