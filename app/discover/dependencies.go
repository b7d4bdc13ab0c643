package discover

import (
	"cmp"
	"maps"
	"slices"
)

// packageIndex finds installed packages by what never changes about them.
type packageIndex struct {
	// byName and the lists of bySource are sorted by name.
	byName   []*pkg
	bySource map[string][]*pkg
	// dependents has the packages that depend on a name directly, and needing caches needers.
	dependents map[string][]*pkg
	needing    map[string]map[*pkg]bool
}

func indexPackages(packages map[string]*pkg) packageIndex {
	in := packageIndex{
		byName: slices.SortedFunc(maps.Values(packages), func(a, b *pkg) int {
			return cmp.Compare(a.Name, b.Name)
		}),
		bySource:   map[string][]*pkg{},
		dependents: map[string][]*pkg{},
		needing:    map[string]map[*pkg]bool{},
	}

	for _, p := range in.byName {
		in.bySource[p.Source] = append(in.bySource[p.Source], p)
		for _, name := range p.Depends {
			in.dependents[name] = append(in.dependents[name], p)
		}
	}
	return in
}

// needers returns the set of packages that need one, themselves or through others.
func (in *packageIndex) needers(name string) map[*pkg]bool {
	if found, ok := in.needing[name]; ok {
		return found
	}

	found := map[*pkg]bool{}
	var add func(name string)
	add = func(name string) {
		for _, p := range in.dependents[name] {
			if !found[p] {
				found[p] = true
				add(p.Name)
			}
		}
	}
	add(name)

	in.needing[name] = found
	return found
}

// reaches reports whether a package needs another one, itself or through others.
func (in *packageIndex) reaches(p *pkg, name string) bool { return in.needers(name)[p] }
