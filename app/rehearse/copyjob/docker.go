package copyjob

import (
	"encoding/json"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/services"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/lazy"
)

// NoDocker is why a rehearsal skips the resources that NeedDocker returns.
const NoDocker = "a rehearsal runs no Docker and cannot pull images"

// dockerClient matches a command line that runs Docker's client with a subcommand or an option. As the argument of another program,
// such as systemctl or adduser, the word is followed by no more than a name.
var dockerClient = lazy.Regexp(`(^[-+!:@]*|[;&|("'\n]\s*|\b(sudo|exec|env|then|do|xargs)\s+)(\S*/)?docker(-compose)?\s+[a-z-]`, `/docker(-compose)?\s+[a-z-]+\s`)

// NeedDocker returns the ids of the resources that no copy can apply or judge: Compose projects, Docker's own units, and the units and
// commands that run its client.
func NeedDocker(resources []drift.Resource) []string {
	return needDocker(resources, unitfile.Disk())
}

func needDocker(resources []drift.Resource, disk unitfile.Source) (ids []string) {
	units := unitfile.NewFinder(withDeclared(disk, resources))
	for _, res := range resources {
		kind, name := res.Owned()
		isProject := res.Type == "compose"
		isUnit := kind == drift.Unit && unitNeedsDocker(units, name)
		isCommand := res.Type == "command" && dockerClient().MatchString(commandLine(res))
		if isProject || isUnit || isCommand {
			ids = append(ids, res.ID)
		}
	}
	return ids
}

// withDeclared returns the unit files as an apply will leave them.
func withDeclared(disk unitfile.Source, resources []drift.Resource) unitfile.Source {
	source := disk
	contents := map[string]*drift.Content{}
	for _, res := range resources {
		file := path.Clean(res.Text("path"))
		if res.Content != nil && strings.Contains(file, "/systemd/") {
			contents[file] = res.Content
			source.Declared = append(source.Declared, file)
		}
	}
	source.Read = func(file string) ([]byte, error) {
		if contents[file] != nil {
			return contents[file].Open()
		}
		return disk.Read(file)
	}
	return source
}

// unitNeedsDocker reports whether a unit is one of Docker's, or cannot start without a daemon.
func unitNeedsDocker(units *unitfile.Finder, name string) bool {
	if slices.Contains(services.DockerUnits(), name) {
		return true
	}
	settings, err := units.Find(name).Settings()
	if err != nil {
		return false // the copy tries to start it, and reports the result
	}
	return slices.ContainsFunc(settings.InEffect(), func(s unitfile.Setting) bool {
		mayFail := strings.HasPrefix(s.Value, "-")
		return s.KeyBegins("ExecStart") && !mayFail && dockerClient().MatchString(s.Value)
	})
}

// commandLine returns the field run, which is a string or a list.
func commandLine(res drift.Resource) string {
	var argv []string
	err := json.Unmarshal(canonical.Members(res.Declared).Get("run"), &argv)
	if err != nil {
		return res.Text("run")
	}
	return strings.Join(argv, " ")
}
