package engine

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history/withheld"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/record/rundiff"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/canonical"
)

const (
	// maxCompared is the size of the largest file whose changed lines are kept, and maxDiffs that of all lines of one run.
	maxCompared = 1 << 20
	maxDiffs    = 256 << 10
	// maxEdits is how many manual edits a host remembers.
	maxEdits = 5000
)

// recordDiffs keeps the lines that an apply is about to change, for gyrum show. Only now is the catalog at hand to hide its secrets.
func (e *Engine) recordDiffs(ctx context.Context, run string, plan *drift.Report) error {
	if !e.hasBaseline() || e.config.Machine != nil || e.config.Partial { // the catalog of an undo lacks the secrets to hide
		return nil
	}

	e.reader.CloseFolders()       // a secret may have changed while the plan was shown
	defer e.reader.CloseFolders() // an open directory would keep a file system from being unmounted
	return e.keepDiffs(e.machine.Writing().FS, run, e.diffsOf(ctx, plan.Items))
}

// diffsOf returns how the actions of some items change files.
func (e *Engine) diffsOf(ctx context.Context, items []drift.Item) []rundiff.Diff {
	var diffs []rundiff.Diff
	size := 0
	for _, it := range items {
		if it.Action.Verb != drift.Write || it.Severity == drift.SeverityError {
			continue
		}
		d, isFile := e.diffOf(ctx, it.Resource.ID)
		if !isFile {
			continue
		}
		if length := len(d.Before) + len(d.After); size+length > maxDiffs {
			d = rundiff.Diff{Resource: d.Resource, Remark: fmt.Sprintf("no diff was kept, because a run keeps at most %d KiB of them", maxDiffs>>10)}
		} else {
			size += length
		}
		diffs = append(diffs, d)
	}
	return diffs
}

// diffOf returns the diff from the present content of a resource to the declared one. It reports false if the resource declares none.
func (e *Engine) diffOf(ctx context.Context, id string) (rundiff.Diff, bool) {
	c, isFile, err := e.Compare(ctx, id, maxCompared)
	d := rundiff.Diff{Resource: id}
	switch {
	case !isFile:
		return d, false
	case errors.Is(err, host.ErrSecretContent), errors.Is(err, host.ErrOnceSecret):
		d.Remark = err.Error()
	case errors.Is(err, withheld.ErrNotRecorded), errors.Is(err, withheld.ErrTooLarge):
		d.Remark = "no diff was kept, because the scheduled check could not search the edit for secrets"
	case err != nil:
		d.Remark = "no diff was kept, because the contents could not be compared"
	case c.TooLarge: // such a comparison is always marked as private
		d.Remark = "no diff was kept, because the file is too large"
	case c.Private || len(c.Have) == 0 && c.WillBePrivate:
		d.Remark = "no diff was kept, because the file is not world-readable"
	case !isText(c.Have) || !isText(c.Want):
		d.Remark = "no diff was kept, because the file is not text"
	default:
		d = rundiff.New(id, c.Have, c.Want)
	}
	return d, true
}

func isText(content []byte) bool {
	return utf8.Valid(content) && bytes.IndexByte(content, 0) < 0
}

// keepDiffs stores the diffs of a run that the journal has, and removes those of the runs that it has lost.
func (e *Engine) keepDiffs(system fsys.FS, run string, diffs []rundiff.Diff) error {
	if len(diffs) == 0 {
		return nil
	}
	err := rundiff.WriteRun(files.WritableOwn(system), e.StateDir(), run, diffs)
	if err == nil {
		err = rundiff.Prune(e.StateDir())
	}
	if err != nil {
		return fmt.Errorf("the changed lines could not be recorded: %w", err)
	}
	return nil
}

