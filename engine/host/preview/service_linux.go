package preview

import (
	"bytes"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/coreos/go-systemd/v22/unit"

	"gyrum.ai/engine/internal/systemdpath"
	"gyrum.ai/engine/internal/unitfile"
)

// service holds the [Service] settings of a unit. They are read from the copy, because the running systemd does not know the new unit files yet.
type service map[string][]string

// loadService reads the service of a unit. For a socket or a timer it is the service of the same name.
func loadService(name string) service {
	name = strings.TrimSuffix(name, path.Ext(name)) + ".service"
	fragment, dropIns := unitFiles(name)
	if real, err := filepath.EvalSymlinks(fragment); err == nil && path.Ext(real) == ".service" && !strings.Contains(name, "@") {
		name = path.Base(real) // it may be an alias
		_, more := unitFiles(name)
		maps.Copy(dropIns, more)
	}
	files := []string{fragment}
	for _, base := range slices.Sorted(maps.Keys(dropIns)) {
		files = append(files, dropIns[base])
	}
	s, expand := service{}, specifiers(name)
	for _, file := range files {
		text, _ := os.ReadFile(file) // a missing or broken unit gives the validator nothing
		unitfile.MergeSection(s, "Service", text, expand)
	}
	return s
}

// unitFiles returns the file of a unit, and its drop-ins by their base names.
func unitFiles(name string) (fragment string, dropIns map[string]string) {
	dropIns = map[string]string{}
	for _, d := range systemdpath.Definitions(name) {
		for _, dir := range systemdpath.Folders() {
			p := path.Join(dir, d.Name)
			if !d.DropIn {
				if _, err := os.Stat(p); err == nil && fragment == "" {
					fragment = p
				}
				continue
			}
			entries, _ := os.ReadDir(p + ".d")
			for _, e := range entries {
				if path.Ext(e.Name()) == ".conf" && dropIns[e.Name()] == "" {
					dropIns[e.Name()] = p + ".d/" + e.Name()
				}
			}
		}
	}
	return fragment, dropIns
}

func specifiers(name string) *strings.Replacer {
	stem := strings.TrimSuffix(name, ".service")
	prefix, instance, _ := strings.Cut(stem, "@")
	hostname, _ := os.Hostname()
	return strings.NewReplacer("\\\n", " ", "%%", "%", "%n", name, "%N", stem, "%p", prefix, "%i", instance, "%I", unit.UnitNameUnescape(instance), "%H", hostname,
		"%t", "/run", "%S", "/var/lib", "%C", "/var/cache", "%L", "/var/log", "%E", "/etc", "%T", "/tmp", "%h", "/root", "%d", credentials)
}

// servicesRunning returns the services with a runtime directory whose program a command line names.
func servicesRunning(argv []string) (found []service) {
	named := map[string]bool{}
	for _, word := range strings.Fields(strings.Join(argv, " ")) {
		named[path.Base(strings.Trim(word, `"';()`))] = true
	}
	delete(named, "sh")
	for _, dir := range systemdpath.Folders() {
		files, _ := filepath.Glob(dir + "/*[^@].service")
		for _, file := range files {
			if text, _ := os.ReadFile(file); !bytes.Contains(text, []byte("RuntimeDirectory")) {
				continue
			}
			s := loadService(path.Base(file))
			if start := unitfile.Words(s.last("ExecStart")); len(start) > 0 && named[path.Base(strings.TrimLeft(start[0], "@-:+!"))] {
				found = append(found, s)
			}
		}
	}
	return found
}

func (s service) last(setting string) string {
	if values := s[setting]; len(values) > 0 {
		return values[len(values)-1]
	}
	return ""
}
