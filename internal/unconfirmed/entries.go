package unconfirmed

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

const (
	// PlainSuffix ends the name of an unencrypted copy of a file that an Entry describes.
	PlainSuffix = ".plain" + Suffix
	// EntryEffect is the name of the effect that stands for an Entry in an undo.
	EntryEffect = "unconfirmed_entry"

	listFormat = 1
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

// ListPath returns the file that lists the entries of the effect.
func (e Effect) ListPath(stateDir string) string {
	sum := sha256.Sum256([]byte(e.Resource + "\x00" + e.Name + "\x00" + e.Target))
	return filepath.Join(stateDir, "contents", fmt.Sprintf("%x.entries%s", sum, Suffix))
}

// Encode returns the content of such a file. An undo restores the entries from the last to the first.
func Encode(entries []Entry) ([]byte, error) {
	return json.Marshal(list{Format: listFormat, Entries: entries})
}

// Entries returns what the effect has replaced, or nil if that was not kept.
func (e Effect) Entries(stateDir string) ([]Entry, error) {
	name := e.ListPath(stateDir)
	raw, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var kept list
	if err := json.Unmarshal(raw, &kept); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if kept.Format != listFormat {
		return nil, fmt.Errorf("%s has format %d, which this version of gyrum cannot read", name, kept.Format)
	}
	return kept.Entries, nil
}
