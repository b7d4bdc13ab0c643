package dpkg

import (
	"gyrum.ai/internal/util/lazy"
	"slices"
	"strings"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/system/pkgdb"
)

// step is one line of a simulation, Inst or Remv.
type step struct {
	name    string // apt adds ":arch" for packages of another architecture
	version string // the new version; empty for a removal
	old     string // the version that is installed now
	remove  bool
}

type transaction []step

// parseSteps reads the lines
//
//	Inst NAME [OLD] (NEW ORIGIN [ARCH])
//	Remv NAME [OLD]
//
// of apt-get -s; others are for people.
func parseSteps(out string) transaction {
	var t transaction
	for line := range strings.Lines(out) {
		f := strings.Fields(line)
		if len(f) < 2 || f[0] != "Inst" && f[0] != "Remv" {
			continue
		}
		s := step{name: f[1], remove: f[0] == "Remv"}
		rest := f[2:]
		if len(rest) > 0 && strings.HasPrefix(rest[0], "[") {
			s.old = strings.Trim(rest[0], "[]")
			rest = rest[1:]
		}
		if !s.remove {
			if len(rest) == 0 || !strings.HasPrefix(rest[0], "(") {
				continue
			}
			s.version = strings.Trim(rest[0], "()")
		}
		t = append(t, s)
	}
	return t
}

// installs reports whether the transaction installs the package of exactly this name.
func (t transaction) installs(name string) bool {
	base, arch, _ := strings.Cut(name, ":")
	for _, s := range t {
		b, a, _ := strings.Cut(s.name, ":")
		if !s.remove && b == base && (arch == "" || a == "" || a == arch) {
			return true
		}
	}
	return false
}

// complete reports whether the transaction does what all targets ask for. A package between two states may only have to
// be configured, which is no step.
func (t transaction) complete(open []target) bool {
	return !slices.ContainsFunc(open, func(o target) bool {
		half := o.entry != nil && o.entry.half()
		removed := slices.ContainsFunc(t, func(s step) bool { return s.remove && o.is(s.name) })
		return !half && (o.Absent && !removed || !o.Absent && !t.installs(o.Name))
	})
}

// is reports whether apt means the target by this name.
func (t target) is(name string) bool {
	return name == pkgdb.BaseName(t.Name) || name == t.Name || t.entry != nil && name == t.entry.full()
}

// target returns the target that the step belongs to, or nil if the step is a consequence of others.
func (s step) target(open []target) *target {
	for i := range open {
		if open[i].is(s.name) {
			return &open[i]
		}
	}
	return nil
}

// causes has the package that apt installs another one for, by the name of that other one. Names have no architecture.
type causes map[string]string

// cause matches what apt-get -s prints with the option Debug::pkgDepCache::AutoInstall (apt.conf(5)).
var cause = lazy.Regexp(`(?m)^ *Installing ([^ :]+)[^ ]* as \w+ of ([^ :]+)`)

func (c causes) add(printed string) {
	for _, m := range cause().FindAllStringSubmatch(printed, -1) {
		c[m[1]] = m[2]
	}
}

// owner returns the index of the first of the packages that apt changes another one for. That is 0 if apt did not say it.
func (c causes) owner(name string, packages []string) int {
	name, _, _ = strings.Cut(name, ":")
	for range len(c) + 1 { // packages can depend on each other
		if i := slices.Index(packages, name); i >= 0 {
			return i
		}
		name = c[name]
	}
	return 0
}

// divide returns the steps that belong to each target.
func (c causes) divide(t transaction, open []target) []transaction {
	parts, names := make([]transaction, len(open)), baseNames(changesOf(open))
	for _, s := range t {
		i := c.owner(s.name, names)
		if own := slices.IndexFunc(open, func(o target) bool { return o.is(s.name) }); own >= 0 {
			i = own
		}
		parts[i] = append(parts[i], s)
	}
	return parts
}

// baseNames returns the names of the packages without their architectures.
func baseNames(changes []host.PackageChange) []string {
	names := make([]string, len(changes))
	for i, c := range changes {
		names[i], _, _ = strings.Cut(c.Name, ":")
	}
	return names
}

// installed returns dpkg's entry for the package that the step replaces or removes.
func (s step) installed(db *database) *entry {
	base, arch, _ := strings.Cut(s.name, ":")
	for _, e := range db.byName[base] {
		if (arch == "" || e.arch == arch) && (s.old == "" || e.version == s.old) && (e.installed() || e.half()) {
			return e
		}
	}
	return nil
}

// known is what apt-cache showpkg prints for a name.
type known struct {
	versions  []string // in a package list or in dpkg's database
	available []string // in a package list
	providers []string
}

// parseShowpkg parses the block for exactly this name. showpkg also prints the blocks of names that match it as a
// pattern.
func parseShowpkg(out, name string) known {
	var k known
	mine, section := false, ""
	for line := range strings.Lines(out) {
		line = strings.TrimRight(line, "\n")
		if p, ok := strings.CutPrefix(line, "Package: "); ok {
			mine, section = pkgdb.BaseName(p) == name, ""
			continue
		}
		if !mine {
			continue
		}
		switch {
		case line == "":
		case strings.HasSuffix(strings.TrimSpace(line), ":") && !strings.HasPrefix(line, " "):
			section = strings.TrimSpace(line)
		case section == "Versions:" && !strings.HasPrefix(line, " "):
			v, where, _ := strings.Cut(line, " ")
			k.versions = append(k.versions, v)
			if strings.Contains(where, "/lists/") {
				k.available = append(k.available, v)
			}
		case section == "Reverse Provides:":
			p, _, _ := strings.Cut(line, " ")
			base, _, _ := strings.Cut(p, ":")
			if !slices.Contains(k.providers, base) {
				k.providers = append(k.providers, base)
			}
		}
	}
	return k
}

// brokenText returns the dependencies and conflicts that a failed simulation lists, and its errors.
func brokenText(a toolResult) string {
	_, list, _ := strings.Cut(a.out, "have unmet dependencies:")
	return lastLines(list + errorLines(a.err))
}

// heldNeeds returns the held packages among the unmet dependencies that apt lists.
func heldNeeds(out string, db *database) []string {
	var names []string
	for line := range strings.Lines(out) {
		_, need, ok := strings.Cut(line, "epends: ")
		if !ok {
			continue
		}
		name, _, _ := strings.Cut(strings.TrimSpace(need), " ")
		name, _, _ = strings.Cut(name, ":")
		held := slices.ContainsFunc(db.byName[name], func(e *entry) bool { return e.held() })
		if held && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}
