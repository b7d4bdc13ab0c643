package hosts

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestStaticConversionMatchesAnsible runs a playbook on one host and applies its conversion to another. The conversion has no comments,
// so the hosts must be equal.
func TestStaticConversionMatchesAnsible(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	byAnsible, byGyrum := bootAnsible(t), bootAnsible(t)
	for _, m := range []*managed{byAnsible, byGyrum} {
		if err := os.CopyFS(filepath.Join(m.catalog, "play"), os.DirFS("testdata/ansible-static")); err != nil {
			t.Fatal(err)
		}
		m.put("play/templates/crlf.j2", "#!/bin/sh\r\n{% if true %}echo {{ port }}{% endif %}\r\n")
		m.unit("app.service", "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/cp /srv/t/app.conf /srv/t/loaded\n[Install]\nWantedBy=multi-user.target\n")
		m.Shell(`mkdir -p /srv/t/tree/sub; cd /srv/t; touch tree/sub/a stale junk; echo old | tee private app.conf; printf 'a=1\nb=1\nb=2\n' >lines
			chown daemon:adm private; chmod 600 private; install -d -m 2775 -g mail spool; useradd -m -G adm,mail old; chmod 700 /home/old
			systemctl start app`)
	}
	byAnsible.Shell("cd /c/play; LC_ALL=C.UTF-8 ansible-playbook site.yml")

	out := byGyrum.Shell("gyrum adopt --catalog /root/c --from-ansible /c/play/site.yml")
	manifests := byGyrum.Shell("cat /root/c/host-roles/*.yaml")
	if t.Log(manifests); strings.Contains(manifests, "Not converted") {
		t.Error("the conversion has comments")
	}
	var roles []string
	for line := range strings.Lines(out) {
		if file, wrote := strings.CutPrefix(line, "wrote host-roles/"); wrote {
			roles = append(roles, strings.Split(file, ".")[0])
		}
	}
	byGyrum.Shell("mkdir -p /root/c/hosts")
	byGyrum.Write("/root/c/hosts/t.yaml", "name: t\nroles: ["+strings.Join(roles, ", ")+"]\n")
	byGyrum.Shell("gyrum apply --catalog /root/c --host t --auto-confirm")
	sameHosts(t, hostState(byAnsible, "/srv/t", "/home"), hostState(byGyrum, "/srv/t", "/home"))
	if loaded := byGyrum.Shell("cat /srv/t/loaded"); loaded != "new" {
		t.Errorf("the service loaded %q", loaded)
	}
}
