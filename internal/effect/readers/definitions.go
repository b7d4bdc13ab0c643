package readers

import (
	"context"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/services"
)

// This file finds the services that keep their old definition, because nothing restarts them.

// loadsOfDefinition returns the restarts that a change of a unit file or a drop-in needs, and that
// the catalog does not bring about.
func (s *Survey) loadsOfDefinition(ctx context.Context, p string) (all []dueLoad) {
	d, isDefinition := unitfile.DefinitionAt(p)
	isOfService := isDefinition && !unitfile.Quadlet(p) && path.Ext(d.Name) == ".service"
	isForPrefix := strings.HasSuffix(d.Name, "-.service") && !strings.Contains(d.Name, "@")
	if !isOfService || isForPrefix {
		return nil
	}

	units := []string{d.Name}
	prefix, _, hasTemplate := strings.Cut(d.Name, "@")
	if isTemplate(d.Name) {
		isOther := func(unit string) bool {
			return !strings.HasPrefix(unit, prefix+"@") || path.Ext(unit) != ".service"
		}
		units = slices.DeleteFunc(s.loadedInstances(ctx), isOther)
	}
	// The instances of a package, such as getty@ and user@, may run until the next boot.
	isPackaged := hasTemplate && d.DropIn && !(diskFiles{s.host}).exists(localUnits+prefix+"@.service")

	for _, unit := range units {
		service := s.serviceOf(ctx, unit)
		follows := s.followsItsFiles(unit) || (!hasTemplate && slices.ContainsFunc(service.Units(), s.followsItsFiles))
		if !follows && !s.declaresLoad(ctx, service, p) && !s.keepsSettings(ctx, p) {
			all = append(all, dueLoad{Path: p, Unit: unit, Load: services.Restart, Guessed: isPackaged})
		}
	}
	return all
}

// followsItsFiles reports whether the catalog restarts a unit when its definition changes, or stops
// it.
func (s *Survey) followsItsFiles(unit string) bool {
	res := s.host.UnitOwner(unit)
	return res != nil && (res.Text("state") != "" || res.Field("restart_on") != nil || res.Field("reload_on") != nil)
}

// forManager are the beginnings of the settings of a service that take effect with a daemon-reload.
var forManager = []string{"Restart", "Timeout", "ExecStop", "ExecReload", "Kill", "SuccessExitStatus", "StartLimit",
	"MemoryMax", "MemoryHigh", "MemoryLow", "MemoryMin", "MemorySwapMax",
	"CPUQuota", "CPUWeight", "IOWeight", "TasksMax"}

// keepsSettings reports whether a change of a unit file or a quadlet leaves alone all that a
// process is started with, and all that Podman creates.
func (s *Survey) keepsSettings(ctx context.Context, p string) bool {
	var planned *PathChange
	for _, res := range s.resourcesByPath()[p] {
		next, err := s.host.Planned(ctx, res, planned)
		if err != nil || s.host.KeepsContent(res) {
			return false
		}
		planned = &next
	}
	if planned == nil {
		return false
	}

	removesDropIn := planned.Kind == "" && path.Ext(p) == ".conf"
	if planned.Content == nil && !removesDropIn {
		return false
	}

	isForManager := func(one unitfile.Setting) bool {
		begins := func(name string) bool { return strings.HasPrefix(one.Key, name) }
		appliesAtOnce := one.Section == "Service" && slices.ContainsFunc(forManager, begins)
		return one.Section == "Unit" || one.Section == "Install" || appliesAtOnce
	}
	settings := func(text []byte) unitfile.Settings { return slices.DeleteFunc(unitfile.Parse("", text), isForManager) }
	return slices.Equal(settings(diskFiles{s.host}.Read(p)), settings(planned.Content))
}

// hasOldProcess reports whether a daemon has run since before its definition changed. A reload
// does not give it the new one.
func (s *Survey) hasOldProcess(ctx context.Context, d dueLoad) (bool, error) {
	_, hasProcess, err := s.loads.ConfigurationLoaded(ctx, d.Unit, "")
	if err != nil || !hasProcess {
		return false, err
	}
	return s.isRestartDue(ctx, d)
}

// definitionWarning is the warning for a due load of a unit file or a drop-in.
func (s *Survey) definitionWarning(d dueLoad) drift.Reason {
	warning := d.warning()
	isGone := len(diskFiles{s.host}.Read(d.Path)) == 0 || isRemoval(s.host.Owner(d.Path))
	if isGone && path.Ext(d.Path) != ".conf" {
		warning.Text += ", or stop it if it has no unit file any more"
	}
	return warning
}
