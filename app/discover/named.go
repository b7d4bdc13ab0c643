package discover

import (
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/subpath"
)

// followInstalled accounts for a file in /etc that adopted configuration names, although nobody has edited it. If a package's script
// wrote it from an answer to debconf, as it does /etc/mailname, an unattended installation lacks it or has another content.
func (p *proposal) followInstalled(r *Role, path string) {
	if len(p.m.ownersOf(path)) > 0 || p.m.shipped[path] != "" || IsGenerated(path) || p.isPlaced(path) || p.claimed[path] || p.m.sourceOf(path) != "" {
		return
	}
	f := p.m.look(path)
	if f == nil || f.target != "" || f.tooLarge {
		return
	}
	isAnswer := p.m.isAnswer(strings.TrimSpace(string(f.raw)))
	// Everything else that describes one machine, such as its hostname or its keys, exists on every host.
	if path == "/etc/mailname" || isAnswer && !IsOfMachine(path) {
		r.addFile(p.m, f)
	}
}

// isAnswer reports whether a text is the value of something that a package reads while it is installed.
func (m *Machine) isAnswer(text string) bool {
	return slices.ContainsFunc(m.allInstances(), func(instance inventory.Instance) bool {
		packages := m.host.madeBy(instance, drift.LivePackageInput)
		hasText := func(property inventory.Property) bool { return slices.Contains(property.Values, text) }
		return len(packages) > 0 && !slices.Contains(packages, text) && slices.ContainsFunc(instance.Properties, hasText)
	})
}

// programRole returns the role for a path that a file of the role r names. A program that a cron job runs from its own directory in
// /opt or /srv is an application of its own.
func (p *proposal) programRole(r *Role, from *file, path string) *Role {
	elements := strings.Split(path, "/")
	hasOwnDirectory := len(elements) > 3 && (subpath.Within(path, "/opt") || subpath.Within(path, "/srv"))
	if r.Name != "cron" || !isCronFile(from.path) || !hasOwnDirectory || p.adoptable(path, false) == nil {
		return r
	}
	own := p.role(elements[2], "The program in "+strings.Join(elements[:3], "/")+".")
	r.after = append(r.after, own)
	return own
}
