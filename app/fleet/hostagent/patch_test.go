package hostagent

import (
	"testing"

	"gyrum.ai/internal/util/tool/tooltest"
)

func TestABootIsUnknownUnlessSystemdNamesItsStart(t *testing.T) {
	tooltest.Fake(t, "systemctl", `case "$*" in *SystemState) echo running;; *) echo 12; `+tooltest.Dies+";; esac")
	id, up := sandboxedBootState(t.Context())
	if id != "" || up {
		t.Errorf("got %q, %v", id, up)
	}
}
