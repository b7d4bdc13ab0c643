package undo

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/system/livestate"
)

// recordPair has the records of a resource before and after a run. after is nil unless the run has brought it in sync.
type recordPair struct{ before, after *baseline.Record }

// earlierRecords returns the declarations that the host matched before a run, by id, as far as no later run has replaced them.
func (a Applied) earlierRecords(log *journal.Log) map[string]recordPair {
	if a.StateDir == "" {
		return nil
	}
	b, err := a.readBaseline()
	if err != nil {
		return nil // the undo then has no probes, and names every file with secrets
	}
	records := map[string]recordPair{}
	for id, record := range b.Records {
		if record.Run < log.RunID {
			records[id] = recordPair{before: &record}
		} else if record.Run == log.RunID && record.Previous != nil {
			records[id] = recordPair{before: record.Previous, after: &record}
		}
	}
	return records
}

// returning returns Result.Returning for the things of a run.
func (a Applied) returning(
	f *facts, log *journal.Log, things []*thing, records map[string]recordPair, keyFiles map[string]bool,
) (lines []string) {
	isRestored := map[string]bool{}
	for _, t := range things {
		if t.OldContent() != "" && !t.takenBack {
			isRestored[t.Name] = true
		}
		if t.revokes(keyFiles, a.StateDir) {
			lines = append(lines, "the access that may have been revoked through "+t.String()+t.lostKeys(a.StateDir))
		}
	}
	for _, file := range a.replacedSecrets(f, log, records) {
		if isRestored[file] {
			lines = append(lines, "the earlier secret in "+file)
		}
	}
	return lines
}

// lostKeys names the SSH keys that a file has lost, in parentheses. It returns "" if there are none.
func (t *thing) lostKeys(stateDir string) string {
	if t.Kind != drift.File {
		return ""
	}
	old, present, _ := t.contents(stateDir) // the file is named anyway
	return keysOnlyIn(old, present)
}

// nameAddedKeys adds to each file in Result.Later the SSH keys that it loses. The plan does not
// show the lines of such a file, which is private.
func (result *Result) nameAddedKeys(stateDir string, keyFiles map[string]bool) {
	for _, t := range result.reverted {
		if !keyFiles[t.Name] {
			continue
		}

		old, present, err := t.contents(stateDir)
		if at := slices.Index(result.Later, t.Name); at >= 0 && err == nil {
			result.Later[at] += keysOnlyIn(present, old)
		}
	}
}

// keysOnlyIn names the SSH keys that one text has and another lacks, in parentheses, or returns "".
func keysOnlyIn(text, other string) string {
	var keys []string
	for _, line := range entriesOf(text) {
		if blob := sshdconfig.KeyBlob(line); blob != "" && !strings.Contains(other, blob) {
			_, comment, _ := strings.Cut(line, blob)
			keys = append(keys, cmp.Or(strings.TrimSpace(comment), "..."+blob[max(0, len(blob)-8):]))
		}
	}
	if len(keys) == 0 {
		return ""
	}
	return " (SSH key " + strings.Join(keys, ", ") + ")"
}

// replacedSecrets returns the sorted files that had a secret before a run, unless it is known to be the same afterwards.
func (a Applied) replacedSecrets(f *facts, log *journal.Log, records map[string]recordPair) (files []string) {
	hadSecrets := sync.OnceValue(func() map[string]bool { // it reads the whole journal
		had := map[string]bool{}
		if x, err := a.index(); err == nil {
			for _, entry := range x.Things {
				had[entry.ID] = entry.HasSecrets
			}
		}
		return had
	})
	for _, it := range log.Items {
		t, record := f.thingOf(it, a.Types(), false), records[it.Resource.ID]
		file, isReplaced := t.resource().Text("path"), false
		switch {
		case file == "":
		case record.after != nil:
			isReplaced = record.before.Secrets != nil && !record.before.Secrets.Same(record.after.Secrets)
		case it.Pruned != "" || history.IsTemporaryRole(it.Role):
			isReplaced = a.StateDir != "" && hadSecrets()[cmp.Or(it.Pruned, t.id)]
		default:
			isReplaced = t.hasSecrets() || record.before != nil && record.before.Secrets != nil
		}
		if isReplaced {
			files = append(files, file)
		}
	}
	slices.Sort(files)
	return slices.Compact(files)
}

func (t *thing) hasSecrets() bool { return bytes.Contains(t.Declared, []byte(`"secret_ref"`)) }

// probed identifies a unit by its type and its name, or a project by its type and its path.
type probed struct{ typ, name string }

// probesOf returns the health probes from before a run, with nil for a service that had none or has failed it then.
func probesOf(records map[string]recordPair, log *journal.Log) map[probed]json.RawMessage {
	probes := map[probed]json.RawMessage{}
	for id, record := range records {
		r := record.before.Resource(id)
		if history.KindOf(&r) != history.Unit && !livestate.IsProject(&r) {
			continue
		}
		service := probed{r.Type, cmp.Or(r.Text("path"), r.Text("name"))}
		probes[service] = r.Field("health")
		wasUnhealthy := func(it drift.Item) bool { return it.Resource.ID == id && it.Pass <= 1 && it.Reason.Code == "unhealthy" }
		if slices.ContainsFunc(log.Items, wasUnhealthy) {
			probes[service] = nil
		}
	}
	return probes
}

// addProbes adds their earlier probes to the services that are to run, so that the undo fails if they do not answer as they did.
func (result *Result) addProbes(resources []map[string]any) {
	for _, r := range resources {
		probe, isKnown := result.probes[probed{fmt.Sprint(r["type"]), fmt.Sprint(cmp.Or(r["path"], r["name"]))}]
		isToRun := r["state"] == "started" || r["state"] == "up"
		if !isKnown || !isToRun {
			continue
		}
		delete(r, "health")
		if probe != nil {
			r["health"] = fieldsOf(probe)
		}
	}
}
