package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestAdoptWithoutACatalog(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := boot(t)
	gyrum := func(verb string, flags ...string) string { return m.Shell(strings.Join(command(verb, flags...), " ")) }

	m.Shell("echo '# mine' >>/etc/bash.bashrc; echo '192.0.2.9 mine' >>/etc/hosts")
	gyrum("adopt", "--catalog", "/srv/new/catalog", "--package", "bash")
	m.Shell("echo lost >/etc/bash.bashrc")
	gyrum("apply", "--catalog", "/srv/new/catalog", "--auto-confirm")
	if got := m.Shell("tail -1 /etc/bash.bashrc"); got != "# mine" {
		t.Errorf("the adopted file ends with %q", got)
	}
	if out := gyrum("adopt", "--catalog", "/srv/all"); !strings.Contains(out, "specific to this machine:\n") ||
		!strings.Contains(out, " /etc/hosts") || strings.Contains(out, "file:/etc/machine-id") {
		t.Errorf("adopt printed %s", out)
	}

	m.Shell("mkdir -p /srv/bash/tasks; mkdir -m 711 /srv/there")
	m.Write("/srv/bash/tasks/main.yml", "- file: {path: /srv/there/a/b/c, state: directory, owner: games, mode: '0750'}\n")
	gyrum("adopt", "--catalog", "/srv/converted", "--from-ansible", "/srv/bash")
	m.Shell("cp /srv/new/catalog/hosts/* /srv/converted/hosts")
	gyrum("apply", "--catalog", "/srv/converted", "--auto-confirm")
	if got := m.Shell("cd /srv/there; stat -c %a:%U . a a/b a/b/c | xargs"); got != "711:root 750:games 750:games 750:games" {
		t.Errorf("the directories are %s", got)
	}
}
