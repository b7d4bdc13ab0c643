package starter

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"

	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/internal/util/canonical"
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
	// Changes are the library's changes since the copy was made. After a merge, they lead from the catalog's files to the result.
	Changes []Change `json:"changes,omitempty"`
	// Updated is true if the changes were written.
	Updated bool `json:"updated"`
	// Conflicts describe why the library's changes cannot be merged with the local edits.
	Conflicts []string `json:"conflicts,omitempty"`

	// mergedByHand is true if this run has accepted the user's own merge.
	mergedByHand bool
}

// Change is the unified diff of one file.
type Change struct {
	Path string   `json:"path"`
	Diff []string `json:"diff"`
	// WithEdits is true if the diff also reverts local edits, because this program lacks the version that was copied.
	WithEdits bool `json:"with_edits,omitempty"`
}

func changeBetween(name string, before, after []byte) Change {
	lines := filediff.Between(before, after)
	filediff.HideSecrets(lines)
	return Change{Path: name, Diff: lines}
}

// UpdateOptions select what UpdateRoles writes.
type UpdateOptions struct {
	// DryRun writes nothing.
	DryRun bool
	// Merged records that diverged copies have the library's changes, so that they count as edited.
	Merged bool
	// Force lets Merged accept a file that has none of those changes.
	Force bool
	// Merge is asked whether to write the merged files of a diverged copy, which has the changes that this would make. If it is nil,
	// nothing is merged.
	Merge func(Copy) (bool, error)
}

// UpdateRoles replaces the outdated copies of these roles, and returns the state in which it found each. It leaves out roles that were not
// copied from the library, or were deleted. A role with any edited file stays as it is, since its files depend on each other,
// unless all of them merge without a conflict and that is confirmed.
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
			lacking := c.untouched(root, role, base)
			if lacking != "" && !o.Force {
				return copies, fmt.Errorf("%s has none of the library's changes, so the role is not merged; gyrum role update %s prints them. To decline them, add --force", lacking, role.Name)
			}
			unknown := c.withUnknownBase()
			if unknown != "" && !o.Force {
				return copies, fmt.Errorf("this gyrum does not have the version of %s that was copied, so it cannot verify the merge. If you have merged the changes that gyrum role update %s prints, add --force", unknown, role.Name)
			}
			c.State, c.Changes, c.mergedByHand = Edited, nil, true
		}
		if c.State == Diverged {
			if err := c.merge(root, role, base, o); err != nil {
				return copies, fmt.Errorf("%s: %w", role.Name, err)
			}
		}
		if c.State == Outdated && !o.DryRun {
			if err := replaceCopy(root, role, c.Changes); err != nil {
				return copies, fmt.Errorf("%s: %w; run the command again to complete the update", role.Name, err)
			}
			c.Updated = true
		}
		hasLatest := c.Updated || c.State == Current || c.State == Edited
		if hasLatest && !o.DryRun && !maps.Equal(base, digests(role.files)) {
			if err := rec.remember(root, role); err != nil {
				return copies, err
			}
		}
		copies = append(copies, c)
	}
	return copies, nil
}

// merge notes the conflicts of a diverged copy. If it has none, merge writes the merged files when the options confirm that.
func (c *Copy) merge(root *os.Root, role Role, base map[string]string, o UpdateOptions) error {
	m, err := mergeCopy(root, role, base, c.Changes)
	if err != nil {
		return err
	}
	c.Conflicts = m.conflicts
	if len(c.Conflicts) > 0 || o.Merge == nil {
		return nil
	}
	c.Changes = m.changes
	if o.DryRun {
		return nil
	}
	confirmed, err := o.Merge(*c)
	if err != nil || !confirmed {
		return err
	}

	// The user may have edited a file while the question was open.
	again, err := mergeCopy(root, role, base, c.Changes)
	if err != nil {
		return err
	}
	if !reflect.DeepEqual(again, m) {
		return errors.New("its files have changed since the diff was printed; nothing was merged")
	}
	if err := m.apply(root); err != nil {
		return fmt.Errorf("%w; run the command again to complete the merge", err)
	}
	c.Updated = true
	return nil
}

// compareCopy compares each file with the library's, and with base, the digests that were recorded when it was copied.
func compareCopy(root *os.Root, role Role, base map[string]string) (Copy, error) {
	c, latest, newer := Copy{Role: role.Name}, digests(role.files), false
	names := maps.Clone(base)
	maps.Copy(names, latest)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		have, exists, err := readCopy(root, name)
		if err != nil {
			return c, err
		}
		sum := ""
		if exists {
			sum = canonical.Digest(have)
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
			copied, known := role.earlierFile(base[name])
			if !known {
				copied = have
			}
			change := changeBetween(name, copied, want.Data)
			change.WithEdits = !known && sum != base[name]
			c.Changes = append(c.Changes, change)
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
			err = writeCopy(root, f)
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
	case c.Updated && c.State == Diverged:
		return "merged"
	case c.Updated:
		return "updated"
	case c.State == Outdated:
		return "would be updated"
	case c.mergedByHand:
		return "counts as merged, and keeps its local edits"
	case c.State == Diverged && c.withUnknownBase() != "":
		return "not updated, because it has local edits and this gyrum does not have the version that was copied; merge the changes by hand, then run gyrum role update --merged --force " + c.Role
	case c.State == Edited:
		return "has local edits; the library has nothing new"
	case c.State == Diverged && len(c.Conflicts) == 0:
		return "not updated, because it has local edits; gyrum role update --merge " + c.Role + " keeps them and adds these changes"
	case c.State == Diverged:
		return "not updated, because its local edits conflict with these changes; merge the changes by hand, then run gyrum role update --merged " + c.Role
	case c.State == Newer:
		return "not updated, because it comes from a later version of gyrum"
	}
	return "up to date"
}

// withUnknownBase returns an edited file whose copied version this program lacks, or "".
func (c Copy) withUnknownBase() string {
	for _, change := range c.Changes {
		if change.WithEdits {
			return change.Path
		}
	}
	return ""
}

// Pending reports whether the library has changes that the copy still lacks.
func (c Copy) Pending() bool { return len(c.Changes) > 0 && !c.Updated }
