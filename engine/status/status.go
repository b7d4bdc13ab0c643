// Package status keeps what the checks and applies of a host have found. One small file in the state folder answers what differs
// and since when, without another look at the host:
//
//	err := status.Record(system, stateDir, status.Run{…}, report, checked)
//	known, err := status.Read(system, stateDir)
package status

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/canonical"
)

const (
	// recent is how far back the returns of a difference are counted.
	recent = 30 * 24 * time.Hour
	// maxReturns limits how many returns of one difference are kept.
	maxReturns = 20
)

// Status is what is known about a host from its last checks and applies.
type Status struct {
	Host string `json:"host"`
	// Check is the last saved check or apply that looked at resources. Apply is the last apply.
	Check *Run `json:"last_check,omitempty"`
	Apply *Run `json:"last_apply,omitempty"`
	// Resources counts the resources that were checked last.
	Resources int `json:"resources"`
	// Differences are the resources that differed at the last check, in the order of an apply.
	Differences []Difference `json:"differences"`
	// Ignored are the resources that the last check left alone.
	Ignored []drift.Ignored `json:"ignored,omitempty"`
	// DroppedAccess lists the keys, accounts, memberships and grants that the catalog has dropped and that still worked, and such units.
	DroppedAccess []leftover.Access `json:"dropped_access,omitempty"`
	// Failure is set if a check after the last one could not compare the host, for example because the catalog is invalid.
	Failure *Failure `json:"failure,omitempty"`
}

// Failure is a check that ended without a report.
type Failure struct {
	// Host is the name of the host. A status that has one keeps it.
	Host  string    `json:"-"`
	At    time.Time `json:"at"`
	Error string    `json:"error"`
}

// Run is one recorded check or apply.
type Run struct {
	ID       string        `json:"run_id"`
	At       time.Time     `json:"at"`
	ExitCode int           `json:"exit_code"`
	Catalog  drift.Catalog `json:"catalog"`
	// Interrupted lists the actions of earlier applies that an apply has not finished either.
	Interrupted []drift.Interrupted `json:"interrupted,omitempty"`
	// Follows is set for a patch. It is the id of the last apply, undo or cleanup before it.
	Follows string `json:"follows,omitempty"`
}

// Difference is a resource that was not in its declared state.
type Difference struct {
	Resource drift.ResourceRef `json:"resource"`
	Role     string            `json:"role"`
	Verb     drift.Verb        `json:"verb"`
	Severity drift.Severity    `json:"severity"`
	Reason   drift.Reason      `json:"reason"`
	Blocked  string            `json:"blocked,omitempty"`
	// Warnings lists what is wrong with the resource besides Reason.
	Warnings []drift.Reason `json:"warnings,omitempty"`
	// Since is when a check first found the difference.
	Since time.Time `json:"since"`
	Cause Cause     `json:"cause"`
	// Returned lists when the resource differed again after it had been in sync, in the last 30 days.
	Returned []time.Time `json:"returned,omitempty"`
}

// Cause is what made a resource differ.
type Cause string

const (
	// New is a resource that was never in sync.
	New Cause = "new"
	// Catalog is a resource whose declaration changed.
	Catalog Cause = "catalog"
	// Host is a resource that changed on the host, although its declaration did not.
	Host Cause = "host"
)

// file is the form in which a status is stored.
type file struct {
	Status
	// InSync has the digest of each declaration that was in sync the last time it was.
	InSync map[string]string `json:"in_sync"`
	// Returned has the times of Difference.Returned, also of resources that are in sync at present.
	Returned map[string][]time.Time `json:"returned,omitempty"`
}

// ExitCode returns the exit code of the last check.
func (s *Status) ExitCode() int {
	if s.Failure != nil {
		return drift.ExitError
	}
	return s.Check.ExitCode
}

// File returns the path of the file that has the status.
func File(stateDir string) string { return state.Status.Path(stateDir) }

// Read returns the status of a host. It returns nil if no check or apply was recorded.
func Read(system fsys.ReadFS, stateDir string) (*Status, error) {
	f, err := read(system, stateDir)
	if err != nil || f.Check == nil {
		return nil, err
	}
	return &f.Status, nil
}

func read(system fsys.ReadFS, stateDir string) (*file, error) {
	f := &file{}
	if err := journal.CheckLayout(system, stateDir); err != nil {
		return f, err
	}
	_, err := state.Status.Read(files.Own(system), stateDir, f)
	return f, err
}

