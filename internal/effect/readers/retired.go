package readers

import (
	"maps"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/services"
)

// isRetiredBy reports whether a change is a part of the end of a service, whose test is then pointless. All changes are if its package
// goes. If the service only stays stopped, the files that it gets must still be valid, but it may lose any.
func (s *Survey) isRetiredBy(service services.Service, change *drift.Resource) bool {
	if change == nil {
		return false
	}
	if isRemoval(s.host.PackageOwner(service.Package)) {
		return true
	}
	mayListen := service.Name == services.SSHD // ssh.socket starts it for each login
	return isRemoval(change) && !mayListen && slices.ContainsFunc(service.Units(), s.staysStopped)
}

func (s *Survey) staysStopped(unit string) bool {
	res := s.host.UnitOwner(unit)
	return res != nil && declares.StaysStopped(res)
}

// onlyRetires reports whether a validator is for a unit that stays stopped, and all that it would see of some changes are removals.
func (s *Survey) onlyRetires(validated *drift.Resource, changed map[string]bool) bool {
	if !s.staysStopped(s.unitOfValidator(validated)) {
		return false
	}
	return !slices.ContainsFunc(slices.Collect(maps.Keys(changed)), func(p string) bool {
		return !isRemoval(s.host.Owner(p)) && s.dependsOn(validated, map[string]bool{p: true})
	})
}

func isRemoval(res *drift.Resource) bool { return res != nil && declares.Absent(res) }
