package readers

import (
	"context"
	"errors"
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/mounttab"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/services"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/canonical"
)

// Test is the test of one service with the changed paths that it reads.
type Test struct {
	service installedService
	paths   map[string]bool
	// resource is the id of the first resource that changes one of the paths.
	resource string
	// tested are the ids of all resources whose changes the test has seen.
	tested map[string]bool
	// final is set if a change cannot be taken back, so that the test cannot wait for a later action.
	final bool
	// prelude has the shell commands that precede the test. They depend on the old files.
	prelude string
	// fstabBefore is the content of /etc/fstab before the change, if that is the file.
	fstabBefore string
	// before is how the test ended without the change, if it failed with it.
	before Outcome
	// remarks is what the test printed when it passed.
	remarks string
}

// Service returns the name of the tested service.
func (t *Test) Service() string { return t.service.Name }

// Reads reports whether a path is one of the changed ones that the service reads.
func (t *Test) Reads(p string) bool { return t.paths[path.Clean(p)] }

// AnyReads reports whether one of some tests reads a path.
func AnyReads(tests []*Test, p string) bool {
	return slices.ContainsFunc(tests, func(t *Test) bool { return t.Reads(p) })
}

// Touched is a cleaned path that a resource writes, removes, or gives another mode or owner.
type Touched struct {
	Path, Resource string
	// IsTree is set if the change concerns all that is below the path.
	IsTree bool
	// InTree is set for one of the many files of a checkout or an archive.
	InTree bool
}

// isFinal reports whether the change cannot be taken back.
func (t Touched) isFinal() bool { return t.IsTree || t.InTree }

// TestsOf returns the tests of the services that read some paths.
func (s *Survey) TestsOf(ctx context.Context, touched []Touched) []*Test {
	ctx = whileUnchanged(ctx)
	tested, exempt := map[string]bool{}, map[string]bool{}
	for _, t := range touched {
		tested[t.Resource] = true
		exempt[t.Path] = exempt[t.Path] || s.skipsTests(ctx, s.host.ByID(t.Resource))
	}
	touched = slices.DeleteFunc(slices.Clone(touched), func(t Touched) bool { return exempt[t.Path] })
	if len(touched) == 0 {
		return nil
	}
	resolved := make([]resolvedPath, len(touched))
	for i, t := range touched {
		resolved[i] = s.resolve(t.Path)
	}
	var all []*Test
	for _, service := range s.installedServices(ctx) {
		found := &Test{service: service, paths: map[string]bool{}, tested: tested}
		for i, t := range touched {
			if !s.affects(ctx, t, resolved[i], service) || s.isRetiredBy(service.Service, s.host.ByID(t.Resource)) {
				continue
			}
			if found.resource == "" {
				found.resource = t.Resource
			}
			found.paths[t.Path] = true
			found.final = found.final || t.isFinal()
		}
		if len(found.paths) > 0 {
			found.prelude = service.HideUpstreams(diskFiles{s.host})
			all = append(all, found)
		}
	}
	return all
}

// affects reports whether a change can affect the test of a service.
func (s *Survey) affects(ctx context.Context, t Touched, p resolvedPath, service installedService) bool {
	if service.reads(t.Path, t.IsTree) || p.real != t.Path && service.reads(p.real, t.IsTree) {
		return true
	}
	if !t.InTree && (s.leadsThrough(ctx, service.config.Loaded, p) || s.leadsThrough(ctx, service.config.Named, p)) {
		return true
	}
	res := s.host.Owner(t.Path)
	return service.Name == services.SSHD && res != nil && s.sshd.ConfiguredBy(ctx, res)
}

type partialUndoKey struct{}

// PartlyUndoing returns the context for an undo that is tested, because other files may have changed
// since its run.
func PartlyUndoing(ctx context.Context) context.Context {
	return context.WithValue(ctx, partialUndoKey{}, true)
}

// skipsTests reports whether a resource opts out, or restores what was there before a run. Nothing may
// keep an automatic undo from doing that.
func (s *Survey) skipsTests(ctx context.Context, res *drift.Resource) bool {
	isWholeUndo := s.undoing && ctx.Value(partialUndoKey{}) == nil
	if res == nil {
		return isWholeUndo
	}
	restores := isWholeUndo && !strings.HasPrefix(res.Role, history.CleanupRole)
	optsOut := res.CustomTraits == nil && string(canonical.Members(res.Declared).Get("test_readers")) == "false"
	return restores || optsOut
}

