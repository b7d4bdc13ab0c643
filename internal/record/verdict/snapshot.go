// Package verdict decides whether a change has left a host worse than before. A local apply, gyrum ssh and the hub's agents all use it.
// It asks nothing itself: package doctor takes the snapshots.
package verdict

import (
	"maps"
	"regexp"
	"slices"
	"time"
)

// Kind is the class of a finding.
type Kind string

// The kinds that have rules of their own. Any other finding counts if it is new.
const (
	// The subject of these is a unit. Judge derives Down and Restarted from Snapshot.Units.
	Failed    Kind = "failed-unit"
	CrashLoop Kind = "crash-loop"
	Down      Kind = "down"
	Restarted Kind = "restarted"
	Probe     Kind = "probe"
	Port      Kind = "port"
	// The subject of Drift is a resource, and its aspect the reason code.
	Drift Kind = "drift"
	// Boot is about a reboot that a change expects.
	Boot Kind = "boot"
	// NameServers is about name servers that answer less than they did. Judge derives it from Snapshot.Resolver.
	NameServers Kind = "name-servers"
	// The subject of Certificate is a file. With the aspect ExpiresSoon, it still works.
	Certificate Kind = "certificate"
	// Unsynchronized never counts: it is missing whenever systemd-timedated does not answer.
	Unsynchronized Kind = "unsynchronized"
	// Unanswered is a query that failed or timed out.
	Unanswered Kind = "unanswered"
)

// ExpiresSoon is the aspect of a certificate that is still valid.
const ExpiresSoon = "expires on"

// Finding is something that does not work.
type Finding struct {
	// Kind is empty for a sentence that an earlier release has stored.
	Kind    Kind   `json:"kind,omitempty"`
	Subject string `json:"subject,omitempty"`
	// Aspect distinguishes findings about one subject, such as two ports.
	Aspect string `json:"aspect,omitempty"`
	// Due marks drift that only waits for a restart, a reload or a command.
	Due bool `json:"due,omitempty"`
	// Resolver is how the name servers answered before the change. Only the kind NameServers has it.
	Resolver Resolver `json:"resolver,omitempty"`
	// Resource is the declared resource that the subject is or belongs to. Judge sets it.
	Resource string   `json:"resource,omitempty"`
	Text     string   `json:"text"`
	Log      []string `json:"log,omitempty"`
}

func (f Finding) isOutage() bool { return f.Kind == Failed || f.Kind == CrashLoop || f.Kind == Down }

func (f Finding) same(other Finding) bool {
	if f.Kind == "" || other.Kind == "" {
		counters := regexp.MustCompile(`\d+ (times?|%)`) // they grow while the finding stays the same
		return counters.ReplaceAllString(f.Text, "") == counters.ReplaceAllString(other.Text, "")
	}
	return f.Kind == other.Kind && f.Subject == other.Subject && f.Aspect == other.Aspect
}

// Unit is the state of a unit that the catalog names, that is part of such a unit, or that systemd has restarted.
type Unit struct {
	// Resource declares that the unit, or one that consists of it, is started.
	Resource string `json:"resource,omitempty"`
	// Stopped is set if the catalog stops the unit, or if its file is gone.
	Stopped bool `json:"stopped,omitempty"`
	// Running and Inactive are both false while the unit changes its state.
	Running  bool `json:"running,omitempty"`
	Inactive bool `json:"inactive,omitempty"`
	// Restarts counts automatic restarts. Forgiven are further ones that happened while the change ran.
	Restarts int `json:"restarts,omitempty"`
	Forgiven int `json:"forgiven,omitempty"`
	// Job is set for a service that runs on demand and then ends. Family is the pattern for the names of an instance or a transient unit
	// and its siblings. Since is when the unit was last started. They are known only for units that may be a finding.
	Job    bool      `json:"job,omitempty"`
	Family string    `json:"family,omitempty"`
	Since  time.Time `json:"since,omitzero"`
	// Remains is known only for a declared service. Only the verdict of an apply needs it.
	Remains Leftover `json:"-"`
	// Container is nil for a unit of systemd. A container has only Resource, Stopped, Running and Inactive besides.
	Container *Container `json:"container,omitempty"`
}

// Leftover is what is left of a service that has exited and stays active, as init scripts do.
type Leftover int

// The leftovers. FinishedJob is NoProcess for a oneshot service.
const (
	NotExited Leftover = iota
	Daemon
	NoProcess
	FinishedJob
)

// hasLostProcesses reports whether a service had processes, and is active without any now. One that
// has been turned into a oneshot service needs none.
func hasLostProcesses(was, is Unit) bool {
	if is.Remains == FinishedJob {
		return was.Remains == Daemon
	}
	return is.Remains == NoProcess && (was.Running || was.Remains == Daemon)
}

// Resolver is the best answer that one of a host's name servers gives. A greater value is better.
type Resolver int

// The answers. NotAsked is also the value in the snapshots of earlier releases.
const (
	NotAsked Resolver = iota
	Silent
	// Refusing servers reply with an error. They may still know local names.
	Refusing
	Resolving
)

// Snapshot is what is known about a host at one moment.
type Snapshot struct {
	Findings []Finding       `json:"findings,omitempty"`
	Units    map[string]Unit `json:"units,omitempty"`
	// At is when the snapshot was taken. In a baseline for a soak, SettledAt is when the change had ended.
	At        time.Time `json:"at,omitzero"`
	SettledAt time.Time `json:"settled_at,omitzero"`
	// History has the runs of the units that have failed or were restarted, and those of their families.
	History  map[string]History `json:"history,omitempty"`
	Resolver Resolver           `json:"resolver,omitempty"`
	// Down has the declared services that are not running. They degrade a host, but Judge compares Units and drift instead.
	Down []Finding `json:"-"`
	// Active has the services that are active, also those that Units lacks. Only the verdict of an apply needs them.
	Active []string `json:"-"`
	// Booting is set while the host starts up or shuts down. RebootDue says why it needs a reboot.
	BootID    string `json:"boot_id,omitempty"`
	Booting   bool   `json:"booting,omitempty"`
	RebootDue string `json:"reboot_due,omitempty"`
}

// With returns the snapshot with more findings.
func (s Snapshot) With(findings []Finding) Snapshot {
	s.Findings = slices.Concat(s.Findings, findings)
	return s
}

// Unanswered returns why the snapshot is incomplete, or "". Such a snapshot is no baseline.
func (s Snapshot) Unanswered() string {
	if i := slices.IndexFunc(s.Findings, func(f Finding) bool { return f.Kind == Unanswered }); i >= 0 {
		return s.Findings[i].Text
	}
	return ""
}

// Settled returns the baseline for a soak. end is from the end of the change: the restarts up to then may have the old cause, and what runs
// then must keep running.
func (s Snapshot) Settled(end Snapshot) Snapshot {
	units := map[string]Unit{}
	maps.Copy(units, s.Units)
	for name, now := range end.Units {
		u, known := units[name]
		if now.Container != nil {
			units[name] = now.settled(u)
			continue
		}
		if !known && now.Resource == "" {
			continue
		}
		if u.Running = now.Running; u.Restarts > 0 {
			u.Restarts = now.Restarts
		} else {
			u.Forgiven = now.Restarts
		}
		units[name] = u
	}
	s.Units = units
	s.SettledAt = end.At
	s.History = nil // only that of the later snapshot is read
	return s
}

// watchedSince returns the time after which an exit is news for a baseline.
func (s Snapshot) watchedSince() time.Time {
	if s.SettledAt.IsZero() {
		return s.At
	}
	return s.SettledAt
}
