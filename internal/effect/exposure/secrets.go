package exposure

import (
	"fmt"
	"io/fs"
	"path"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/subpath"
)

// secretFile is a resource that puts a secret into a file, with the real path of that file.
type secretFile struct {
	res  *drift.Resource
	path string
}

var writingRenderers = []string{drift.RenderContent, drift.RenderEnv, drift.RenderLines, drift.RenderEntry}

// needsCheck reports whether a resource puts a secret into a file, and chooses no mode for it.
func needsCheck(res *drift.Resource) bool {
	if len(res.Secrets) == 0 || declares.Absent(res) || declares.Path(res) == "" {
		return false
	}

	pluginChooses := res.CustomTraits != nil && !res.Traits().Shared && res.Text("mode") == ""
	return slices.Contains(writingRenderers, res.Traits().Render) && !pluginChooses && !writesMode(res)
}

// writesMode reports whether the manifest of a resource has a mode in digits.
func writesMode(res *drift.Resource) bool {
	return !res.HasDefaultMode && parseMode(res.Text("mode")) != unknown
}

func (h Host) secretFiles() (all []secretFile) {
	for i := range h.Resources {
		res := &h.Resources[i]
		if needsCheck(res) {
			all = append(all, secretFile{res, h.realPath(declares.Path(res))})
		}
	}
	return all
}

// Problem returns the text of a problem if every user can read the secret that a resource has
// written, and otherwise "".
func (h Host) Problem(res *drift.Resource) string {
	if !needsCheck(res) {
		return ""
	}

	now, file := modes{tree: h.Tree}, h.realPath(declares.Path(res))
	if now.reachOf(file) != open || h.hasConsent(file) {
		return ""
	}
	return "every user can read " + h.describe(file, now.of(file), res)
}

// opensSecret objects to an action that writes a secret into a public file, or that makes a file
// with a secret public. A secret that is public already is only a Problem, because a rotation that
// left out one file would break its application.
func (h Host) opensSecret(a Action, secrets []secretFile, before, after modes) Objection {
	for _, s := range secrets {
		writes := s.res.ID == a.Resource.ID && a.Verb == drift.Write
		if !writes && (!subpath.Within(s.path, after.next) || before.reachOf(s.path) != closed) {
			continue
		}

		if before.reachOf(s.path) == open && h.HadSecrets(s.res) {
			continue
		}

		reach, mode := after.reachOf(s.path), after.of(s.path)
		isTentative := reach == uncertain && writes && mode != unknown
		if (reach == open || isTentative) && !h.hasConsent(s.path) {
			text := "every user could read " + h.describe(s.path, mode, a.Resource)
			return Objection{Text: text, IsTentative: isTentative}
		}
	}
	return Objection{}
}

// declarationsOf returns the resources that declare a file or a part of it.
func (h Host) declarationsOf(file string) (all []*drift.Resource) {
	for i := range h.Resources {
		res := &h.Resources[i]
		p := declares.FilePath(res)
		if path.Base(p) == path.Base(file) && !declares.Absent(res) && h.realPath(p) == file {
			all = append(all, res)
		}
	}
	return all
}

// hasConsent reports whether a manifest has chosen who may read a file. A private mode counts only
// if the run sets it, which create does not for a file that exists.
func (h Host) hasConsent(file string) bool {
	isPublic := func(mode string) bool { return parseMode(mode)&fsys.MayRead != 0 }
	chooses := func(res *drift.Resource, field string) bool {
		mode := res.Text(field)
		return isPublic(mode) || (parseMode(mode) != unknown && h.IsSelected(*res))
	}

	hasMode := false
	for _, res := range h.declarationsOf(file) {
		if isPublic(res.Text("create")) || (writesMode(res) && chooses(res, "mode")) {
			return true
		}
		hasMode = hasMode || res.Text("mode") != ""
	}

	tree := h.recursiveAbove(file)
	return !hasMode && tree != nil && chooses(tree, "file_mode")
}

// recursiveAbove returns the nearest directory whose file_mode would apply to a file, or nil.
func (h Host) recursiveAbove(file string) (nearest *drift.Resource) {
	longest := 0
	for i := range h.Resources {
		res := &h.Resources[i]
		if !res.Enables("recursive") || declares.Absent(res) || res.Text("source") != "" {
			continue
		}

		dir := h.realPath(declares.Path(res))
		if subpath.Within(file, dir) && len(dir) > longest {
			nearest, longest = res, len(dir)
		}
	}
	return nearest
}

// describe names a public file with a secret and the modes that fit, for the item of a resource.
func (h Host) describe(file string, mode fs.FileMode, of *drift.Resource) string {
	const otherModes = `or "0640" with the group of the service that reads it, or "%04o" to allow that`

	remedy := fmt.Sprintf(`declare {type: file, path: %s, mode: "0600"} before this`, file)
	for _, res := range h.declarationsOf(file) {
		switch {
		case res.Traits().Shared:
		case res.ID == of.ID:
			remedy = `write mode: "0600"`
		default:
			remedy = "give " + res.ID + ` the mode "0600"`
		}
	}
	return fmt.Sprintf("the secret in %s (mode %04o); %s, "+otherModes, file, mode, remedy, mode)
}
