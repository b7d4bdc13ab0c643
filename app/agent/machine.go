package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"gyrum.ai/engine"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/plugin/tape"
	"gyrum.ai/engine/status"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/system/sdbus"
)

// keptChecks is how many saved reports the agent leaves in the journal.
const keptChecks = 1000

// waitForOthers is the time until the agent tries to apply again while another program keeps it from that.
const waitForOthers = 30 * time.Second

// Lock keeps a second agent from running, and returns what the last one remembered.
func Lock(stateDir string) (last State, release func() error, err error) {
	system := fsys.System("/")
	if err := errors.Join(journal.CheckLayout(system, stateDir), state.Agent.Check(files.Own(system), stateDir)); err != nil {
		return last, nil, err
	}
	if err := journal.Prepare(system, folder(stateDir)); err != nil {
		return last, nil, err
	}
	release, err = journal.KernelLock{}.Lock(lockFile(stateDir), journal.Owner{PID: os.Getpid(), StartedAt: time.Now().UTC()})
	if errors.Is(err, journal.ErrLocked) {
		return last, nil, errors.New("another gyrum agent runs on this host; gyrum agent status says more")
	}
	if err != nil {
		return last, nil, err
	}
	if _, err := state.Agent.Read(files.Own(system), stateDir, &last); err != nil {
		last = State{Stopped: "the agent's state file is corrupt, so its change count is unknown"}
	}
	return last, release, nil
}

// Remember returns a function that stores what the agent remembers.
func Remember(stateDir string) func(State) error {
	return func(s State) error { return state.Agent.Write(files.WritableOwn(fsys.System("/")), stateDir, s) }
}

// thisMachine is the machine that the program runs on.
type thisMachine struct {
	*engine.Engine
	catalog string
	watched []places
	// differ is what was not as declared at the last check.
	differ []drift.Item
	files  *watcher
	units  *sdbus.Listener
	// looked lists the files that checks have looked at. inputs watches those that no resource manages.
	looked func() []string
	inputs *watcher
	due    *Due
	found  Found
	news   *news
	// recording is the id of the last check that the agent has recorded, or is about to record.
	recording atomic.Pointer[string]
}

// Found is called after a check of everything, and after each check that may have found something
// new. items has all that differs. recorded is the tape of a check of everything, and nil otherwise.
type Found func(ctx context.Context, e *engine.Engine, items []drift.Item, recorded *tape.Tape)

// ThisMachine returns a function for Config.Open. If the catalog cannot be used, the status of the host says why. found may be nil.
func ThisMachine(c engine.Config, found Found) func(context.Context) (Host, error) {
	recorded, news := "", newNews()
	return func(context.Context) (Host, error) {
		if err := applying(c.StateDir); err != nil {
			return nil, err
		}
		if _, err := journal.Load(fsys.System("/"), c.StateDir); errors.Is(err, journal.ErrNewer) {
			return nil, err // its reports do not belong there
		}
		e, err := engine.Open(c)
		if wrong, is := errors.AsType[*engine.CatalogError](err); is && len(wrong.Findings) > 0 {
			err = fmt.Errorf("%w: %s", err, wrong.Findings[0])
		}
		if err != nil {
			if recorded != err.Error() {
				recorded = err.Error()
				host, _ := engine.HostName(c.Catalog, c.Host)
				err = errors.Join(err, status.RecordFailure(fsys.System("/"), c.StateDir, status.Failure{Host: host, At: time.Now().UTC().Truncate(time.Second), Error: recorded}))
			}
			return nil, err
		}
		recorded = ""
		watched := placesOf(e.Target().Resources)
		return &thisMachine{Engine: e, catalog: c.Catalog, watched: watched, found: found, news: news}, nil
	}
}

// applying returns an error while an apply runs.
func applying(stateDir string) error {
	return journal.KernelLock{}.Peek(filepath.Join(stateDir, journal.LockName))
}

// Enforced implements Host.
func (m *thisMachine) Enforced() []string { return m.HostPlan().Enforced() }

