package starter

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"

	"gyrum.ai/cmd/gyrum/internal/filediff"
	"gyrum.ai/engine/drift/canonical"
)

// The states of a catalog's copy of a library role.
const (
	Current  = "current"  // it equals the library's role
	Edited   = "edited"   // only the copy has changed
	Outdated = "outdated" // only the library has changed
	Diverged = "diverged" // both have changed
	Newer    = "newer"    // it comes from a later version of gyrum
)

// Copy compares a catalog's copy of a role with the library.
type Copy struct {
	Role  string `json:"role"`
	State string `json:"state"`
	// Edited lists the files that were edited or deleted in the catalog.
	Edited []string `json:"edited,omitempty"`
	// Changes lead from the catalog's files to the library's, for the files that have changed in the library.
	Changes []Change `json:"changes,omitempty"`
	// Updated is true if the changes were written.
	Updated bool `json:"updated"`
}

// Change is the unified diff of one file.
type Change struct {
	Path string   `json:"path"`
	Diff []string `json:"diff"`
}

// UpdateOptions select what UpdateRoles writes.
type UpdateOptions struct {
	// DryRun writes nothing.
	DryRun bool
	// Merged records that diverged copies have the library's changes, so that they count as edited.
	Merged bool
}

// UpdateRoles replaces the outdated copies of these roles, and returns the state in which it found each. It leaves out roles that were not
// copied from the library, or were deleted. A role with any edited file stays as it is, since its files depend on each other.
func UpdateRoles(root *os.Root, roles []Role, o UpdateOptions) ([]Copy, error) {
	rec, err := readRecord(root, libraryRecord)
	if err != nil {
		return nil, err
	}
	present, err := manifests(root, rolesDir)
	if err != nil {
		return nil, err
	}
	copies := []Copy{}
	for _, role := range roles {
		base := rec.digestsOf(role.Name)
		if len(base) == 0 || !slices.Contains(present, role.Name) {
			continue
		}
		c, err := compareCopy(root, role, base)
		if err != nil {
			return copies, fmt.Errorf("%s: %w", role.Name, err)
		}
		if c.State == Diverged && o.Merged {
			c.State, c.Changes = Edited, nil
		}
		if c.State == Outdated && !o.DryRun {
			if err := replaceCopy(root, role, c.Changes); err != nil {
				return copies, fmt.Errorf("%s: %w; run the command again to complete the update", role.Name, err)
			}
			c.Updated = true
		}
		if c.State != Diverged && c.State != Newer && !o.DryRun && !maps.Equal(base, digests(role.files)) {
			if err := rec.remember(root, role); err != nil {
				return copies, err
			}
		}
		copies = append(copies, c)
	}
	return copies, nil
}

// compareCopy compares each file with the library's, and with base, the digests that were recorded when it was copied.
func compareCopy(root *os.Root, role Role, base map[string]string) (Copy, error) {
	c, latest, newer := Copy{Role: role.Name}, digests(role.files), false
	names := maps.Clone(base)
	maps.Copy(names, latest)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		have, err := read(root, name)
		sum := ""
		if err == nil {
			// git may check files out with CRLF.
			have = bytes.ReplaceAll(have, []byte("\r\n"), []byte("\n"))
			sum = canonical.Digest(have)
		} else if !errors.Is(err, fs.ErrNotExist) {
			return c, err
		}
		if sum == latest[name] {
			continue
		}
		if sum != base[name] {
			c.Edited = append(c.Edited, name)
		} else if name == role.manifest() {
			newer = roleVersion(have) > role.Version
		}
		if base[name] != latest[name] {
			want, _ := role.file(name)
			lines := filediff.Between(have, want.Data)
			filediff.HideSecrets(lines)
			c.Changes = append(c.Changes, Change{name, lines})
		}
	}
	switch edited, changed := len(c.Edited) > 0, len(c.Changes) > 0; {
	case newer:
		c.State, c.Changes = Newer, nil
	case edited && changed:
		c.State = Diverged
	case edited:
		c.State = Edited
	case changed:
		c.State = Outdated
	default:
		c.State = Current
	}
	return c, nil
}

func (r Role) file(name string) (File, bool) {
	if i := slices.IndexFunc(r.files, func(f File) bool { return f.Path == name }); i >= 0 {
		return r.files[i], true
	}
	return File{}, false
}

func replaceCopy(root *os.Root, role Role, changes []Change) (err error) {
	for _, change := range changes {
		if f, wanted := role.file(change.Path); wanted {
			err = write(root, f)
		} else {
			err = root.Remove(change.Path)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Summary describes the state in one line.
func (c Copy) Summary() string {
	switch {
	case c.Updated:
		return "updated"
	case c.State == Outdated:
		return "would be updated"
	case c.State == Edited:
		return "has local edits; the library has nothing new"
	case c.State == Diverged:
		return "not updated, because it has local edits; merge the changes by hand, then run gyrum role update --merged " + c.Role
	case c.State == Newer:
		return "not updated, because it comes from a later version of gyrum"
	}
	return "up to date"
}

// Pending reports whether the library has changes that the copy still lacks.
func (c Copy) Pending() bool { return len(c.Changes) > 0 && !c.Updated }
