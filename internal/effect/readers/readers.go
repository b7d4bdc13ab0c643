// Package readers protects the programs that read a changed file. It runs the declared validators and the tests of installed services
// before a change, and records afterwards which services have yet to load it.
package readers

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"gyrum.ai/internal/backend/compose"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/runnable"
	"gyrum.ai/internal/effect/unitlog"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
)

// Host is what a Survey needs of engine/host.
type Host interface {
	Catalog
	Disk
}

// SSHD is the SSH server, whose unit can name any file.
type SSHD interface {
	// ConfiguredBy reports whether a resource is one of its units or configuration files.
	ConfiguredBy(ctx context.Context, res *drift.Resource) bool
	// Command returns its command line, with some flags before the unit's options.
	Command(flags ...string) ([]string, error)
}

// Catalog is the declared resources. A lookup returns nil if there is no such resource.
type Catalog interface {
	Resources() []*drift.Resource
	ByID(id string) *drift.Resource
	Owner(path string) *drift.Resource
	UnitOwner(name string) *drift.Resource
	PackageOwner(name string) *drift.Resource
	// UnitInputs returns the files from which a declared unit runs.
	UnitInputs(res *drift.Resource) (Unit, error)
	// ProjectValidator returns how Compose validates the files of a project.
	ProjectValidator(res *drift.Resource) (compose.Validator, error)
	// InputPath returns the path by which a unit's inputs name a resource.
	InputPath(res *drift.Resource) string
	// Planned returns a resource's path as it will be. before is what other resources make of that path, or nil.
	Planned(ctx context.Context, res *drift.Resource, before *PathChange) (PathChange, error)
	// KeepsContent reports whether a resource leaves the content of its existing file alone.
	KeepsContent(res *drift.Resource) bool
}

// Disk is the files as they are.
type Disk interface {
	// Tree reaches every file, and ResourceTree those that a resource may declare.
	Tree() files.Tree
	ResourceTree() files.Tree
	ReadSettings(path string) ([]byte, error)
	Glob(pattern string) ([]string, error)
	RealPath(path string) string
	// DigestAt returns the digest of what is at a path. It is keyed if that is private.
	DigestAt(path string) (digest string, exists bool, err error)
	// DigestsOf returns the plain and the keyed digest of a content. The second is "" while there is no key.
	DigestsOf(content []byte) (plain, keyed string, err error)
}

// Unit is a declared unit with the files from which it runs.
type Unit struct {
	Name string
	// File is the unit file that must exist, or "".
	File   string
	Inputs []Input
}

// Input is an entry of restart_on or reload_on. Path is "" if it names no file.
type Input struct {
	Path   string
	Reload bool
}

// LoadTimes is a running service manager that knows when units loaded their files.
type LoadTimes interface {
	// ConfigurationLoaded returns when a unit last began to load its configuration, or zero if it is not active.
	ConfigurationLoaded(ctx context.Context, unit, worker string) (at int64, hasProcess bool, err error)
}

// StartTimes is a running service manager that knows when units started.
type StartTimes interface {
	// StartedAt returns when a unit last started, or zero if it is not active.
	StartedAt(ctx context.Context, unit string) (int64, error)
}

// Confinement is a running kernel that knows what AppArmor allows, as apparmor.Kernel does.
type Confinement interface {
	// ConfinedServices returns the profiles of each service that has a confined process.
	ConfinedServices() map[string][]string
	// Forbids reports whether a profile is known to forbid the reading of a path without symlinks.
	Forbids(profile, file string) bool
}

// Config is the parts of a Survey.
type Config struct {
	Host     Host
	SSHD     SSHD
	StateDir string
	// Loads and Starts are nil unless the system runs.
	Loads  LoadTimes
	Starts StartTimes
	// Journal, Running and Confinement are nil for a model or an image.
	Journal     unitlog.Journal
	Running     runnable.Host
	Confinement Confinement
	// Undoing is set for the temporary catalog of an undo.
	Undoing bool
}

// Survey knows which programs read which files. It changes nothing, and is safe for concurrent use.
type Survey struct {
	host     Host
	sshd     SSHD
	stateDir string
	loads    LoadTimes
	starts   StartTimes
	journal  unitlog.Journal
	running  runnable.Host
	undoing  bool
	// confinement may be nil.
	confinement Confinement
	// units returns the resources that declare units, and validated those with a validator.
	units, validated func() []*drift.Resource
	// reacting returns the units and the commands with run_on, and exclusive the directories with
	// only_declared.
	reacting, exclusive func() []*drift.Resource
	// These keep the results of findStartedUnits and findResourcesByPath.
	startedUnits    func() map[string]*drift.Resource
	resourcesByPath func() map[string][]*drift.Resource
	// listed has the paths that each unit lists, as a map[string]bool by its id.
	listed sync.Map

	// mu guards what was found out since Forget. Each part is read on first use.
	mu        sync.Mutex
	installed *[]installedService
	// byCommandLine has the result of commandLines, and ofDirectory those of unitsOfPackages.
	byCommandLine, ofDirectory map[string][]string
	// fileLists has the paths of all packages' lists of files, unless ofDirectory is nil.
	fileLists []string
	// byEnvironment has the services of containers by their environment files.
	byEnvironment map[string][]string
	due           *recordedLoads

	// implying guards the result of unlistedFiles. facts has a knownUnit for each name.
	implying sync.Mutex
	unlisted map[string]map[string]dueLoad
	facts    sync.Map

	// links has a function for each pattern that returns the result of linksTo. It is not used once
	// an apply has set isChanging, because any effect can outdate it.
	links      sync.Map
	isChanging atomic.Bool

	// foreseen has the results of Apply.Foresee, as a []dueLoad by its path. It may be nil.
	foreseen atomic.Pointer[sync.Map]

	// complaining guards the result of complaintWarnings.
	complaining sync.Mutex
	complaints  map[string][]drift.Reason
}

