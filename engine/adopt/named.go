package adopt

import (
	"os"
	"slices"
	"strings"

	"gyrum.ai/internal/subpath"
	"gyrum.ai/internal/sysfiles"
)

// followInstalled accounts for a file in /etc that adopted configuration names, although nobody has edited it. If a package's script
// wrote it from an answer to debconf, as it does /etc/mailname, an unattended installation lacks it or has another content.
func (p *proposal) followInstalled(r *Role, path string) {
	if len(p.m.ownersOf(path)) > 0 || p.m.shipped[path] != "" || sysfiles.Generated(path) || p.declares(path) || p.claimed[path] || p.m.sourceOf(path) != "" {
		return
	}
	f := p.m.look(path)
	if f == nil || f.target != "" || f.tooLarge {
		return
	}
	isAnswer := slices.ContainsFunc(p.m.answers, func(a answer) bool { return a.value == strings.TrimSpace(string(f.raw)) })
	// Everything else that describes one machine, such as its hostname or its keys, exists on every host.
	if path == "/etc/mailname" || isAnswer && !sysfiles.OfMachine(path) {
		r.addFile(p.m, f)
	}
}

// answer is what somebody told debconf.
type answer struct{ question, owner, value string }

// readAnswers reads the questions of debconf that somebody answered or preseeded. Passwords are in another file.
func (m *Machine) readAnswers() {
	raw, _ := os.ReadFile(m.host.path("/var/cache/debconf/config.dat")) // a minimal system lacks debconf
	for paragraph := range strings.SplitSeq(string(raw), "\n\n") {
		var a answer
		seen := false
		for line := range strings.Lines(paragraph) {
			name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
			switch name {
			case "Name":
				a.question = value
			case "Value":
				a.value = value
			case "Owners":
				a.owner, _, _ = strings.Cut(value, ",")
			case "Flags":
				seen = strings.Contains(value, "seen")
			}
		}
		if seen && a.value != "" {
			m.answers = append(m.answers, a)
		}
	}
}

// listAnswers lists the questions of a role's packages that another host would answer with their defaults.
func (p *proposal) listAnswers(r *Role) {
	var questions []string
	for _, a := range p.m.answers {
		of := p.m.packages[a.owner]
		if of == nil || of.base {
			continue
		}
		id := "package:" + p.m.asked(of).Name
		if slices.ContainsFunc(r.Resources, func(x Resource) bool { return x.ID() == id }) {
			questions = append(questions, a.question)
		}
	}
	if len(questions) > 0 {
		r.omit("the answers to debconf's questions "+strings.Join(questions, ", "), Unsupported,
			"another host gets the default answers, and only the files that the role "+r.Name+" declares")
	}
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
