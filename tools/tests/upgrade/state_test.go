package upgrade

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/agent"
	"gyrum.ai/engine/status"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/fsys"
)

// keeps reports each value of an old JSON document that the new one lacks or has changed.
func keeps(t *testing.T, at string, then, now any) {
	t.Helper()
	switch then := then.(type) {
	case map[string]any:
		members, _ := now.(map[string]any)
		for name, v := range then {
			keeps(t, at+"."+name, v, members[name])
		}
	case []any:
		items, _ := now.([]any)
		if len(items) != len(then) {
			t.Errorf("%s had %d items and has %d", at, len(then), len(items))
			return
		}
		for i, v := range then {
			keeps(t, fmt.Sprintf("%s[%d]", at, i), v, items[i])
		}
	default:
		if then != now {
			t.Errorf("%s was %v and is %v", at, then, now)
		}
	}
}

// keepsAll reports each value of a stored JSON document that is lost in the Go value that was read from it.
func keepsAll(t *testing.T, name, stored string, value any) {
	t.Helper()
	keeps(t, name, decode[any](t, stored), reencode(t, value))
}

// reencode returns a value as decoded JSON.
func reencode(t *testing.T, value any) any {
	raw, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return decode[any](t, string(raw))
}

// newest returns the name of the last file that matches a pattern.
func (f *fixture) newest(pattern string) string {
	files, _ := filepath.Glob(f.path(pattern))
	if len(files) == 0 {
		f.t.Fatalf("no file matches %s", pattern)
	}
	return strings.TrimPrefix(files[len(files)-1], f.dir+"/")
}

func TestJournalsOpenWhole(t *testing.T) {
	eachRelease(t, func(t *testing.T, release string) {
		f := unpack(t, release)
		run := strings.TrimSuffix(filepath.Base(f.newest("var/lib/gyrum/runs/*.jsonl")), ".jsonl")
		for name, command := range map[string]string{"history": "history", "verify": "history verify", "show": "show " + run} {
			keeps(t, name, decode[any](t, f.read("srv/out/"+name+".json")), decode[any](t, f.gyrum(0, command+" -o json").stdout))
		}
		f.declare(`{type: file, path: SITE/new, content: new, OWNED}`)
		f.gyrum(3, "apply --plan srv/out/drifted.json") // it is read, and it is another plan
		f.gyrum(0, "apply --auto-confirm")
		f.gyrum(0, "history verify --anchor "+decode[struct{ Head string }](t, f.read("srv/out/verify.json")).Head)
	})
}

// These files depend on the time, so the test reads them through their packages.
func TestStatusPauseAndPendingUndo(t *testing.T) {
	t.Parallel()
	for _, release := range archivedReleases()[1:] {
		t.Run(release, func(t *testing.T) { readStatus(t, unpack(t, release)) })
	}
}

func readStatus(t *testing.T, f *fixture) {
	if p, err := status.ReadPause(fsys.System("/"), f.path("srv/out"), time.Time{}); err != nil || p == nil || p.Reason != "maintenance" {
		t.Errorf("pause: %+v, %v", p, err)
	}
	p, err := undo.ReadPending(f.path("srv/out"))
	if err != nil || p == nil || "var/lib/gyrum/runs/"+p.Run+".jsonl" != f.newest("var/lib/gyrum/runs/*.jsonl") {
		t.Fatalf("pending undo: %+v, %v", p, err)
	}
	if s, err := status.Read(fsys.System("/"), f.path("var/lib/gyrum")); err != nil || s == nil || s.Apply == nil || s.Apply.ID != p.Run {
		t.Errorf("status: %+v, %v", s, err)
	}
	s, _, err := agent.Read(fsys.System("/"), f.path("var/lib/gyrum"))
	if err != nil || s == nil {
		t.Fatalf("agent: %+v, %v", s, err)
	}
	keepsAll(t, "agent/state.json", f.read("var/lib/gyrum/agent/state.json"), s)
}

