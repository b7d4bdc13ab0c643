package host

import "context"

// Units answers questions about units. Its errors are faults. If the service manager cannot be asked, that is an
// error.
type Units interface {
	// Unit returns the state of one unit. A unit that does not exist has LoadState "not-found" and no error.
	Unit(ctx context.Context, query UnitQuery) (UnitState, error)
	// Forget drops the cached answers. It is called after every effect.
	Forget()
}

// UnitWriter changes units. Its errors are faults.
type UnitWriter interface {
	// Run runs the jobs at the same time and returns the error of each. It returns when every started unit has proved to keep
	// running. A unit that does not is an error.
	Run(ctx context.Context, jobs []UnitJob) []error
	// Enable and Disable change the links in /etc/systemd/system. Mask and Unmask make it impossible and possible to start the unit,
	// which need not exist. They do not reload anything.
	Enable(ctx context.Context, name string) error
	Disable(ctx context.Context, name string) error
	Mask(ctx context.Context, name string) error
	Unmask(ctx context.Context, name string) error
	// LinksOutdate reports whether the manager needs a daemon-reload after the links of some units were changed.
	LinksOutdate(ctx context.Context, names []string) (bool, error)
	// Reload makes the manager read all unit files again (daemon-reload).
	Reload(ctx context.Context) error
	// Failed lists the failed units for a name: the unit itself, or the instances of a template.
	Failed(ctx context.Context, name string) ([]string, error)
	// ResetFailed clears the failed state of one unit.
	ResetFailed(ctx context.Context, name string) error
	// LastLoad returns when the manager last read all unit files, in nanoseconds since the epoch, or zero if that is
	// unknown. It also remembers the time, because the manager reports only the newest load. So call it after every
	// action that may have caused a load.
	LastLoad(ctx context.Context) int64
	// UnitFileAppeared records that an effect has added a packaged unit file. A unit that runs from this file must
	// have been loaded after its ctime, even if later reloads hide that.
	UnitFileAppeared(path string, ctime int64)
	// Remember records the digests of the units' inputs, durably, if the units are known to run from the inputs as they are
	// now. It writes nothing if the newest records are the same. The result has the error of each unit.
	Remember(ctx context.Context, queries []UnitQuery) []error
}

type startedKey struct{}

// WhenStarted returns a context for Run that has it call f as soon as all jobs have ended. Then it only watches whether the started
// units keep running.
func WhenStarted(ctx context.Context, f func()) context.Context {
	return context.WithValue(ctx, startedKey{}, f)
}

// Started calls the function that WhenStarted has put into the context.
func Started(ctx context.Context) {
	if f, ok := ctx.Value(startedKey{}).(func()); ok {
		f()
	}
}

type outagesKey struct{}

// JudgingOutages returns a context for Run in which a restarted unit is watched longer, because its outage would be undone.
func JudgingOutages(ctx context.Context) context.Context {
	return context.WithValue(ctx, outagesKey{}, true)
}

// JudgesOutages reports whether a context is from JudgingOutages.
func JudgesOutages(ctx context.Context) bool { return ctx.Value(outagesKey{}) != nil }

type executingKey struct{}

// Executing returns the context for all that an apply does after its plan is confirmed.
func Executing(ctx context.Context) context.Context {
	return context.WithValue(ctx, executingKey{}, true)
}

// IsExecuting reports whether a context is from Executing.
func IsExecuting(ctx context.Context) bool { return ctx.Value(executingKey{}) != nil }

// UnitJob is a unit to start or stop.
type UnitJob struct {
	Name string
	Kind UnitJobKind
	// Query has the inputs of a unit that starts or reloads.
	Query UnitQuery
	// IsRepaired is set if the apply has changed a file that the unit reads without listing it.
	IsRepaired bool
}

// UnitJobKind is what a job does.
type UnitJobKind string

// The jobs of units. RestartUnit is for a unit that runs from old inputs, ReloadUnit for one that can read them again.
const (
	StartUnit   UnitJobKind = "start"
	StopUnit    UnitJobKind = "stop"
	RestartUnit UnitJobKind = "restart"
	ReloadUnit  UnitJobKind = "reload"
)

// UnitQuery asks for a unit. Besides the name it has the inputs that the resource declares.
type UnitQuery struct {
	Name string
	// UnitFile is the path of the unit file that must exist; empty if the resource declares none.
	UnitFile string
	// Inputs are those that the resource declares in restart_on and reload_on.
	Inputs []UnitInput
	// Inspect returns the facts about an input: the unit's fragment, drop-ins and environment files, and the paths in
	// Inputs. If a file contains a secret, its digest is keyed.
	Inspect func(path string) (InputFact, error)
	// Declared returns the paths of resources that match an EnvironmentFile= pattern. The files need not exist yet.
	Declared func(pattern string) []string
	// Definitions are the unit files and drop-ins of the unit that applies have changed or removed.
	Definitions []string
	// Health is nil if the resource declares no probe.
	Health *UnitHealth
	// Accepted is set if the caller has seen that the running unit has its present inputs, whatever their times suggest.
	Accepted bool
}

