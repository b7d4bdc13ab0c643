// Package rundiff describes what a host stores beside its journal for the history: the changed lines of each run, and the manual
// edits that saved checks have seen. The engine writes the files. They have no secret of the catalog and no private content.
package rundiff

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"gyrum.ai/internal/record/state"
)

// context is how many unchanged lines a diff keeps on each side.
const context = 3

// Diff is how one file has changed.
type Diff struct {
	Resource string `json:"resource"`
	// Before and After are the contents without most of the lines that are the same at their beginning and end. Skipped counts those at
	// the beginning.
	Before  string `json:"before,omitempty"`
	After   string `json:"after,omitempty"`
	Skipped int    `json:"skipped,omitempty"`
	// Remark is the reason why the contents were not kept.
	Remark string `json:"remark,omitempty"`
}

// New returns the diff between two texts.
func New(resource string, before, after []byte) Diff {
	old, now := bytes.SplitAfter(before, []byte("\n")), bytes.SplitAfter(after, []byte("\n"))
	shorter := min(len(old), len(now))
	head := 0
	for head < shorter && bytes.Equal(old[head], now[head]) {
		head++
	}
	tail := 0
	for tail < shorter-head && bytes.Equal(old[len(old)-1-tail], now[len(now)-1-tail]) {
		tail++
	}
	head = max(0, head-context)
	tail = max(0, tail-context)
	return Diff{
		Resource: resource,
		Before:   string(bytes.Join(old[head:len(old)-tail], nil)),
		After:    string(bytes.Join(now[head:len(now)-tail], nil)),
		Skipped:  head,
	}
}

// maxSkipped is more lines than a compared file can have. A damaged number must not make a reader reserve memory for it.
const maxSkipped = 1 << 20

// Texts returns two texts that have the same changed lines as the contents, with the same line numbers.
func (d Diff) Texts() (before, after []byte) {
	skipped := strings.Repeat("\n", min(max(0, d.Skipped), maxSkipped))
	return []byte(skipped + d.Before), []byte(skipped + d.After)
}

// runFile is the content of state.RunDiffs.
type runFile struct {
	Format int    `json:"format"`
	Diffs  []Diff `json:"diffs"`
}

// Edit is a manual edit that a check was the first to see.
type Edit struct {
	// Run is the id of the saved check.
	Run      string `json:"run_id"`
	Resource string `json:"resource"`
	// Observed is a digest of the observed record. It tells a further edit from the same one.
	Observed string `json:"observed"`
}

// editsFile is the content of state.Edits. The oldest edit comes first.
type editsFile struct {
	Format int    `json:"format"`
	Edits  []Edit `json:"edits"`
}

// ReadRun returns the diffs of an apply or a saved check. There are none if the run has no file.
func ReadRun(from state.Reader, stateDir, run string) ([]Diff, error) {
	var stored runFile
	_, err := state.RunDiffs.For(run).Read(from, stateDir, &stored)
	return stored.Diffs, err
}

// WriteRun stores the diffs of an apply or a saved check.
func WriteRun(to state.Writer, stateDir, run string, diffs []Diff) error {
	return state.RunDiffs.For(run).Write(to, stateDir, runFile{Format: state.RunDiffs.Format, Diffs: diffs})
}

// ReadEdits returns the manual edits that checks have seen, the oldest first.
func ReadEdits(from state.Reader, stateDir string) ([]Edit, error) {
	var stored editsFile
	_, err := state.Edits.Read(from, stateDir, &stored)
	return stored.Edits, err
}

// WriteEdits replaces the list of manual edits.
func WriteEdits(to state.Writer, stateDir string, edits []Edit) error {
	return state.Edits.Write(to, stateDir, editsFile{Format: state.Edits.Format, Edits: edits})
}

// Prune removes the diffs of the runs and saved checks that the journal no longer has.
func Prune(stateDir string) error {
	diffs, err := os.ReadDir(filepath.Dir(state.RunDiffs.Path(stateDir)))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	runs, err := os.ReadDir(filepath.Join(stateDir, "runs")) // a run is there before its diffs, so it is listed second
	if err != nil {
		return err
	}
	recorded := map[string]bool{}
	for _, entry := range runs {
		run, _, _ := strings.Cut(entry.Name(), ".")
		recorded[run] = true
	}
	for _, entry := range diffs {
		if run, isRun := strings.CutSuffix(entry.Name(), ".json"); isRun && !recorded[run] {
			err = errors.Join(err, os.RemoveAll(state.RunDiffs.For(run).Path(stateDir)))
		}
	}
	return err
}
