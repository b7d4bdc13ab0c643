package systemd

import (
	"context"
	"time"

	"gyrum.ai/engine/host"
)

// Manager is the reading side of a service manager: the bus, or a model of it in tests. Its errors are faults.
type Manager interface {
	// Properties returns the properties of one unit. The manager loads the unit if necessary. A unit that does not
	// exist has LoadState "not-found".
	Properties(ctx context.Context, name string) (Properties, error)
	// Activity returns only ActiveState, SubState, Invocation and Restarts, which takes a tenth of the time.
	Activity(ctx context.Context, name string) (Properties, error)
	// FileState returns the answer to GetUnitFileState: a word of systemctl(1), is-enabled, or "" if there is no
	// unit file. The unit's own property of that name can be older than the links on disk.
	FileState(ctx context.Context, name string) (string, error)
	// Loads returns when the manager read all unit files.
	Loads(ctx context.Context) (Loads, error)
	// Failed lists the units that match a pattern and have failed.
	Failed(ctx context.Context, pattern string) ([]string, error)
}

// Control is the changing side of a service manager.
type Control interface {
	// Job queues a job that starts, stops or restarts a unit. wait returns when the job has ended. The result is the manager's
	// word: done, canceled, timeout, failed, dependency, skipped, and others in newer versions.
	Job(ctx context.Context, kind host.UnitJobKind, name string) (wait func(context.Context) (result string, err error), err error)
	// Hold keeps the manager from unloading a unit, if the connection allows it.
	Hold(ctx context.Context, name string) (release func())
	// EnableFile and DisableFile change the links of a unit file in /etc. carries is false if the file has no
	// [Install] section that names links.
	EnableFile(ctx context.Context, name string) (carries bool, err error)
	DisableFile(ctx context.Context, name string) error
	MaskFile(ctx context.Context, name string, masked bool) error
	Reload(ctx context.Context) error
	ResetFailed(ctx context.Context, name string) error
}

// Loads has the two times that a manager remembers of reading all unit files, in nanoseconds since the epoch.
type Loads struct {
	// Boot is when it began to read them for the first time. Last is when it did so last (UnitsLoadTimestamp).
	Boot, Last int64
	// LastUnknown is set if Last is only a lower bound.
	LastUnknown bool
}

// Properties are the properties of a unit that gyrum uses, in systemd's words (org.freedesktop.systemd1(5)). Times
// are in nanoseconds since the epoch; zero means never.
type Properties struct {
	ID          string // the unit's real name, also if it was asked for by an alias
	LoadState   string
	LoadError   string
	ActiveState string
	SubState    string
	Fragment    string
	Source      string // the file that a generated unit was made from
	DropIns     []string
	NeedReload  bool
	CanStart    bool
	CanStop     bool
	CanReload   bool
	Job         string // the type of a waiting job
	// FileState is what Manager.FileState would return, or empty if only that knows it.
	FileState   string
	TriggeredBy []string
	Triggers    []string
	StopWith    []string // the units that systemd stops when it stops this one
	Parts       []string // the units that name this one in PartOf=
	WantedBy    []string // the loaded units that want or require this one
	Accept      bool     // a socket starts a service for each connection
	Invocation  string   // hexadecimal, empty if it never ran
	// InactiveExit is when the unit last began to start, and ActiveEnter when it had started. InactiveEnter is when it last became
	// inactive. They count only since the unit was loaded.
	InactiveExit, ActiveEnter, InactiveEnter int64
	// Unmet are the conditions and assertions that prevented the last start, as a unit file writes them. If systemd
	// no longer knows which ones, it is "a condition" or "an assertion".
	Unmet []string

	// What is what a mount unit has mounted, and Where the folder. Type is then the type of the file system.
	What, Where string

	// The following are set for services and other units that run processes.
	Type             string
	RemainAfterExit  bool
	Result           string
	ReloadResult     string
	MainStart        int64 // when the main process last began, in nanoseconds since the epoch
	ExecMainCode     int   // 1 exited, 2 killed, 3 dumped
	ExecMainStatus   int
	Restarts         uint32
	MainPID          uint32
	StoredFiles      uint32 // how many file descriptors systemd keeps for it
	EnvironmentFiles []EnvironmentFile
	// StartTimeout and StopTimeout are zero if the unit has none.
	StartTimeout, StopTimeout time.Duration

	// activeExit is when the unit last stopped being active, and restartDelay is RestartSec=.
	activeExit   int64
	restartDelay time.Duration
	// mayRestart is set unless Restart= is "no".
	mayRestart bool
	// before has the units that are ordered after this one.
	before []string
	// controlGroup is the path of its cgroup. delegates is set if it may manage the groups below.
	controlGroup string
	delegates    bool
	// isPersistent is a timer's Persistent=, and nextOnCalendar its next run without any delay.
	isPersistent   bool
	nextOnCalendar int64
}

// readsEarlier reports whether other processes of a service can have read its files before the one that systemd calls the main process.
func (p Properties) readsEarlier() bool { return p.Type == "forking" || p.Type == "oneshot" }

// firstMainStart returns the value for Process.MainStart.
func (p Properties) firstMainStart() int64 {
	// A main process that began later has taken the place of the first one, and has that one's environment.
	isFirst := p.MainStart <= p.ActiveEnter || p.ActiveState == "activating"
	if !isFirst || p.readsEarlier() {
		return 0
	}
	return p.MainStart
}

// EnvironmentFile is one EnvironmentFile= setting.
type EnvironmentFile struct {
	Pattern string // a path or a glob pattern
	Missing bool   // it may be missing
}

// Running reports whether the unit is active, or is starting or reloading.
func (p Properties) Running() bool {
	switch p.ActiveState {
	case "active", "reloading", "refreshing", "activating":
		return !p.waitsToRestart()
	}
	return false
}

// inTransition reports whether the unit is starting or stopping.
func (p Properties) inTransition() bool {
	return p.ActiveState == "activating" || p.ActiveState == "deactivating"
}

// waitsToRestart reports whether the unit has ended and systemd waits before it starts the unit again.
func (p Properties) waitsToRestart() bool {
	return p.SubState == "auto-restart" || p.SubState == "auto-restart-queued"
}
