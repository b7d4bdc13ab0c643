// Package undo turns a recorded apply into a catalog that declares the state before it. Applying this catalog undoes the
// run, with a plan, a hash and a record like every other apply.
//
//	result, err := applied.WriteUndo(dir, log, contents, unchanged)
//	// then open dir with engine.Open and apply it
package undo

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/advice"
)

// roles are the roles that the catalog declares, in the order of execution. Units stop before their files and packages go. Each kind
// of thing has its own role, so that a package that cannot be installed again does not keep files from coming back.
var roles = []string{"resources", "stop", "packages", history.FilesRole, "units", "accounts"}

// The prefixes of the roles.
const (
	undoing   = history.UndoRole
	redoing   = history.RedoRole
	cleaning  = history.CleanupRole
	returning = history.ReturnRole
)

func (result *Result) roleOf(kind drift.ThingKind, declared map[string]any) string {
	if kind == drift.Unit && declared["state"] == "stopped" {
		return result.does + "stop"
	}
	byKind := map[drift.ThingKind]string{drift.Package: "packages", drift.File: history.FilesRole, drift.Directory: history.FilesRole, drift.Unit: "units"}
	return result.does + cmp.Or(byKind[kind], "accounts")
}

// Result describes a written catalog.
type Result struct {
	Host string
	// Resources counts what the catalog declares.
	Resources int
	// Impossible lists what cannot be undone, each with its reason.
	Impossible []string
	// Unrestored names the files, links and directories among those.
	Unrestored []string
	// Returning lists the access that may have been revoked and the secrets that may have been replaced, which the undo brings back.
	Returning []string
	// Later lists the files and packages that something else changed after the run. The undo takes back these changes too.
	Later []string
	// Edited lists the changes that the undo discards, and that no run has made.
	Edited []string
	// Mismatched has the accounts whose old passwords the restored files have.
	Mismatched []RotationWarning
	// Kept lists the new files and unpacked archives that stay, because others have written data to
	// them. That is no failure.
	Kept []string

	does     string                     // undoing, redoing, cleaning or returning
	outages  []string                   // the services that the run has brought down
	probes   map[probed]json.RawMessage // the probes from before the run
	reverted []*thing                   // what the catalog takes back
}

// Unchanged reports whether a path still has the content with a digest.
type Unchanged func(path, digest string) (bool, error)

// once returns a function that remembers the answers.
func (u Unchanged) once() Unchanged {
	answers := map[[2]string]bool{}
	return func(path, digest string) (bool, error) {
		if is, ok := answers[[2]string{path, digest}]; ok {
			return is, nil
		}

		is, err := u(path, digest)
		if err == nil {
			answers[[2]string{path, digest}] = is
		}
		return is, err
	}
}

// WriteUndo writes the catalog that undoes a run into an empty folder.
func (a Applied) WriteUndo(dir string, log *journal.Log, contents Copies, unchanged Unchanged) (*Result, error) {
	if err := checkStart(log); err != nil {
		return nil, err
	}
	unchanged = unchanged.once()
	result := &Result{Host: log.Start.Host, does: undoing, outages: outagesOf(log)}
	if IsUndo(log) {
		result.does = redoing
	}
	f := a.facts()
	defer f.hold()()
	things, restart := result.splitPatch(log, f.thingsOf(log, a.Types(), false, result))
	things = a.withoutRedirected(f, log, things, result)
	moveToBindSources(things)
	noteSpellings(things)
	if a.EndsLockout {
		restart = f.withSSHDReload(things, restart)
	}
	records := a.earlierRecords(log)
	result.probes = probesOf(records, log)
	err := result.write(f, dir, "The state before run "+log.RunID+".", things, restart, contents, unchanged)
	keyFiles := f.keyFilesOf(log, a.Types())
	result.Returning = a.returning(f, log, result.reverted, records, keyFiles)
	result.Edited = a.edited(f, log, result.reverted, unchanged)
	result.Mismatched = a.mismatched(f, log, result.reverted, records, unchanged)
	result.nameAddedKeys(a.StateDir, keyFiles)
	return result, err
}

