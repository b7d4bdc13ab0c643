// Package watched compares the files that services open while they start in a rehearsal's copy with what a catalog declares.
package watched

import (
	"context"
	"fmt"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse"
	"gyrum.ai/app/rehearse/copyjob"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/system/services"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
	"gyrum.ai/internal/util/tool"
)

// ofEveryProgram matches what the C library, PAM and OpenSSL open on behalf of any program. These files are no service's inputs.
var ofEveryProgram = lazy.Whole(
	`/etc/(hosts|host\.conf|resolv\.conf|gai\.conf|nsswitch\.conf|services|protocols|networks|localtime|timezone|locale\.\w+|default/locale)`,
	`/etc/(environment|login\.defs|shells|ssl/openssl\.cnf|(pam\.d|security)/.*)`, `/usr/share/zoneinfo/.*`,
)

// volatile matches the directories whose files nobody expects to survive.
var volatile = lazy.Regexp(`^/(run|tmp|var/(tmp|log|cache|spool))/`)

// maxAdopted is the number of a service's files above which they are taken for software or data, and not for configuration.
const maxAdopted = 20

// Host is what a recording is compared with.
type Host struct {
	Resources []drift.Resource
	// Ignores reports whether the catalog tells gyrum to leave a file alone. It may be nil.
	Ignores func(path string) bool
	// AdoptCommand begins the commands that a report suggests.
	AdoptCommand string
}

// Unit returns the resource that declares a unit, or nil.
func (h Host) Unit(name string) *drift.Resource {
	return (&declarations{resources: h.Resources}).unit(name)
}

// RecordRunning starts this machine's running services in a copy, without an apply, and returns what they open.
func (h Host) RecordRunning(ctx context.Context) *rehearse.Recording {
	recording, err := h.recordRunning(ctx)
	if err != nil {
		return &rehearse.Recording{Unavailable: err.Error()}
	}
	return recording
}

func (h Host) recordRunning(ctx context.Context) (*rehearse.Recording, error) {
	units, err := copyjob.UnitsToStart(ctx)
	if err != nil {
		return nil, err
	}
	result, err := rehearse.Run(ctx, rehearse.Options{Units: units, Watch: true, Resolve: Paths(h.Resources)})
	if err != nil {
		return nil, err
	}
	for _, failure := range result.NotStarted {
		unit, _, _ := strings.Cut(failure, ": ")
		result.Opened.Services = append(result.Opened.Services, rehearse.RecordedService{Unit: unit, Failed: true})
	}
	return result.Opened, nil
}

// Judge reports what a recording in a copy of this machine shows.
func (h Host) Judge(recording *rehearse.Recording) *rehearse.ReadsReport {
	fromPackages, err := discover.FromPackages(discover.ThisHost())
	if err != nil {
		recording = &rehearse.Recording{Unavailable: fmt.Sprint("the package database cannot be read: ", err)}
	}
	return h.judge(recording, func(file string) bool { return fromPackages(file) || isState(file) })
}

// judge takes a function that reports whether a file needs no declaration.
func (h Host) judge(recording *rehearse.Recording, accounted func(file string) bool) *rehearse.ReadsReport {
	report := &rehearse.ReadsReport{Unavailable: recording.Unavailable, MissingInputs: []rehearse.MissingInput{}, Unprovided: []rehearse.Unprovided{}, NotRestarted: []string{}}
	d := newDeclarations(h.Resources, recording.Resolved)
	for _, s := range recording.Services {
		if inventory.OnDemand(s.Unit) {
			continue
		}
		if s.Failed && !slices.Contains(report.NotRestarted, s.Unit) {
			report.NotRestarted = append(report.NotRestarted, s.Unit)
		}
		s.Files = slices.DeleteFunc(slices.Clone(s.Files), func(f rehearse.OpenedFile) bool {
			return ofEveryProgram().MatchString(f.Path) || discover.IsGenerated(f.Path)
		})
		unit := d.unit(namesOf(s)...)
		missing := d.missingInputs(s)
		for _, load := range []services.Load{services.Restart, services.Reload} {
			if ids := missing[load]; len(ids) > 0 {
				report.MissingInputs = append(report.MissingInputs, describeMissing(unit, load.Field(), ids))
			}
		}

		u := rehearse.Unprovided{Unit: s.Unit}
		for _, f := range s.Files {
			expendable := f.Written || volatile().MatchString(f.Path) || discover.IsOfMachine(f.Path)
			ignored := h.Ignores != nil && h.Ignores(f.Path)
			if !expendable && !ignored && !d.provides(f.Path) && !accounted(f.Path) {
				u.Files = append(u.Files, f.Path)
			}
		}
		if unit != nil {
			u.Role = unit.Role
		}
		if len(u.Files) > 0 {
			u.Command = h.adoptCommand(u)
			report.Unprovided = append(report.Unprovided, u)
		}
	}
	return report
}

