package catalog

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/internal/lazy"
)

// noSource matches what git and editors leave in a folder: .gitkeep, backups, locks and swap files. nginx and others would read them.
var noSource = lazy.Regexp(`^(\.gitkeep|.*~|\.#.*|#.*#|\..*\.sw[a-p])$`)

// maxFolder is how many entries a folder has at most that a directory resource names in source.
const maxFolder = 1000

// within returns the resources that a directory declares by the field source: a file for each file in that folder of the role, and
// a directory for each folder in it, which has a source itself. They are written like resources of a manifest, at the place of the
// directory.
func (d *decoder) within(res *declared) []*node {
	source := res.node.get("source")
	if !res.typ.OwnsA(drift.Directory) || source == nil || !res.present || len(res.wrong) > 0 {
		return nil
	}
	entries, refused := d.sources().folder(source.text)
	if refused != nil {
		d.report.resource = res.ID
		d.at(source, "R10", res.at("source"), refused.message, refused.hint)
		d.report.resource = ""
		return nil
	}
	var nodes []*node
	for _, e := range entries {
		n := &node{kind: kindMap, line: res.node.line, column: res.node.column}
		text := func(s string) *node {
			return &node{kind: kindString, text: s, line: source.line, column: source.column}
		}
		n.add("path", text(path.Join(res.path, e.Name())))
		n.add("source", text(path.Join(source.text, e.Name())))
		n.add("owner", res.node.get("owner"))
		n.add("group", res.node.get("group"))
		if e.IsDir() {
			n.add("type", text(res.Type))
			for _, name := range []string{"mode", "file_mode", "only_declared", "force"} {
				n.add(name, res.node.get(name))
			}
		} else {
			n.add("type", text(string(drift.File)))
			n.add("mode", res.node.get("file_mode"))
		}
		nodes = append(nodes, n)
	}
	return nodes
}

// folder lists a folder in the role's files.
func (s *sources) folder(name string) ([]fs.DirEntry, *refusal) {
	if s.problem != nil {
		return nil, s.problem
	}
	full := path.Join(s.dir, name)
	info, err := s.root.Lstat(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, &refusal{full + " does not exist", "put the folder into " + s.dir + "/"}
	case err != nil:
		return nil, s.unreadable(full, err)
	case !info.IsDir():
		return nil, &refusal{full + " is not a folder", "name a folder, or declare a file with this source"}
	}
	entries, err := fs.ReadDir(s.root.FS(), name)
	if err != nil {
		return nil, s.unreadable(full, err)
	}
	if len(entries) > maxFolder {
		return nil, &refusal{fmt.Sprintf("%s has %d entries, and a folder has at most %d", full, len(entries), maxFolder),
			"ship the files in a Debian package and declare that package in place of this resource"}
	}
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return noSource().MatchString(e.Name()) }), nil
}
