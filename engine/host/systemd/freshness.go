package systemd

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/format/unitfile"
)

// The states of Freshness.
const (
	Fresh      = "fresh"
	Stale      = "stale"
	Outdated   = "outdated" // a reload makes it fresh
	Unknown    = "unknown"
	NotRunning = "not-running"
)

// Input is the current state of one thing that a unit is started from.
type Input struct {
	// Name is a path, or the id of a resource in restart_on. LeadsTo is the path of the file if a symlink is there.
	Name, LeadsTo string
	// UnitFile is set for a file that the manager reads when it loads unit files. Other inputs are read by the
	// process when it starts.
	UnitFile bool
	// Reload is set for an input that the running process can read again, and for the files of a mount whose options alone differ.
	Reload bool
	// Generated is set for a file that generators write again at every load, so that its own times do not show a
	// change. MTime and CTime are those of the generator's source. A change of the source may concern another unit.
	Generated bool
	// Absent is set if the input does not exist, such as an optional environment file. Without a record, it counts as
	// absent since the start.
	Absent bool
	// Digest is empty if it is unknown. Then only the times are compared. Other is as in host.InputFact.
	Digest, Other string
	// MTime and CTime are in nanoseconds since the epoch; zero if unknown.
	MTime, CTime int64
	// Change is the last change that an apply made to the input.
	Change host.InputChange
	// Once is set if the host may rewrite the file. Only Change then makes a restart due, unless it
	// is a unit file or renewable.
	Once bool
	// renewable is set for a certificate or a private key with Once.
	renewable bool
}

// has reports whether the input still has the digest of a record.
func (in Input) has(digest string) bool {
	return digest == in.Digest || digest != "" && digest == in.Other
}

// asLastApplied returns an input without the changes that the host has made. record may be nil.
func (in Input) asLastApplied(record *Record) Input {
	in.MTime = max(in.Change.At, 1)
	in.CTime = in.MTime
	if record != nil {
		in.Other = record.Inputs[in.Name]
	}
	return in
}

// Record is what an apply stored about a unit that was fresh.
type Record struct {
	Invocation string            `json:"invocation"`
	Inputs     map[string]string `json:"inputs"` // digest by name
	// Changes has host.InputChange.At of the inputs that an apply had changed.
	Changes map[string]int64 `json:"changes,omitempty"`
}

// holds reports whether the record has the input's digest, and no apply has changed the input since.
func (r Record) holds(in Input) bool {
	return in.has(r.Inputs[in.Name]) && (in.Change.At == 0 || in.Change.At == r.Changes[in.Name])
}

// Process describes the running process of a unit.
type Process struct {
	Running    bool
	Invocation string
	// Start is when the unit began to start, in nanoseconds since the epoch.
	Start int64
	// MainStart is when the main process began, and zero if that is unknown. What ExecStartPre= has changed before is what it works with.
	MainStart int64
	// Reloaded is when the service last loaded its files, with or without systemd, and zero if that
	// is unknown.
	Reloaded int64
	// Loads are times at which the manager is known to have read all unit files, in nanoseconds since the epoch.
	Loads []int64
	// SameDefinition is set if the manager certainly uses the same definition of the unit as at the start, and the
	// definition is as new as the files. That is the case if the unit was started only once since it was loaded, the
	// manager has not read all unit files since, and it needs no reload (it compares the files' mtimes itself).
	SameDefinition bool
}

// Freshness is the result of CheckFreshness.
type Freshness struct {
	State string
	// Inputs are those that changed since the start if the state is stale or outdated, and those that are undecided if it is
	// unknown.
	Inputs []string
	Text   string
}

// CheckFreshness reports whether a running unit was started from its inputs as they are now. For each input, the
// first rule that applies decides:
//
//   - the input has the digest in the record, and no apply has changed it since: fresh, even if the record is of an earlier process;
//   - the record is of the running process and has another version: stale;
//   - an apply changed it after the start, or the daemon-reload that its change needs came after the start: stale;
//   - its mtime and its ctime are later than the start: stale;
//   - its ctime is before the start, and for a unit file the manager read all unit files in between or a package installed it: fresh;
//   - otherwise it is unknown.
//
// If the record of an earlier process decides, an input that was written after the start is unknown.
//
// The start is that of the main process, and for a unit file that of the unit.
//
// One stale input makes the unit stale, unless a reload is enough for all of them: then it is outdated. Otherwise one unknown input
// makes it unknown.
//
// An input that the unit can read again is also fresh if it changed before the last reload. The journal may no longer have that reload.
// Then the input counts as changed if it may have changed after the start: one reload too many does no harm. The same holds for a mount
// whose line in /etc/fstab may have changed.
//
// If only the host has changed a file with Once, the unit is unknown and not stale, because the
// process may have written that file itself. A certificate or a key does make it stale, until a
// restart or a reload.
func CheckFreshness(p Process, inputs []Input, record *Record) Freshness {
	if !p.Running {
		return Freshness{State: NotRunning}
	}
	var stale, outdated, unknown, rewritten, restored []string
	for _, in := range inputs {
		switch {
		case !in.Once, in.UnitFile, in.Reload:
		case in.renewable:
			if p.hasReloaded(in) {
				in = in.asLastApplied(record)
			}
		default:
			if checkInput(p, in, record) != Fresh {
				rewritten = append(rewritten, in.Name)
			}
			in = in.asLastApplied(record)
		}

		switch state := checkInput(p, in, record); {
		case in.Reload && state != Fresh && (state == Stale || !in.UnitFile || in.Generated):
			outdated = append(outdated, in.Name)
		case state == Stale:
			stale = append(stale, in.Name)
		case state == Unknown:
			unknown = append(unknown, in.Name)
		case p.mayHaveReadEdit(in, record):
			restored = append(restored, in.Name)
		}
	}
	if record != nil && record.Invocation == p.Invocation && p.Invocation != "" {
		mounted := slices.ContainsFunc(inputs, func(in Input) bool { return in.UnitFile && in.Reload })
		for _, name := range removedInputs(inputs, record) {
			if mounted && unitfile.Holds(name) {
				outdated = append(outdated, name)
			} else {
				stale = append(stale, name)
			}
		}
	}
	slices.Sort(stale)
	slices.Sort(outdated)
	slices.Sort(unknown)
	slices.Sort(rewritten)
	slices.Sort(restored)
	switch {
	case len(stale) > 0:
		return Freshness{Stale, stale, fmt.Sprintf("changed since it was started: %s", strings.Join(stale, ", "))}
	case len(outdated) > 0:
		return Freshness{Outdated, outdated, fmt.Sprintf("changed since it read them: %s", strings.Join(outdated, ", "))}
	case len(rewritten) > 0:
		const text = "%s may have changed since the start, and an apply restarts nothing for a file with " +
			"once: true; restart the unit, or move the file to reload_on if a reload reads it"
		return Freshness{Unknown, rewritten, fmt.Sprintf(text, strings.Join(rewritten, ", "))}
	case len(unknown) > 0:
		return Freshness{Unknown, unknown,
			fmt.Sprintf("there is no record that shows whether it was started before or after a change: %s", strings.Join(unknown, ", "))}
	case len(restored) > 0:
		const text = "%s was written after the start, so it may run with an edit that was taken back; restart the unit"
		return Freshness{Unknown, restored, fmt.Sprintf(text, strings.Join(restored, ", "))}
	}
	return Freshness{State: Fresh}
}

