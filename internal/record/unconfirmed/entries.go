package unconfirmed

import (
	"crypto/sha256"
	"fmt"

	"gyrum.ai/internal/record/state"
)

const (
	// PlainSuffix ends the name of an unencrypted copy of a file that an Entry describes.
	PlainSuffix = ".plain" + Suffix
	// EntryEffect is the name of the effect that stands for an Entry in an undo.
	EntryEffect = "unconfirmed_entry"
)

// Effect identifies an effect of a run whose earlier state the journal does not record, such as the removal of a directory tree.
type Effect struct {
	Resource, Name, Target string
}

// Entry is what was at one path before such an effect.
type Entry struct {
	Path string `json:"path"`
	// Kind is file, directory, symlink or nothing. It is empty if the entry changed while it was read.
	Kind string `json:"kind,omitempty"`
	Mode string `json:"mode,omitempty"`
	UID  uint32 `json:"uid"`
	GID  uint32 `json:"gid"`
	// Target is that of a symlink, and Digest that of a file's content.
	Target string `json:"target,omitempty"`
	Digest string `json:"digest,omitempty"`
	// BecomesDirectory is set if the effect creates a directory at the path.
	BecomesDirectory bool `json:"becomes_directory,omitempty"`
}

type list struct {
	Format  int     `json:"format"`
	Entries []Entry `json:"entries"`
}

// List returns the file that lists the entries of the effect.
func (e Effect) List() state.File {
	sum := sha256.Sum256([]byte(e.Resource + "\x00" + e.Name + "\x00" + e.Target))
	return state.UnconfirmedEntries.For(fmt.Sprintf("%x", sum))
}

// Keep stores the entries of the effect. An undo restores them from the last to the first.
func (e Effect) Keep(to state.Writer, stateDir string, entries []Entry) error {
	return e.List().Write(to, stateDir, list{Format: state.UnconfirmedEntries.Format, Entries: entries})
}

// Entries returns what the effect has replaced, or nil if that was not kept.
func (e Effect) Entries(stateDir string) ([]Entry, error) {
	var kept list
	found, err := e.List().Read(state.OS, stateDir, &kept)
	if !found {
		return nil, err
	}
	return kept.Entries, nil
}
