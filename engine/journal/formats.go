package journal

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/fsys"
)

// checkBeforeApply returns an error if a file that an apply needs is too new. These files are checked together with the journal, so that
// an apply is refused before its first change and not halfway through.
func checkBeforeApply(system fsys.ReadFS, dir string) error {
	if err := checkFormats(system, dir, neededIn(state.StateDir)...); err != nil {
		return err
	}
	return checkFormats(system, dir+"/"+runsName, neededIn(state.RunsDir)...)
}

func neededIn(place state.Place) []state.File {
	return slices.DeleteFunc(state.Files(place), func(f state.File) bool { return !f.CheckedBeforeApply })
}

// CheckLayout returns an error that wraps ErrNewer if a newer gyrum has changed the layout of a state directory. The layout
// covers the files that cannot have a marker, such as keys and saved contents. A directory of version 1 does not need the file.
func CheckLayout(system fsys.ReadFS, dir string) error {
	return checkFormats(system, dir, state.Layout)
}

// checkFormats returns an error for the first of the files that is too new. It leaves missing and unreadable files to their readers.
func checkFormats(system fsys.ReadFS, dir string, formats ...state.File) error {
	return checkContents(system, dir, formats, func(f state.File, raw []byte) error {
		if err := f.CheckFormat(raw); err != nil {
			return fmt.Errorf("%s: %w", f.Path(dir), err)
		}
		return nil
	})
}

// checkIntact returns an error if a file is damaged that a run would fail on halfway through. Load does not ask this, so that the
// commands that only read keep working.
func checkIntact(system fsys.ReadFS, dir string) error {
	needed := slices.DeleteFunc(state.Files(state.StateDir), func(f state.File) bool { return !f.MustBeIntact })
	return checkContents(system, dir, needed, func(f state.File, raw []byte) error { return f.Decode(dir, raw, new(json.RawMessage)) })
}

// checkContents returns the first error of check, which gets each of the files that can be read.
func checkContents(system fsys.ReadFS, dir string, files []state.File, check func(state.File, []byte) error) error {
	at, err := openRead(system, dir)
	if err != nil {
		return nil
	}
	defer at.Close()
	for _, f := range files {
		if info, err := at.Lstat(f.Name); err != nil || info.Kind != fsys.KindFile {
			continue
		}
		raw, err := readAll(at, f.Name)
		if err != nil {
			continue
		}
		if err := check(f, raw); err != nil {
			return err
		}
	}
	return nil
}

// checkRunFormat returns an error if the first record of a run is intact and names a newer format.
func checkRunFormat(id string, raw []byte) error {
	first, _, _ := bytes.Cut(raw, []byte{'\n'})
	if rec, ok := decode(first); ok && rec.Start != nil && rec.Start.Version > Version {
		return fmt.Errorf("run %s: %w", id, drift.CheckVersion(rec.Start.Version, Version))
	}
	return nil
}
