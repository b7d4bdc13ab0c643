package change

import (
	"slices"

	"gyrum.ai/app/change/local"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
)

// addUnloadedInputs adds to a run the changes that took effect only through it. The runs right before it have made them, and have crashed
// or failed before the restart, reload or command that they trigger. Undoing that action alone would restore nothing.
func (r *run) addUnloadedInputs(log *journal.Log) error {
	if undo.IsUndo(log) { // it has loaded the files that it restored, not those of the failed run
		return nil
	}

	isBegun := map[int]bool{}
	for _, record := range log.Records {
		if record.Intent != nil {
			isBegun[record.Intent.Item] = true
		}
	}

	var triggered []drift.Item
	for i, it := range log.Items {
		if isBegun[i] {
			triggered = append(triggered, it)
		}
	}
	return journal.Backward(local.FS(), r.Config.StateDir, "", func(s journal.Summary, earlier *journal.Log) bool {
		if s.RunID >= log.RunID || !mayHaveChanged(s) {
			return true
		}
		if undo.IsUndo(earlier) {
			return false
		}
		left := leftUndone(earlier, triggered)
		for i, it := range slices.Backward(earlier.Items) {
			if slices.ContainsFunc(left, func(action drift.Item) bool { return action.HasInput(it) }) {
				prependItem(log, it, earlier.Effects(i))
			}
		}
		triggered = left
		return len(triggered) > 0
	})
}

// leftUndone returns a run's items for those of some actions that it has planned and not completed.
func leftUndone(log *journal.Log, actions []drift.Item) (left []drift.Item) {
	last := map[string]drift.Item{}
	for _, it := range log.Items {
		last[it.Resource.ID] = it
	}
	for _, action := range actions {
		it, wasPlanned := last[action.Resource.ID]
		isComplete := it.Result != nil && it.Result.Status == drift.Applied
		if wasPlanned && !isComplete {
			left = append(left, it)
		}
	}
	return left
}

// prependItem makes an item with its effects the first of a run, as far as an undo reads it.
func prependItem(log *journal.Log, it drift.Item, effects []journal.Effect) {
	for _, record := range log.Records {
		if record.Effect != nil && record.Effect.Item >= 0 {
			record.Effect.Item++
		}
	}
	var records []journal.Record
	for _, effect := range effects {
		effect.Item = 0
		records = append(records, journal.Record{Effect: &effect})
	}
	log.Items = slices.Insert(log.Items, 0, it)
	log.Records = append(records, log.Records...)
}
