package undo

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
)

var types = []drift.Type{
	{Name: "file", Traits: drift.Traits{Owns: &drift.Thing{Kind: drift.File, Field: "path"}}},
	{Name: "package", Traits: drift.Traits{Owns: &drift.Thing{Kind: drift.Package, Field: "name"}}},
	{Name: "systemd_unit", Traits: drift.Traits{Owns: &drift.Thing{Kind: drift.Unit, Field: "name"}}},
	{Name: "user", Traits: drift.Traits{Owns: &drift.Thing{Kind: drift.User, Field: "name"}}},
	{Name: "ssh_key"},
	{Name: "membership"},
}

const record = `{"kind":"start","start":{"host":"t"}}
{"kind":"plan","plan":{"first":0,"items":[{"resource":{"type":"file","id":"file:/a"},"declared":{"path":"/a"}},{"resource":{"type":"package","id":"package:b"},"declared":{"name":"b"},"observed":{"installed":true}}]}}
{"kind":"effect","effect":{"item":0,"phase":"before","name":"file_replace","target":"/a","before":"sha256:1","was":{"kind":"file","mode":"0644"}}}
{"kind":"effect","effect":{"item":0,"phase":"after","name":"file_replace","target":"/a","after":"sha256:2"}}
{"kind":"effect","effect":{"item":1,"phase":"before","name":"package_remove","target":"b"}}
{"kind":"end","end":{}}
`