// UnitInput is one resource that restart_on or reload_on names.
type UnitInput struct {
	// ID is the resource's id.
	ID string
	// Reload is set if the unit only has to be reloaded when the resource changes.
	Reload bool
	// Path is set for a resource with a path. Package is set for a package, whose digest is its version. Any other resource, such as a command, has neither.
	Path    string
	Package string
	// Change is set unless the resource is a file or a directory. That of a path is in its InputFact.
	Change InputChange
}

// InputFact is the current state of an input.
type InputFact struct {
	Exists bool
	Kind   string
	// LeadsTo is the path of the file if the input is a symlink to it.
	LeadsTo string
	// Digest is "sha256:…" of a file's content, or "hmac-sha256:…" if the content is private. For a directory it
	// covers the directory's own mode and owner, not its entries. It is empty if the path does not exist. It is also
	// empty for a private file while the state folder has no key, and for a file that is larger than files.MaxContent;
	// then only the times can be compared.
	Digest string
	// Other is the digest of the other form. A file whose mode has changed since is recognized by it. It is not stored.
	Other string
	// MTime and CTime are in nanoseconds since the epoch. For a symlink they are the later ones of the link and its
	// target. MTime is 0 for a directory, because it changes with the entries, which are not an input.
	MTime, CTime int64
	// Change is the last change that an apply made to the input.
	Change InputChange
	// Once is set for an existing file whose resource has once: true, so that the host may rewrite it.
	Once bool
	// Renewable is set if such a file has a certificate or a private key.
	Renewable bool
}

// PartlyEnabled is the UnitFileState of an enabled unit that lacks a link which its [Install] section asks for. systemd itself calls it
// enabled.
const PartlyEnabled = "enabled-partly"

// UnitState is the state of a unit in the manager's words, and whether it runs from its inputs as they are now.
type UnitState struct {
	LoadState     string `json:"load_state"`
	ActiveState   string `json:"active_state"`
	SubState      string `json:"sub_state"`
	UnitFileState string `json:"unit_file_state"` // GetUnitFileState's word, empty when there is no file
	// AliasOf and AliasState are the unit that an alias names and its UnitFileState; set when UnitFileState is alias.
	AliasOf          string `json:"alias_of,omitempty"`
	AliasState       string `json:"alias_state,omitempty"`
	NeedDaemonReload bool   `json:"need_daemon_reload"`
	ServiceType      string `json:"service_type,omitempty"`
	RemainAfterExit  bool   `json:"remain_after_exit"`
	// Fragment is the unit's own file. For an alias with a link in /etc/systemd/system it is that link.
	Fragment string `json:"fragment,omitempty"`
	// LocalDropIns are the drop-ins that are not in the directories of packages or generators.
	LocalDropIns []string `json:"local_drop_ins,omitempty"`
	// Outranked are the paths at which a file would change nothing about the unit, since systemd goes by a better one.
	Outranked       []string `json:"outranked,omitempty"`
	UnitFilePresent bool     `json:"unit_file_present"`
	Result          string   `json:"result,omitempty"`
	ExecMainStatus  int      `json:"exec_main_status"`
	TriggeredBy     []string `json:"triggered_by"` // active units only
	CanStart        bool     `json:"can_start"`
	CanStop         bool     `json:"can_stop"`
	CanReload       bool     `json:"can_reload"`
	Job             string   `json:"job,omitempty"` // the type of a job that waits
	// UndeclaredTriggers are those of TriggeredBy that no resource declares.
	UndeclaredTriggers []string `json:"undeclared_triggers,omitempty"`
	// PulledInBy is a unit that starts this one at boot although this one is not enabled.
	PulledInBy string `json:"pulled_in_by,omitempty"`
	// PartsDown are the undeclared units that this active one stands for, and that do not run.
	PartsDown []string `json:"parts_down,omitempty"`
	// Inputs are paths and resource ids. The path to which a link leads comes right behind the link.
	Inputs []string `json:"inputs"`
	// ImpliedReloads and ImpliedRestarts are the paths that are inputs without being listed.
	ImpliedReloads  []string `json:"implied_reloads,omitempty"`
	ImpliedRestarts []string `json:"implied_restarts,omitempty"`
	// Freshness is fresh, stale, outdated, unknown or not-running. An outdated unit becomes fresh by a reload.
	Freshness     string   `json:"freshness"`
	StaleInputs   []string `json:"stale_inputs"`
	FreshnessText string   `json:"freshness_text,omitempty"`
	// Quadlet is set if the unit is not found although this quadlet should generate it.
	Quadlet string `json:"quadlet,omitempty"`
	// Unhealthy is why an active unit fails the probe that its resource declares.
	Unhealthy string `json:"unhealthy,omitempty"`
}
