package discover

import (
	"crypto/md5" // dpkg records files by it
	"fmt"
	"maps"
	"slices"
	"strings"
)

// packageFiles adds the changed configuration files of the packages among the ids, unless something declares them already.
func (p *proposal) packageFiles(ids []string) {
	var changed []*file
	for _, id := range ids {
		name, isPackage := strings.CutPrefix(id, "package:")
		if !isPackage || p.m.packages[name] == nil {
			continue
		}
		if changed == nil {
			changed = p.m.changedFiles()
		}
		of := p.m.packages[name]
		r := p.ofPackage(of)
		for _, f := range changed {
			if p.m.configures(f, of) && !p.declares(f.path) && !p.m.claimedByUFW(f) {
				r.addFile(p.m, f)
			}
		}
		for _, path := range slices.Sorted(maps.Keys(of.Conffiles)) { // also those that changedFiles takes for a part of the machine
			if f := p.m.look(path); f != nil && !f.tooLarge && !p.m.asShipped(f) && !p.declares(path) && !p.m.claimedByUFW(f) {
				r.addFile(p.m, f)
			}
		}
		for _, path := range slices.Sorted(maps.Keys(p.m.mentioned)) {
			if f := p.m.look(path); f != nil && p.m.configures(f, of) && p.m.writtenLater(f) && !p.declares(path) && !generated(path) && !p.m.claimedByUFW(f) {
				r.Omitted = append(r.Omitted, omittedFile(f, Skipped, byScript))
			}
		}
		if name == "ufw" {
			p.firewall()
		}
		r.leaveOutInvalid()
	}
}

// configures reports whether a file belongs to a package, or to one that came with it, as nginx-common does with nginx.
func (m *Machine) configures(f *file, p *pkg) bool {
	if f.of != nil && (f.of == p || m.asked(f.of) == p ||
		f.of.Source == p.Source && !f.of.base && m.reaches(p, f.of.Name)) {
		return true
	}
	words := strings.FieldsFunc(f.path, func(r rune) bool { return strings.ContainsRune("/._", r) })
	return strings.HasPrefix(f.path, "/etc/") && len(m.owners[f.path]) == 0 && slices.ContainsFunc(words, func(word string) bool {
		word = strings.TrimLeft(word, "0123456789-") // as in 50unattended-upgrades
		return word == p.Name || m.called(word) == p
	})
}

// declares reports whether the catalog or a proposed role has a path.
func (p *proposal) declares(path string) bool {
	return p.owner(path) != nil || slices.Contains(p.known.Paths, path)
}

// asShipped reports whether a file has the content that dpkg or ucf recorded for it.
func (m *Machine) asShipped(f *file) bool {
	digest := fmt.Sprintf("%x", md5.Sum(f.raw))
	return m.shipped[f.path] == digest || slices.ContainsFunc(m.owners[f.path], func(p *pkg) bool { return p.Conffiles[f.path] == digest })
}