// mayHaveReadEdit reports whether only the record of an earlier process vouches for an input that was
// written after this one had read it.
func (p Process) mayHaveReadEdit(in Input, record *Record) bool {
	isOfEarlierProcess := record != nil && record.Invocation != p.Invocation
	if !isOfEarlierProcess || in.Generated || p.Start == 0 {
		return false
	}

	read := max(p.Start, p.MainStart)
	if in.Reload {
		read = max(read, p.Reloaded)
	}
	return min(in.MTime, in.CTime) > read
}

func checkInput(p Process, in Input, record *Record) string {
	p.Loads = append(slices.Clip(p.Loads), in.Change.Loaded)
	if record != nil && record.Invocation == p.Invocation && record.Inputs[in.Name] == rejected {
		return Stale
	}
	if in.Reload && p.hasReloaded(in) {
		return Fresh
	}
	if record != nil && in.Digest != "" {
		switch _, ok := record.Inputs[in.Name]; {
		case ok && record.holds(in):
			return Fresh
		case ok && record.Invocation == p.Invocation && p.Invocation != "":
			return Stale
		}
	}
	if !in.UnitFile {
		p.Start = max(p.Start, p.MainStart)
	}
	switch {
	case p.missed(in):
		return Stale
	case in.Absent:
		return Fresh
	case p.Start == 0 || in.CTime == 0:
		return Unknown
	case in.Generated:
		if in.CTime < p.Start {
			return Fresh
		}
		return Unknown
	case in.CTime >= p.Start && in.MTime > p.Start: // an mtime alone can be in the future, also after a restart
		return Stale
	case in.CTime >= p.Start:
		return Unknown
	case p.SameDefinition || p.knew(in, p.Start):
		return Fresh
	case in.UnitFile && unitfile.Packaged(in.Name):
		return Fresh // dpkg has systemd read a unit file that it installs, but systemd remembers only its last load
	}
	return Unknown
}

// hasReloaded reports whether the last reload came after the last change of an input.
func (p Process) hasReloaded(in Input) bool {
	hasTime := !in.Absent && in.CTime != 0
	return hasTime && in.Change.At < p.Reloaded && p.knew(in, p.Reloaded)
}

// missed reports whether the process started before an apply's change of the input took effect.
func (p Process) missed(in Input) bool {
	switch c := in.Change; {
	case c.At == 0 || p.Start == 0:
		return false
	case c.At >= p.Start:
		return true
	case !c.NeedsLoad || in.UnitFile && !in.Generated && p.SameDefinition:
		return false
	}
	return !slices.ContainsFunc(p.Loads, func(load int64) bool { return in.Change.At < load && load < p.Start })
}

// knew reports whether an input was as it is now at a time when the process read it. Of a unit file, the manager must have read the
// present version before.
func (p Process) knew(in Input, at int64) bool {
	return in.CTime < at && (!in.UnitFile || slices.ContainsFunc(p.Loads, func(load int64) bool { return in.CTime < load && load < at }))
}

// removedInputs lists the paths that are in the record but no longer inputs of the unit, such as a removed drop-in or
// environment file. Resources that restart_on no longer names are left out, since that is no change of the host.
func removedInputs(inputs []Input, record *Record) []string {
	var names []string
	for name, was := range record.Inputs {
		if strings.HasPrefix(name, "/") && was != absent && !unitfile.Control(name) && !slices.ContainsFunc(inputs, func(in Input) bool { return in.Name == name }) {
			names = append(names, name)
		}
	}
	return names
}

// recordOf returns a record of the inputs whose digests are known.
func recordOf(invocation string, inputs []Input) Record {
	r := Record{Invocation: invocation, Inputs: map[string]string{}, Changes: map[string]int64{}}
	for _, in := range inputs {
		if in.Digest == "" {
			continue
		}
		if r.Inputs[in.Name] = in.Digest; in.Change.At != 0 {
			r.Changes[in.Name] = in.Change.At
		}
	}
	return r
}