// Watch implements Host.
func (m *thisMachine) Watch(ctx context.Context, due *Due) error {
	m.due, m.looked = due, m.NoteFiles()
	return errors.Join(m.watchFiles(due), m.watchUnits(ctx, due))
}

func (m *thisMachine) watchFiles(due *Due) error {
	files, err := newWatcher(due.Everything)
	if err != nil {
		return err
	}
	m.files = files
	for _, w := range m.watched {
		changed := func() { due.Resource(w.ID) }
		for _, p := range w.Paths {
			files.Path(p, changed)
		}
		if w.Entries {
			files.Entries(w.Paths[0], changed)
		}
	}
	// People enable units also without systemctl, and add drop-ins.
	for _, dir := range []string{"/etc/systemd/system", "/run/systemd/system", "/usr/local/lib/systemd/system", "/usr/lib/systemd/system"} {
		files.Tree(dir, due.Host)
	}
	files.Path(status.PauseFile(m.StateDir()), func() { due.Everything("a pause began or ended") })
	recorded := m.recordedByOthers()
	files.Path(status.File(m.StateDir()), func() {
		if why := recorded(); why != "" {
			due.Everything(why)
		}
	})
	for _, name := range passwd.Files() {
		files.Path(name, func() { due.Everything("users or groups have changed") })
	}
	packages := packagesChanged()
	for _, name := range pkgdb.Open("/").Watched() {
		files.Path(name, func() {
			if packages() {
				due.Everything("packages have changed")
			}
		})
	}
	// git writes one file after another.
	catalog := time.AfterFunc(time.Hour, func() { due.Everything("the catalog has changed") })
	catalog.Stop()
	changed := func() { catalog.Reset(time.Second) }
	if dir, err := filepath.Abs(m.catalog); err == nil {
		files.Tree(filepath.Join(dir, "hosts"), changed)
		files.Tree(filepath.Join(dir, "host-roles"), changed)
		files.Path(filepath.Join(dir, "catalog.yaml"), changed)
		files.Path(filepath.Join(dir, "catalog.yml"), changed)
		files.Path(filepath.Join(dir, "gyrum.lock"), changed)
	}
	return files.Start()
}

// recordedByOthers returns a function that returns what others have recorded in the status of the host since the last call. A short apply can end
// before the agent looks at what it has changed. A slow check can record what is no longer so.
func (m *thisMachine) recordedByOthers() func() (what string) {
	type newest struct {
		check, apply string
		failed       time.Time
	}
	read := func() (n newest) {
		if known, err := status.Read(fsys.System("/"), m.StateDir()); err == nil && known != nil {
			n.check = known.Check.ID
			if known.Apply != nil {
				n.apply = known.Apply.ID
			}
			if known.Failure != nil {
				n.failed = known.Failure.At
			}
		}
		return n
	}
	last := read()
	return func() string {
		before, own := last, m.recording.Load()
		last = read()
		switch {
		case last.apply != before.apply:
			return "an apply has ended"
		case last.check != before.check && (own == nil || last.check != *own), last.failed.After(before.failed):
			return "somebody else has checked the host"
		}
		return ""
	}
}

// watchInputs watches what a check of everything has looked at although no resource manages it, such as the settings of a unit.
func (m *thisMachine) watchInputs() error {
	inputs, err := newWatcher(m.due.Everything)
	if err != nil {
		return err
	}
	m.inputs = inputs
	known := map[string]bool{}
	for _, w := range m.watched {
		for _, p := range w.Paths {
			known[p] = true
		}
	}
	for _, p := range m.looked() {
		if !known[p] && !strings.HasPrefix(p, m.StateDir()+"/") {
			inputs.Path(p, m.due.Host)
		}
	}
	m.due.Host() // one of them may have changed in the meantime
	return inputs.Start()
}