// namesOf returns the units whose restart reaches a service, beginning with its own.
func namesOf(s rehearse.RecordedService) []string {
	names := append([]string{s.Unit}, s.PartOf...)
	for _, f := range s.Files {
		for _, known := range services.Readers(f.Path) {
			if known.RunsIn(s.Unit) {
				return append(names, known.Units()...)
			}
		}
	}
	return names
}

// loadOf returns what makes a service use a changed file. For a file that the table of services lacks, it is a reload only if the
// author reloads the unit already, because a reload may not read every file.
func loadOf(s rehearse.RecordedService, unit *drift.Resource, file string) services.Load {
	for _, known := range services.Readers(file) {
		if known.RunsIn(s.Unit) {
			return known.LoadOf(file)
		}
	}
	if len(list(unit, "reload_on")) > 0 {
		return services.Reload
	}
	return services.Restart
}

// isReloadedFor reports whether one of some units is reloaded for a file without listing it.
func isReloadedFor(units []*drift.Resource, file string) bool {
	for _, known := range services.Readers(file) {
		runs := func(unit *drift.Resource) bool {
			return unit.Text("state") == "started" && known.RunsIn(unit.Text("name"))
		}
		if known.LeastLoadOf(file) == services.Reload && slices.ContainsFunc(units, runs) {
			return true
		}
	}
	return false
}

// missingInputs returns the ids of the resources that a declared service reads and whose changes do not reach it, by what they need.
func (d *declarations) missingInputs(s rehearse.RecordedService) map[services.Load][]string {
	ids := map[services.Load][]string{}
	var units []*drift.Resource
	for _, name := range namesOf(s) {
		if unit := d.unit(name); unit != nil {
			units = append(units, unit)
		}
	}
	if len(units) == 0 {
		return nil
	}
	for _, f := range s.Files {
		_, isCronTable := crontab.FormatOf(f.Path) // cron notices a change itself
		isEnvironment := slices.ContainsFunc(s.Environment, func(pattern string) bool {
			matches, _ := path.Match(pattern, f.Path) // a malformed pattern matches nothing
			return matches
		})
		if isCronTable || isEnvironment {
			continue
		}
		for _, r := range d.providers(f.Path) {
			load := loadOf(s, units[0], f.Path)
			neverChanges := r.Enables("once") || isCommand(r)
			reached := slices.ContainsFunc(units, func(unit *drift.Resource) bool { return d.reaches(r, unit) })
			reached = reached || (r.Text("path") == f.Path && isReloadedFor(units, f.Path))
			hasContent := r.Content != nil || len(r.Secrets) > 0 || r.Type != "file"
			if id := inputID(r); hasContent && !neverChanges && !reached && !slices.Contains(ids[load], id) {
				ids[load] = append(ids[load], id)
			}
		}
	}
	return ids
}

// inputID returns what names a resource as an input. The id of a file stands for all lines and settings in it.
func inputID(r *drift.Resource) string {
	if r.Type == "line" || r.Type == "setting" {
		return "file:" + pathOf(r)
	}
	return r.ID
}

func describeMissing(unit *drift.Resource, field string, ids []string) rehearse.MissingInput {
	m := rehearse.MissingInput{Unit: unit.Text("name"), Role: unit.Role, Position: unit.Pos.String(), Field: field, Resources: ids}
	m.HasField = len(list(unit, m.Field)) > 0
	var quoted []string
	for _, id := range ids {
		quoted = append(quoted, strconv.Quote(id))
	}
	m.Line = fmt.Sprintf("%s: [%s]", m.Field, strings.Join(quoted, ", "))
	return m
}

func (h Host) adoptCommand(u rehearse.Unprovided) string {
	if len(u.Files) > maxAdopted {
		return ""
	}
	command := h.AdoptCommand
	for _, file := range u.Files {
		command += " " + tool.ShellQuote("file:"+file)
	}
	if u.Role != "" {
		command += " --role " + u.Role
	}
	return command
}

// isState reports whether a file of this machine is a service's own data, which is in /var/lib and belongs to an account other than root.
func isState(file string) bool {
	info, err := os.Stat(file)
	if err != nil {
		return true // it has come and gone
	}
	return subpath.Within(file, "/var/lib") && info.Sys().(*syscall.Stat_t).Uid != 0
}

// Read reports for each resource with a file whether a service of a recording has opened it. The keys are ids.
func Read(resources []drift.Resource, recording *rehearse.Recording) map[string]bool {
	d := newDeclarations(resources, recording.Resolved)
	read := map[string]bool{}
	for _, s := range recording.Services {
		for _, f := range s.Files {
			for _, r := range d.providers(f.Path) {
				read[r.ID] = true
			}
		}
	}
	return read
}
