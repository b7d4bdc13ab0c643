package systemd

import (
	"context"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/system/sdbus"
)

// Manager is the reading side of a service manager: the bus, or a model of it in tests. Its errors are faults.
type Manager interface {
	// Properties returns the properties of one unit. The manager loads the unit if necessary. A unit that does not
	// exist has LoadState "not-found".
	Properties(ctx context.Context, name string) (sdbus.Properties, error)
	// Activity returns only ActiveState, SubState, Invocation and Restarts, which takes a tenth of the time.
	Activity(ctx context.Context, name string) (sdbus.Properties, error)
	// FileState returns the answer to GetUnitFileState: a word of systemctl(1), is-enabled, or "" if there is no
	// unit file. The unit's own property of that name can be older than the links on disk.
	FileState(ctx context.Context, name string) (string, error)
	// Loads returns when the manager read all unit files.
	Loads(ctx context.Context) (sdbus.Loads, error)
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
