// Package needs finds the services that need something which a plan removes. It reads their unit files as the catalog will leave them,
// and their processes. What it cannot read is left out, so it can show that something is needed, but not that nothing is.
package needs

import (
	"maps"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/livestate"
)

// Service is a service that runs or is enabled.
type Service struct {
	Name string
	// File is the unit file, or "" if there is none.
	File string
	// Settings are those in effect.
	Settings unitfile.Settings
	// Processes has the directories of its processes in /proc.
	Processes []string
}

// Services returns the services that run or are enabled, without those that the catalog stops.
func Services(h livestate.Host) []Service {
	processes := map[string][]string{}
	all, _ := h.Glob("/proc/[0-9]*")
	own := programOf(h, "/proc/"+strconv.Itoa(os.Getpid()))
	for _, process := range all {
		// gyrum may run inside a service, such as sshd or cron, and has open what it examines.
		if name := serviceOf(h, process); name != "" && (own == "" || programOf(h, process) != own) {
			processes[name] = append(processes[name], process)
		}
	}
	isStopped := stoppedUnits(h)
	links, _ := h.Glob("/etc/systemd/system/*.wants/*")
	required, _ := h.Glob("/etc/systemd/system/*.requires/*")
	for _, link := range append(links, required...) {
		name := path.Base(link)
		if slices.Contains([]string{".service", ".timer", ".socket", ".path"}, path.Ext(name)) && !isStopped[name] {
			name = strings.TrimSuffix(name, path.Ext(name)) + ".service"
			if processes[name] == nil {
				processes[name] = []string{}
			}
		}
	}

	var services []Service
	units := livestate.DeclaredUnits(h)
	for _, name := range slices.Sorted(maps.Keys(processes)) {
		// The units of gyrum run this very plan.
		if isStopped[name] || strings.HasPrefix(name, "gyrum-") {
			continue
		}
		service := describe(units, name)
		service.Processes = processes[name]
		services = append(services, service)
	}
	return services
}

// describe returns a service without its processes.
func describe(units *unitfile.Finder, name string) Service {
	unit := units.Find(name)
	service := Service{Name: name, File: unit.File}
	settings, err := unit.Settings()
	if err == nil && unit.File != "" {
		service.Settings = settings.InEffect()
	}
	return service
}

// stoppedUnits returns the units that the catalog stops, and does not enable.
func stoppedUnits(h livestate.Host) map[string]bool {
	stopped := map[string]bool{}
	for _, res := range h.Resources() {
		if declares.StaysStopped(res) {
			_, name := res.Owned()
			stopped[name] = true
		}
	}
	return stopped
}

// values returns the words of the settings with a key.
func (s Service) values(key string) (words []string) {
	for _, setting := range s.Settings {
		if setting.Key == key {
			words = append(words, strings.Fields(strings.NewReplacer(`"`, "", `'`, "").Replace(setting.Value))...)
		}
	}
	return words
}

// last returns the last word of the settings with a key, or "".
func (s Service) last(key string) string {
	words := s.values(key)
	if len(words) == 0 {
		return ""
	}
	return words[len(words)-1]
}

// requiredPaths returns the paths without which systemd cannot start the service. A leading minus sign makes a path optional.
func (s Service) requiredPaths() (paths []string) {
	words := []string{s.last("WorkingDirectory"), s.last("RootDirectory")}
	for _, key := range []string{"EnvironmentFile", "ReadWritePaths", "ReadOnlyPaths", "BindPaths", "BindReadOnlyPaths"} {
		words = append(words, s.values(key)...)
	}
	for _, key := range []string{"ExecStartPre", "ExecStart"} {
		if command := s.values(key); len(command) > 0 {
			words = append(words, strings.TrimLeft(command[0], "@:+!"))
		}
	}
	for _, word := range words {
		if source, _, _ := strings.Cut(word, ":"); path.IsAbs(source) {
			paths = append(paths, source)
		}
	}
	return paths
}

// namedPaths returns the paths in the service's commands, and the mounts that it requires.
func (s Service) namedPaths() (paths []string) {
	for _, key := range []string{"ExecCondition", "ExecStartPre", "ExecStart", "ExecStartPost", "ExecReload", "ExecStop", "ExecStopPost", "RequiresMountsFor"} {
		paths = append(paths, pathsInScript(strings.Join(s.values(key), " "))...)
	}
	return paths
}

// pathsAmong returns the absolute paths among the words of a command, and in its assignments.
func pathsAmong(words []string) (paths []string) {
	for _, word := range words {
		if _, value, assigns := strings.Cut(word, "="); assigns {
			word = value
		}
		if path.IsAbs(word) {
			paths = append(paths, word)
		}
	}
	return paths
}

// openPaths returns the programs, libraries, working directories and open files of the service's processes.
func (s Service) openPaths(h livestate.Host) (paths []string) {
	for _, process := range s.Processes {
		links, _ := h.Glob(process + "/fd/*")
		for _, link := range append(links, process+"/cwd", process+"/exe") {
			if stat, _ := h.Tree().StatUnchecked(link); path.IsAbs(stat.Target) {
				paths = append(paths, stat.Target)
			}
		}
		mapped, _ := h.ReadSettings(process + "/maps")
		for line := range strings.Lines(string(mapped)) {
			if _, file, found := strings.Cut(strings.TrimSpace(line), " /"); found {
				paths = append(paths, "/"+file)
			}
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}
