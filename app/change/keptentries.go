package change

import (
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/record/unconfirmed"
)

// withKeptEntries returns the records of an unconfirmed run, with an effect for each entry that the host has kept of a
// download or a removed directory, so that the undo restores these like any other file.
func (r *run) withKeptEntries(log *journal.Log) []journal.Record {
	var records []journal.Record
	for _, record := range log.Records {
		if record.Effect != nil && record.Effect.Phase == "before" {
			records = append(records, r.keptEntriesOf(record)...)
		}
		records = append(records, record)
	}
	return records
}

func (r *run) keptEntriesOf(cause journal.Record) (records []journal.Record) {
	key := unconfirmed.Effect{Resource: cause.Effect.Resource, Name: cause.Effect.Name, Target: cause.Effect.Target}
	entries, err := key.Entries(r.Config.StateDir)
	if err != nil { // everything else can still be undone
		r.Observer.Note("the copy of %s cannot be read: %v", key.Target, err)
	}
	for _, entry := range entries {
		effect := *cause.Effect
		effect.Name = unconfirmed.EntryEffect
		if entry.BecomesDirectory {
			effect.Name = "directory_make"
		}
		effect.Target = entry.Path
		effect.Before = entry.Digest
		effect.Was = host.Place{Kind: entry.Kind, Mode: entry.Mode, UID: entry.UID, GID: entry.GID, Target: entry.Target}
		record := cause
		record.Effect = &effect
		records = append(records, record)
	}
	return records
}
