package undo

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/gates"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/system/fsys"
)

// This file has what sets the undo of a lock-out by a local apply apart from other undos.

// OmitRevokedKeys hides from an undo that a run has changed the content of a file whose old content
// would let a key in again. The owner and the mode of such a file still return. It returns the ids
// of the resources that have revoked the keys.
func (a Applied) OmitRevokedKeys(log *journal.Log) (omitted []string) {
	f := a.facts()
	revoking := a.revokingFiles(f, log)
	var records []journal.Record
	for _, record := range log.Records {
		if record.Effect == nil || record.Effect.Item < 0 || !revoking[record.Effect.Target] {
			records = append(records, record)
			continue
		}

		it := log.Items[record.Effect.Item]
		r := baseline.ResourceOf(it.Declared)
		id := cmp.Or(it.Pruned, it.Resource.ID)
		if baseline.AccessOf(&r) != baseline.SSHKey && !slices.Contains(omitted, id) {
			omitted = append(omitted, id)
		}

		if f.mayExist(record.Effect.Target) {
			ofMode := *record.Effect
			ofMode.Name = "file_mode"
			ofMode.Before, ofMode.After = "", ""
			record.Effect = &ofMode
			records = append(records, record)
		}
	}
	log.Records = records
	return omitted
}

// revokingFiles returns the files of keys that have lost one since a run began, and sshd's list of
// revoked keys if it has gained one.
func (a Applied) revokingFiles(f *facts, log *journal.Log) map[string]bool {
	keyFiles := f.keyFilesOf(log, a.Types())
	revoking := map[string]bool{}
	for _, record := range log.Records {
		e := record.Effect
		if e == nil || e.Phase != "before" || e.Was.Kind != fsys.KindFile || e.Before == "" {
			continue
		}

		file := f.realPath(e.Target)
		isList := f.logins().isRevocationList(file)
		hasKeys := keyFiles[e.Target] || gates.Has(e.Target, gates.HoldsLogins) || f.logins().keyOwners()[file] != nil
		if !isList && !hasKeys {
			continue
		}

		var old bytes.Buffer
		_ = host.CopyContent(f.system, a.StateDir, e.Target, e.Before, &old) // the undo reports a missing copy
		present, _ := f.read(e.Target)                                       // all keys then count as lost
		isLost := func(blob string) bool { return !slices.Contains(blobsIn(string(present)), blob) }
		revoking[e.Target] = revoking[e.Target] || isList || slices.ContainsFunc(blobsIn(old.String()), isLost)
	}
	return revoking
}

// withSSHDReload lets sshd read the restored files of its configuration, also if a command has made
// it read the new ones. It returns the readers of an undo.
func (f *facts) withSSHDReload(things, readers []*thing) []*thing {
	var inputs []string
	for _, t := range things {
		if t.Kind == drift.File && strings.HasPrefix(t.Name, sshdconfig.Main) {
			inputs = append(inputs, string(drift.File)+":"+t.Name)
		}
	}

	declared, _ := json.Marshal(map[string][]string{"reload_on": inputs}) // strings always encode
	sshd := &thing{on: f, Changed: host.Changed{Kind: drift.Unit, Name: "ssh.service", Declared: declared}}
	for _, t := range things {
		if t.Kind == drift.Unit && gates.Has(t.Name, gates.Admits) && strings.HasSuffix(t.Name, ".service") {
			t.earlier = sshd // its inputs count too
			return readers
		}
	}
	return append(readers, sshd)
}
