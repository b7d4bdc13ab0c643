package change

import (
	"slices"
	"testing"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
)

func TestAnUndoNamesWhatARestartHasLeftReset(t *testing.T) {
	const unit = "systemd_unit:a.service"
	item := func(typ, name string, status drift.Status, why string) drift.Item {
		return drift.Item{Resource: drift.ResourceRef{Type: typ, ID: name},
			Result: &drift.Result{Status: status, Error: why}}
	}
	got := leftReset(&journal.Log{Items: []drift.Item{
		item("x_a", "held back", drift.Skipped, "held back: "+unit+" failed"),
		item("x_a", "set", drift.Applied, ""),
		item("x_a", "after a file", drift.Skipped, "held back: file:/a failed"),
		item("mysql_user", "stored on disk", drift.Skipped, "held back: "+unit+" failed"),
		{Resource: drift.ResourceRef{Type: "x_a", ID: "not reached"}},
	}})
	if !slices.Equal(got, []string{"held back"}) {
		t.Error(got)
	}
}
