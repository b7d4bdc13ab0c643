package claims

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"
)

// offlineQueries read only files, or compute. account looks up an owner for most types, and the
// types user and membership stand for it.
var offlineQueries = []string{
	"account", "command_inputs", "content_matches", "directory_entries", "download_state", "entry_state", "env_file",
	"file_digest", "file_stat", "line_state", "path_exists", "ssh_key_state", "tree_owners", "undeclared_entries",
}

// The virtual machine is too slow for a landing, so this test notices a type that it lacks.
func TestTheStockMachineHasEveryLiveType(t *testing.T) {
	const cases = "tools/tests/vm/livetypes_test.go"
	declared, err := os.ReadFile("../../../" + cases)
	if err != nil {
		t.Fatal(err)
	}
	manifests, err := os.ReadFile("../../../plugins/manifests.jsonl")
	if err != nil {
		t.Fatal(err)
	}

	live := 0
	for line := range strings.Lines(string(manifests)) {
		var record struct {
			Type   string
			Plugin struct{ Observe map[string]any }
		}
		if err := json.Unmarshal([]byte(line), &record); err != nil {
			t.Fatal(err)
		}

		for query := range record.Plugin.Observe {
			if slices.Contains(offlineQueries, query) {
				continue
			}
			live++
			if !strings.Contains(string(declared), "{type: "+record.Type+",") {
				t.Errorf("the type %s has the query %s: add it to liveTypes in %s", record.Type, query, cases)
			}
		}
	}
	if live == 0 {
		t.Error("no manifest has a live query")
	}
}
