package ansiblerun

import (
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// sharedFile matches files in which each host has entries of its own. Losing them can lock people out or stop the boot.
var sharedFile = lazy.Regexp(`^/etc/(fstab|crypttab|hosts|crontab|exports|sudoers|ssh/ssh_known_hosts)$`, `/(authorized_keys2?|known_hosts)$`, `^`+crontab.UserDir+`/`)

var editing = lazy.Regexp(`>>`, `\btee\s+(-a|--append)\b`, `\b(sed|perl)\s+([^|;&]*\s)?(-[A-Za-z]*i|--in-place)`)

// editsPart reports whether a step keeps what others have written in a file.
func (s *step) editsPart(path string) bool {
	if s.is(commandModules) {
		return sharedFile().MatchString(path) || s.seeds() || editing().MatchString(s.commandLine()) && strings.Contains(s.commandLine(), filepath.Base(path))
	}
	return s.seeds() || s.is(entryModules) && !(s.is("authorized_key") && s.yes("exclusive"))
}

// scriptEdits reports whether a rehearsed command keeps what others have written in a file.
func (d *deriver) scriptEdits(s *step, path string, h *history) bool {
	if sharedFile().MatchString(path) {
		return true
	}
	if d.machine(path).Kind == hostscan.Absent && h.generator == nil {
		return false
	}
	earlier, final := d.Script.earlier[path], string(d.Contents[path])
	return earlier != "" && len(final) > len(earlier) && strings.HasPrefix(final, earlier) ||
		slices.ContainsFunc(strings.Split(strings.ReplaceAll(s.commandLine(), "\\\n", " "), "\n"), func(line string) bool {
			return editing().MatchString(line) && slices.ContainsFunc(strings.Fields(line), func(word string) bool {
				return filepath.Base(strings.Trim(word, `>"'`)) == filepath.Base(path)
			})
		})
}

// declareAppended declares the lines that a rehearsed command appended to a shared file. It returns nil if the command did more to it.
func (d *deriver) declareAppended(path, final string, h *history) (items []*item) {
	if d.Script == nil || len(h.writers) == 0 || h.generator != nil || !sharedFile().MatchString(path) || subpath.Within(path, crontab.UserDir) {
		return nil
	}
	s, earlier := h.writers[len(h.writers)-1], d.Script.earlier[path]
	var edits []edit
	for line := range strings.Lines(strings.TrimPrefix(final, earlier)) {
		edits = append(edits, edit{step: s, line: strings.TrimSuffix(line, "\n")})
	}
	if !strings.HasPrefix(final, earlier) || !reproduces(edits, earlier, final) ||
		slices.ContainsFunc(edits, func(e edit) bool { return e.line == "" || discover.HasSecret([]byte(e.line)) }) {
		return nil
	}
	for _, e := range edits {
		it := d.declare(s, e.resource(path, d.lineKey(path, e)))
		it.Set("create", d.State.Files[path].Mode)
		items = append(items, it)
	}
	return items
}

// mayOwn reports whether a role may hold a whole file. If the tasks edit only a part of it, they are reported as not converted.
func (d *deriver) mayOwn(path string, h *history) bool {
	editors := slices.DeleteFunc(slices.Clone(h.writers), (*step).seeds)
	replaces := func(s *step) bool { return !s.editsPart(path) && !(s.is(scriptModule) && d.scriptEdits(s, path, h)) }
	if slices.ContainsFunc(h.writers, replaces) || len(editors) == 0 {
		return true
	}
	editor := "Ansible"
	if d.Script != nil {
		editor = "the command"
	}
	shared, why := sharedFile().MatchString(path), editor+" edits only a part of it, but the role holds the whole file, so an apply removes what others add"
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
		var found []discover.Resource
		switch edits := s.lineEdit(); {
		case s.NoLog:
		case s.is("authorized_key") && s.arg("path") == "":
			found = s.sshKeys("")
		case s.is("mount") && s.arg("fstab") == "":
			found = s.mount()
		case s.is("lineinfile") && edits != nil && len(s.Named) == 1:
			found = []discover.Resource{edits[0].resource(s.Named[0], d.lineKey(s.Named[0], edits[0]))}
		}
		if found == nil {
			d.refuse(s, s.Module, "its file does not exist on this machine, and the roles do not remove the entry on other hosts")
		}
		for _, r := range found {
			d.declare(s, r)
		}
	}
}
