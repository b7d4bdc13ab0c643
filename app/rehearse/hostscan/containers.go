package hostscan

import (
	"maps"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/internal/effect/backups"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/services"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// setApart keeps the walks of other directories out of Docker's own, and out of the containers' data.
func (s *survey) setApart() {
	s.apart = map[string]bool{}
	for _, dir := range s.facts.Docker.Stores {
		s.apart[dir] = true
	}
	for _, data := range s.facts.Docker.Data {
		s.apart[data.Path] = true
	}
}

// addContainers adds the Compose projects, the other containers that run, and the volumes and mounted data of all.
func (s *survey) addContainers() {
	d := s.facts.Docker
	for _, p := range d.Projects() {
		s.add(Item{ID: "compose:" + p.WorkingDir, Kind: Unit, Application: discover.RoleName(p.Project)})
	}
	for _, c := range d.Single() {
		if c.Status != docker.Exited && c.Status != docker.Created {
			s.add(Item{ID: "container:" + c.Name, Kind: Unit, Application: "docker"})
		}
	}
	for _, data := range d.Data {
		if s.isForeign(data.Path) { // its mount point is listed
			continue
		}
		it := s.measure(data.Path)
		it.Use, it.Package, it.Application = data.Use, "", "docker"
		if data.Project != "" {
			it.Application = discover.RoleName(data.Project)
		}
		if backups.InAnonymousVolume(data.Path) { // also while it has no files
			it.Gap = s.backups.Gap(data.Path)
		}
		if it.Files > 0 || data.IsWritten { // an empty one will get data
			s.add(it)
		}
	}
	if d.Daemon == docker.Running {
		s.Items = slices.DeleteFunc(s.Items, func(it Item) bool { return setByDocker().MatchString(it.ID) })
	}
}

// setByDocker matches what the daemons change when they start, and those of their rules for a published port that do not name Docker.
var setByDocker = lazy.Whole(
	`sysctl:net\.ipv[46]\.(ip_forward|conf\.(all|default)\.forwarding)`, `directory:/etc/cni(/net\.d)?`, `ip6?tables:-t filter -P FORWARD DROP`,
	`ip6?tables:-t nat -A POSTROUTING -s \S+/(32|128) -d \S+/(32|128) .* --dport \d+ -j MASQUERADE`,
	`iptables:-t raw -A PREROUTING -d 127\.\S+ ! -i lo .* -j DROP`,
)

// allowForDocker accounts for a rebuilt system in which Docker does not run. That system has neither the daemons nor the ports that
// they publish, and it counts what the catalog puts into a container's data as a part of the directory around it.
func (x *comparer) allowForDocker() {
	ofDaemon := func(_ string, it Item) bool {
		unit := strings.TrimPrefix(it.Resource, "systemd_unit:")
		if it.Kind == Unit {
			unit = it.Name()
		}
		return slices.Contains(services.DockerUnits(), unit)
	}
	maps.DeleteFunc(x.live, ofDaemon)
	maps.DeleteFunc(x.rebuilt, ofDaemon)
	for id, data := range x.live {
		if data.Use == "" {
			continue
		}
		delete(x.rebuilt, "directory:"+data.Name())
		for _, around := range x.rebuilt {
			hasAll := data.Files > 0 && around.Kind == Data && subpath.Within(data.Name(), around.Name()) && data.Entries != nil && len(lostEntries(data, around)) == 0
			if hasAll {
				delete(x.live, id)
			}
		}
	}
}
