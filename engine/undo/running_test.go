package undo

import (
	"context"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/tool/tooltest"
)

func TestAnUndoSaysIfItIsUnknownWhetherAUnitRuns(t *testing.T) {
	for _, c := range []struct {
		script    string
		runs      bool
		isUnknown bool
	}{
		{"echo active", true, false},
		{"echo inactive; exit 3", false, false},
		{tooltest.Dies, false, true},
	} {
		tooltest.Fake(t, "systemctl", c.script)
		if runs, err := isActive("a.service"); runs != c.runs || (err != nil) != c.isUnknown {
			t.Errorf("%s: got %v, %v", c.script, runs, err)
		}
	}
	var result Result
	unit := &thing{on: factsOf(reading{host.ReadConfig{FS: fsys.System(t.TempDir()), Units: silentUnits{}}})}
	if result.isRunning(unit) || len(result.Impossible) != 1 {
		t.Errorf("the remarks are %q", result.Impossible)
	}
}

type silentUnits struct{ host.Units }

func (silentUnits) Unit(context.Context, host.UnitQuery) (host.UnitState, error) {
	return host.UnitState{}, context.DeadlineExceeded
}