// commandOf returns the command that tests a service, and false if there is none.
func (s *Survey) commandOf(test *Test) (Command, bool) {
	service := test.service.Service
	if service.Inspection != "" {
		return inspection(service, slices.Sorted(maps.Keys(test.paths))), true
	}
	command := Command{Unit: service.Unit, OwnAddresses: true, AsUnitUser: service.AsUnitUser}
	if service.Name == services.SSHD {
		var err error
		command.Argv, err = s.sshd.Command("-t")
		return command, err == nil // the resource warns about options that cannot be read
	}
	var scripts []string
	for _, script := range []string{service.Test, service.Trial} {
		if script != "" {
			scripts = append(scripts, "("+script+")")
		}
	}
	command.Argv = []string{"/bin/sh", "-c", test.prelude + strings.Join(scripts, " && ")}
	if service.TrialGetsPaths {
		command.Argv = slices.Concat(command.Argv, []string{"sh"}, slices.Sorted(maps.Keys(test.paths)))
	}
	return command, len(scripts) > 0
}

// instancesOf returns a path for each running or declared instance whose template the test of
// systemd has to judge, because only a real unit shows whether that is valid. Other tests get none.
func (s *Survey) instancesOf(ctx context.Context, test *Test) (paths []string) {
	if s.loads == nil || test.service.Name != "systemd" {
		return nil
	}

	files := slices.Collect(maps.Keys(test.paths))
	names := s.loadedInstances(ctx)
	for _, res := range s.units() {
		names = append(names, res.Text("name"))
	}
	for _, name := range names {
		if slices.ContainsFunc(files, func(file string) bool { return unitfile.Defines(file, name) }) {
			paths = append(paths, localUnits+name)
		}
	}
	return paths
}

// failure is a test that has failed.
type failure struct {
	test *Test
	Outcome
}

// isUnusable reports whether an inspection has failed for a harmless file too, which implies nothing about the changed ones.
func (f failure) isUnusable() bool {
	return f.test.service.Inspection != "" && strings.HasPrefix(f.Output, services.Unusable)
}

// runTests returns the tests that fail on a copy of the host with some changes.
func (s *Survey) runTests(ctx context.Context, tests []*Test, changes []PathChange, preview Preview) ([]failure, error) {
	var commands []Command
	var running []*Test
	for _, test := range tests {
		if command, ok := s.commandOf(test); ok {
			command.Argv = append(command.Argv, s.instancesOf(ctx, test)...)
			commands = append(commands, command)
			running = append(running, test)
		}
	}
	if len(commands) == 0 {
		return nil, nil
	}
	outcomes, err := preview(ctx, changes, commands)
	if err != nil {
		return nil, err
	}
	var failures []failure
	for i, o := range outcomes {
		if o.Failed {
			failures = append(failures, failure{running[i], o})
		} else {
			running[i].remarks = o.Output
		}
	}
	return failures, nil
}

func (t *Test) notTested(reason string) Note {
	return Note{Resource: t.resource, Test: t, Text: "not tested with " + t.service.Name + ": " + strings.ReplaceAll(reason, "\r", "")}
}

// namesOfSeveral returns the end of a note that stands at one resource, although it concerns several files.
func (t *Test) namesOfSeveral() string {
	if len(t.paths) < 2 {
		return ""
	}
	return "; this holds for " + advice.Some(slices.Sorted(maps.Keys(t.paths)), 5)
}

func (t *Test) refusal(output string) Refusal {
	consequence := t.service.Name + " would not start: "
	switch {
	case t.service.Name == services.Fstab:
		consequence = "the next boot would fail: "
	case t.service.Unit == "", t.service.Inspection != "", t.service.Name == services.AppArmor:
		consequence = t.service.Name + " would reject its configuration: "
	}
	return Refusal{Resource: t.resource, Text: consequence + strings.ReplaceAll(output, "\r", ""), Test: t}
}

