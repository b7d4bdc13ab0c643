package rehearse

import (
	"strings"
	"testing"
)

func TestAFileSystemOfTheMachineIsNeverMarked(t *testing.T) {
	dir := t.TempDir()
	const noGroup = -1 // so even a faulty guard marks nothing
	if err := markOverlay(noGroup, dir, dir); err == nil || !strings.Contains(err.Error(), "no file system of its own") {
		t.Errorf("got %v", err)
	}
}

func TestAProcessBelongsToItsOutermostService(t *testing.T) {
	for cgroup, want := range map[string]string{
		"/system.slice/nginx.service":                          "nginx.service",
		"/system.slice/system-postfix.slice/postfix@-.service": "postfix@-.service",
		"/user.slice/user@1000.service/app.slice/a.service":    "user@1000.service",
		"/system.slice/_cpu.service/worker":                    "cpu.service",
		"/init.scope":                                          "",
	} {
		if got := serviceIn(cgroup); got != want {
			t.Errorf("%s: got %q, want %q", cgroup, got, want)
		}
	}
}
