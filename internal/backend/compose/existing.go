package compose

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/internal/system/docker"
)

// Trouble returns what a check would report about the containers of a project that is declared up, or "".
func (d *Definition) Trouble(containers []docker.Container) string {
	var reply Reply
	p := &project{Definition: d, containers: containers}
	p.describeContainers(&reply)
	found := []string{reply.Missing, reply.Stopped, reply.Looping, reply.Unhealthy}
	if orphans := p.orphans(); len(orphans) > 0 {
		found = append(found, "its files do not define "+strings.Join(orphans, ", "))
	}
	return strings.Join(slices.DeleteFunc(found, func(text string) bool { return text == "" }), "; ")
}

// Runs reports whether one of some containers runs.
func Runs(containers []docker.Container) bool { return slices.ContainsFunc(containers, isRunning) }

// ProfilesOf returns the profiles with which some containers were brought up, or nil if the definition activates them already. No label
// records profiles, so it returns those of which every service has a container that is in use.
func (d *Definition) ProfilesOf(containers []docker.Container) (profiles []string) {
	p := &project{Definition: d}
	isLeftOver := func(c docker.Container) bool { return Runs(containers) && !isRunning(c) && !p.isFinishedJob(c) }
	inUse := servicesOf(slices.DeleteFunc(slices.Clone(containers), isLeftOver))
	members := map[string][]string{}
	for name, s := range d.Services {
		for _, profile := range s.Profiles {
			members[profile] = append(members[profile], name)
		}
	}
	var covered []string
	for _, profile := range slices.Sorted(maps.Keys(members)) {
		isComplete := !slices.ContainsFunc(members[profile], func(name string) bool { return !slices.Contains(inUse, name) })
		addsService := slices.ContainsFunc(members[profile], func(name string) bool { return !slices.Contains(covered, name) })
		if isComplete && addsService {
			profiles = append(profiles, profile)
			covered = append(covered, members[profile]...)
		}
	}
	if !slices.ContainsFunc(covered, func(name string) bool { return !d.isActive(name) }) {
		return nil
	}
	return profiles
}

// Shared is a network or a volume in a Compose file.
type Shared struct {
	// Kind is network or volume, and Name is the daemon's.
	Kind, Name string
	// IsExternal is set if Compose expects it to exist, and does not create it.
	IsExternal bool
}

type sharedSection struct {
	Name string
	// External is true, or has the name in the form of older files.
	External any
}

// SharedBy returns the networks and the volumes in the Compose files of the project with a name.
func (d *Definition) SharedBy(name string, read ReadFile) (all []Shared, err error) {
	found := variables{}
	for _, file := range d.EnvFiles {
		content, err := read(file)
		if err != nil {
			return nil, err
		}
		found.add(string(content))
	}
	for _, file := range d.Files {
		content, err := read(file)
		if err != nil {
			return nil, err
		}
		var doc struct{ Networks, Volumes map[string]sharedSection }
		if yaml.Unmarshal(content, &doc) != nil { // its error could quote a secret
			return nil, fmt.Errorf("%s is not a Compose file", file)
		}
		all = slices.Concat(all, sharedIn("network", name, doc.Networks, found), sharedIn("volume", name, doc.Volumes, found))
	}
	return all, nil
}

func sharedIn(kind, project string, sections map[string]sharedSection, v variables) (all []Shared) {
	for _, key := range slices.Sorted(maps.Keys(sections)) {
		section := sections[key]
		s := Shared{Kind: kind, Name: key, IsExternal: section.External != nil && section.External != false}
		if !s.IsExternal {
			s.Name = project + "_" + key
		}
		for _, name := range append(texts(member(section.External, "name"), ""), section.Name) {
			if name != "" {
				s.Name = v.expand(name)
			}
		}
		all = append(all, s)
	}
	return all
}
