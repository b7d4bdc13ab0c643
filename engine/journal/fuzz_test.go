package journal

import (
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
)

// FuzzRecords puts any bytes into a run's file, the anchor and a saved check. Every reader must survive them, and another apply
// must be possible and end with a readable journal.
func FuzzRecords(f *testing.F) {
	m := &model{t: &testing.T{}, fs: newModel(&testing.T{}).fs, now: epoch}
	id := m.run("file:/a", "file:/b")
	whole := string(m.bytes(id))
	saved := `{"schema":"s","run_id":"x","host":"t","items":[{"resource":{"id":"a"}}]}`
	f.Add(whole, `{"hash":"sha256:1","last_run":"","runs":1,"number":2}`, saved)
	f.Add(whole[:len(whole)/2], "{}", "[]")
	for _, change := range [][2]string{{`"first":0`, `"first":-1`}, {`"first":0`, `"first":9999999999`}, {`"item":1`, `"item":-7`},
		{`"intent":{`, `"intent":null,"x":{`}, {`"kind":"start"`, `"kind":"end"`}, {`"seq":`, `"seq":-`}, {"\n", "\n\n{}\n"}} {
		f.Add(strings.ReplaceAll(whole, change[0], change[1]), "", "null")
	}
	f.Fuzz(func(t *testing.T, run, anchor, report string) {
		m := newModel(t)
		first, second := m.run("file:/a"), m.run("file:/b")
		m.set(second, []byte(run))
		if anchor != "" {
			m.setFile(state.Anchor.Name, []byte(anchor))
		}
		m.setFile(mustID(t, epoch)+savedSuffix, []byte(report))

		runs, err := List(m.fs, stateDir)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range runs {
			if log, err := Read(m.fs, stateDir, r.RunID); err == nil {
				for i := range log.Items {
					log.Effects(i)
					log.Intent(i)
				}
			}
			_, _ = ReadCheck(m.fs, stateDir, r.RunID)
		}
		if _, err := Follow(m.fs, stateDir, "").Next(); err != nil {
			t.Error(err)
		}
		_, _ = Verify(m.fs, stateDir, "") // an anchor can be damaged so that this fails

		third := m.run("file:/c")
		if log, err := Read(m.fs, stateDir, third); err != nil || len(log.Damage) > 0 || log.End == nil || log.Items[0].Result.Status != drift.Applied {
			t.Errorf("the next apply left %+v, %v", log, err)
		}
		if removed, err := Prune(m.fs, stateDir, Retention{MaxRuns: 1}, epoch); err == nil && (len(removed) < 2 || removed[0] != first) {
			t.Errorf("removed %v", removed)
		}
	})
}