// compareTests runs the tests with the changes, and those that fail also without them. It returns the refusals of the tests that report
// a new error, and notes about those that cannot pass.
func (s *Survey) compareTests(ctx context.Context, tests []*Test, changes []PathChange, preview Preview) (broken []Refusal, notes []Note, err error) {
	after, err := s.runTests(ctx, tests, changes, preview)
	if errors.Is(err, ErrNoPreview) {
		for _, test := range tests {
			notes = append(notes, test.notTested(err.Error()))
		}
		return nil, notes, nil
	}
	if err != nil {
		return nil, nil, err
	}
	var failing []*Test
	for _, f := range after {
		if !f.Unable && !f.isUnusable() {
			failing = append(failing, f.test)
		}
	}
	before, err := s.runTests(ctx, failing, withoutChanges(changes), preview)
	if err != nil {
		return nil, nil, err
	}
	for _, f := range before {
		f.test.before = f.Outcome
	}
	broken, notes = judge(after)
	return broken, notes, nil
}

// judge divides failures into those that a change has caused, and the others.
func judge(failures []failure) (broken []Refusal, notes []Note) {
	for _, f := range failures {
		switch objection := f.against(f.test.before); {
		case f.isUnusable():
			notes = append(notes, f.test.notTested(f.Text+f.test.namesOfSeveral()))
		case f.Unable:
			notes = append(notes, f.test.notTested(couldNotRun+f.Text))
		case objection == "":
			notes = append(notes, f.test.notTested(failedBefore+f.Text))
		default:
			broken = append(broken, f.test.refusal(objection))
		}
	}
	return broken, notes
}

// TestPlan returns the refusals of the validators that concern the planned changes of some resources. If there are none, it returns those
// of the services that the changes would break. The error wraps ErrNoPreview only if a validator could not run.
func (s *Survey) TestPlan(ctx context.Context, changes []PathChange, resources []drift.Resource, preview Preview) ([]Refusal, []Note, error) {
	refusals, notes, err := s.validate(ctx, changes, preview)
	if err != nil || len(refusals) > 0 {
		return refusals, notes, err
	}
	var touched []Touched
	for i := range resources {
		res := &resources[i]
		p := declares.Path(res)
		isFile := slices.ContainsFunc(changes, func(c PathChange) bool { return c.Path == p && c.Kind != fsys.KindDirectory })
		isDownload := res.Text("url") != "" // a check downloads nothing
		if isFile && declares.FilePath(res) != "" && !isDownload {
			touched = append(touched, Touched{Path: p, Resource: res.ID})
		}
	}
	broken, untested, err := s.compareTests(ctx, s.TestsOf(ctx, touched), changes, preview)
	return broken, append(notes, untested...), err
}

// Test runs some tests with the new states of the changed paths. It returns the refusals of those that the changes break.
func (a *Apply) Test(ctx context.Context, tests []*Test, paths []PathChange) (broken []Refusal, notes []Note, err error) {
	broken, notes, err = a.survey.compareTests(ctx, tests, paths, a.preview)
	if err != nil {
		return nil, nil, err
	}
	a.noteTests(ctx, tests, broken, notes)
	if len(broken) == 0 {
		a.notePassed(tests)
	}
	unmountable, err := a.tryFstab(ctx, tests, paths)
	if err != nil {
		return nil, nil, err
	}
	return append(broken, unmountable...), notes, nil
}

// TestAgain repeats tests that were postponed, on the files as they are now. A service that has been removed since has no test.
func (a *Apply) TestAgain(ctx context.Context, tests []*Test) ([]Refusal, error) {
	disk := diskFiles{a.survey.host}
	tests = slices.DeleteFunc(slices.Clone(tests), func(t *Test) bool { return len(disk.Glob(t.service.Program)) == 0 })
	failures, err := a.survey.runTests(ctx, tests, nil, a.preview)
	refusals, notes := judge(failures) // an old error that remains is no reason to restore the old files
	if err == nil {
		a.noteTests(ctx, tests, refusals, notes)
	}
	for _, test := range tests {
		if test.service.Name != services.Fstab {
			continue
		}
		unmountable, unread := a.tryEntries(ctx, test, mounttab.Fstab)
		refusals = append(refusals, unmountable...)
		err = errors.Join(err, unread)
	}
	return refusals, err
}