func TestNewerFormatsAreRefusedAndKept(t *testing.T) {
	t.Parallel()
	f := unpack(t, "0.2.0")
	f.declare(`{type: file, path: SITE/new, content: new, OWNED}`)
	const (
		state  = "var/lib/gyrum/"
		apply  = "apply --auto-confirm"
		newer  = `{"format":99,"shape":[]}`
		report = `{"items":{},"schema":"https://gyrum.ai/schemas/drift-report.v99.json"}`
		custom = "validate --catalog srv/custom; plugin export --catalog srv/custom; lock --catalog srv/custom"
	)
	run := f.newest(state + "runs/*.jsonl")
	for _, c := range []struct {
		file, content, commands string
		code                    int
	}{
		{lockFile, `{"lock":99,"pins":[]}`, "check; validate; lock; lock --add; plugin verify file; " + apply, 1},
		{"srv/catalog/catalog.yaml", "format: 99\n", "check; validate; lock; init; init --update; " + apply, 1},
		{"srv/catalog/cue.mod/pkg/gyrum.ai/vendored.json", newer, "init --update srv/catalog", 1},
		{"srv/catalog/tests/bare.yaml", "format: 99\nshape: []\n", "test bare; test --update bare", 1},
		{"srv/custom/plugins/x_note/type.json", newer, custom, 1},
		{"srv/custom/plugins/x_note/plugin.json", newer, custom, 1},
		{"srv/custom/plugins/x_note/plugin.json", `{"plugin":{"abi":99,"shape":[]}}`, custom, 1},
		{"srv/out/bare.tape", `{"format":"gyrum-tape/99","shape":[]}`, "check --replay srv/out/bare.tape", 1},
		{"srv/out/bare.json", report, "apply --plan srv/out/bare.json", 64},
		{f.newest(state + "runs/0*.json"), report, "history", 1},
		{run, strings.Replace(f.read(run), `"version":2`, `"version":99`, 1), "check; history; history prune --runs 1; " + apply, 1},
		{state + "runs/anchor.json", newer, "history verify; history prune --runs 1; " + apply, 1},
		{state + "format.json", newer, "history; status; check --save; pause --for 1h --reason x; " + apply, 1},
		{state + "status.json", newer, "status; check --save; " + apply, 1},
		{state + "paused.json", newer, "pause --end; pause --for 1h --reason x; " + apply, 1},
		{state + "pending.json", newer, apply, 1},
		{state + "units.json", `{"version":99}`, "check; " + apply, 1},
		{state + "agent/state.json", newer, "agent status", 1},
	} {
		file := f.path(c.file)
		before, missing := os.ReadFile(file)
		write(t, file, c.content)
		for command := range strings.SplitSeq(c.commands, "; ") {
			if said := f.gyrum(c.code, command).all; !strings.Contains(said, "newer gyrum") || strings.Contains(said, "damaged") {
				t.Errorf("%s: gyrum %s: %s", c.file, command, said)
			}
			if read(t, file) != c.content || os.Remove(f.path("srv/site/new")) == nil {
				t.Errorf("%s: gyrum %s changed something", c.file, command)
			}
		}
		if missing == nil {
			write(t, file, string(before))
		} else if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
	}
	f.edit("srv/catalog/catalog.yaml", "roles:", "format: 1\nroles:")
	f.gyrum(0, apply)
}

// An apply is either refused before its first change, or it does not need the file.
func TestNoNewerStateFileStopsAnApplyHalfway(t *testing.T) {
	t.Parallel()
	const newer = `{"format":99,"version":99}`
	f := unpack(t, "0.2.0")
	f.declare(`{type: file, path: SITE/new, content: new, OWNED}`, `{type: command, id: "command:last", run: [touch, SITE/last], creates: SITE/last}`)
	run := strings.TrimSuffix(filepath.Base(f.newest("var/lib/gyrum/runs/*.jsonl")), ".jsonl") // the diffs of other runs are pruned
	for _, declared := range state.Files(state.StateDir) {
		if declared.Format == 0 {
			continue
		}
		file := declared.For(run).Path(f.path("var/lib/gyrum"))
		before, missing := os.ReadFile(file)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		write(t, file, newer)

		isRefused := declared.CheckedBeforeApply || declared == state.Paused || declared == state.Pending
		if isRefused {
			contains(t, f.gyrum(1, "apply --auto-confirm").all, declared.Name, "newer gyrum")
		} else {
			f.gyrum(0, "apply --auto-confirm")
		}
		for _, name := range []string{"srv/site/new", "srv/site/last"} {
			wasMade := os.Remove(f.path(name)) == nil
			if wasMade == isRefused {
				t.Errorf("with a newer %s, the apply made %s: %v", declared.Name, name, wasMade)
			}
		}

		if declared == state.UnconfirmedEntries { // a successful apply ends all copies that no record claims
			if _, err := os.Stat(file); err == nil {
				t.Errorf("the apply kept %s", declared.Name)
			}
			continue
		}
		if read(t, file) != newer {
			t.Errorf("the apply changed %s", declared.Name)
		}

		if missing == nil {
			write(t, file, string(before))
		} else if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
	}
}
