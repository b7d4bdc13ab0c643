package undo

import (
	"fmt"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/pkgdb"
)

func TestUndoingAPatchKeepsTheRunningKernel(t *testing.T) {
	var things []*thing
	log, result := &journal.Log{}, &Result{}
	for _, name := range []string{"linux-modules-" + pkgdb.RunningKernel(), "linux-image-1.0.0-1-other"} {
		it := drift.Item{Role: drift.PatchRole}
		it.Resource.ID = "package:" + name
		log.Items = append(log.Items, it)
		things = append(things, &thing{id: it.Resource.ID, Changed: host.Changed{Kind: drift.Package, Name: name, Declared: []byte(`{"version":"1"}`)}})
	}
	if revert, _ := result.splitPatch(log, things); fmt.Sprint(revert) != "[package linux-image-1.0.0-1-other]" || len(result.Impossible) != 1 {
		t.Error(revert, result.Impossible)
	}
}