// newEdits returns the items of a check with a manual edit that no saved check has seen. It must be called before the status is updated.
func (e *Engine) newEdits(system fsys.ReadFS, report *drift.Report) []drift.Item {
	var edited []drift.Item
	for _, it := range report.Items {
		if drift.IsManualEdit(it.Origin) {
			edited = append(edited, it)
		}
	}
	if len(edited) == 0 || e.config.Machine != nil {
		return nil
	}
	differed := map[string]bool{}
	if known, _ := status.Read(system, e.StateDir()); known != nil { // without a status, every edit is new
		for _, d := range known.Differences {
			differed[d.Resource.ID] = true
		}
	}
	seen, _ := rundiff.ReadEdits(files.Own(system), e.StateDir()) // recordEdits replaces a damaged file
	lastSeen := map[string]string{}
	for _, edit := range seen {
		lastSeen[edit.Resource] = edit.Observed
	}
	var found []drift.Item
	for _, it := range edited {
		if !differed[it.Resource.ID] || lastSeen[it.Resource.ID] != canonical.Digest(it.Observed) {
			found = append(found, it)
		}
	}
	return found
}

// recordEdits stores the result of newEdits for a saved check, with the lines that the edits have changed.
func (e *Engine) recordEdits(system fsys.FS, run string, edited []drift.Item) error {
	if len(edited) == 0 {
		return nil
	}
	diffs := e.diffsOf(context.Background(), edited)
	e.reader.CloseFolders()
	for i := range diffs { // an edit goes from the declared content to the present one
		diffs[i].Before, diffs[i].After = diffs[i].After, diffs[i].Before
	}
	if err := e.keepDiffs(system, run, diffs); err != nil {
		return err
	}
	defer state.LockDir(e.StateDir())()
	edits, _ := rundiff.ReadEdits(files.Own(system), e.StateDir()) // Write refuses to replace a newer format
	for _, it := range edited {
		edits = append(edits, rundiff.Edit{Run: run, Resource: it.Resource.ID, Observed: canonical.Digest(it.Observed)})
	}
	if err := rundiff.WriteEdits(files.WritableOwn(system), e.StateDir(), edits[max(0, len(edits)-maxEdits):]); err != nil {
		return fmt.Errorf("the manual edits could not be recorded: %w", err)
	}
	return nil
}

// ManualEdits returns the resources in the report of a check that were edited on the host, with what the host has in their place.
// Unless named is empty, it is limited to those resources, and takes them also if the host is not
// known to have matched them. With plain, a new line may resemble one that has a secret.
func (e *Engine) ManualEdits(ctx context.Context, report *drift.Report, named []string, plain bool) []manualedit.Edit {
	edits := []manualedit.Edit{}
	for _, item := range report.Items {
		res, isDeclared := e.Resource(item.Resource.ID)
		isNamed := slices.Contains(named, res.ID)
		if !isDeclared || e.reader == nil || len(named) > 0 && !isNamed {
			continue
		}

		refusal := ""
		isUnknown := item.Origin == drift.OriginUnknown || item.Origin == drift.OriginNew || item.Origin == ""
		switch {
		case item.Severity == drift.SeverityError && item.Blocked == "":
			refusal = "it could not be observed: " + item.Reason.Text
		case item.Severity == drift.SeverityWarn || len(item.BecauseOf) > 0 && item.Origin == "":
		case item.Origin == drift.OriginHost, isUnknown && isNamed:
			edits = append(edits, e.reader.ManualEdit(ctx, &res, item, plain))
		case item.Origin == drift.OriginBoth:
			refusal = "the catalog has changed too; merge the two changes by hand, or revert the catalog's and try again"
		case item.Origin == drift.OriginUnknown:
			refusal = "gyrum has no record of it being in sync, so the catalog may have changed; name it in the command to take the host's version"
		case isNamed:
			refusal = "the difference comes from a change of the catalog, not from an edit on the host"
		}
		if refusal != "" {
			edits = append(edits, manualedit.Edit{Resource: res.ID, Refusal: refusal})
		}
	}
	return edits
}
