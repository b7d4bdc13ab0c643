package undo

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/canonical"
)

// WriteHandler writes a catalog into an empty directory that runs one of a run's commands again, as part of its undo. It counts only
// commands that ran because of their run_on, from the last one, which has the number 0. It returns the command's id, or "" if there are no more.
func WriteHandler(dir string, log *journal.Log, number int) (id string, err error) {
	handlers := slices.DeleteFunc(slices.Clone(log.Items), func(it drift.Item) bool { return !ranAsHandler(it) })
	if number >= len(handlers) {
		return "", nil
	}
	if log.Start == nil || !fsys.ValidName(log.Start.Host) { // it becomes the name of a file
		return "", fmt.Errorf("the record of run %s is damaged", log.RunID)
	}
	it := handlers[len(handlers)-1-number]
	var command map[string]any
	if err := json.Unmarshal(it.Declared, &command); err != nil {
		return "", err
	}
	delete(command, "run_on")
	command["type"] = it.Resource.Type
	command["id"] = it.Resource.ID
	command["idempotent"] = false
	command["reason"] = "The undo of run " + log.RunID + " has restored its inputs."

	role := undoing + "resources"
	manifest := map[string]any{"role": role, "version": 1, "resources": []any{command}}
	if err := writeYAML(filepath.Join(dir, "host-roles", role+".yaml"), manifest); err != nil {
		return "", err
	}
	return it.Resource.ID, writeRecord(dir, log.Start.Host, []string{role})
}

func ranAsHandler(it drift.Item) bool {
	declared := canonical.Members(it.Declared)
	hasOwnCondition := declared.Text("creates") != "" || declared.Text("removes") != ""
	return it.WasBegun() && declared.Get("run_on") != nil && !hasOwnCondition
}
