package dryrun

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/discover/secrettrace"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
	"gyrum.ai/internal/util/words"
)

// The actions of a Change.
const (
	added   = "added"
	removed = "removed"
	changed = "changed"
)

// listing turns the recording of a command into changes. machine, content and units describe the machine outside the copy.
type listing struct {
	*Recording
	Command
	machine func(path string) hostscan.Entry
	content func(path string) string
	units   map[string]inventory.Unit
}

var beforeAndAfter = hostscan.Sides{First: "before", Second: "after"}

func action(before, after bool) string {
	switch {
	case !before:
		return added
	case !after:
		return removed
	}
	return changed
}

func (l *listing) changes() []Change {
	all := slices.Concat([]Change{}, l.factChanges(), l.fileChanges(), l.Kernel)
	order := strings.Fields("package group user membership host directory file symlink files unit port sysctl firewall postgres_role postgres_database")
	place := func(c Change) int {
		if c.Kind == hostscan.Directory || c.Kind == hostscan.Symlink || c.Kind == hostscan.Special {
			c.Kind = "file"
		}
		if !slices.Contains(order, c.Kind) { // an instance of a live type
			return len(order)
		}
		return slices.Index(order, c.Kind)
	}
	slices.SortStableFunc(all, func(a, b Change) int { return place(a) - place(b) })
	return append([]Change{}, all...)
}

// maxListed is the number of paths that are listed below a new directory.
const maxListed = 20

func (l *listing) fileChanges() (all []Change) {
	last := map[string]*Phase{}
	for _, s := range l.Phases {
		for path := range s.Files {
			if last[path] == nil || last[path].Foreign[path] || !s.Foreign[path] {
				last[path] = s
			}
		}
	}
	counted, below, isNew := map[[2]string]int{}, map[string]int{}, map[string]bool{}
	top := func(path string) (dir string) { // the highest new directory above a path
		for _, parent := range hostscan.Parents(path) {
			if isNew[parent] {
				dir = parent
			}
		}
		return dir
	}
	for _, path := range hostscan.Keys(l.After.Files) {
		a, b := l.Before.At(path, l.machine), l.After.Files[path]
		detail := beforeAndAfter.EntryDifference(l.Before, l.After, a, b)
		if detail == "" || path == hookPath {
			continue
		}
		if group := incidental(path, a, b, last[path]); group[0] != "" && !l.All {
			if b.Kind != hostscan.Directory {
				counted[group]++
			}
			continue
		}
		c := Change{Action: action(a.Kind != hostscan.Absent, b.Kind != hostscan.Absent), Kind: cmp.Or(b.Kind, a.Kind), Subject: path}
		if user, group := l.After.Owners(b); c.Action == added && b.Kind == hostscan.Symlink {
			c.Detail = "to " + b.Target
		} else if c.Action == added {
			c.Detail = b.Mode + " " + user + ":" + group
		} else if c.Action == changed {
			c.Detail = detail
		} else if a.Kind == hostscan.Directory {
			c.Detail = "with its contents"
		}
		if l.Diff && a.Digest != b.Digest {
			c.Diff = l.diff(path, a, b)
		}
		isNew[path] = c.Action == added && b.Kind == hostscan.Directory
		if dir := top(path); dir != "" && !l.All {
			if below[dir]++; below[dir] > maxListed {
				counted[[2]string{"in " + dir, "more"}]++
				continue
			}
		}
		all = append(all, c)
	}
	var summary []Change
	for group, n := range counted {
		summary = append(summary, Change{Action: changed, Kind: "files", Subject: group[0], Detail: strings.TrimSpace(fmt.Sprint(n, " ", group[1])) + " (--verbose lists them)"})
	}
	slices.SortFunc(summary, func(a, b Change) int { return strings.Compare(a.Subject+a.Detail, b.Subject+b.Detail) })
	return append(all, summary...)
}

// incidental returns the place and the description under which a path is only counted. s changed it, and is nil if no phase did.
func incidental(path string, before, after hostscan.Entry, s *Phase) [2]string {
	existed := before.Kind != hostscan.Absent
	foreign := s == nil || s.Foreign[path]
	switch {
	case discover.IsGenerated(path), hostscan.IsDerivedLink(path, cmp.Or(after.Target, before.Target)), hostscan.DerivedFile().MatchString(path):
		return [2]string{"that tools generate"}
	case !foreign, existed && subpath.Within(path, "/etc"):
	case s != nil && s.Apt != "", s != nil && s.changedPackages() && subpath.Within(path, "/usr") && !subpath.Within(path, "/usr/local"):
		return [2]string{"of packages"}
	case existed && after.Kind == hostscan.Absent && !hostscan.ServiceData().MatchString(path):
	case hostscan.Transient().MatchString(path):
		return [2]string{"in " + filepath.Clean(hostscan.Transient().FindString(path))}
	case hostscan.ServiceData().MatchString(path):
		return [2]string{"in " + hostscan.ServiceData().FindString(path), "of a running service"}
	}
	return [2]string{}
}

// secretBlock matches a YAML key whose secret value is on the following lines.
var secretBlock = lazy.Regexp(`(?im)(pass(word|wd|phrase)?|secret|token|[_-]key)["']?:[ \t]*[|>][-+\d]*[ \t\r]*$`)

// diff returns the changed lines of a file without secrets, or the reason why it shows none.
func (l *listing) diff(path string, before, after hostscan.Entry) []string {
	var texts [2][]byte
	for i, side := range []struct {
		hostscan.Entry
		state hostscan.State
	}{{before, hostscan.State{Files: map[string]hostscan.Entry{path: before}}}, {after, l.After}} {
		if side.Kind != hostscan.Regular {
			continue
		}
		if side.state.IsPrivate(path, l.machine) {
			return []string{"(not shown: the file is not world-readable)"}
		}
		raw, known := l.Contents[path]
		if side.Size > filediff.MaxSize || i == 1 && !known && side.Size > 0 {
			return []string{"(not shown: " + words.Count(int(side.Size), "byte") + ")"}
		}
		if texts[i] = raw; i == 0 {
			texts[i] = []byte(l.content(path))
		}
		if !filediff.IsText(texts[i]) || strings.Contains(string(texts[i]), "PRIVATE KEY") {
			return []string{"(not shown: binary data or a private key)"}
		}
		if hostscan.CredentialFile().MatchString(path) || secretBlock().Match(texts[i]) {
			return []string{"(not shown: the file has credentials)"}
		}
	}
	if string(texts[0]) == string(texts[1]) {
		return nil
	}
	lines := filediff.Between(texts[0], texts[1])
	filediff.HideSecrets(lines)
	var stored secrettrace.Set
	names, _ := filepath.Glob(discover.SecretsDir + "/*")
	for _, name := range names {
		if value := strings.TrimSpace(l.content(name)); !strings.Contains(value, "\n") { // others are whole files, with ordinary lines
			stored.Add([]*secrettrace.Secret{{Value: value}})
		}
	}
	for i, line := range lines {
		if shown, _, hidden := strings.Cut(line[1:], "(hidden)"); discover.HasSecret([]byte(shown)) && (!hidden || len(strings.Fields(shown)) > 2) {
			lines[i] = line[:1] + "(hidden)"
		} else {
			lines[i] = stored.Redact(line)
		}
	}
	return lines
}
