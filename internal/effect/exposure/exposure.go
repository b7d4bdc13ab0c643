// Package exposure finds the actions that would let other users read what is private, although no
// manifest has a mode that says so. What is private is a declared secret, or data that a host had
// without gyrum.
package exposure

import (
	"cmp"
	"encoding/json"
	"io/fs"
	"path"
	"strconv"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/canonical"
)

// Host is a machine with its declarations.
type Host struct {
	Tree files.Tree
	// Resources has all declared resources, and IsSelected reports whether a run covers one.
	Resources  []drift.Resource
	IsSelected func(drift.Resource) bool
	// HasApplied reports whether an apply has given the path of a resource its declared mode.
	HasApplied func(*drift.Resource) bool
	// HadSecrets reports whether a resource had its secrets, with any values, when it was last in sync.
	HadSecrets func(*drift.Resource) bool
}

// Action is what a plan does to a resource.
type Action struct {
	Resource *drift.Resource
	Verb     drift.Verb
	Params   json.RawMessage
}

// Objection says why an action must not be executed. It is empty if nothing is wrong.
type Objection struct {
	Text string
	// IsTentative is set if it depends on a directory that an earlier action has yet to bring.
	IsTentative bool
}

// Objections returns the objection to each of some actions, which are in the order of execution.
// It judges each by the modes that the earlier ones will have left.
func (h Host) Objections(actions []Action) []Objection {
	objections := make([]Objection, len(actions))
	before := modes{tree: h.Tree, planned: map[string]fs.FileMode{}}
	secrets := h.secretFiles()

	for i, a := range actions {
		declared := declares.Path(a.Resource)
		if declared == "" || a.Verb == drift.Remove {
			continue
		}

		objections[i].Text = h.opensData(a.Resource, declared)
		if objections[i].Text != "" || len(secrets) == 0 {
			continue
		}

		after := before
		after.next = h.realPath(declared)
		after.nextMode = before.leftBy(a, after.next)
		objections[i] = h.opensSecret(a, secrets, before, after)
		if objections[i].Text == "" || objections[i].IsTentative {
			before.planned[after.next] = after.nextMode
		}
	}
	return objections
}

// realPath returns a path without symlinks among those of its parents that exist.
func (h Host) realPath(p string) string {
	dir := path.Dir(p)
	if dir == p {
		return p
	}

	_, real, err := h.Tree.Follow(dir)
	if err != nil || real == "" {
		real = h.realPath(dir)
	}
	return path.Join(real, path.Base(p))
}

// unknown is the mode of a path that does not exist yet, or cannot be examined.
const unknown = fs.ModeIrregular

// parseMode returns the permission bits of an octal mode, or unknown.
func parseMode(text string) fs.FileMode {
	bits, err := strconv.ParseUint(text, 8, 32)
	if err != nil {
		return unknown
	}
	return fs.FileMode(bits).Perm()
}

// modes has the modes of a host after some actions. Its paths have no symlinks.
type modes struct {
	tree    files.Tree
	planned map[string]fs.FileMode
	// next is the path of one further action, if any, and nextMode the mode that it leaves.
	next     string
	nextMode fs.FileMode
}

// of returns the mode of a path, or unknown.
func (m modes) of(p string) fs.FileMode {
	if p == m.next {
		return m.nextMode
	}
	if mode, isPlanned := m.planned[p]; isPlanned {
		return mode
	}

	s, err := m.tree.StatUnchecked(p)
	if err != nil || !s.Exists || s.Kind == fsys.KindSymlink {
		return unknown
	}
	return fs.FileMode(s.Mode).Perm()
}

// leftBy returns the mode that the path of an action has afterwards.
func (m modes) leftBy(a Action, p string) fs.FileMode {
	if a.Resource.LinkTarget() != "" || livestate.IsMount(a.Resource) {
		return unknown // the path then leads to something else
	}

	params := canonical.Members(a.Params)
	mode := parseMode(cmp.Or(params.Text("mode"), a.Resource.Text("mode")))
	if mode == unknown {
		mode = m.of(p)
	}
	if mode == unknown {
		mode = parseMode(params.Text("create"))
	}
	return mode
}

// reach says whether a user can read a file although neither it nor a directory above it names that
// user or one of the user's groups. An ACL does not matter to such a user.
type reach int

const (
	closed reach = iota
	// uncertain means that no known mode stops the user, but some are unknown.
	uncertain
	open
)

// reachOf returns the reach of a file.
func (m modes) reachOf(file string) reach {
	result, needed := open, fs.FileMode(fsys.MayRead)
	for p := file; p != "/"; p = path.Dir(p) {
		switch mode := m.of(p); {
		case mode == unknown:
			result = uncertain
		case mode&needed == 0:
			return closed
		}
		needed = fsys.MayEnter
	}
	return result
}
