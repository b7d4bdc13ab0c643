//go:build linux

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/built"
)

// TestAStatusNeedsNoJournal asks for the status of a host with 1,000 resources and 1,000 recorded runs. It compares processor times with
// those of gyrum version, since other tests run beside it. A status may take 30 ms.
func TestAStatusNeedsNoJournal(t *testing.T) {
	state := filepath.Join(t.TempDir(), "state")
	runs := filepath.Join(state, "runs")
	for _, dir := range []string{state, runs} {
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	began := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	record := make([]byte, 100_000)
	var last string
	for i := range 1000 {
		last = fmt.Sprintf("01%024d", i)
		if err := os.WriteFile(filepath.Join(runs, last+".jsonl"), record, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	report := &drift.Report{Host: "web-1"}
	var resources []drift.Resource
	for i := range 1000 {
		id := fmt.Sprintf("file:/srv/%d", i)
		resources = append(resources, drift.Resource{ID: id, Declared: json.RawMessage(`{"path":"/srv"}`)})
		if i%100 == 0 {
			report.Items = append(report.Items, drift.Item{Resource: drift.ResourceRef{Type: "file", ID: id}, Severity: drift.SeverityDrift})
		}
	}
	if err := status.Record(fsys.System("/"), state, status.Run{ID: last, At: began}, report, resources, true, true); err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(built.Programs(t, "gyrum"), "gyrum")
	least := func(args ...string) time.Duration {
		var times []time.Duration
		for range 10 {
			cmd := exec.Command(program, args...)
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			times = append(times, cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime())
		}
		return slices.Min(times)
	}
	start, all := least("version"), least("status", "--state-dir", state, "--catalog", state)
	if all-start > 30*time.Millisecond {
		t.Errorf("a status takes %v, and %v of these are for the start of the program", all, start)
	}
}
