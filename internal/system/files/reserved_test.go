package files_test

import (
	"testing"

	"gyrum.ai/internal/system/files"
)

func TestBy(t *testing.T) {
	folders := files.ReservedFolders("/srv/state", "")
	for p, want := range map[string]string{
		"/etc/gyrum/age.key": "/etc/gyrum", "/etc/gyrum/secrets": "/etc/gyrum", "/etc/gyrum/secrets.d/a": "/etc/gyrum",
		"/etc/gyrum/prober.d/x": "/etc/gyrum", "/etc/gyrum/prober": "/etc/gyrum",
		"/etc/gyrum": "", "/etc/gyrum/prober.yaml": "", "/etc/gyrum-hello": "", "/etc": "", "/": "",
		"/var/lib/gyrum": "/var/lib/gyrum", "/var/lib/gyrum/runs/x": "/var/lib/gyrum", "/var/cache/gyrum/x": "/var/cache/gyrum",
		"/srv/state": "/srv/state", "/srv/state/x": "/srv/state", "/srv/stately": "",
	} {
		if got := files.ReservedBy(p, folders); got != want {
			t.Errorf("%s: %q, want %q", p, got, want)
		}
	}
}