// FuzzRecords undoes a run with any record, and cleans up after it. Both must end, and write only into their folder.
func FuzzRecords(f *testing.F) {
	f.Add(record)
	f.Add(strings.ReplaceAll(record, "before", "after")) // a lost record
	f.Add(strings.ReplaceAll(record, `"host":"t"`, `"host":"../outside"`))
	f.Add(strings.ReplaceAll(record, `"/a"`, `"../../../../outside"`))
	f.Add(strings.ReplaceAll(record, `"package"`, `"systemd_unit"`))
	f.Add(strings.ReplaceAll(record, `"package"`, `"user"`))
	f.Add(strings.ReplaceAll(record, `"file","id"`, `"ssh_key","id"`))
	f.Add(strings.NewReplacer(`"type":"package"`, `"type":"membership"`, `"name":"b"`, `"type":"membership","user":"a","group":"b","state":"present"`).Replace(record))
	f.Fuzz(func(t *testing.T, text string) {
		base := t.TempDir()
		state, dir := filepath.Join(base, "state"), filepath.Join(base, "a/b")
		if err := errors.Join(os.MkdirAll(state+"/runs", 0o700), os.MkdirAll(dir, 0o700), os.WriteFile(state+"/runs/01KBCDEFGHJKMNPQRSTVWXYZ00.jsonl", []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
		log, err := journal.Read(fsys.System("/"), state, "01KBCDEFGHJKMNPQRSTVWXYZ00")
		if err != nil {
			t.Fatal(err)
		}
		contents := func(_ string, w io.Writer) (string, error) {
			_, err := io.WriteString(w, "old")
			return "", err
		}
		unchanged := func(string, string) (bool, error) { return true, nil }
		declared := func(drift.ThingKind, string) bool { return false }
		applied := Applied{StateDir: state, Types: func() []drift.Type { return types }}

		_, _ = applied.WriteUndo(dir, log, contents, unchanged) // a record can be damaged so that this fails
		_, _ = applied.WriteCleanup(dir, "t", []*journal.Log{log}, nil, declared, unchanged)
		_ = filepath.WalkDir(base, func(name string, e os.DirEntry, err error) error {
			if err == nil && !e.IsDir() && !strings.HasPrefix(name, dir+"/") && !strings.HasPrefix(name, state+"/") {
				t.Errorf("it wrote %s", strings.TrimPrefix(name, base))
			}
			return err
		})
	})
}

// Only of a line does a cleanup say how to remove it. A repository for apt has a key, too.
func TestWhatWasThereBeforeStays(t *testing.T) {
	for typ, want := range map[string]bool{"line": true, "apt_source": false} {
		it := &thing{on: factsOf(nil), Changed: host.Changed{Kind: drift.File, Name: "/etc/passwd", Declared: []byte(`{"type":"` + typ + `","key":"k"}`)}}
		_, why := (&Cleanup{on: it.on, Result: &Result{}}).judgePath(it, nil, &packaged{}, nil, func(string, string) (bool, error) { return true, nil })
		if strings.Contains(why, "declare the line absent") != want {
			t.Errorf("%s: %s", typ, why)
		}
	}
}

// A change of the mode that failed says nothing about the content.
func TestTheContentBesideAFailure(t *testing.T) {
	effect := func(phase, name, after, failure string) journal.Record {
		return journal.Record{Kind: journal.KindEffect, Effect: &journal.Effect{Phase: phase, Name: name, Target: "/a", After: after, Error: failure}}
	}
	log := &journal.Log{Items: []drift.Item{{Resource: drift.ResourceRef{Type: "file", ID: "file:/a"}, Declared: []byte(`{"path":"/a"}`)}}, Records: []journal.Record{
		effect("before", "file_replace", "sha256:1", ""), effect("after", "file_replace", "sha256:1", ""), effect("before", "file_mode", "", ""), effect("after", "file_mode", "", "no"),
	}}
	if things := factsOf(nil).thingsOf(log, types, false, &Result{}); len(things) != 1 || things[0].after != "sha256:1" {
		t.Errorf("%+v", things)
	}
}

// After an undo, the agent leaves alone what was taken back, and not the whole host.
func TestWhatAnUndoTookBack(t *testing.T) {
	item := func(role, typ, declared string) drift.Item {
		return drift.Item{Role: role, Resource: drift.ResourceRef{Type: typ, ID: typ}, Declared: []byte(declared), Severity: drift.SeverityDrift}
	}
	log := func(role string) *journal.Log {
		return &journal.Log{Items: []drift.Item{item(role, "file", `{"path":"/a"}`)}}
	}
	for _, tt := range []struct {
		log  *journal.Log
		it   drift.Item
		want bool
	}{
		{log("undo-files"), item("r", "file", `{"path":"//a"}`), true},
		{log("undo-files"), item("r", "file", `{"path":"/b"}`), false},
		{log("undo-files"), item("r", "package", `{"name":"a"}`), false},
		{log("undo-files"), item("r", "ssh_key", `{"user":"a"}`), true},
		{log("redo-files"), item("r", "file", `{"path":"/a"}`), false},
		{log("cleanup-files"), item("r", "file", `{"path":"/a"}`), false},
	} {
		if got := TookBack(tt.log, types, &drift.Report{Items: []drift.Item{tt.it}}); got != tt.want {
			t.Errorf("%s and %s %s: %v", tt.log.Items[0].Role, tt.it.Resource.Type, tt.it.Declared, got)
		}
	}
}

// What a run could not observe at first may have been there. An undo must not stop such a service.
func TestAUnitThatCouldNotBeObserved(t *testing.T) {
	unit := func(severity drift.Severity, observed string) *journal.Plan {
		return &journal.Plan{Items: []drift.Item{{
			Resource: drift.ResourceRef{Type: "systemd_unit", ID: "systemd_unit:a"}, Declared: []byte(`{"name":"a"}`), Severity: severity, Observed: []byte(observed),
		}}}
	}
	first, second := unit(drift.SeverityError, "null"), unit(drift.SeverityDrift, `{"active":true}`)
	log := &journal.Log{Items: second.Items, Records: []journal.Record{
		{Kind: journal.KindPlan, Plan: first}, {Kind: journal.KindPlan, Plan: second},
		{Kind: journal.KindEffect, Effect: &journal.Effect{Phase: "before", Name: "unit_restart", Target: "a"}},
	}}
	if things := factsOf(nil).thingsOf(log, types, false, &Result{}); len(things) != 1 || string(things[0].Observed) != `{"active":true}` {
		t.Errorf("%+v", things)
	}
}
