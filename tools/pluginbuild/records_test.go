package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// CUE would make a first build of gyrum much slower.
func TestAFirstBuildOfGyrumNeedsNoCUE(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", ".", "../../cmd/gyrum").Output()
	if err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(out, []byte("cuelang.org/")) {
		t.Errorf("pluginbuild or gyrum imports CUE:\n%s", out)
	}
}

func TestAManifestIsEvaluatedOnlyIfItsRecordIsOutOfDate(t *testing.T) {
	root := t.TempDir()
	plugins := filepath.Join(root, "plugins")
	write := func(name, text string) {
		t.Helper()
		file := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	evaluatesTo := func(value string) {
		t.Helper()
		write("tools/pluginbuild/evaluate/main.go", "package main\nimport \"os\"\nfunc main() { os.Stdout.WriteString(`"+value+"`) }\n")
	}
	b := &build{plugins: plugins, state: filepath.Join(root, "state.json")}
	expect := func(why, want string) {
		t.Helper()
		var err error
		b.records, err = readRecords(plugins)
		if err != nil || len(b.records) != 1 || string(b.records[0].Plugin) != want {
			t.Fatalf("%s: got %s and the error %v, want %s", why, b.records, err, want)
		}
		if err := b.storeRecords(false); err != nil {
			t.Fatal(err)
		}
	}
	write("go.mod", "module example\n")
	write("plugins/a/plugin.cue", "first")
	evaluatesTo("1")
	expect("without records", "1")

	evaluatesTo("2")
	expect("with the same source", "1")
	if err := b.storeRecords(true); err == nil || !strings.Contains(err.Error(), recordsFile) {
		t.Errorf("the check of a wrong record returns %v", err)
	}

	write("plugins/a/plugin.cue", "second")
	expect("with another source", "2")
	if err := b.storeRecords(true); err != nil {
		t.Errorf("the check of a correct record returns %v", err)
	}

	evaluatesTo("3")
	write("plugins/"+recordsFile, "<<<<<<< HEAD\n{\"type\": \"a\"\n")
	expect("with damaged records", "3")
}
