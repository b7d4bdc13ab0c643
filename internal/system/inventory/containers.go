package inventory

import (
	"maps"
	"slices"

	"gyrum.ai/internal/system/docker"
)

// Docker is what a host's Docker daemon has.
type Docker struct {
	docker.State
	// Stores are the directories in which the daemons keep images and containers. Of what is in them, only Data needs a backup.
	Stores []string
	// Data is sorted by path.
	Data []ContainerData
}

// ContainerData is a volume, or a mounted path of the host that is not configuration.
type ContainerData struct {
	Path string
	// Use names the volume and its containers, in words.
	Use string
	// Project is empty unless a container of a Compose project uses it. IsWritten is set if a container may write to it.
	Project   string
	IsWritten bool
}

// Project is a Compose project that has containers.
type Project struct {
	// Compose has the labels of its newest container, because Compose does not relabel those that it keeps.
	docker.Compose
	Containers []docker.Container
}

// Projects returns the Compose projects, sorted by name.
func (d Docker) Projects() (all []Project) {
	names := map[string]bool{}
	for _, c := range d.Containers {
		names[c.Compose.Project] = true
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		containers := d.Project(name)
		if len(containers) > 0 {
			newest := slices.MaxFunc(containers, func(a, b docker.Container) int { return a.Created.Compare(b.Created) })
			all = append(all, Project{Compose: newest.Compose, Containers: containers})
		}
	}
	return all
}

// Single returns the containers outside any project.
func (d Docker) Single() []docker.Container {
	return slices.DeleteFunc(slices.Clone(d.Containers), func(c docker.Container) bool { return c.Compose.Project != "" })
}

func (q *query) readContainers() {
	q.facts.Docker = Docker{}
	if q.ListContainers == nil {
		return
	}
	var err error
	q.facts.Docker, err = q.ListContainers(q.ctx)
	q.fail(err)
}
