package schedule

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/util/compat"
)

// programFile describes the timer's program.
type programFile struct {
	Format  int    `json:"format"`
	Version string `json:"version"`
}

// program returns the path of the timer's program. It is a hard link to an upload, so it stays when a controller prunes that.
func (h Host) program() string { return filepath.Join(h.ProgramDir, Name, "gyrum") }

func (h Host) programPath() string { return state.ScheduledProgram.Path(filepath.Dir(h.program())) }

// KeepProgram makes an uploaded program of this version of gyrum the timer's, unless that has a later version. A later version may
// have stored data that this one cannot read.
func (h Host) KeepProgram(upload string) error {
	var kept programFile
	_, unread := state.ScheduledProgram.Read(state.OS, filepath.Dir(h.program()), &kept) // a damaged file is written again
	isLater := errors.Is(unread, drift.ErrNewer) || compat.Before(compat.Current, kept.Version)
	uploaded, err := os.Stat(upload)
	if err != nil {
		return err
	}
	present, err := os.Stat(h.program())
	if err == nil && (isLater || os.SameFile(present, uploaded)) {
		return nil
	}
	if err := h.recordVersion(compat.Current); err != nil {
		return err
	}
	link := h.program() + "." + rand.Text()
	if err := os.Link(upload, link); err != nil {
		return err
	}
	defer os.Remove(link) // a rename keeps it if another login has just made the same link
	if err := os.Rename(link, h.program()); err != nil {
		return err
	}
	return syncPaths(filepath.Dir(h.program()), h.ProgramDir)
}

// recordVersion stores the version of the program that is about to become the timer's. It replaces a record in a newer format, which
// describes a program that is gone.
func (h Host) recordVersion(version string) error {
	if _, err := os.Stat(h.program()); errors.Is(err, fs.ErrNotExist) {
		if err := removeIfPresent(h.programPath()); err != nil {
			return err
		}
	}
	record := programFile{Format: state.ScheduledProgram.Format, Version: version}
	return state.ScheduledProgram.Write(state.OS, filepath.Dir(h.program()), record)
}

// UpdateProgram is KeepProgram for a host that has the timer or its program. Every login calls it, because any command of a later
// version may store data in a later format.
func (h Host) UpdateProgram(upload string) error {
	_, err := os.Stat(h.programPath())
	if err != nil && h.readUnit(serviceFile()) != h.service(h.InstalledPrograms()) {
		return nil
	}
	return h.KeepProgram(upload)
}

// removeProgram deletes only its own files, because the directory of programs may hold other things too.
func (h Host) removeProgram() error {
	err := errors.Join(removeIfPresent(h.program()), removeIfPresent(h.programPath()))
	_ = os.Remove(filepath.Dir(h.program())) // only if it is empty
	return err
}
