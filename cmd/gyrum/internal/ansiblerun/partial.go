package ansiblerun

import (
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/cmd/gyrum/internal/hostscan"
	"gyrum.ai/engine/adopt"
)

// sharedFile matches files in which each host has entries of its own. Losing them can lock people out or stop the boot.
var sharedFile = pattern(`^/etc/(fstab|crypttab|hosts|crontab|exports|sudoers|ssh/ssh_known_hosts)$`, `/(authorized_keys2?|known_hosts)$`, `^`+hostscan.Crontabs+`/`)

var editing = pattern(`>>`, `\btee\s+(-a|--append)\b`, `\b(sed|perl)\s+([^|;&]*\s)?(-[A-Za-z]*i|--in-place)`)

// editsPart reports whether a step keeps what others have written in a file.
func (s *step) editsPart(path string) bool {
	if s.is(commandModules) {
		return sharedFile().MatchString(path) || s.seeds() || editing().MatchString(s.commandLine()) && strings.Contains(s.commandLine(), filepath.Base(path))
	}
	return s.seeds() || s.is(entryModules) && !(s.is("authorized_key") && s.yes("exclusive"))
}

// mayOwn reports whether a role may hold a whole file. If the tasks edit only a part of it, they are reported as not converted.
func (d *deriver) mayOwn(path string, writers []*step) bool {
	editors := slices.DeleteFunc(slices.Clone(writers), (*step).seeds)
	if slices.ContainsFunc(writers, func(s *step) bool { return !s.editsPart(path) }) || len(editors) == 0 {
		return true
	}
	shared, why := sharedFile().MatchString(path), "Ansible edits only a part of it, but the role holds the whole file, so an apply removes what others add"
	if shared {
		why = "the role omits this file, because holding all of it would remove the entries of others; declare the entries"
	}
	for _, s := range editors {
		d.refuse(s, path, why)
	}
	return !shared
}

// declareRemovals converts the tasks that remove an entry from a file that this machine lacks. Another host may have it.
func (d *deriver) declareRemovals() {
	for _, s := range d.Steps {
		if !s.is(entryModules) || s.arg("state") != "absent" || s.Failed || s.refusal() != "" ||
			slices.ContainsFunc(s.Named, func(path string) bool { return d.history(path).was != hostscan.Absent }) ||
			slices.ContainsFunc(d.items, func(it *item) bool { return slices.Contains(it.steps, s) }) {
			continue
		}
		var found []adopt.Resource
		switch edits := s.lineEdit(); {
		case s.NoLog:
		case s.is("authorized_key") && s.arg("path") == "":
			found = s.sshKeys("")
		case s.is("mount") && s.arg("fstab") == "":
			found = s.mount()
		case s.is("lineinfile") && edits != nil && len(s.Named) == 1:
			found = []adopt.Resource{edits[0].resource(s.Named[0], d.lineKey(s.Named[0], edits[0]))}
		}
		if found == nil {
			d.refuse(s, s.Module, "its file does not exist on this machine, and the roles do not remove the entry on other hosts")
		}
		for _, r := range found {
			d.declare(s, r)
		}
	}
}
