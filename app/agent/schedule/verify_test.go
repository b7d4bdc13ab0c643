package schedule

import (
	"os"
	"strings"
	"testing"
	"time"
)

func TestAChangedCopyOfTheCatalogIsNotChecked(t *testing.T) {
	for name, damage := range map[string]func(dir string) error{
		"truncated": func(dir string) error { return os.Truncate(dir+"/host-roles/t.yaml", 4) },
		"deleted":   func(dir string) error { return os.Remove(dir + "/host-roles/t.yaml") },
		"renamed":   func(dir string) error { return os.Rename(dir+"/host-roles/t.yaml", dir+"/host-roles/u.yaml") },
		"added":     func(dir string) error { return os.WriteFile(dir+"/catalog.yaml", nil, 0o600) },
		"gone":      os.RemoveAll,
	} {
		h := newHost(t)
		upload := t.TempDir()
		put(t, upload+"/host-roles/t.yaml", "one\ntwo\n")
		must(t, h.Record(Applied{Run: "1"}, upload, true))
		applied, err := h.LastApplied()
		must(t, err)
		must(t, h.Verify(applied))
		must(t, damage(h.Catalog(applied)))
		if err := h.Verify(applied); err == nil || !strings.Contains(err.Error(), "gyrum ssh apply") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestACheckThatRecordsNothingHasFailed(t *testing.T) {
	h := newHost(t)
	put(t, timerFile(), h.timer("weekly"))
	must(t, h.RecordRun(time.Now(), ""))
	for result, want := range map[string]bool{"signal": true, "exit-code": true, "oom-kill": true, "start-limit-hit": false} {
		showUnits = func() string {
			return "LoadState=loaded\nActiveState=active\n\nLoadState=loaded\nActiveState=failed\nResult=" + result + "\n"
		}
		if s := h.State(time.Now()); (s.Problem() != "") != want || strings.Contains(s.Failure, result) != want {
			t.Errorf("%s: %+v", result, s)
		}
	}
}