// packagesChanged returns a function that reports whether dpkg has changed packages since the last call, and is ready. While it works, its
// database has states that do not last. It closes its locks at the end.
func packagesChanged() func() bool {
	modified := func() (t time.Time) {
		if info, err := os.Stat(pkgdb.Open("/").Watched()[0]); err == nil {
			t = info.ModTime()
		}
		return t
	}
	last := modified()
	return func() bool {
		now := modified()
		if now.Equal(last) || pkgdb.Open("/").Busy() {
			return false
		}
		last = now
		return true
	}
}

func (m *thisMachine) watchUnits(ctx context.Context, due *Due) error {
	var names []string
	for _, w := range m.watched {
		if w.Unit != "" {
			names = append(names, w.Unit)
		}
	}
	if len(names) == 0 {
		return nil
	}
	units, err := sdbus.Listen(ctx, names)
	if err != nil {
		return fmt.Errorf("changes of units are seen late: %w", err)
	}
	m.units = units
	go func() {
		if units.Run(due.Host) {
			due.Everything("the connection to systemd was lost")
		}
	}()
	return nil
}

// Check implements Host. It always looks at what differed before, too.
func (m *thisMachine) Check(ctx context.Context, ids map[string]bool, known []status.Difference) (Result, error) {
	if err := applying(m.StateDir()); err != nil {
		return Result{}, err
	}
	result := Result{Resources: len(m.watched), Known: known}
	var selection plan.Selection
	edited := map[string]bool{}
	if ids != nil {
		for _, d := range known {
			edited[d.Resource.ID] = ids[d.Resource.ID]
			ids[d.Resource.ID] = true
		}
		for _, w := range m.watched {
			if ids[w.ID] || w.Follows {
				selection.Only = append(selection.Only, w.ID)
			}
		}
		if len(selection.Only) == 0 {
			return result, nil
		}
	}
	report, recorded, err := m.check(ctx, selection, ids == nil && m.found != nil)
	if err != nil {
		return result, err
	}
	system := fsys.System("/")
	m.recording.Store(&report.RunID)
	if result.Changes, err = m.UpdateCheck(system, report, selection, known); err != nil {
		return result, err
	}
	m.differ, result.Known, result.Differ = report.Items, status.After(known, report), len(report.Items)
	if m.found != nil && (ids == nil || len(result.Changes) > 0 || m.hasNews(selection.Only, edited)) {
		m.passOn(ctx, recorded)
	}
	if ids == nil {
		result.Problem = errors.Join(m.watchInputs(), journal.PruneChecks(system, m.StateDir(), keptChecks))
		debug.FreeOSMemory() // a smaller check needs much less
	}
	return result, nil
}

// check checks a part of the host, and records a tape if somebody wants it.
func (m *thisMachine) check(ctx context.Context, selection plan.Selection, record bool) (*drift.Report, *tape.Tape, error) {
	if record {
		return m.Record(ctx, engine.CheckOptions{Selection: selection})
	}
	report, err := m.Engine.Check(ctx, engine.CheckOptions{Selection: selection})
	return report, nil, err
}

