package doctor

import (
	"os"
	"testing"

	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/util/tool/tooltest"
)

// kindOf returns the kind of the only finding, or "".
func kindOf(t *testing.T, found []Finding) verdict.Kind {
	t.Helper()
	if len(found) == 0 {
		return ""
	}
	if len(found) > 1 {
		t.Errorf("got %+v", found)
	}
	return found[0].Kind
}

func TestPackagesThatCannotBeListedAreNotHealthy(t *testing.T) {
	t.Setenv("DPKG_ADMINDIR", t.TempDir())
	for script, want := range map[string]verdict.Kind{
		"echo installed a 1":                     "",
		"echo half-configured a 1":               "packages",
		"echo 'parsing file status' >&2; exit 2": verdict.Unanswered,
		tooltest.Dies:                            verdict.Unanswered,
	} {
		tooltest.Fake(t, "dpkg-query", script)
		if got := kindOf(t, packages(t.Context(), Machine{})); got != want {
			t.Errorf("%s: got %q", script, got)
		}
	}
	tooltest.Remove(t, "dpkg-query")
	if found := packages(t.Context(), Machine{}); found != nil {
		t.Errorf("without dpkg: %+v", found)
	}
	err := os.WriteFile(os.Getenv("DPKG_ADMINDIR")+"/status", []byte("Package: a\nStatus: install ok installed\n"), 0o644)
	if err != nil {
		t.Fatal(err)
	}
	if got := kindOf(t, packages(t.Context(), Machine{})); got != verdict.Unanswered {
		t.Errorf("with a database, but without dpkg-query: got %q", got)
	}
}

func TestAClockThatCannotBeAskedIsReportedButCountsInNoVerdict(t *testing.T) {
	for script, want := range map[string]verdict.Kind{
		"echo yes": "",
		"echo no":  verdict.Unsynchronized,
		"echo 'Failed to connect to bus: No such file or directory' >&2; exit 1":                            "",
		"echo 'Failed to query server: Unit dbus-org.freedesktop.timedate1.service not found.' >&2; exit 1": "",
		"echo 'Failed to parse bus message: Operation not possible due to RF-kill' >&2; exit 1":             "",
		"echo 'Failed to query server: Connection timed out' >&2; exit 1":                                   verdict.Unsynchronized,
		tooltest.Dies: verdict.Unsynchronized,
	} {
		tooltest.Fake(t, "timedatectl", script)
		if got := kindOf(t, synchronization(t.Context())); got != want {
			t.Errorf("%s: got %q", script, got)
		}
	}
	tooltest.Remove(t, "timedatectl")
	if found := synchronization(t.Context()); found != nil {
		t.Errorf("without timedatectl: %+v", found)
	}
}

func TestTheJournalIsMissedOnlyIfAUnitNeedsItsHistory(t *testing.T) {
	var s unitSurvey
	tooltest.Fake(t, "journalctl", tooltest.Dies)
	err := s.addHistories(t.Context(), nil, nil)
	if err != nil {
		t.Errorf("on a quiet host: %v", err)
	}
	err = s.addHistories(t.Context(), nil, []string{"a.service"})
	if err == nil {
		t.Error("a journal that does not answer passes for an empty one")
	}
	tooltest.Fake(t, "journalctl", "echo 'No journal files were opened due to insufficient permissions.' >&2; exit 1")
	err = s.addHistories(t.Context(), nil, []string{"a.service"})
	if err != nil {
		t.Errorf("without privileges: %v", err)
	}
}
