package unitfile

import (
	"path"
	"slices"
)

// This file reads the services that Podman has generated from its quadlets
// (podman-systemd.unit(5)). They show what no name does, such as the result of ServiceName= or of a
// drop-in.

// GeneratedDir has the generated services.
const GeneratedDir = "/run/systemd/generator"

// QuadletService is a generated service.
type QuadletService struct {
	// Name is that of the unit or its template, and Source the path of its quadlet.
	Name, Source string
	Settings     Settings
}

// ReadFile returns the content of a file, or nil.
type ReadFile func(file string) []byte

// FindQuadlet returns the service with a name, and false if no quadlet has generated it.
func FindQuadlet(read ReadFile, name string) (QuadletService, bool) {
	for _, file := range FileNames(name) {
		settings := Parse("", read(path.Join(GeneratedDir, file)))
		source := settings.Last("Unit", "SourcePath")
		if Quadlet(source) {
			return QuadletService{Name: file, Source: source, Settings: settings}, true
		}
	}
	return QuadletService{}, false
}

// Required returns the services of the quadlets that this one names, such as its image and its
// volumes.
func (s QuadletService) Required(read ReadFile) (all []QuadletService) {
	for _, name := range s.Settings.Words("Unit", "Requires") {
		if other, ok := FindQuadlet(read, name); ok {
			all = append(all, other)
		}
	}
	return all
}

// Images returns the services that pull or build the images of this one.
func (s QuadletService) Images(read ReadFile) (images []QuadletService) {
	for _, other := range s.Required(read) {
		if slices.Contains([]string{".image", ".build"}, path.Ext(other.Source)) {
			images = append(images, other)
		}
	}
	return images
}

// EnvironmentFiles returns the files whose variables Podman gives to the container of a unit, which
// is the service or one of its instances.
func (s QuadletService) EnvironmentFiles(unit string) (files []string) {
	command := s.Settings.Expand(unit).Words("Service", "ExecStart")
	for i := 1; i < len(command); i++ {
		if command[i-1] == "--env-file" {
			files = append(files, path.Clean(command[i]))
		}
	}
	return files
}

// DropIns returns the patterns for the drop-ins of the service's quadlet.
func (s QuadletService) DropIns() (patterns []string) {
	for _, dir := range append(QuadletDirs(), path.Dir(s.Source)) {
		for _, name := range DropInNames(path.Base(s.Source)) {
			patterns = append(patterns, path.Join(dir, name+".d", "*.conf"))
		}
	}
	slices.Sort(patterns)
	return slices.Compact(patterns)
}

// IsMadeFrom reports whether a file is the service's quadlet or one of its drop-ins.
func (s QuadletService) IsMadeFrom(file string) bool {
	return file == s.Source || slices.ContainsFunc(s.DropIns(), func(pattern string) bool {
		matches, _ := path.Match(pattern, file) // a malformed pattern matches nothing
		return matches
	})
}

// RunsContainers reports whether a file is the quadlet of a container, a pod or a Kubernetes
// manifest.
func RunsContainers(file string) bool {
	return Quadlet(file) && slices.Contains([]string{".container", ".pod", ".kube"}, path.Ext(file))
}

// IsQuadletDefinition reports whether a file is a quadlet or a drop-in for quadlets.
func IsQuadletDefinition(file string) bool {
	// A directory such as container.d has the drop-ins of a whole type.
	asOfOne := path.Join("any."+path.Base(path.Dir(file)), path.Base(file))
	return Quadlet(file) && QuadletName(asOfOne)
}

// Created returns the name of the volume or the network that the service creates, or "".
func (s QuadletService) Created() string {
	command := s.Settings.Words("Service", "ExecStart")
	if len(command) == 0 || !slices.Contains([]string{".volume", ".network"}, path.Ext(s.Source)) {
		return ""
	}
	return command[len(command)-1]
}

// Place returns the path at which Podman keeps what the service creates, or "".
func (s QuadletService) Place(read ReadFile) string {
	switch {
	case s.Created() == "":
		return ""
	case path.Ext(s.Source) == ".network":
		return "/etc/containers/networks/" + s.Created() + ".json"
	}

	storage := Parse("", read("/etc/containers/storage.conf"))
	roots := append(storage.Words("storage", "graphroot"), "/var/lib/containers/storage")
	return path.Join(roots[0], "volumes", s.Created())
}