// NewSurvey returns a survey of a host. It reads nothing yet.
func NewSurvey(cfg Config) *Survey {
	s := &Survey{host: cfg.Host, sshd: cfg.SSHD, stateDir: cfg.StateDir, loads: cfg.Loads, starts: cfg.Starts, undoing: cfg.Undoing}
	s.journal = cfg.Journal
	s.running = cfg.Running
	s.confinement = cfg.Confinement
	s.units = s.resourcesWith(func(res *drift.Resource) bool { return res.Traits().OwnsA(drift.Unit) })
	s.validated = s.resourcesWith(isValidated)
	s.reacting = s.resourcesWith(func(res *drift.Resource) bool {
		return res.Traits().OwnsA(drift.Unit) || res.Field("run_on") != nil
	})
	s.exclusive = s.resourcesWith(func(res *drift.Resource) bool { return res.Enables("only_declared") })
	s.startedUnits = sync.OnceValue(s.findStartedUnits)
	s.resourcesByPath = sync.OnceValue(s.findResourcesByPath)
	return s
}

// resourcesWith returns a function that selects resources when it is first called.
func (s *Survey) resourcesWith(selects func(*drift.Resource) bool) func() []*drift.Resource {
	return sync.OnceValue(func() (selected []*drift.Resource) {
		for _, res := range s.host.Resources() {
			if selects(res) {
				selected = append(selected, res)
			}
		}
		return selected
	})
}

// Forget drops the cached answers.
func (s *Survey) Forget() {
	s.foreseen.Store(nil)
	s.links.Clear()
	s.facts.Clear()
	s.implying.Lock()
	s.unlisted = nil
	s.implying.Unlock()
	s.complaining.Lock()
	s.complaints = nil
	s.complaining.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.installed = nil
	s.byCommandLine = nil
	s.ofDirectory = nil
	s.byEnvironment = nil
	s.due = nil
}

// Writer is what an Apply needs of engine/host.
type Writer interface {
	// Now returns the time of the file system and the service manager, in nanoseconds since the epoch.
	Now() int64
	// StateFiles changes the files in the state directory.
	StateFiles() state.Writer
	// Output returns what a shell script prints.
	Output(ctx context.Context, script string) (string, error)
	// Hide replaces the known secrets in a text.
	Hide(ctx context.Context, text string) string
	// TryMounts tries the entries that a new /etc/fstab adds to an old one. Its error has no secrets.
	TryMounts(ctx context.Context, before, after string) error
}

// Apply tests the changes of one apply, and records what they make due.
type Apply struct {
	survey  *Survey
	writer  Writer
	preview Preview
	// OnHost runs declared validators on the host itself if preview cannot make a copy.
	OnHost Preview
	// marking guards the stored list of the paths whose validators are due.
	marking sync.Mutex

	// began is zero until the first change. obstaclesBefore are those of that time.
	began           time.Time
	search          *runnable.Search
	obstaclesBefore []runnable.Obstacle
	mayHaveLoaded   atomic.Bool
	// firstSearch finds those obstacles when it is first called.
	firstSearch func() (*runnable.Search, []runnable.Obstacle)
	// edited has the id of the resource that changed each file last.
	edited map[string]string
	// loaders has the script that has yet to load each changed file, and failedLoads the
	// reason if that has failed.
	loaders     map[string]string
	failedLoads map[string]string
	// passing guards passed, which has the last tests that each file has passed, open, and results.
	passing sync.Mutex
	passed  map[string][]*Test
	open    []openTest
	// results has, for the name of each test and validator, the paths or resources for which its
	// last run has not passed.
	results map[string][]string
}

// NewApply returns the Apply for the host of a survey.
func NewApply(survey *Survey, writer Writer, preview Preview) *Apply {
	firstSearch := sync.OnceValues(func() (*runnable.Search, []runnable.Obstacle) {
		search := survey.newSearch()
		return search, obstaclesOf(search, func(string) bool { return true })
	})

	return &Apply{survey: survey, writer: writer, preview: preview, edited: map[string]string{}, passed: map[string][]*Test{},
		results: map[string][]string{}, loaders: map[string]string{}, failedLoads: map[string]string{},
		firstSearch: firstSearch}
}
