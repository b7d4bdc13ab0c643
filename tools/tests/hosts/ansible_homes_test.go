package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestConvertedHomesApplyAndAFailedApplyShowsItsCause(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootWithPlaybooks(t, "ansible-core python3-apt")

	m.migrate("unappliable", 2, "output: no licence for [secret] task: Register", "the apply failed and left")
	if output := m.Shell("cat /root/output"); strings.Contains(output, "/etc/held-back") {
		t.Errorf("the output lists a consequence of the failure:\n%s", output)
	}

	m.migrate("homes", 0, "equivalent:")
	m.Shell("gyrum apply --auto-confirm --catalog /root/homes")
	m.prints("stat -c %U:%G:%a /home/ann /srv/apps/deploy /home/upload", "ann:ann:750\ndeploy:web:710\nroot:root:755")
	m.prints("stat -c %U:%G /home/ann/.profile /srv/apps/deploy/.profile /home/upload/.profile /home/tree/.profile",
		"ann:ann\ndeploy:deploy\nupload:upload\ntree:adm")
}
