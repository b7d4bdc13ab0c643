package systemd

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/sdbus"
	"gyrum.ai/internal/util/tool/tooltest"
)

// withJournal returns a writer that asks journalctl, and a service whose main process is the test.
func withJournal() (*Writer, sdbus.Properties) {
	units := NewUnits(nil, Config{Reloaded: LastReload, Evidence: ReloadEvidence})
	return NewWriter(units, nil, nil, sdbus.Sleep), sdbus.Properties{ID: "a.service", MainPID: uint32(os.Getpid())}
}

func TestAReloadWhoseLogCannotBeReadFails(t *testing.T) {
	for script, want := range map[string]string{
		":":             "",
		"echo reloaded": "",
		"echo 'No journal files were opened due to insufficient permissions.' >&2; exit 1": "",
		"echo Reload failed": "a.service rejected the reload",
		"exit 1":             "it is unknown whether it accepted its configuration: journalctl exited with status 1",
		tooltest.Dies:        "it is unknown whether it accepted its configuration: journalctl was killed",
	} {
		tooltest.Fake(t, "journalctl", script)
		w, p := withJournal()
		j := &job{UnitJob: host.UnitJob{Name: p.ID}, queued: time.Now().Add(-time.Hour)}
		err := w.awaitReload(t.Context(), j, p)
		if (err != nil) != (want != "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v", script, err)
		}
		evidence, _, err := ReloadEvidence(t.Context(), p.MainPID, j.queued)
		if (evidence != "" || err != nil) != (want != "") {
			t.Errorf("%s: the evidence is %q: %v", script, evidence, err)
		}
	}
}

func TestAJournalThatTimesOutIsNoReloadWithoutComplaints(t *testing.T) {
	tooltest.Fake(t, "journalctl", "exec sleep 60")
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	w, p := withJournal()
	err := w.awaitReload(ctx, &job{queued: time.Now()}, p)
	if err == nil || fault.Of(err).Code != fault.Timeout {
		t.Errorf("got %v", err)
	}
}

func TestAnEarlierReloadCountsOnlyIfTheJournalShowsItsAcceptance(t *testing.T) {
	const reload = `echo '{"__REALTIME_TIMESTAMP":"7","JOB_ID":"1"}'; echo '{"JOB_ID":"1","JOB_RESULT":"done"}'`
	for _, c := range []struct {
		jobs, messages string
		want           int64
	}{
		{reload, ":", 7000},
		{reload, tooltest.Dies, 0},
		{reload + "; exit 1", ":", 0},
	} {
		tooltest.Fake(t, "journalctl", `case "$*" in *JOB_TYPE*) `+c.jobs+";; *) "+c.messages+";; esac")
		w, p := withJournal()
		if got := w.units.lastAcceptedReload(t.Context(), p); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

func TestAHistoryThatMayBeIncompleteExcusesNoExit(t *testing.T) {
	const start = `echo '{"__REALTIME_TIMESTAMP":"7","INVOCATION_ID":"a"}'`
	for script, runs := range map[string]int{
		start: 1,
		`test "$1" != --sync || exit 1; ` + start:                1,
		`test "$1" != --sync || ` + tooltest.Dies + "; " + start: 0,
		start + "; exit 1": 0,
	} {
		tooltest.Fake(t, "journalctl", script)
		w, p := withJournal()
		if got := w.units.history(t.Context(), p.ID); len(got) != runs {
			t.Errorf("%s: got %v", script, got)
		}
	}
}
