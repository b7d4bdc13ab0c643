package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// recordsFile is in the directory of the plugins, and has one record on each line. It is committed, because compiling CUE would be a
// large part of a first build.
const recordsFile = "manifests.jsonl"

// record is the value of one plugin.cue.
type record struct {
	Type string `json:"type"`
	// Source is the sha256 of the plugin.cue, in hexadecimal. The value depends on nothing else.
	Source string          `json:"source"`
	Plugin json.RawMessage `json:"plugin"`
}

// readRecords returns the value of every plugin.cue, in the order of the types. It evaluates them unless recordsFile has them all.
func readRecords(plugins string) ([]record, error) {
	files, err := filepath.Glob(filepath.Join(plugins, "*", "plugin.cue"))
	if err != nil {
		return nil, err
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("no plugins/<type>/plugin.cue under %s; run it in the repository or say -root", filepath.Dir(plugins))
	}
	text, err := os.ReadFile(filepath.Join(plugins, recordsFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	stored := decodeRecords(text)

	var records []record
	complete := true
	for _, file := range files {
		sum, err := sumOf(file)
		if err != nil {
			return nil, err
		}
		r := record{Type: filepath.Base(filepath.Dir(file)), Source: sum}
		if stored[r.Type].Source == sum {
			r.Plugin = stored[r.Type].Plugin
		}
		complete = complete && r.Plugin != nil
		records = append(records, r)
	}
	if complete {
		return records, nil
	}
	return records, evaluate(plugins, records)
}

// evaluate sets the value of each record from its plugin.cue.
func evaluate(plugins string, records []record) error {
	cmd := exec.Command("go", "run", "./tools/pluginbuild/evaluate")
	cmd.Dir = filepath.Dir(plugins)
	for _, r := range records {
		cmd.Args = append(cmd.Args, filepath.Join(plugins, r.Type, "plugin.cue"))
	}
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("evaluating the plugins' manifests: %w\n%s", err, stderr.String())
	}
	values := json.NewDecoder(bytes.NewReader(out))
	for i := range records {
		if err := values.Decode(&records[i].Plugin); err != nil {
			return fmt.Errorf("the value of %s/plugin.cue: %w", records[i].Type, err)
		}
	}
	return nil
}

// decodeRecords returns the records by type. It skips other lines, such as the markers of a merge conflict.
func decodeRecords(text []byte) map[string]record {
	records := map[string]record{}
	for line := range bytes.Lines(text) {
		var r record
		if json.Unmarshal(line, &r) == nil {
			records[r.Type] = r
		}
	}
	return records
}

// storeRecords updates recordsFile. With check, it evaluates every plugin.cue instead, and fails if the file differs.
func (b *build) storeRecords(check bool) error {
	if check {
		if err := evaluate(b.plugins, b.records); err != nil {
			return err
		}
	}
	var want bytes.Buffer
	for _, r := range b.records {
		if err := json.NewEncoder(&want).Encode(r); err != nil {
			return err
		}
	}
	file := filepath.Join(b.plugins, recordsFile)
	if !check {
		return b.writeIfOther(file, want.Bytes())
	}
	have, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if !bytes.Equal(have, want.Bytes()) {
		return fmt.Errorf("plugins/%s differs from the files plugin.cue; delete it, run go run ./tools/pluginbuild, and commit it", recordsFile)
	}
	return nil
}
