package discover

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

var (
	phpPriority = lazy.Regexp(`(?m)^; priority=(\d+)`)
	phpName     = lazy.Regexp(`\.(php|phtml)$`)
	// phpCommand matches the places of programs that only the command line runs.
	phpCommand = lazy.Regexp(`/s?bin/[^/]+$`)
	// phpIgnoresChanges matches the setting with which OPcache keeps a compiled file until the next reload.
	phpIgnoresChanges = lazy.Regexp(`(?im)^[^;#\n]*opcache\.validate_timestamps\W+(0|off|false|no)\b`)
)

func (s service) isPHP() bool { return strings.HasPrefix(s.Name, "PHP") }

// runsPHP reports whether the unit is PHP-FPM, or Apache with its PHP module.
func (u *unit) runsPHP() bool { return slices.ContainsFunc(u.services, service.isPHP) }

// caches reports whether the unit may keep a PHP file compiled in memory. A site can include one from anywhere.
func (u *unit) caches(path string) bool {
	return u.runsPHP() && phpName().MatchString(path) && !phpCommand().MatchString(path)
}

// hasPHP reports whether a checkout has PHP files at its top, or in a directory there, such as public.
func (m *Machine) hasPHP(checkout string) bool {
	return slices.ContainsFunc([]string{"/*.php", "/*/*.php"}, func(pattern string) bool {
		found, _ := filepath.Glob(m.host.path(checkout) + pattern) // a directory whose name is no pattern has none
		return len(found) > 0
	})
}

// phpPatterns returns the patterns for a PHP file and the others of its tree, the widest first.
func phpPatterns(path string) (all []string) {
	for dir := filepath.Dir(path); strings.Count(dir, "/") > 1; dir = filepath.Dir(dir) {
		all = append(all, "file:"+dir+"/**/*"+filepath.Ext(path))
	}
	slices.Reverse(all)
	return all
}

// hasRereadPHP reports whether the only inputs that have changed since a unit's last reload are PHP files, and PHP notices such
// changes by itself. x is the unit's resource.
func (p *proposal) hasRereadPHP(u *unit, x Resource) bool {
	at := slices.IndexFunc(u.services, service.isPHP)
	if at < 0 || p.m.ignoresPHPChanges(u) {
		return false
	}
	isNewer := func(path string) bool { return p.m.isNewer(path, u.services[at].Stamp) }
	isInput := inputMatcher(slices.Concat(x.list("restart_on"), x.list("reload_on")))
	hasNewerPHP := false
	for _, r := range p.sortedRoles() {
		for _, input := range r.Resources {
			switch {
			case input.Text("state") == "absent" || !isInput(input.ID()):
			case input.Type == "git":
				hasNewerPHP = true
			case !isNewer(input.path()):
			case u.caches(input.path()):
				hasNewerPHP = true
			default:
				return false
			}
		}
	}
	return hasNewerPHP && !slices.ContainsFunc(u.dropIns, isNewer)
}

// ignoresPHPChanges reports whether a file of the unit's configuration turns off OPcache's test of timestamps.
func (m *Machine) ignoresPHPChanges(u *unit) bool {
	for _, s := range u.services {
		for _, pattern := range s.configuration.Loaded {
			names, _ := filepath.Glob(m.host.path(pattern)) // a malformed pattern matches nothing
			for _, name := range names {
				f := m.look(m.resolved(m.host.name(name)))
				if f != nil && phpIgnoresChanges().Match(f.raw) {
					return true
				}
			}
		}
	}
	return false
}

// readPHPLinks adds the links of the PHP extensions that were disabled or removed. A new installation enables them.
// It also notes which of the others a script has made.
func (m *Machine) readPHPLinks() {
	m.scriptsLinks = map[string]bool{}
	records, _ := filepath.Glob(m.host.path("/var/lib/php/modules") + "/*/*/*_by_*/*") // VERSION/SAPI/STATE/EXTENSION
	for _, record := range records {
		parts := strings.Split(strings.TrimPrefix(m.host.name(record), "/var/lib/php/modules/"), "/")
		dir, name := "/etc/php/"+parts[0]+"/"+parts[1]+"/conf.d", parts[3]+".ini"
		target := "/etc/php/" + parts[0] + "/mods-available/" + name
		text, err := os.ReadFile(m.host.path(target))
		enabled, _ := filepath.Glob(m.host.path(dir) + "/*-" + name)
		for _, name := range enabled {
			m.scriptsLinks[m.host.name(name)] = parts[2] == "enabled_by_maint"
		}
		if err != nil || enabled != nil || len(m.owners[dir]) == 0 || parts[2] == "disabled_by_maint" {
			continue
		}
		priority := "20"
		if found := phpPriority().FindSubmatch(text); found != nil {
			priority = string(found[1])
		}
		m.links[dir+"/"+priority+"-"+name] = link{target, m.owners[dir][0]}
	}
}