// Plan implements Host.
func (m *thisMachine) Plan(ctx context.Context) (Apply, error) {
	enforced := func(id string) bool {
		r, _ := m.Resource(id)
		return slices.ContainsFunc(r.Roles(), func(role string) bool { return slices.Contains(m.Enforced(), role) })
	}
	changes := func(items []drift.Item) (ids []string) {
		for _, it := range items {
			if it.Severity == drift.SeverityDrift && it.Blocked == "" && enforced(it.Resource.ID) {
				ids = append(ids, it.Resource.ID)
			}
		}
		return ids
	}
	if len(changes(m.differ)) == 0 {
		return Apply{}, nil
	}
	if pkgdb.Open("/").Busy() {
		return Apply{Waits: "another process is installing packages", Again: waitForOthers}, nil
	}
	if paused, err := status.ReadPause(fsys.System("/"), m.StateDir(), time.Now()); err != nil {
		return Apply{}, err
	} else if paused != nil {
		return Apply{Waits: "the host is paused: " + paused.Reason, Again: time.Until(paused.Until) + time.Second}, nil
	}
	if frozen := m.HostPlan().Frozen(time.Now()); frozen != nil {
		return Apply{Waits: "the catalog forbids changes until " + frozen.Until.Format(time.DateOnly) + ": " + frozen.Reason, Again: time.Until(frozen.Until) + time.Second}, nil
	}
	if waits, err := undo.ReadPending(m.StateDir()); err != nil {
		return Apply{}, err
	} else if waits != nil {
		return Apply{Waits: "an apply is awaiting confirmation", Again: waitForOthers}, nil
	}
	report, err := m.Engine.Check(ctx, engine.CheckOptions{Selection: m.enforced()})
	if err != nil {
		return Apply{}, err
	}
	if report.PlanHash == "" {
		return Apply{}, errors.New(report.NoPlanHash)
	}
	last, err := status.Read(fsys.System("/"), m.StateDir())
	if err == nil && last != nil && m.isUndone(last.Apply, report) {
		return Apply{Waits: "an undo reverted these changes; correct the catalog, or apply it yourself", Again: waitForOthers}, nil
	}
	a := Apply{PlanHash: report.PlanHash}
	if len(changes(report.Items)) > 0 { // then the apply also runs the commands that run every time
		for _, it := range report.Items {
			if it.Action.Verb != drift.Noop && it.Severity != drift.SeverityError && it.Blocked == "" {
				a.Changes = append(a.Changes, it.Resource.ID)
			}
		}
	}
	if err == nil && last != nil && last.Apply != nil && last.Apply.ExitCode == drift.ExitOK {
		a.Converged = last.Apply.At
	}
	return a, nil
}

// isUndone reports whether the last apply was an undo that took back what is planned, and the catalog is still the one that was applied
// before it. The agent must not bring back what locked somebody out.
func (m *thisMachine) isUndone(last *status.Run, planned *drift.Report) bool {
	if last == nil || last.Catalog.Digest != planned.Catalog.Digest {
		return false
	}
	log, err := journal.Read(fsys.System("/"), m.StateDir(), cmp.Or(last.Follows, last.ID))
	return err == nil && undo.TookBack(log, engine.Types(m.Plugins()), planned)
}

func (m *thisMachine) enforced() plan.Selection { return plan.Selection{Only: m.Enforced()} }

// Apply implements Host.
func (m *thisMachine) Apply(ctx context.Context, a Apply) error {
	return StartApply(ctx, m.StateDir(), a.PlanHash, m.enforced(), nil)
}

// The variables with which an apply records who approved it.
const (
	ApprovalVariable = "GYRUM_APPROVAL"
	PeopleVariable   = "GYRUM_APPROVED_BY"
)

// StartApply starts the unit that applies a plan, and does not wait for its end. The unit reads the selection and other variables from a file
// that has the plan's hash as its name.
func StartApply(ctx context.Context, stateDir, planHash string, selection plan.Selection, variables map[string]string) error {
	var flags []string
	for _, name := range selection.Only {
		flags = append(flags, "--only", name)
	}
	for _, name := range selection.Skip {
		flags = append(flags, "--skip", name)
	}
	text := "SELECTION=" + strings.Join(flags, " ") + "\n"
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		text += name + "=" + variables[name] + "\n"
	}
	return startWith(ctx, "gyrum-apply", planHash, filepath.Join(folder(stateDir), "plans"), text)
}

// startWith starts an instance of a unit. Its variables become the only file in dir, under the name of the instance.
func startWith(ctx context.Context, unit, instance, dir, variables string) error {
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, instance), []byte(variables), 0o600)); err != nil {
		return err
	}
	return start(ctx, unit+"@"+instance+".service")
}

// Close implements Host.
func (m *thisMachine) Close() {
	for _, w := range []*watcher{m.files, m.inputs} {
		if w != nil {
			w.Close()
		}
	}
	if m.units != nil {
		m.units.Close()
	}
	m.Engine.Close()
}
