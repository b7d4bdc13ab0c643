package discover

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"

	"gyrum.ai/internal/backend/hostname"
	"gyrum.ai/internal/backend/locale"
	"gyrum.ai/internal/backend/timezone"
)

// regional proposes the hostname, a time zone other than UTC, and the locales that are not built in.
func (p *proposal) regional() {
	var found []Resource
	if name := p.m.hostname(); name != "" && name != "localhost" && !slices.Contains(p.known.Paths, hostname.Path) && !p.has("hostname:"+name) {
		p.hostname(name)
	}
	p.claimed[hostname.Path] = true
	p.claimed[timezone.Path], p.claimed["/etc/timezone"] = p.m.timezone() != "", p.m.timezone() != ""
	p.claimLocales()
	if zone := p.m.timezone(); zone != "" && !timezone.IsUTC(zone) && !slices.Contains(p.known.Paths, timezone.Path) {
		found = append(found, NewResource("timezone", "name", zone))
	}
	if !slices.ContainsFunc(p.known.Paths, func(known string) bool {
		return known == locale.ListPath || known == locale.PAMPath || known == locale.SystemdPath
	}) {
		var locales []Resource
		for _, x := range p.m.locales() {
			if !isBuiltIn(x.Name()) && !p.has(x.ID()) && !p.has("locale:"+locale.Normal(x.Name())) {
				locales = append(locales, x)
			}
		}
		if r := p.roleThatPulledIn("locales"); r != nil {
			r.Resources = append(r.Resources, locales...)
		} else if len(locales) > 0 {
			r = p.role(roleLocales, "The locales that are generated.")
			locales = p.withGenerator(locales)
			r.Resources = append(r.Resources, locales...)
		}
	}
	if found = slices.DeleteFunc(found, func(x Resource) bool { return p.has(x.ID()) }); len(found) > 0 {
		r := p.role(roleSystem, systemText)
		r.Resources = append(r.Resources, found...)
	}
}

// hostname declares a name that follows from the record's, so that a second host gets its own.
func (p *proposal) hostname(name string) {
	domain, ok := strings.CutPrefix(name, p.known.Host)
	if p.known.Host == "" || !ok || domain != "" && domain[0] != '.' {
		r := p.role(roleSystem, systemText)
		r.Omitted = append(r.Omitted, Omission{What: "the hostname " + name, Reason: ThisMachine, Adopt: []string{"hostname:" + name}})
		return
	}
	r := p.role(roleHostname, "Names each host after its record.")
	r.Resources, r.expanded = append(r.Resources, NewResource("hostname", "name", "${host:name}"+domain)), true
}

// claimLocales notes the files that have nothing but what locale resources declare.
func (p *proposal) claimLocales() {
	_, err := os.Readlink(p.m.host.path(locale.ListPath))
	p.claimed[locale.ListPath] = err != nil
	hasDefault := slices.ContainsFunc(p.m.locales(), func(x Resource) bool { return x.Value("default") != nil && !isBuiltIn(x.Name()) })
	for _, path := range []string{locale.PAMPath, locale.SystemdPath} {
		lines := strings.Fields(commentLine().ReplaceAllString(p.m.settings(path), ""))
		p.claimed[path] = !slices.ContainsFunc(lines, func(line string) bool { return !hasDefault || !strings.HasPrefix(line, "LANG=") })
	}
}

func isBuiltIn(name string) bool {
	return slices.Contains([]string{"C", "POSIX", "C.utf8"}, locale.Normal(name))
}

// roleThatPulledIn returns the role of a package that depends on an automatically installed one, or nil. Declaring that would be drift.
func (p *proposal) roleThatPulledIn(name string) *Role {
	if of := p.m.packages[name]; of == nil || !of.Automatic {
		return nil
	}
	return p.find(func(x Resource) bool {
		return x.Type == "package" && p.m.reaches(p.m.packages[x.Name()], name)
	})
}

// withGenerator puts the package that generates locales before them, since a new host may lack it.
func (p *proposal) withGenerator(locales []Resource) []Resource {
	x := NewResource("package", "name", "locales")
	if len(locales) == 0 || p.m.packages["locales"] == nil || p.has(x.ID()) {
		return locales
	}
	for _, r := range p.roles {
		r.remove(func(other Resource) bool { return other.Type != "" && other.ID() == x.ID() })
	}
	return append([]Resource{x}, locales...)
}

func hostnameResource(name string) Resource {
	x := NewResource("hostname", "name", name)
	x.Comment = "Every host with this role gets this name."
	return x
}

func (m *Machine) settings(name string) string {
	raw, _ := os.ReadFile(m.host.path(name)) // what cannot be read is not adopted
	return string(raw)
}

func (m *Machine) hostname() string { return hostname.Parse(m.settings(hostname.Path)) }

// timezone returns the zone, or "" if /etc/localtime does not name one.
func (m *Machine) timezone() string {
	target, err := os.Readlink(m.host.path(timezone.Path))
	if os.IsNotExist(err) {
		return "UTC"
	}
	return timezone.Linked(target)
}

// locales returns the default and the locales in /etc/locale.gen, unless that is the link to all of them.
func (m *Machine) locales() (found []Resource) {
	lang := cmp.Or(locale.Variable(m.settings(locale.PAMPath), "LANG"), locale.Variable(m.settings(locale.SystemdPath), "LANG"))
	var entries []locale.Entry
	if _, err := os.Readlink(m.host.path(locale.ListPath)); err != nil {
		entries = locale.Entries(m.settings(locale.ListPath))
	}
	_, err := os.Stat(m.host.path("/usr/lib/locale/" + locale.Normal(lang) + "/LC_CTYPE"))
	if lang != "" && (err == nil || isBuiltIn(lang) || slices.ContainsFunc(entries, func(e locale.Entry) bool { return e.Provides(lang) })) {
		x := NewResource("locale", "name", lang)
		x.Set("default", true)
		found = append(found, x)
	}
	for _, e := range entries {
		if !slices.ContainsFunc(found, func(x Resource) bool { return e.Provides(x.Name()) }) {
			found = append(found, NewResource("locale", "name", e.Name))
		}
	}
	return found
}

func (p *proposal) takeHostname(name string) (*Role, []Resource, error) {
	if is := p.m.hostname(); is != name {
		return nil, nil, fmt.Errorf("%s has %s, not %s", hostname.Path, cmp.Or(is, "no name"), name)
	}
	return p.role(roleSystem, systemText), []Resource{hostnameResource(name)}, nil
}

func (p *proposal) takeTimezone(name string) (*Role, []Resource, error) {
	if is := p.m.timezone(); is != name && !(timezone.IsUTC(is) && timezone.IsUTC(name)) {
		return nil, nil, fmt.Errorf("%s links to %s, not to %s", timezone.Path, cmp.Or(is, "no time zone"), name)
	}
	return p.role(roleSystem, systemText), []Resource{NewResource("timezone", "name", name)}, nil
}

func (p *proposal) takeLocale(name string) (*Role, []Resource, error) {
	var names []string
	for _, x := range p.m.locales() {
		if locale.Normal(x.Name()) == locale.Normal(name) {
			return p.role(roleSystem, systemText), []Resource{x}, nil
		}
		names = append(names, x.Name())
	}
	return nil, nil, fmt.Errorf("the locale %s is neither in %s nor the default; this host has: %s", name, locale.ListPath, cmp.Or(strings.Join(names, ", "), "none"))
}
