// Package quadlet reads the services that Podman has generated from its quadlets
// (podman-systemd.unit(5)). They show what no name does, such as the result of ServiceName= or of a
// drop-in.
package quadlet

import (
	"path"
	"slices"

	"gyrum.ai/internal/format/systemdpath"
	"gyrum.ai/internal/format/unitfile"
)

// GeneratedDir has the generated services.
const GeneratedDir = "/run/systemd/generator"

// Service is a generated service.
type Service struct {
	// Name is that of the unit or its template, and Source the path of its quadlet.
	Name, Source string
	Settings     unitfile.Settings
}

// Read returns the content of a file, or nil.
type Read func(file string) []byte

// Find returns the service with a name, and false if no quadlet has generated it.
func Find(read Read, name string) (Service, bool) {
	for _, file := range unitfile.FileNames(name) {
		settings := unitfile.Parse("", read(path.Join(GeneratedDir, file)))
		source := settings.Last("Unit", "SourcePath")
		if systemdpath.Quadlet(source) {
			return Service{Name: file, Source: source, Settings: settings}, true
		}
	}
	return Service{}, false
}

// Required returns the services of the quadlets that this one names, such as its image and its
// volumes.
func (s Service) Required(read Read) (all []Service) {
	for _, name := range s.Settings.Words("Unit", "Requires") {
		if other, ok := Find(read, name); ok {
			all = append(all, other)
		}
	}
	return all
}

// Images returns the services that pull or build the images of this one.
func (s Service) Images(read Read) (images []Service) {
	for _, other := range s.Required(read) {
		if slices.Contains([]string{".image", ".build"}, path.Ext(other.Source)) {
			images = append(images, other)
		}
	}
	return images
}

// EnvironmentFiles returns the files whose variables Podman gives to the container of a unit, which
// is the service or one of its instances.
func (s Service) EnvironmentFiles(unit string) (files []string) {
	command := s.Settings.Expand(unit).Words("Service", "ExecStart")
	for i := 1; i < len(command); i++ {
		if command[i-1] == "--env-file" {
			files = append(files, path.Clean(command[i]))
		}
	}
	return files
}

// DropIns returns the patterns for the drop-ins of the service's quadlet.
func (s Service) DropIns() (patterns []string) {
	for _, dir := range append(systemdpath.QuadletDirs(), path.Dir(s.Source)) {
		for _, name := range unitfile.DropInNames(path.Base(s.Source)) {
			patterns = append(patterns, path.Join(dir, name+".d", "*.conf"))
		}
	}
	slices.Sort(patterns)
	return slices.Compact(patterns)
}

// IsMadeFrom reports whether a file is the service's quadlet or one of its drop-ins.
func (s Service) IsMadeFrom(file string) bool {
	return file == s.Source || slices.ContainsFunc(s.DropIns(), func(pattern string) bool {
		matches, _ := path.Match(pattern, file) // a malformed pattern matches nothing
		return matches
	})
}

// RunsContainers reports whether a file is the quadlet of a container, a pod or a Kubernetes
// manifest.
func RunsContainers(file string) bool {
	return systemdpath.Quadlet(file) && slices.Contains([]string{".container", ".pod", ".kube"}, path.Ext(file))
}

// IsDefinition reports whether a file is a quadlet or a drop-in for quadlets.
func IsDefinition(file string) bool {
	// A directory such as container.d has the drop-ins of a whole type.
	asOfOne := path.Join("any."+path.Base(path.Dir(file)), path.Base(file))
	return systemdpath.Quadlet(file) && systemdpath.QuadletName(asOfOne)
}

// Created returns the name of the volume or the network that the service creates, or "".
func (s Service) Created() string {
	command := s.Settings.Words("Service", "ExecStart")
	if len(command) == 0 || !slices.Contains([]string{".volume", ".network"}, path.Ext(s.Source)) {
		return ""
	}
	return command[len(command)-1]
}

// Place returns the path at which Podman keeps what the service creates, or "".
func (s Service) Place(read Read) string {
	switch {
	case s.Created() == "":
		return ""
	case path.Ext(s.Source) == ".network":
		return "/etc/containers/networks/" + s.Created() + ".json"
	}

	storage := unitfile.Parse("", read("/etc/containers/storage.conf"))
	roots := append(storage.Words("storage", "graphroot"), "/var/lib/containers/storage")
	return path.Join(roots[0], "volumes", s.Created())
}
