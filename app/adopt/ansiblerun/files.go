package ansiblerun

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
	"gyrum.ai/internal/util/tool"
)

// history is what the steps did to one path.
type history struct {
	now hostscan.Entry
	// was is the last kind other than absent.
	was string
	// managers name or changed the path, and writers are those of them that determine its content.
	managers, writers []*step
	// last changed the path last, and generator is the last step that did so without managing it.
	last, generator *step
}

func (d *deriver) history(path string) *history {
	if d.paths[path] == nil {
		e := d.machine(path)
		d.paths[path] = &history{now: e, was: e.Kind}
	}
	return d.paths[path]
}

// enablement matches what systemctl enable and mask write.
var enablement = lazy.Regexp(`^/etc/(systemd/system/|rc.\.d/)`)

// track adds a step to the histories of its paths, and returns how many it changed itself. Without manages, it is only their generator.
func (d *deriver) track(s *step, manages bool) (changes int) {
	named := map[string]hostscan.Entry{}
	for _, path := range s.Named {
		if s.refusal() == "" && !s.Failed && !d.generates(s, path) {
			named[path] = hostscan.Entry{}
		}
	}
	enables := slices.ContainsFunc(s.Changes.Names(inventory.KindUnit), func(name string) bool {
		return s.Changes.Units[name].Boot != d.State.Facts.Units[name].Boot
	})
	for _, path := range keys(s.Files, named) {
		h := d.history(path)
		old := h.now
		if e, ok := s.Files[path]; ok {
			h.now = e
		}
		if h.now.Kind != hostscan.Absent {
			h.was = h.now.Kind
		}
		_, isNamed := named[path]
		if h.now != old {
			h.last = s
		} else if !isNamed {
			continue
		}
		if !isNamed && (!manages || s.Foreign[path] || d.generates(s, path) || enables && h.was == hostscan.Symlink && enablement().MatchString(path)) {
			h.generator = s
			continue
		}
		changes++
		h.managers = append(h.managers, s)
		if !s.is("file") && (isNamed || h.now.Digest != old.Digest || h.now.Modified != old.Modified) {
			h.writers = append(h.writers, s)
		}
	}
	return changes
}

// generates reports whether other resources than files stand for what a step wrote at a path.
func (d *deriver) generates(s *step, path string) bool {
	return d.declaresRules(s) && ufwFile().MatchString(path) || s.is("user") && d.isInNewHome(s, path) ||
		s.is("mount") && path != fstab && path != s.arg("fstab")
}

func (d *deriver) declareFiles() {
	d.addParents()
	trees := d.ownedTrees()
	for _, path := range keys(d.paths) { // parents come first
		h := d.paths[path]
		if len(h.managers) == 0 {
			continue
		}
		s := h.managers[len(h.managers)-1]
		if hostscan.DerivedFile().MatchString(path) && !s.is(fileModules) {
			continue
		}
		if len(h.managers) == 1 && slices.ContainsFunc(hostscan.Parents(path), func(dir string) bool { return trees[dir] == s }) {
			continue
		}
		for _, it := range d.declarePath(path, h, s) {
			if trees[path] != nil {
				it.setRecursive(trees[path])
			}
			if it.ID() == it.Type+":"+path { // and not one of its entries
				it.steps = h.managers
			}
			if h.generator != nil && h.generator.is(packageModules) && (it.Text("state") == "absent" || h.last == h.generator && h.now.UID+h.now.GID > 0) {
				it.at = max(it.at, d.place(h.generator))
			}
			for _, dir := range hostscan.Parents(path) {
				if parent := d.byID["directory:"+dir]; parent != nil {
					it.at = max(it.at, parent.at)
				}
			}
		}
	}
}

