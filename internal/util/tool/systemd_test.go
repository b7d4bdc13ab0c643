package tool_test

import (
	"errors"
	"testing"
	"time"

	"gyrum.ai/internal/util/tool"
	"gyrum.ai/internal/util/tool/tooltest"
)

func TestAStateOfSystemctlIsAnAnswer(t *testing.T) {
	const noFile = "echo 'Failed to get unit file state for a.service: No such file or directory' >&2; exit 1"
	for _, c := range []struct {
		verb, script, want string
		fails              bool
	}{
		{"is-active", "echo inactive; exit 3", "inactive", false},
		{"is-enabled", "echo disabled; exit 1", "disabled", false},
		{"is-enabled", "echo not-found; exit 4", "not-found", false},
		{"is-enabled", noFile, "not-found", false},
		{"is-active", "echo 'Failed to connect to bus: No such file or directory' >&2; exit 1", "", true},
		{"is-active", "echo active; " + tooltest.Dies, "active", true},
		{"show", "echo Id=a.service; exit 1", "Id=a.service", true},
		{"start", `echo "$@"`, "start a.service", false},
	} {
		tooltest.Fake(t, "systemctl", c.script)
		got, err := tool.Systemctl(t.Context(), time.Minute, c.verb, "a.service")
		if got != c.want || (err != nil) != c.fails {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}

func TestAJournalThatIsAbsentIsNotOneThatFails(t *testing.T) {
	for script, fails := range map[string]bool{
		":": false,
		"echo 'No journal files were opened due to insufficient permissions.' >&2; exit 1": false,
		"echo 'Failed to add filter for units: No data available' >&2; exit 1":             false,
		"echo part; echo 'Failed to iterate through journal: Bad message' >&2; exit 1":     true,
		"echo part; " + tooltest.Dies: true,
	} {
		tooltest.Fake(t, "journalctl", script)
		entries, err := tool.Journal(t.Context())
		if entries != "" || (err != nil) != fails {
			t.Errorf("%s: got %q, %v", script, entries, err)
		}
	}
}

func TestOnlyAHostWithoutSystemdMayLackJournalctl(t *testing.T) {
	tooltest.Remove(t, "journalctl")
	tool.SetBootedDir(t, t.TempDir()+"/missing")
	_, err := tool.Journal(t.Context())
	err = errors.Join(err, tool.SyncJournal(t.Context()))
	if err != nil {
		t.Errorf("without systemd: %v", err)
	}
	tool.SetBootedDir(t, t.TempDir())
	_, err = tool.Journal(t.Context())
	syncErr := tool.SyncJournal(t.Context())
	if tool.FailureOf(err) != tool.Missing || tool.FailureOf(syncErr) != tool.Missing {
		t.Errorf("with systemd: %v, and %v", err, syncErr)
	}
}

func TestJournaldMayRefuseToSync(t *testing.T) {
	for script, fails := range map[string]bool{":": false, "exit 1": false, tooltest.Dies: true} {
		tooltest.Fake(t, "journalctl", script)
		err := tool.SyncJournal(t.Context())
		if (err != nil) != fails {
			t.Errorf("%s: got %v", script, err)
		}
	}
}
