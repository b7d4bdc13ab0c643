package unpack

import (
	"cmp"
	"path"
	"slices"

	"gyrum.ai/internal/backend/archive"
	"gyrum.ai/internal/system/fsys"
)

func (in *installation) labelStaged() error      { return in.label(slices.Concat(in.files, in.links)) }
func (in *installation) labelDirectories() error { return in.label(in.dirs) }

// label gives entries the SELinux labels of their final paths.
func (in *installation) label(entries []archive.Entry) error {
	if in.tree.Label == nil {
		return nil
	}
	top, err := in.tree.Resolve(in.Path)
	if err != nil {
		return err
	}
	for _, e := range entries {
		err := in.change(e.Name, func(parent fsys.Dir, base string) error {
			return in.tree.LabelEntry(parent, cmp.Or(in.staged[e.Name], base), path.Join(top, e.Name), e.Kind, in.owner.UID)
		})
		if err != nil {
			return err
		}
	}
	return nil
}