// addParents makes tasks manage the directories that they need and that only this machine may have already.
func (d *deriver) addParents() {
	for _, s := range d.Steps {
		for _, path := range s.Named {
			if s.refusal() != "" || d.State.Files[path].Kind == hostscan.Absent {
				continue
			}
			for _, dir := range hostscan.Parents(path) {
				if h := d.history(dir); d.Unpackaged[dir] && h.last == nil && len(h.managers) == 0 {
					h.managers = []*step{s}
				}
			}
		}
	}
	for path, e := range d.State.Files { // the old entries of a directory that a task replaced
		if dir := d.paths[filepath.Dir(path)]; e.Kind == hostscan.Absent && d.paths[path] == nil && dir != nil && d.machine(path).Kind != hostscan.Absent {
			d.history(path).managers = dir.managers
		}
	}
}

func (d *deriver) declarePath(path string, h *history, s *step) []*item {
	e := d.State.At(path, d.machine)
	switch {
	case e.Kind == hostscan.Absent:
		return d.declareAbsent(path, h, s)
	case d.byID["git:"+path] != nil:
		return nil
	case e.Kind == hostscan.Special:
		return nil // the comparison reports it
	case e.Kind == hostscan.Regular:
		return d.declareFile(path, e, h, s)
	case e.Kind == hostscan.Directory && h.last == nil && !d.Unpackaged[path] && !slices.ContainsFunc(h.managers, func(s *step) bool { return s.is("file") }):
		return nil // only the destination of a copy
	}
	it := d.declare(s, discover.NewResource(e.Kind, "path", path))
	if e.Kind == hostscan.Symlink {
		it.Set("target", e.Target)
		if s.yes("force") || d.machine(path).Kind == hostscan.Regular || h.generator != nil && h.generator.Files[path].Kind == hostscan.Regular {
			it.Set("force", true)
		}
	} else {
		it.at = d.place(h.managers[0])
		if d.isMadeWithUser(path) {
			it.at = max(it.at, d.placeOfOwners(e))
		} else if h.last != nil && (h.last != h.generator || h.last.is(packageModules)) {
			it.at = max(it.at, d.place(h.last)) // its final owner may not exist earlier
		}
	}
	d.setPermissions(it, e, false)
	d.keepUnnamed(it, e, h)
	return []*item{it}
}

func (d *deriver) declareAbsent(path string, h *history, s *step) []*item {
	temporary := h.was != hostscan.Absent && h.generator == nil && d.machine(path).Kind == hostscan.Absent
	withParent := slices.ContainsFunc(hostscan.Parents(path), func(dir string) bool {
		return d.paths[dir] != nil && len(d.paths[dir].managers) > 0 && d.State.At(dir, d.machine).Kind != hostscan.Directory
	})
	if temporary || withParent || h.was == hostscan.Absent && !s.is("file cron sudoers apache2_module") {
		return nil
	}
	kind := hostscan.Regular // this type also removes a symlink
	if h.was == hostscan.Directory {
		kind = hostscan.Directory
	}
	it := d.declare(s, discover.NewResource(kind, "path", path))
	if it.Set("state", "absent"); kind == hostscan.Directory {
		it.Set("force", true)
	}
	return []*item{it}
}

func (d *deriver) declareFile(path string, e hostscan.Entry, h *history, s *step) []*item {
	raw, known := d.Contents[path]
	if len(h.writers) > 0 && !known {
		d.refuse(s, path, fmt.Sprintf("it is larger than %d MiB; use a package or a download", hostscan.MaxFile>>20))
		return nil
	}
	onlyEntries := !slices.ContainsFunc(h.managers, func(s *step) bool { return !s.is(entryModules) || s.arg("mode", "owner", "group") != "" })
	var lines []*item
	mayShowEntries := !d.isPrivate(path, raw) || !slices.ContainsFunc(h.writers, d.addsUnknownWords)
	if mayShowEntries {
		lines = d.declareEntries(path, string(raw), h.writers)
	}
	if lines == nil && mayShowEntries {
		lines = d.declareLines(path, raw, h.writers)
		onlyEntries = onlyEntries && !subpath.Within(path, crontab.UserDir) // cron reads it only with its user as the owner
	}
	if lines == nil {
		old := d.machine(path)
		lines, onlyEntries = d.declareAppended(path, string(raw), h), old.Mode == e.Mode && old.UID == e.UID && old.GID == e.GID
	}
	if lines != nil && onlyEntries {
		return lines
	}
	whole := lines == nil && len(h.writers) > 0
	if whole && d.mayBeData(path) {
		d.refuse(s, path, possibleData)
		return nil
	}
	if whole && !d.mayOwn(path, h) {
		return nil
	}
	it := d.declare(s, discover.NewResource("file", "path", path))
	touched := !whole && slices.ContainsFunc(h.managers, func(s *step) bool { return s.arg("state") == "touch" })
	if whole {
		d.setContent(it, raw, h.writers)
		d.setValidator(it, h.writers[len(h.writers)-1])
	} else if touched {
		it.Set("content", "")
	}
	if touched || whole && !slices.ContainsFunc(h.writers, func(s *step) bool { return !s.seeds() }) {
		it.Set("once", true)
	}
	d.setPermissions(it, e, !whole && !touched)
	d.keepUnnamed(it, e, h)
	return append(lines, it)
}

