package sdbus

import "time"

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

	// ActiveExit is when the unit last stopped being active, and restartDelay is RestartSec=.
	ActiveExit   int64
	RestartDelay time.Duration
	// MayRestart is set unless Restart= is "no".
	MayRestart bool
	// Before has the units that are ordered after this one.
	Before []string
	// ControlGroup is the path of its cgroup. delegates is set if it may manage the groups below.
	ControlGroup string
	Delegates    bool
	// IsPersistent is a timer's Persistent=, and nextOnCalendar its next run without any delay.
	IsPersistent   bool
	nextOnCalendar int64
}

// ReadsEarlier reports whether other processes of a service can have read its files before the one that systemd calls the main process.
func (p Properties) ReadsEarlier() bool { return p.Type == "forking" || p.Type == "oneshot" }

// FirstMainStart returns the value for Process.MainStart.
func (p Properties) FirstMainStart() int64 {
	// A main process that began later has taken the place of the first one, and has that one's environment.
	isFirst := p.MainStart <= p.ActiveEnter || p.ActiveState == "activating"
	if !isFirst || p.ReadsEarlier() {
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
		return !p.WaitsToRestart()
	}
	return false
}

// InTransition reports whether the unit is starting or stopping.
func (p Properties) InTransition() bool {
	return p.ActiveState == "activating" || p.ActiveState == "deactivating"
}

// WaitsToRestart reports whether the unit has ended and systemd waits before it starts the unit again.
func (p Properties) WaitsToRestart() bool {
	return p.SubState == "auto-restart" || p.SubState == "auto-restart-queued"
}

// ServedUntil returns the time up to which a timer owes no run. It owes one whose time has come,
// and that only waits for RandomizedDelaySec= or AccuracySec=.
func (p Properties) ServedUntil(now time.Time) time.Time {
	due := time.Unix(0, p.nextOnCalendar)
	if p.SubState == "waiting" && p.nextOnCalendar != 0 && due.Before(now) {
		return due.Add(-time.Second)
	}
	return now
}

// IsDown reports whether a unit is inactive or has failed.
func IsDown(p Properties) bool { return p.ActiveState == "inactive" || p.ActiveState == "failed" }
