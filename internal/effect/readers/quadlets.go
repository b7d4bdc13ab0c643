package readers

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/services"
	"gyrum.ai/internal/util/tool"
)

// loadsOfQuadlet returns the containers that nothing restarts for a change of a quadlet, and the
// volumes and networks that it redefines.
func (s *Survey) loadsOfQuadlet(ctx context.Context, p string) (all []dueLoad) {
	if !unitfile.IsQuadletDefinition(p) || s.keepsSettings(ctx, p) {
		return nil
	}
	disk := diskFiles{s.host}
	isMadeFrom := func(service unitfile.QuadletService) bool {
		return service.IsMadeFrom(p) || disk.Resolve(service.Source) == p
	}

	for _, unit := range s.generatedServices(ctx) {
		service, _ := unitfile.FindQuadlet(disk.Read, unit)
		isDaemon := unitfile.RunsContainers(service.Source) && service.Settings.Last("Service", "Type") != "oneshot"
		isChanged := isDaemon && slices.ContainsFunc(append(service.Images(disk.Read), service), isMadeFrom)
		switch {
		case service.Created() != "" && isMadeFrom(service):
			all = append(all, dueLoad{Path: p, Unit: unit, Load: services.Restart, Guessed: true})
		case isChanged && !s.followsItsFiles(unit) && !s.declaresLoad(ctx, services.Service{Unit: unit}, p):
			all = append(all, dueLoad{Path: p, Unit: unit, Load: services.Restart})
		}
	}
	return all
}

// generatedServices returns the services that generators have made, with instances for templates.
func (s *Survey) generatedServices(ctx context.Context) (units []string) {
	for _, file := range (diskFiles{s.host}).Glob(unitfile.GeneratedDir + "/*.service") {
		units = append(units, path.Base(file))
	}
	if slices.ContainsFunc(units, isTemplate) {
		units = append(slices.DeleteFunc(units, isTemplate), s.loadedInstances(ctx)...)
	}
	slices.Sort(units)
	return slices.Compact(units)
}

// containersReading returns the services of the lasting containers whose quadlets name a path as an
// environment file.
func (s *Survey) containersReading(ctx context.Context, p string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byEnvironment != nil {
		return s.byEnvironment[p]
	}

	s.byEnvironment = map[string][]string{}
	for _, unit := range s.generatedServices(ctx) {
		service, _ := unitfile.FindQuadlet(diskFiles{s.host}.Read, unit)
		if service.Settings.Last("Service", "Type") == "oneshot" {
			continue
		}
		for _, file := range service.EnvironmentFiles(unit) {
			s.byEnvironment[file] = append(s.byEnvironment[file], unit)
		}
	}
	return s.byEnvironment[p]
}

// redefines reports whether a record is that of a volume or a network, which no restart changes. It
// is marked as guessed, so that it is no problem, and earlier versions ignore it.
func (s *Survey) redefines(d dueLoad) bool {
	if !d.Guessed || !unitfile.IsQuadletDefinition(d.Path) {
		return false
	}
	service, _ := unitfile.FindQuadlet(diskFiles{s.host}.Read, d.Unit)
	return service.Created() != ""
}

// hasOldDefinition reports whether a volume or a network was created before its quadlet changed.
func (s *Survey) hasOldDefinition(d dueLoad) (bool, error) {
	disk := diskFiles{s.host}
	service, _ := unitfile.FindQuadlet(disk.Read, d.Unit)
	created, _, err := s.host.Tree().Follow(service.Place(disk.Read))
	return created.Exists && created.MTime < d.At, err
}

// warningOf returns the warning for a due load. That of a quadlet depends on what Podman has made
// of it.
func (s *Survey) warningOf(d dueLoad) drift.Reason {
	if unitfile.Holds(d.Path) && !unitfile.IsQuadletDefinition(d.Path) {
		return s.definitionWarning(d)
	}
	isOfContainer := unitfile.IsQuadletDefinition(d.Path) && !d.Guessed && !s.followsItsFiles(d.Unit)
	if !isOfContainer && !s.redefines(d) {
		return d.warning()
	}

	disk := diskFiles{s.host}
	service, isGenerated := unitfile.FindQuadlet(disk.Read, d.Unit)
	unit := tool.ShellQuote(d.Unit)

	if s.redefines(d) {
		kind := strings.TrimPrefix(path.Ext(service.Source), ".")
		text := fmt.Sprintf("the %s %s keeps its old definition; to recreate it empty, run systemctl stop %s "+
			"and podman %[1]s rm %[2]s, and start its containers again", kind, service.Created(), unit)
		return drift.Reason{Code: drift.DataMoved, Text: text}
	}
	if !isGenerated {
		const text = "%s still runs, although Podman no longer generates it from %s; " +
			"run systemctl stop %s, or correct the quadlet and restart it"
		return drift.Reason{Code: reasonNotLoaded, Text: fmt.Sprintf(text, d.Unit, d.Path, unit)}
	}

	var restarts []string
	for _, image := range service.Images(disk.Read) {
		if image.IsMadeFrom(d.Path) {
			restarts = append(restarts, image.Name)
		}
	}
	text := fmt.Sprintf("%s has not loaded the change of %s; run systemctl restart %s",
		d.Unit, d.Path, tool.ShellWords(append(restarts, d.Unit)))
	return drift.Reason{Code: reasonNotLoaded, Text: text}
}
