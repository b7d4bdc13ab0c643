package main

import (
	"os"
	"path/filepath"
	"testing"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
)

func TestAStaleFactNamesTheAuthorsRecordOverSSH(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "stderr"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	p := &program{err: &output{f: f}, caller: sshCaller{}, flags: commonFlags{catalog: "/var/lib/gyrum/ssh/catalog"}}

	p.showFindings([]catalog.Finding{{Pos: drift.Position{File: "hosts/web-1.yaml", Line: 3, Column: 9},
		Rule: catalog.RuleMachine, Severity: catalog.SeverityWarn, Message: "machine.cpus is 2 here"}})
	got, err := os.ReadFile(f.Name())
	if string(got) != "hosts/web-1.yaml: warning: machine: machine.cpus is 2 here\n" {
		t.Errorf("got %q, %v", got, err)
	}
}
