package readers

import (
	"strings"
	"testing"

	"gyrum.ai/internal/record/state"
)

// storedByFifthRelease has every field that release 0.5.0 writes.
const storedByFifthRelease = `{"format":1,"due":[` +
	`{"path":"/etc/site.conf","resource":"file:/etc/site.conf","at":1798507205329518942,"was":"absent","unit":"site.service",` +
	`"load":"restart","stamp":"/var/lib/site/loaded","worker":"site: worker","setting":"port","guessed":true},` +
	`{"path":"/etc/aliases","resource":"file:/etc/aliases","at":1798507205329518943,"was":"sha256:b640",` +
	`"compiled":"/etc/aliases.db","command":"newaliases"}]}`

func TestDueLoadsOfAnEarlierReleaseAreKept(t *testing.T) {
	dir := t.TempDir()
	if err := state.DueLoads.WriteRaw(state.OS, dir, []byte(storedByFifthRelease)); err != nil {
		t.Fatal(err)
	}
	var loads dueLoads
	if _, err := state.DueLoads.Read(state.OS, dir, &loads); err != nil {
		t.Fatal(err)
	}
	if err := state.DueLoads.Write(state.OS, dir, loads); err != nil {
		t.Fatal(err)
	}
	raw, err := state.DueLoads.ReadRaw(state.OS, dir)

	// Only releases before 0.11.0 read the stamp.
	want := strings.Replace(storedByFifthRelease, `"stamp":"/var/lib/site/loaded",`, "", 1)
	if string(raw) != want {
		t.Errorf("the file has become %s: %v", raw, err)
	}
}
