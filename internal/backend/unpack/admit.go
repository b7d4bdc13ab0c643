package unpack

import (
	"maps"
	"path"
	"slices"

	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// Pending is a change that the update of an archive or a checkout is about to make.
type Pending struct {
	Path string
	// Staged is the file or symlink that waits to take this place. If it is set, the fields below are not used.
	Staged string
	// Kind is empty for a removal.
	Kind  string
	Owner files.Owner
	// Content returns the content of a file, or the target of a symlink.
	Content func() ([]byte, error)
}

// Admit is called with the changes in their order, before the first file is replaced. An error stops the update.
type Admit func([]Pending) error

func (in *installation) admit() error {
	if in.Admit == nil {
		return nil
	}
	var changes []Pending
	for _, e := range slices.Backward(in.list.sorted()) {
		if in.isObsolete(e) && e.Kind != fsys.KindDirectory { // a directory stays if it has other contents
			changes = append(changes, Pending{Path: path.Join(in.Path, e.Name)})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(in.staged)) {
		p := path.Join(in.Path, name)
		changes = append(changes, Pending{Path: p, Staged: path.Join(path.Dir(p), in.staged[name])})
	}
	return in.Admit(changes)
}
