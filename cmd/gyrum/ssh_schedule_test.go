package main

import (
	"os"
	"testing"
	"time"

	"gyrum.ai/internal/record/state"
)

func TestAConfirmationOvertakesAScheduledCheck(t *testing.T) {
	stateDir := t.TempDir()
	pending := state.Pending.Path(stateDir)
	if err := os.WriteFile(pending, []byte(`{"format":1,"run":"01KBCD"}`), 0o644); err != nil {
		t.Fatal(err)
	}
	moment, err := awaitQuiet(t.Context(), stateDir, time.Time{})
	if err != nil || moment.isOver() {
		t.Fatalf("the moment is over before anything has happened: %v", err)
	}
	if err := os.Remove(pending); err != nil {
		t.Fatal(err)
	}
	if !moment.isOver() {
		t.Error("a check would report what it has seen during the confirmation")
	}
}
