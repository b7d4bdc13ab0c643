package claims

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

func TestProgramsDoNotImportTesting(t *testing.T) {
	// gyrum plugin test needs this package, and the released corpus.Test takes a *testing.T.
	const exception = "gyrum.ai/plugins/corpus"

	list := exec.Command("go", "list", "-deps", "-f", `{{.ImportPath}} {{join .Imports " "}}`,
		"./cmd/gyrum", "./cmd/gyrum-hub", "./cmd/gyrum-eval", "./cmd/gyrum-link")
	list.Dir = root
	out, err := list.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	for line := range strings.Lines(string(out)) {
		name, imports, _ := strings.Cut(line, " ")
		if name != exception && slices.Contains(strings.Fields(imports), "testing") {
			t.Errorf("%s imports testing: pass in what differs, or move the code to a test", name)
		}
	}
}
