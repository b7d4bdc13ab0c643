package state

// The files in a host's state directory that an apply needs.
var (
	Layout = declare(File{Name: "format.json", Format: 1, CheckedBeforeApply: true})
	Status = declare(File{Name: "status.json", Format: 1, CheckedBeforeApply: true})
	Ports  = declare(File{Name: "ports.json", Format: 1, CheckedBeforeApply: true})
	Patch  = declare(File{Name: "patch.json", Format: 1, CheckedBeforeApply: true})
	Units  = declare(File{Name: "units.json", Format: 1, Member: "version", CheckedBeforeApply: true})

	SecretPlaces = declare(File{Name: "secret-places.json", Format: 1, CheckedBeforeApply: true})
	Unconfirmed  = declare(File{Name: "unconfirmed.json", Format: 1, CheckedBeforeApply: true})

	Commands = declare(File{Name: "commands.json", Format: 1, CheckedBeforeApply: true, MustBeIntact: true,
		Remedy: "remove it, and the commands with run_on run again"})
	UnfinishedCommands = declare(File{Name: "commands-unfinished.json", Format: 1, CheckedBeforeApply: true, MustBeIntact: true,
		Remedy: "remove it"})
	InputChanges = declare(File{Name: "input-changes.json", Format: 1, CheckedBeforeApply: true, MustBeIntact: true,
		Remedy: "remove it, and restart the services whose files the last apply changed"})
	Projects = declare(File{Name: "projects.json", Format: 1, CheckedBeforeApply: true, MustBeIntact: true,
		Remedy: "remove it, and the next apply brings the Compose projects up again"})
	Kernel = declare(File{Name: "kernel.json", Format: 1, CheckedBeforeApply: true, MustBeIntact: true,
		Remedy: "remove it and apply again"})
	DueReload = declare(File{Name: "reload-due.json", Format: 1, CheckedBeforeApply: true, MustBeIntact: true,
		Remedy: "run systemctl daemon-reload and remove it"})
	DueLoads = declare(File{Name: "loads-due.json", Format: 1, CheckedBeforeApply: true, MustBeIntact: true,
		Remedy: "remove it, and reload the services whose files the last applies changed"})
	FailedProbes = declare(File{Name: "probes-failed.json", Format: 1, CheckedBeforeApply: true, MustBeIntact: true,
		Remedy: "remove it"})
	DueValidation = declare(File{Name: "validation-due.json", Format: 1, CheckedBeforeApply: true, MustBeIntact: true,
		Remedy: "remove it"})
)

// The other files in a host's state directory. An apply either works without them or reads them before it begins.
var (
	Paused      = declare(File{Name: "paused.json", Format: 1})
	Pending     = declare(File{Name: "pending.json", Format: 1, Mode: 0o644})
	Baseline    = declare(File{Name: "baseline.json", Format: 1})
	Adopted     = declare(File{Name: "adopted.json", Format: 1})
	Declared    = declare(File{Name: "declared.json", Format: 1, Remedy: "remove it"})
	Edits       = declare(File{Name: "edits.json", Format: 1, Remedy: "remove it"})
	Complaints  = declare(File{Name: "complaints.json", Format: 1, Remedy: "remove it"})
	RunDiffs    = declare(File{Name: "diffs/*.json", Format: 1, Remedy: "remove it"})
	HostnameSet = declare(File{Name: "hostname-set"})
	Agent       = declare(File{Name: "agent/state.json", Format: 1})

	// The start script of gyrum ssh reads it, and asks for the modules of these types.
	DeclaredTypes = declare(File{Name: "declared-types"})

	UnconfirmedEntries = declare(File{Name: "contents/*.entries.unconfirmed", Format: 1})

	BootstrapClaim = declare(File{Name: "bootstrap/folder.json", Format: 1})
	BootstrapStage = declare(File{Name: "bootstrap/*.done", Format: 1})

	// A controller has such a file too.
	FailedRollouts = declare(File{Name: "failed-rollouts.json", Format: 1, Remedy: "remove it to forget which rollouts have failed"})

	ScheduledCatalogs = declare(File{Name: "ssh/schedule/applied.json", Format: 1, Remedy: "gyrum ssh apply writes it again"})
	ScheduledRun      = declare(File{Name: "ssh/schedule/last-run.json", Format: 1, Remedy: "the next scheduled check writes it again"})
	ScheduledProblems = declare(File{Name: "ssh/schedule/problems.json", Format: 1, Remedy: "the next scheduled check writes it again"})
	ScheduledAlerts   = declare(File{Name: "ssh/schedule/alerts.json", Format: 1, Remedy: "the next scheduled check writes it again"})
	ScheduledTypes    = declare(File{Name: "ssh/schedule/types"})
)

// What a host knows of its hub.
var (
	Membership    = declare(File{In: FleetDir, Name: "membership.json", Format: 1})
	UsedApprovals = declare(File{In: FleetDir, Name: "approvals.json", Format: 1})
	PoolProgress  = declare(File{In: FleetDir, Name: "pool.json", Format: 1})
	Policy        = declare(File{In: FleetDir, Name: "policy.json", Format: 1})
	Release       = declare(File{In: FleetDir, Name: "release.json", Format: 1})
	LastReport    = declare(File{In: FleetDir, Name: "last.json", Format: 1})
	Outage        = declare(File{In: FleetDir, Name: "outage.json", Format: 1})
)

// The files in the remaining directories.
var (
	// Package journal reads and writes the anchor together with the runs.
	Anchor = declare(File{In: RunsDir, Name: "anchor.json", Format: 1, CheckedBeforeApply: true})

	ScheduledProgram = declare(File{In: ScheduledProgramDir, Name: "program.json", Format: 1})

	AppliedIndex = declare(File{In: CacheDir, Name: "applied-*.json", Format: 1})
	SeenRecords  = declare(File{In: CacheDir, Name: "seen-*.json", Format: 1})
	SeenStamp    = declare(File{In: CacheDir, Name: "seen-*.stamp"})
	Updates      = declare(File{In: CacheDir, Name: "updates.json", Format: 1})
)

// declared is complete in every program, because only this file can add to it.
var declared []File

func declare(f File) File {
	declared = append(declared, f)
	return f
}

// Files returns the declared files of a directory.
func Files(in Place) []File {
	var found []File
	for _, f := range declared {
		if f.In == in {
			found = append(found, f)
		}
	}
	return found
}
