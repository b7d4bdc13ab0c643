package discover

import (
	"maps"
	"os"
	"path/filepath"
	"slices"

	"gyrum.ai/internal/util/subpath"
)

// linkSets declares each directory of links in /etc whole if a package's script has filled it and
// someone has changed it since. Nothing records which links the script made and someone removed,
// unless Machine.links has that directory.
func (p *proposal) linkSets() {
	isRecorded := map[string]bool{}
	for path := range p.m.links {
		isRecorded[filepath.Dir(path)] = true
	}
	for path := range p.m.scriptsLinks {
		isRecorded[filepath.Dir(path)] = true
	}

	for _, dir := range slices.Sorted(maps.Keys(p.m.owners)) {
		if !subpath.Within(dir, "/etc") || isRecorded[dir] || generated(dir+"/x") {
			continue
		}
		of := p.m.ownerOf(dir)
		info, err := p.m.stat(dir)
		if err != nil || !info.IsDir() || of == nil || of.base || p.declares(dir) {
			continue
		}

		at := info.ModTime()
		isUnknown := p.m.isBeforeLog(at) || anyHas(p.m.log.later, at)
		if isUnknown && p.m.hasOnlyAddedLinks(dir) && !subpath.Within(dir, "/etc/runit") {
			r := p.role(roleSystem, systemText)
			r.omit(dir, Skipped, "another host also gets the links that someone may have removed here")
		}
		if !p.m.betweenInstalls(at) || !p.m.hasOnlyAddedLinks(dir) {
			continue
		}

		links := p.undeclaredLinks(dir)
		if len(links) == 0 {
			continue
		}
		x := p.m.folder(dir, info)
		x.Set("only_declared", true)
		x.Comment = "The package's script makes links here, and someone may have removed some of them."
		r := p.ofPackage(of)
		r.Resources = slices.Concat(r.Resources, []Resource{x}, links)
	}
}

// hasOnlyAddedLinks reports whether a directory has links that no package ships, and nothing else.
func (m *Machine) hasOnlyAddedLinks(dir string) bool {
	entries, _ := os.ReadDir(m.host.path(dir)) // what cannot be read is not adopted
	for _, e := range entries {
		if e.Type() != os.ModeSymlink || len(m.ownersOf(filepath.Join(dir, e.Name()))) > 0 {
			return false
		}
	}
	return len(entries) > 0
}

// undeclaredLinks returns resources for the links in a directory that no role has.
func (p *proposal) undeclaredLinks(dir string) (links []Resource) {
	entries, _ := os.ReadDir(p.m.host.path(dir))
	for _, e := range entries {
		f := p.m.look(filepath.Join(dir, e.Name()))
		if f != nil && !p.declares(f.path) {
			links = append(links, p.m.fileResource(f))
		}
	}
	return links
}
