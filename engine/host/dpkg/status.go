package dpkg

import (
	"cmp"
	"slices"
	"strings"

	"gyrum.ai/internal/format/aptsource"
)

// entry is one package of dpkg's database, for one architecture.
type entry struct {
	name, arch string
	want       string // first word of the status: unknown, install, hold, deinstall, purge
	flag       string // second word: ok, reinstreq
	status     string // third word
	version    string
	essential  bool // dpkg and apt refuse to remove it
	provides   []string
	snapStub   bool
}

// needsSnapd reports whether a Pre-Depends field names snapd, as in the packages whose preinst installs a snap.
func needsSnapd(preDepends string) bool {
	return strings.Contains(preDepends, "snapd") && slices.Contains(aptsource.PackageNames(preDepends), "snapd")
}

// states has dpkg's third words (dpkg(1)) with the flag ok. The first word does not change their
// meaning; "hold" there means held. With the flag reinstreq, every third word means half-installed.
var states = map[string]struct{ installed, half bool }{
	"not-installed":    {},
	"config-files":     {}, // removed, its configuration files remain
	"half-installed":   {half: true},
	"unpacked":         {half: true},
	"half-configured":  {half: true},
	"triggers-awaited": {installed: true}, // another package is still to process its trigger
	"triggers-pending": {installed: true},
	"installed":        {installed: true},
}

func (e *entry) installed() bool { return e.flag == "ok" && states[e.status].installed }
func (e *entry) half() bool      { return e.flag != "ok" || states[e.status].half }

// needsReinstall reports whether files of the package may be missing. Then it must be unpacked again; configuring it
// is not enough.
func (e *entry) needsReinstall() bool { return e.flag != "ok" || e.status == "half-installed" }

func (e *entry) held() bool          { return e.want == "hold" }
func (e *entry) statusWords() string { return e.want + " " + e.flag + " " + e.status }

// full returns the name with its architecture, as apt accepts it.
func (e *entry) full() string { return e.name + ":" + e.arch }

// database is the content of dpkg's database.
type database struct {
	byName    map[string][]*entry
	providers map[string][]string // of installed packages only; sorted
	half      []*entry            // that dpkg left between two states
	triggers  bool                // some packages wait for triggers to be processed
	needs     map[string][]string // see queryNeeds; nil until it is asked for
}

func newDatabase(entries []*entry) *database {
	db := &database{byName: map[string][]*entry{}, providers: map[string][]string{}}
	for _, e := range entries {
		db.byName[e.name] = append(db.byName[e.name], e)
		if e.half() {
			db.half = append(db.half, e)
		}
		db.triggers = db.triggers || strings.HasPrefix(e.status, "triggers-")
		if !e.installed() {
			continue
		}
		for _, p := range e.provides {
			if !slices.Contains(db.providers[p], e.name) {
				db.providers[p] = append(db.providers[p], e.name)
			}
		}
	}
	for _, ps := range db.providers {
		slices.Sort(ps)
	}
	return db
}

// find returns the entry for a name, or nil if there is none. If the name has no architecture, the native one is
// preferred, as in apt; another one counts if the package is not installed for the native one. A package for all
// architectures counts as native. find calls native only if the result depends on it.
func (db *database) find(base, arch string, native func() (string, error)) (*entry, error) {
	all := db.byName[base]
	pick := func(arch string) *entry {
		for _, e := range all {
			if e.arch == arch {
				return e
			}
		}
		return nil
	}
	independent := pick("all")
	switch {
	case len(all) == 0:
		return nil, nil
	case arch == "all":
		return independent, nil
	case arch == "" && len(all) == 1:
		return all[0], nil
	case arch != "" && arch != "native":
		if e := pick(arch); e != nil || independent == nil {
			return e, nil
		}
	}
	own, err := native()
	if err != nil {
		return nil, err
	}
	if arch != "" && arch != "native" && arch != own {
		return nil, nil
	}
	candidates := []*entry{pick(own), independent}
	if arch == "" {
		candidates = append(candidates, all...)
	}
	for _, e := range candidates {
		if e != nil && (e.installed() || e.half()) {
			return e, nil
		}
	}
	return cmp.Or(candidates...), nil
}
