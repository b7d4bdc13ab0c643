package preview

import (
	"os"
	"path"
	"strings"

	"gyrum.ai/internal/format/unitfile"
)

// service holds the settings of a unit. They are read from the copy, because the running systemd does not know the new unit files yet.
type service struct{ settings unitfile.Settings }

// loadService reads the service of a unit. For a socket or a timer it is the service of the same name.
func loadService(units *unitfile.Finder, name string) service {
	unit := units.Find(strings.TrimSuffix(name, path.Ext(name)) + ".service")
	settings, err := unit.Settings()
	if err != nil {
		return service{} // the validator fails if it needs what the unit would give it
	}
	own := []string{"%d", credentials}
	hostname, err := os.Hostname()
	if err == nil {
		own = append(own, "%H", hostname)
	}
	return service{settings.Expand(unit.Name, own...)}
}

// servicesRunning returns the services with a runtime directory whose program a command line names.
func servicesRunning(units *unitfile.Finder, argv []string) (found []service) {
	named := map[string]bool{}
	for _, word := range strings.Fields(strings.Join(argv, " ")) {
		named[path.Base(strings.Trim(word, `"';()`))] = true
	}
	delete(named, "sh")
	for _, name := range units.Mentioning(".service", "RuntimeDirectory") {
		s := loadService(units, name)
		start := unitfile.Words(s.last("ExecStart"))
		runsNamed := len(start) > 0 && named[path.Base(strings.TrimLeft(start[0], "@-:+!"))]
		if runsNamed {
			found = append(found, s)
		}
	}
	return found
}

func (s service) last(key string) string     { return s.settings.Last("Service", key) }
func (s service) values(key string) []string { return s.settings.Values("Service", key) }
func (s service) words(key string) []string  { return s.settings.Words("Service", key) }
