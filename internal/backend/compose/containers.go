package compose

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/livestate"
)

// containerRecord is what the label config-hash does not cover, so that Compose would not notice a change of it.
type containerRecord struct {
	// Given is the digest of its service's configs, secrets and volume names.
	Given   string `json:"given,omitempty"`
	Restart string `json:"restart,omitempty"`
	// Networks are those of the Compose files to which it is attached.
	Networks []string `json:"networks,omitempty"`
}

func (p *project) recordOf(c docker.Container) containerRecord {
	r := containerRecord{Restart: c.RestartPolicy}
	for _, network := range sharedIn("network", p.name, p.networks, p.substituted) {
		if slices.Contains(c.Networks, network.Name) {
			r.Networks = append(r.Networks, network.Name)
		}
	}
	if s := p.Services[c.Compose.Service]; s != nil {
		given := p.namedVolumes(s)
		for _, key := range s.uses {
			given = append(given, fmt.Sprintf("%s %q", key, p.supplies[key]))
		}
		r.Given = livestate.Digest(fmt.Sprintf("%s %q", c.ID, sortedSet(given)))
	}
	return r
}

// alteration describes how a container differs from its record, or returns "".
func (p *project) alteration(c docker.Container) string {
	name := c.Compose.Service
	was, isRecorded := p.record.Containers[c.ID]
	if !isRecorded {
		return ""
	}
	now := p.recordOf(c)
	lost := slices.DeleteFunc(slices.Clone(was.Networks), func(network string) bool { return slices.Contains(c.Networks, network) })
	wasStopped := was.Restart == "always" && now.Restart == "unless-stopped" // see stop
	switch {
	case len(lost) > 0:
		return name + " is detached from the network " + strings.Join(lost, ", ")
	case now.Restart != was.Restart && !wasStopped:
		return fmt.Sprintf("%s has the restart policy %s, and was brought up with %s", name, now.Restart, was.Restart)
	case now.Given != was.Given && !p.IsPartial:
		return name + " was created with other configs, secrets or volumes"
	}
	return ""
}

// needsRecreation reports whether an up must recreate a container that Compose may leave as it is. Only a record shows what Compose has
// copied into a container.
func (p *project) needsRecreation(c docker.Container) bool {
	s := p.Services[c.Compose.Service]
	if s == nil || p.hasLostNetwork(c) {
		return p.hasLostNetwork(c)
	}
	was, isRecorded := p.record.Containers[c.ID]
	if isRecorded {
		return p.alteration(c) != "" || was.Given != p.recordOf(c).Given
	}
	return slices.ContainsFunc(s.uses, func(key string) bool { return p.supplies[key].Content+p.supplies[key].Environment != "" })
}

// surplus returns the containers that an up removes because their service has more than its files ask for.
func (p *project) surplus() (extra []docker.Container) {
	all := p.judged()
	slices.SortStableFunc(all, func(a, b docker.Container) int { return a.Compose.Number - b.Compose.Number })
	counts := map[string]int{}
	for _, c := range all {
		counts[c.Compose.Service]++
		s := p.Services[c.Compose.Service]
		if s != nil && counts[c.Compose.Service] > s.replicas {
			extra = append(extra, c)
		}
	}
	return extra
}

// leftBehind returns the volumes and the writable mounted directories that the containers use now, and that none will use after an up.
func (p *project) leftBehind() []string {
	var used, kept []string
	surplus := p.surplus()
	for name, s := range p.Services {
		if p.isActive(name) {
			kept = append(kept, p.namedVolumes(s)...)
		}
	}
	moving := slices.DeleteFunc(slices.Clone(p.others), func(c docker.Container) bool { return p.formerDir == "" || c.Compose.Project != p.name })
	for _, c := range slices.Concat(p.containers, moving) {
		isRemoved := slices.Contains(p.orphans(), c.Compose.Service) || slices.ContainsFunc(surplus, func(k docker.Container) bool { return k.ID == c.ID })
		for _, m := range c.Mounts {
			isReplaced := isRemoved || p.isActive(c.Compose.Service) && !p.Services[c.Compose.Service].borrowsVolumes
			if isReplaced && p.dropsDirectory(m) {
				used = append(used, m.Source)
			}
			if m.Name == "" {
				continue
			}
			used = append(used, m.Name)
			if !isRemoved && p.inherits(c.Compose.Service, m) {
				kept = append(kept, m.Name)
			}
		}
	}
	return slices.DeleteFunc(sortedSet(used), func(name string) bool { return slices.Contains(kept, name) })
}

// dropsDirectory reports whether a mount is a writable directory that the files no longer mount.
func (p *project) dropsDirectory(m docker.Mount) bool {
	if m.Kind != "bind" || !m.Writable || slices.Contains(p.Mounted, m.Source) {
		return false
	}
	s, real, err := p.host.Tree().Follow(m.Source)
	isMounted := slices.ContainsFunc(p.Mounted, func(source string) bool { return p.resolved(source) == real })
	return err == nil && s.Kind == fsys.KindDirectory && !isMounted
}

// inherits reports whether the next container of a service has a volume of the present one, although the files may not name it.
func (p *project) inherits(service string, m docker.Mount) bool {
	if !p.isActive(service) {
		return true
	}
	s := p.Services[service]
	source, isDeclared := s.mounts[m.Destination]
	if isDeclared {
		return source == ""
	}
	return p.isUndeclaredVolume(service, m) || s.borrowsVolumes // admitImage checks the former
}

// isUndeclaredVolume reports whether a mount is an anonymous volume that the files did not ask for
// at the last up.
func (p *project) isUndeclaredVolume(service string, m docker.Mount) bool {
	isAnonymous := len(m.Name) == 64 && strings.Trim(m.Name, "0123456789abcdef") == ""
	return isAnonymous && !slices.Contains(p.record.Services[service].Anonymous, m.Destination)
}

// namedVolumes returns the daemon's names of the volumes that a service mounts by name.
func (p *project) namedVolumes(s *Service) (names []string) {
	for _, key := range s.mounts {
		section, isVolume := p.volumes[key]
		if isVolume {
			names = append(names, sharedIn("volume", p.name, map[string]sharedSection{key: section}, p.substituted)[0].Name)
		}
	}
	return names
}

// anonymousTargets returns where the files mount anonymous volumes.
func (s *Service) anonymousTargets() (targets []string) {
	for target, source := range s.mounts {
		if source == "" {
			targets = append(targets, target)
		}
	}
	return sortedSet(targets)
}