func checkStart(log *journal.Log) error {
	if log.Start == nil {
		return fmt.Errorf("run %s has no readable beginning, so it cannot be undone", log.RunID)
	}
	if !fsys.ValidName(log.Start.Host) { // it becomes the name of a file
		return fmt.Errorf("the record of run %s is damaged: %q is not a host", log.RunID, log.Start.Host)
	}
	return nil
}

// write writes the catalog that brings the things back to their state before the first of their effects. readers are units that stay as they
// are. They read their files again if one of those changes.
func (result *Result) write(f *facts, dir, description string, things, readers []*thing, contents Copies, unchanged Unchanged) error {
	if err := errors.Join(os.MkdirAll(filepath.Join(dir, "hosts"), 0o700), os.MkdirAll(filepath.Join(dir, "host-roles"), 0o700)); err != nil {
		return err
	}
	known, err := openCatalog(dir)
	if err != nil {
		return err
	}
	defer known.Close()
	var resources []map[string]any
	byRole := map[string][]map[string]any{}
	restored := map[string]bool{} // paths
	unpacked, owners := newArchives(things), f.newOwnerNames(things)
	steps := map[*thing]compileStep{}
	keptKeys := keptKeysOf(things, contents)
	hasID := map[string]bool{}
	mounts := mountsAmong(things)
	earlierMounts := mounts
	for i, t := range slices.Backward(things) {
		if t.mountPoint() != "" {
			earlierMounts = earlierMounts[:len(earlierMounts)-1]
		}
		if step, found := compileStepOf(t); found && result.does != cleaning {
			steps[t] = step
			continue
		}
		r, err := t.takeBack(result.does == cleaning)
		if err == nil && t.strategy == drift.Redeclare {
			err = dropDerived(known, r.Declared)
		}
		if err == nil && result.does == returning && t.isProject() && t.isNew() {
			r.Declared["state"] = "stopped" // its containers have its log, and may hold data
		}
		if err == nil && r.Declared["state"] != "absent" && t.below(unpacked) {
			continue // it came with the archive, and goes with it
		}
		if err == nil && r.Declared["state"] == "absent" && result.does == undoing && t.hasGainedData(unchanged) {
			result.Kept = append(result.Kept, t.path())
			continue
		}
		if err == nil && r.Declared["state"] != "absent" && t.isGoneAccount() {
			err = errors.New("somebody has removed it since that run")
		}
		if err == nil && r.Declared["state"] == "absent" && t.isCheckout() && restoresBelow(resources, t.resource().Text("path")) {
			err = errors.New("it stays, because files in it are restored; " + advice.Command("cleanup") + " removes it once no manifest declares it")
		}
		if err == nil && r.Declared["state"] == "absent" {
			err = t.keptDatabase(things, false)
		}
		if err == nil {
			isRemoval := r.Declared["state"] == "absent"
			if !isRemoval {
				err = t.onUnmounted(mounts)
			}
			if err == nil {
				err = t.afterUnmount(earlierMounts)
			}
			if err != nil && (isRemoval || t.Kind == drift.Directory) { // it is out of reach, and no file is missing
				result.Impossible = append(result.Impossible, t.String()+": "+err.Error())
				continue
			}
		}
		if err == nil && r.Content != "" {
			err = t.keyInTheWay(keptKeys)
		}
		if err == nil && r.Content != "" {
			err = result.addContent(dir, i, r, contents)
		}
		if err != nil {
			result.lose(t, err.Error())
			continue
		}
		if r.Lost != "" {
			result.lose(t, r.Lost)
		} else if lost := t.lostInCopy(r); lost != "" { // what the run has changed comes back
			result.Impossible = append(result.Impossible, fmt.Sprintf("%s: %s", t, lost))
		}
		hasSuccessor := t.isFormer || t.changesKind && r.Declared["state"] != "absent"
		if !hasSuccessor && t.changedSince(unchanged) && !t.isAsBefore(unchanged) {
			result.Later = append(result.Later, strings.TrimPrefix(t.String(), "file "))
		}
		if t.Kind == "" && hasID[t.Name] {
			r.Declared["name"] = fmt.Sprintf("%s-%d", r.Declared["name"], i) // an earlier key of the same resource
			delete(r.Declared, "id")
		}
		if id, ok := r.Declared["id"].(string); ok {
			hasID[id] = true
		}
		if p, ok := r.Declared["path"].(string); ok {
			restored[p] = true
		}
		if t.strategy == drift.Restore {
			owners.name(r.Declared)
		}
		result.reverted = append(result.reverted, t)
		role := result.roleOf(t.Kind, r.Declared)
		if t.isCheckout() || t.mountPoint() != "" {
			role = result.roleOf(drift.Directory, nil) // after its service has stopped, and in order with the files around it
		} else if t.isProject() && r.Declared["state"] == "up" {
			role = result.roleOf(drift.Unit, nil)
		} else if t.Kind == "" && host.PartsOf(t.resource()) == nil {
			role = result.does + "resources" // while the services and packages that it needs are still there
		}
		resources, byRole[role] = append(resources, r.Declared), append(byRole[role], r.Declared)
		if t.isCheckout() && r.Declared["state"] != "absent" {
			byRole[role] = append(byRole[role], t.sharedPaths(things)...)
		}
	}
	for _, t := range things {
		step, found := steps[t]
		if !found {
			continue
		}
		command := t.compileAgain(step, resources)
		if command == nil {
			result.Impossible = append(result.Impossible, fmt.Sprintf("%s: the compiled form of %s stays as it is", t, step.source))
			continue
		}
		role := result.roleOf(drift.File, nil)
		resources, byRole[role] = append(resources, command), append(byRole[role], command)
	}
	for _, t := range things {
		readAgain(resources, t, restored)
	}
	for _, t := range slices.Concat(readers, result.broughtDown(f, slices.Concat(things, readers), restored)) {
		unit := map[string]any{"type": "systemd_unit", "name": t.Name, "state": "started"}
		hasRestoredInput := readAgain(append(resources, unit), t, restored)
		if !hasRestoredInput && !t.isDown {
			continue
		}
		if t.isDown || t.mustRun || result.isRunning(t) {
			role := result.roleOf(t.Kind, unit)
			resources, byRole[role] = append(resources, unit), append(byRole[role], unit)
		}
	}
	result.addProbes(resources)
	result.Resources = len(resources)
	var names []string
	for _, role := range roles {
		if role = result.does + role; len(byRole[role]) == 0 {
			continue
		}
		names = append(names, role)
		if err := result.writeRole(dir, role, description, byRole[role]); err != nil {
			return err
		}
	}
	return writeRecord(dir, result.Host, names)
}

