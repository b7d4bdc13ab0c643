package hosts

import "testing"

func TestAValidatorRunsBesideAMountedChroot(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.Shell("for d in proc sys dev run; do mkdir -p /srv/root/$d; mount --rbind --make-rslave /$d /srv/root/$d; done")
	m.resources(`- {type: file, path: /etc/a, content: good, validate: grep -q good /etc/a}`)
	m.converge()
	if got := m.Shell("cat /etc/a"); got != "good" {
		t.Errorf("the file has %q", got)
	}
}