// Redeclared returns the ids of the resources whose present declaration was not the last one in
// sync. It returns none if that is unknown.
func Redeclared(system fsys.ReadFS, stateDir string, resources []drift.Resource) (ids []string) {
	f, err := read(system, stateDir)
	if err != nil || f.InSync == nil {
		return nil
	}

	for _, r := range resources {
		if f.InSync[r.ID] != canonical.Digest(r.Declared) {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// Record adds what a check or an apply found. checked are the resources that it looked at; whole reports whether these are all
// resources of the host, apart from ignored ones. A damaged file is replaced, because the next checks fill it again.
func Record(system fsys.FS, stateDir string, run Run, report *drift.Report, checked []drift.Resource, whole, apply bool) error {
	defer state.LockDir(stateDir)()
	f, err := read(system, stateDir)
	if errors.Is(err, drift.ErrNewer) {
		return err
	}
	if err != nil {
		f = &file{}
	}
	f.add(run, report, checked, whole)
	if apply {
		f.Apply = &run
	}
	if err := state.Status.Write(files.WritableOwn(system), stateDir, f); err != nil {
		return fmt.Errorf("the status could not be recorded: %w", err)
	}
	return nil
}

// RecordDroppedAccess follows Record, and sets the field of that name.
func RecordDroppedAccess(system fsys.FS, stateDir string, access []leftover.Access) error {
	defer state.LockDir(stateDir)()
	f, err := read(system, stateDir)
	if err != nil || f.Check == nil || slices.Equal(f.DroppedAccess, access) {
		return err
	}
	f.DroppedAccess = access
	return state.Status.Write(files.WritableOwn(system), stateDir, f)
}

// RecordApply records an apply that says nothing about the declared resources, such as an undo. It has no catalog of its own: its record
// keeps the one that was applied before.
func RecordApply(system fsys.FS, stateDir string, run Run) error {
	defer state.LockDir(stateDir)()
	f, err := read(system, stateDir)
	if err != nil || f.Check == nil {
		return err
	}
	run.Catalog = drift.Catalog{}
	if f.Apply != nil {
		run.Catalog = f.Apply.Catalog
	}
	f.Apply = &run
	return state.Status.Write(files.WritableOwn(system), stateDir, f)
}

// RecordFailure records that a check could not compare the host. What earlier checks found stays. Without any, the check gets no id.
func RecordFailure(system fsys.FS, stateDir string, failure Failure) error {
	defer state.LockDir(stateDir)()
	f, err := read(system, stateDir)
	if err != nil {
		return err
	}
	if f.Check == nil {
		f.Host, f.Check, f.Differences = failure.Host, &Run{At: failure.At, ExitCode: drift.ExitError}, []Difference{}
	}
	f.Failure = &failure
	return state.Status.Write(files.WritableOwn(system), stateDir, f)
}

func (f *file) add(run Run, report *drift.Report, checked []drift.Resource, whole bool) {
	known := byID(f.Differences)
	items := byID(differencesOf(report.Items))
	wasInSync, wasReturned := f.InSync, f.Returned
	if wasInSync == nil || whole {
		f.InSync = map[string]string{}
	}
	if wasReturned == nil || whole {
		f.Returned = map[string][]time.Time{}
	}
	for _, i := range report.Ignored { // what is known of it counts again when the rule is over
		delete(known, i.Resource)
		if digest := wasInSync[i.Resource]; digest != "" {
			f.InSync[i.Resource] = digest
		}
		if times := wasReturned[i.Resource]; len(times) > 0 {
			f.Returned[i.Resource] = times
		}
	}
	// Where the catalog has changed, other resources can differ because of that, such as a unit with a new configuration.
	changed := slices.ContainsFunc(checked, func(r drift.Resource) bool {
		_, differed := known[r.ID]
		_, differs := items[r.ID]
		return differs && !differed && wasInSync[r.ID] != canonical.Digest(r.Declared)
	})
	for _, r := range checked {
		declared := canonical.Digest(r.Declared)
		returned := slices.DeleteFunc(wasReturned[r.ID], func(t time.Time) bool { return run.At.Sub(t) > recent })
		before, differed := known[r.ID]
		d, differs := items[r.ID]
		switch {
		case !differs:
			f.InSync[r.ID] = declared
			if wasInSync[r.ID] != declared { // the catalog may have kept a manual edit, so the count begins again
				returned = nil
			}
		case wasInSync[r.ID] != "":
			f.InSync[r.ID] = wasInSync[r.ID]
			if !differed && !changed {
				returned = append(returned, run.At)
			}
		}
		if len(returned) > 0 {
			f.Returned[r.ID] = returned[max(0, len(returned)-maxReturns):]
		}
		if !differs {
			delete(known, r.ID)
			continue
		}
		d.Since, d.Returned = run.At, f.Returned[r.ID]
		d.Cause = cmp.Or(d.Cause, causeOf(wasInSync[r.ID], declared))
		if differed {
			d.Since = before.Since
		}
		known[r.ID] = d
	}
	f.order(known, report, whole)
	if !whole { // the others still differ
		run.ExitCode = exitCode(f.Differences)
	}
	f.Host, f.Check, f.Resources, f.Ignored = report.Host, &run, max(len(checked), f.Resources), report.Ignored
	f.Failure = nil
	if whole {
		f.Resources = len(checked)
	}
}

// order lists the differences in the order of the report. Those that the report did not look at come last, by their id.
func (f *file) order(known map[string]Difference, report *drift.Report, whole bool) {
	f.Differences = []Difference{}
	for _, it := range report.Items {
		if d, ok := known[it.Resource.ID]; ok {
			f.Differences = append(f.Differences, d)
			delete(known, it.Resource.ID)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(known)) {
		if !whole {
			f.Differences = append(f.Differences, known[id])
		}
	}
}

// causeOf compares a declaration with the one that was in sync last.
func causeOf(inSync, declared string) Cause {
	switch inSync {
	case "":
		return New
	case declared:
		return Host
	}
	return Catalog
}