// seeds reports whether a step leaves the content of an existing file alone.
func (s *step) seeds() bool {
	return s.is("user") || s.is(renderingModules) && (s.no("force") || s.IfMissing) || s.is(commandModules) && s.usesOnly("touch")
}

func (d *deriver) setValidator(it *item, s *step) {
	if command := strings.TrimSpace(s.arg("validate")); command != "" && d.usesTemporaryFile(command) {
		d.notCompared = append(d.notCompared, s.finding(it.Name(), "its validator needs a temporary file, and is omitted"))
	} else if command != "" {
		it.Set("validate", strings.ReplaceAll(command, "%s", tool.ShellQuote(it.Name())))
	}
}

var defaultMode = map[string]string{hostscan.Regular: "0644", hostscan.Directory: "0755"}

// keepUnnamed declares keep in place of the default permissions that no task asks for, because Ansible leaves those of an existing path alone.
func (d *deriver) keepUnnamed(it *item, e hostscan.Entry, h *history) {
	path := it.Name()
	old := d.machine(path)
	if e.Kind == hostscan.Symlink || old.Kind != hostscan.Absent && old.Kind != e.Kind || slices.ContainsFunc(h.managers, func(s *step) bool {
		return !s.is("copy template file lineinfile blockinfile replace ini_file") || s.arg("state") == "absent" && s.is("file")
	}) {
		return
	}
	unnamed := func(names ...string) bool {
		return !slices.ContainsFunc(h.managers, func(s *step) bool { return slices.Contains(s.Named, path) && s.arg(names...) != "" })
	}
	if e.Mode == defaultMode[e.Kind] && cmp.Or(old.Mode, e.Mode) == e.Mode && unnamed("mode", "directory_mode") {
		if len(it.secrets) == 0 {
			it.Set("mode", "keep")
		} else { // keep would create it with mode 0600
			d.notCompared = append(d.notCompared, h.managers[0].finding(path,
				"it has a secret, and an apply makes it world-readable on every host; change its mode"))
		}
	}
	if e.UID == 0 && old.UID == 0 && unnamed("owner") && d.State.Facts.Users["keep"].Name == "" {
		it.Set("owner", "keep")
	}
	if e.GID == 0 && old.GID == 0 && unnamed("group") && d.State.Facts.Groups["keep"].Name == "" {
		it.Set("group", "keep")
	}
}

// setPermissions sets the mode, owner and group. It omits the defaults unless all is set, or an
// apply needs the mode as consent to a public secret or to opening a path.
func (d *deriver) setPermissions(it *item, e hostscan.Entry, all bool) {
	old := d.machine(it.Name())
	needsConsent := len(it.secrets) > 0 || (old.Kind == e.Kind && old.Mode != e.Mode)
	if e.Kind != hostscan.Symlink && (all || needsConsent || e.Mode != defaultMode[e.Kind]) {
		it.Set("mode", e.Mode)
	}
	user, group := d.State.Owners(e)
	if all || user != "root" {
		it.Set("owner", user)
	}
	if all || group != "root" {
		it.Set("group", group)
	}
}
