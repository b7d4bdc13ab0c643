package livestate

import (
	"bytes"
	"math"
	"path"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// UnitSource returns the unit files of a host, with the contents that read gives them. These may be those of a plan.
func UnitSource(h Host, read func(file string) ([]byte, error)) unitfile.Source {
	source := sourceIn(h.Tree(), read)
	for _, res := range h.Resources() {
		if file := res.Text("path"); strings.Contains(file, "/systemd/") {
			source.Declared = append(source.Declared, path.Clean(file))
		}
	}
	return source
}

// PresentUnits finds units by the files that a tree has now.
func PresentUnits(tree files.Tree) *unitfile.Finder {
	read := func(file string) ([]byte, error) { return PresentText(tree, file) }
	return unitfile.NewFinder(sourceIn(tree, read))
}

// PresentText returns the content of the regular file to which a path leads, or nil if there is none.
func PresentText(tree files.Tree, file string) ([]byte, error) {
	is, real, err := tree.Follow(file)
	if err != nil || is.Kind != fsys.KindFile {
		return nil, err
	}

	text := bytes.NewBuffer([]byte{})
	err = tree.CopyUnchecked(real, text)
	return text.Bytes(), err
}

func sourceIn(tree files.Tree, read func(file string) ([]byte, error)) unitfile.Source {
	source := unitfile.Source{Read: read}
	source.Names = func(dir string) ([]string, error) { return namesIn(tree, dir) }
	source.Target = func(file string) string {
		s, err := tree.StatUnchecked(file)
		if err != nil {
			return "" // read reports it
		}
		return s.Target
	}
	return source
}

// namesIn returns the entries of the directory to which a path leads. It follows only a link, which costs more than a look at a directory.
func namesIn(tree files.Tree, dir string) ([]string, error) {
	s, err := tree.StatUnchecked(dir)
	if err == nil && s.Target != "" {
		s, dir, err = tree.Follow(dir)
	}
	if err != nil || s.Kind != fsys.KindDirectory {
		return nil, err
	}
	names, _, err := tree.NamesUnchecked(dir, math.MaxUint16)
	return names, err
}

// DeclaredUnits finds units as they will be once the catalog is applied, as far as the catalog has the content of their files.
func DeclaredUnits(h Host) *unitfile.Finder {
	source := UnitSource(h, func(file string) ([]byte, error) { return DeclaredText(h, file) })
	onDisk := source.Target
	source.Target = func(file string) string {
		owner := wholeOwner(h, file)
		replacesLink := owner != nil && (isAbsent(owner) || owner.Content != nil)
		if replacesLink {
			return ""
		}
		return onDisk(file)
	}
	return unitfile.NewFinder(source)
}

// wholeOwner returns the resource that declares all of a file, or nil.
func wholeOwner(h Host, file string) *drift.Resource {
	owner := h.Owner(file)
	if owner == nil || owner.Traits().Shared {
		return nil
	}
	return owner
}

func isAbsent(res *drift.Resource) bool { return res.Text("state") == "absent" }

// unknownText stands for the content of a declared file that only the apply will know. It is not empty, because that would mask a unit.
const unknownText = "\n"

// DeclaredText returns the content that a file has once the catalog is applied. It is nil for no file.
func DeclaredText(h Host, file string) ([]byte, error) {
	owner := wholeOwner(h, file)
	switch {
	case owner == nil:
	case isAbsent(owner):
		return nil, nil
	case owner.Content != nil && owner.Content.Open != nil:
		text, err := owner.Content.Open()
		if err == nil {
			return append([]byte{}, text...), nil
		}
	}
	text, err := h.ReadSettings(file)
	if err != nil && fault.Of(err).Code == fault.PermissionDenied { // after other errors, such as a loop of links, systemd has no file either
		return nil, err
	}
	if text == nil && owner != nil {
		return []byte(unknownText), nil
	}
	return text, nil
}
