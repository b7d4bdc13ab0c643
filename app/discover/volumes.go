package discover

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// anonymousVolume matches the name that Docker gives to a volume without one.
var anonymousVolume = lazy.Regexp(`^[0-9a-f]{64}$`)

// listContainers returns Docker's containers and their data. With an error, it still returns the volumes that are on the disk.
func (h Host) listContainers(ctx context.Context) (inventory.Docker, error) {
	state, failure := h.Docker.Survey(ctx)
	for i, c := range state.Containers {
		if filepath.IsAbs(c.Compose.WorkingDir) {
			state.Containers[i].Compose.WorkingDir = h.resolved(filepath.Clean(c.Compose.WorkingDir))
		}
	}
	found := inventory.Docker{State: state}
	root := h.dockerRoot(state)
	_, err := os.Stat(h.path(root))
	if errors.Is(err, fs.ErrNotExist) && state.Daemon != docker.Running {
		return found, failure
	}
	found.Stores = []string{root, "/var/lib/containerd", "/opt/containerd"}
	volumes, err := h.volumes(root, state)
	found.Data = slices.Concat(volumes, h.mountedData(found))
	slices.SortFunc(found.Data, func(a, b inventory.ContainerData) int { return strings.Compare(a.Path, b.Path) })
	if failure == nil && state.Daemon != docker.Running && h.hasEntries(root+"/containers") {
		failure = errors.New("the containers and Compose projects are unknown, because Docker does not run; start " + docker.Service)
	}
	return found, cmp.Or(failure, err)
}

func (h Host) hasEntries(dir string) bool {
	entries, err := os.ReadDir(h.path(dir))
	return err == nil && len(entries) > 0
}

// dockerRoot returns the directory in which the daemon keeps its images, containers and volumes.
func (h Host) dockerRoot(state docker.State) string {
	for _, c := range state.Containers {
		for _, m := range c.Mounts {
			root, isLocal := strings.CutSuffix(m.Source, "/volumes/"+m.Name+"/_data")
			if m.Kind == "volume" && isLocal {
				return root
			}
		}
	}
	var settings struct {
		Root string `json:"data-root"`
	}
	raw, err := os.ReadFile(h.path("/etc/docker/daemon.json"))
	if err == nil && json.Unmarshal(raw, &settings) == nil && filepath.IsAbs(settings.Root) {
		return filepath.Clean(settings.Root)
	}
	return "/var/lib/docker"
}

// volumes returns the volumes by name. Anonymous ones that no container uses can be very many, so their directory stands for them.
func (h Host) volumes(root string, state docker.State) (all []inventory.ContainerData, err error) {
	dir := root + "/volumes"
	entries, err := os.ReadDir(h.path(dir))
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	var names []string
	for _, e := range entries {
		if e.IsDir() {
			names = append(names, e.Name())
		}
	}
	for _, c := range state.Containers { // a volume of another driver has no directory
		for _, m := range c.Mounts {
			if m.Kind == "volume" {
				names = append(names, m.Name)
			}
		}
	}
	hasOthers := false
	for _, name := range sortedSet(names) {
		data := inventory.ContainerData{Path: dir + "/" + name + "/_data", Use: "the volume " + name, IsWritten: true}
		users := usersOf(state.Containers, func(m docker.Mount) bool { return m.Kind == "volume" && m.Name == name })
		isAnonymous := anonymousVolume().MatchString(name)
		switch {
		case isAnonymous && len(users) == 0:
			hasOthers = true
			continue
		case isAnonymous:
			data.Use = "an anonymous volume"
		case len(users) == 0 && state.Daemon == docker.Running:
			data.Use += ", which no container uses"
		}
		all = append(all, withUsers(data, " of ", users))
	}
	if hasOthers {
		all = append(all, inventory.ContainerData{Path: dir, Use: "the anonymous volumes of no known container"})
	}
	if h.hasEntries(root + "/swarm") {
		all = append(all, inventory.ContainerData{Path: root + "/swarm", Use: "the state of Docker's swarm"})
	}
	return all, err
}

// usersOf returns the containers that have a matching mount.
func usersOf(containers []docker.Container, matches func(docker.Mount) bool) []docker.Container {
	return slices.DeleteFunc(slices.Clone(containers), func(c docker.Container) bool { return !slices.ContainsFunc(c.Mounts, matches) })
}

// withUsers adds the containers that use some data to its description.
func withUsers(data inventory.ContainerData, preposition string, users []docker.Container) inventory.ContainerData {
	if len(users) == 0 {
		return data
	}
	var names []string
	for _, c := range users {
		names = append(names, c.Name)
		data.Project = cmp.Or(data.Project, c.Compose.Project)
	}
	data.Use += preposition + firstOf(names)
	return data
}

// mountedData returns the paths of the host that containers mount, and that are neither the system's nor configuration.
func (h Host) mountedData(d inventory.Docker) (all []inventory.ContainerData) {
	for _, b := range h.binds(d, d.Containers) {
		_, isConfiguration := h.configurationIn(b)
		hasProject := slices.ContainsFunc(d.Projects(), func(p inventory.Project) bool { return subpath.Within(p.WorkingDir, b.path) })
		if isConfiguration || hasProject && !b.isWritten { // a container that only reads a whole tree probably makes backups
			continue
		}
		users := usersOf(d.Containers, func(m docker.Mount) bool { return h.sourceOf(m) == b.path })
		all = append(all, withUsers(inventory.ContainerData{Path: b.path, Use: "mounted", IsWritten: b.isWritten}, " in ", users))
	}
	return all
}

// isWrittenByContainer reports whether a path is in data that a container may write.
func (m *Machine) isWrittenByContainer(path string) bool {
	return slices.ContainsFunc(m.facts.Docker.Data, func(d inventory.ContainerData) bool { return d.IsWritten && subpath.Within(path, d.Path) })
}
