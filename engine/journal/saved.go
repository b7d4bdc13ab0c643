package journal

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/canonical"
)

// SaveCheck stores the report of a check among the runs. The report has a file of its own and is not part of the
// chain, since a check does not wait for the lock of an apply.
func SaveCheck(system fsys.FS, dir string, report *drift.Report) error {
	if err := Prepare(system, dir); err != nil {
		return err
	}
	if _, err := Load(system, dir); errors.Is(err, ErrNewer) {
		return err
	}
	runs, err := openWrite(system, dir+"/"+runsName)
	if err != nil {
		return fmt.Errorf("state directory: %w", err)
	}
	defer runs.Close()
	raw, err := canonical.Marshal(report)
	if err == nil {
		err = replace(runs, report.RunID+savedSuffix, append(raw, '\n'))
	}
	if err != nil {
		return fmt.Errorf("the report %s could not be saved in %s: %w", report.RunID, dir, err)
	}
	return nil
}

// ReadCheck returns the report of a saved check.
func ReadCheck(system fsys.ReadFS, dir, id string) (*drift.Report, error) {
	runs, err := openRead(system, dir+"/"+runsName)
	if err != nil {
		return nil, fmt.Errorf("state directory: %w", err)
	}
	defer runs.Close()
	return readSaved(runs, id)
}

func readSaved(runs fsys.ReadDir, id string) (*drift.Report, error) {
	raw, err := readRun(runs, id, savedSuffix)
	if err != nil {
		return nil, err
	}
	report := new(drift.Report)
	err = json.Unmarshal(raw, report) // it sets the schema even if other fields do not fit
	if newer := drift.CheckReportSchema(report.Schema); newer != nil {
		return nil, fmt.Errorf("%s%s: %w", id, savedSuffix, newer)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %s%s: %w; remove it", errSaved, id, savedSuffix, err)
	}
	return report, nil
}

// errSaved is wrapped by the error for the file of a saved check that is not a report.
var errSaved = errors.New("a saved check is damaged")

// savedID returns the id of a saved check from the name of its file.
func savedID(name string) (id string, ok bool) { return idBefore(savedSuffix, name) }

// runID returns the id of a run from the name of its file.
func runID(name string) (id string, ok bool) { return idBefore(runSuffix, name) }

// idBefore returns the id before a suffix. A name that is not exactly an id with the suffix is rejected: a backup
// copy next to a run must not be taken for the newest run.
func idBefore(suffix, name string) (id string, ok bool) {
	if id, ok = strings.CutSuffix(name, suffix); !ok {
		return "", false
	}
	return id, IsID(id)
}
