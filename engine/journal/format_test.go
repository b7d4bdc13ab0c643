package journal

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"gyrum.ai/internal/record/state"
)

// TestOlderFormats reads the journals that older versions of gyrum wrote, and continues them. When Version increases, add
// a run of the version before.
func TestOlderFormats(t *testing.T) {
	for format, id := range map[int]string{1: "01MA1Z9F1YQXSQM9VAYHW5NYKX"} {
		raw, err := os.ReadFile(fmt.Sprintf("testdata/format-%d.jsonl", format))
		if err != nil {
			t.Fatal(err)
		}
		m := newModel(t)
		m.set(id, raw)
		if s := m.state(); s.Number != 1 || s.LastRun != id || len(s.Interrupted) > 0 {
			t.Errorf("format %d: %+v", format, s)
		}
		m.run("file:/a")
		if v := m.verify(""); v.Runs != 2 || len(v.Damage) > 0 {
			t.Errorf("format %d: %+v", format, v)
		}
		if log, err := Read(m.fs, stateDir, id); err != nil || log.End == nil || len(log.Items) != 1 {
			t.Errorf("format %d: %+v %v", format, log, err)
		}
	}
}

// TestANewerFormat checks that nothing is applied, or added to the journal, after a newer gyrum has written to it.
func TestANewerFormat(t *testing.T) {
	m := newModel(t)
	id := m.run("file:/a")
	now, newer := fmt.Sprintf(`"version":%d}`, Version), fmt.Sprintf(`"version":%d}`, Version+1)
	m.set(id, bytes.Replace(m.bytes(id), []byte(now), []byte(newer), 1))
	if s, err := Load(m.fs, stateDir); err == nil || !strings.Contains(err.Error(), "a newer gyrum wrote it") {
		t.Errorf("%+v, %v", s, err)
	}
}

func TestOnlyDamageThatARunCannotRepairRefusesIt(t *testing.T) {
	for file, refuses := range map[state.File]bool{
		state.DueReload: true, state.DueValidation: true, state.DueLoads: true, state.Commands: true, state.InputChanges: true,
		state.Status: false, state.Units: false, state.SecretPlaces: false, state.Baseline: false,
	} {
		m := newModel(t)
		m.run("file:/a")
		dir, err := openWrite(m.fs, stateDir)
		if err == nil {
			err = replace(dir, file.Name, []byte(`[{"pa`))
		}
		if err != nil {
			t.Fatal(err)
		}
		_, err = Begin(m.fs, stateDir, m.state(), Start{Host: "t", Number: 1}, 1, m.clock, nil)
		hasRemedy := strings.Contains(fmt.Sprint(err), file.Name+" is damaged; "+file.Remedy)
		if (err != nil) != refuses || hasRemedy != refuses {
			t.Errorf("%s: got %v", file.Name, err)
		}
	}
}
