//go:build linux

package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/app/change/local"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
)

// FuzzPlan passes arbitrary bytes to apply --plan. Only a report of a host can confirm a plan.
func FuzzPlan(f *testing.F) {
	f.Add([]byte(`{"schema":"https://gyrum.ai/schemas/drift-report.v1.json","host":"web-1","plan_hash":"sha256:1","items":[]}`))
	f.Add([]byte(`{"schema":"https://gyrum.ai/schemas/drift-report.v1.json","host":"web-1","items":[null,{"action_to_apply":{"params":[]}}]} {}`))
	f.Add([]byte(`null`))
	f.Fuzz(func(t *testing.T, raw []byte) {
		plan, err := parsePlan(strings.NewReader(string(raw)), "plan.json")
		if err == nil && (plan.Host == "" || !drift.IsReport(plan.Schema)) {
			t.Errorf("it confirms a plan: %q", raw)
		}
	})
}

// FuzzShow puts arbitrary bytes into the journal. The commands that read it must end with a result or an error.
func FuzzShow(f *testing.F) {
	const id = "01KBCDEFGHJKMNPQRSTVWXYZ00"
	f.Add(`{"kind":"start","run":"`+id+`","seq":0,"prev":"","time":"2026-05-06T10:00:00Z","start":{"host":"t","confirmed":{"how":"x"}}}`+"\n"+
		`{"kind":"plan","run":"`+id+`","seq":1,"plan":{"first":1,"items":[{"resource":{"type":"file","id":"file:/a"},"observed":null,`+
		`"action_to_apply":{"verb":"write","params":{"mode":"0644"}},"changes":[{"what":"mode","from":1,"to":[]}]}]}}`+"\n"+
		`{"kind":"outcome","run":"`+id+`","outcome":{"item":1,"result":{"status":"applied","output":{"stdout":3}}}}`+"\n"+
		`{"kind":"end","run":"`+id+`","end":{"exit_code":0}}`+"\n", `{"host":"t","items":[{}]}`)
	f.Fuzz(func(t *testing.T, run, saved string) {
		dir := t.TempDir()
		for name, content := range map[string]string{id + ".jsonl": run, id[:25] + "1.json": saved} {
			if err := os.MkdirAll(filepath.Join(dir, "runs"), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(dir, "runs", name), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
		if err != nil {
			t.Fatal(err)
		}
		defer null.Close()
		for _, args := range []string{"history", "history verify", "events", "show last", "show " + id, "show " + id + "#0", "show " + id + "#1", "show last#0"} {
			for _, format := range []string{"text", "json"} {
				p := &program{caller: localCaller{}, in: null, out: &output{f: null}, err: &output{f: null}, getenv: func(string) string { return "" }}
				if code := p.run(context.Background(), append(strings.Fields(args), "--state-dir", dir, "-o", format)); code != drift.ExitOK && code != drift.ExitError {
					t.Errorf("gyrum %s exits with %d", args, code)
				}
			}
		}
		if _, err := journal.Load(local.FS(), dir); err != nil && !errors.Is(err, journal.ErrNewer) {
			t.Errorf("no apply is possible: %v", err)
		}
	})
}