// lose records why a thing does not come back, or not all of it.
func (result *Result) lose(t *thing, why string) {
	result.Impossible = append(result.Impossible, t.String()+": "+why)
	if t.Kind.IsPath() {
		result.Unrestored = append(result.Unrestored, t.Name)
	}
}

// writeRecord completes the catalog in dir with the host's record and the settings.
func writeRecord(dir, host string, roles []string) error {
	if err := write(filepath.Join(dir, "catalog.yaml"), []byte(catalog.DerivedSettings)); err != nil {
		return err
	}
	return writeYAML(filepath.Join(dir, "hosts", host+".yaml"), map[string]any{"name": host, "roles": roles})
}

// isRunning reports whether the unit of a thing is known to run. If systemd does not answer, the undo must not start the unit, and
// says that it is left as it is.
func (result *Result) isRunning(t *thing) bool {
	runs, err := t.on.runs(t.Name)
	if err != nil {
		result.Impossible = append(result.Impossible, fmt.Sprintf("%s: it does not read its restored files, since it is unknown whether it runs: %v", t, err))
	}
	return runs
}

// isGoneAccount reports whether something else removed a user or a group after the run. An undo must let nobody in again.
func (t *thing) isGoneAccount() bool {
	isAccount := t.Kind == drift.User || t.Kind == drift.AccountGroup
	return isAccount && t.resource().Text("state") != "absent" && !t.on.mayHaveAccount(t.Kind, t.Name)
}

// changedSince reports whether something else has changed the thing since the run.
func (t *thing) changedSince(unchanged Unchanged) bool {
	if t.Kind == drift.Package {
		return t.on.changedAfter(t.Name, t.at, "install", "upgrade", "remove")
	}
	if !t.Kind.IsPath() || !t.content {
		return false
	}
	same, err := unchanged(t.Name, t.after)
	return err != nil || !same
}

// isAsBefore reports whether a file has its old content again, or a new file or package is gone.
func (t *thing) isAsBefore(unchanged Unchanged) bool {
	if t.Kind == drift.Package {
		installed, err := t.on.installedPackages()
		isSame := func(p pkgdb.Package) bool { return p.Name == pkgdb.BaseName(t.Name) }
		return err == nil && t.isNew() && !slices.ContainsFunc(installed, isSame)
	}
	if t.isNew() {
		return !t.on.mayExist(t.Name)
	}

	same, err := unchanged(t.Name, t.OldContent())
	return t.OldContent() != "" && err == nil && same
}

// writeRole writes the manifest of a role. It leaves out what no manifest can declare, such as a group with an unusual name, because that
// would keep everything else from coming back.
func (result *Result) writeRole(dir, role, description string, resources []map[string]any) error {
	write := func(resources ...map[string]any) (valid bool, err error) {
		err = writeYAML(filepath.Join(dir, "host-roles", role+".yaml"), map[string]any{
			"role": role, "version": 1, "description": description, "resources": resources,
		})
		if err != nil {
			return false, err
		}
		c, err := openCatalog(dir)
		if err != nil {
			return false, err
		}
		defer c.Close()
		record := c.Role(role)
		return record != nil && record.Complete, nil
	}
	if valid, err := write(resources...); valid || err != nil {
		return err
	}
	var kept []map[string]any
	for _, r := range resources {
		lost := "state"
		for _, field := range []string{"", "groups", "comment", "shell", "home"} { // an account can come back without one of these
			part := maps.Clone(r)
			delete(part, field)
			valid, err := write(part)
			if err != nil {
				return err
			}
			if valid {
				kept, lost = append(kept, part), field
				break
			}
		}
		if lost != "" {
			result.Impossible = append(result.Impossible, fmt.Sprintf("%s %s: the old %s, which no manifest can declare", r["type"], cmp.Or(r["path"], r["name"]), lost))
		}
		if file, isPath := r["path"].(string); isPath && lost != "" {
			result.Unrestored = append(result.Unrestored, file)
		}
	}
	result.Resources -= len(resources) - len(kept)
	_, err := write(kept...)
	return err
}

func writeYAML(name string, document any) error {
	raw, err := yaml.Marshal(document)
	if err != nil {
		return err
	}
	return write(name, raw)
}

func write(name string, content []byte) error {
	f, err := create(name)
	if err != nil {
		return err
	}

	_, err = f.Write(content)
	return errors.Join(err, f.Close())
}

// create returns an empty private file. It makes the directories that are missing.
func create(name string) (*os.File, error) {
	const flags = os.O_WRONLY | os.O_CREATE | os.O_TRUNC
	f, err := os.OpenFile(name, flags, 0o600)
	if !errors.Is(err, os.ErrNotExist) {
		return f, err
	}

	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return nil, err
	}
	return os.OpenFile(name, flags, 0o600)
}
