package journal

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"

	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/canonical"
)

// Anchor replaces the runs that a retention has removed, so that the chain of the remaining runs still has a
// beginning.
type Anchor struct {
	// Hash is the digest of the last record removed.
	Hash string `json:"hash"`
	// LastRun is the newest run removed; Runs counts all that were ever removed.
	LastRun string `json:"last_run"`
	Runs    int    `json:"runs"`
	// Number is how many applies up to LastRun executed an action.
	Number int `json:"number"`
}

// loadAnchor reads the anchor of a runs folder. Without an anchor file the result is zero.
func loadAnchor(runs fsys.ReadDir) (Anchor, error) {
	raw, err := readAll(runs, state.Anchor.Name)
	if errors.Is(err, fs.ErrNotExist) {
		return Anchor{}, nil
	}
	if err := state.Anchor.CheckFormat(raw); err != nil {
		return Anchor{}, fmt.Errorf("%s/%s: %w", runsName, state.Anchor.Name, err)
	}
	var anchor Anchor
	if err == nil {
		err = json.Unmarshal(raw, &anchor)
	}
	if err != nil {
		return Anchor{}, fmt.Errorf("%s/%s cannot be read: %w; if it is damaged, remove it: %s then reports the oldest run",
			runsName, state.Anchor.Name, err, advice.Command("history", "verify"))
	}
	return anchor, nil
}

// storeAnchor writes the anchor and makes it durable.
func storeAnchor(runs fsys.Dir, anchor Anchor) error {
	raw, err := canonical.Marshal(anchor)
	if err != nil {
		return err
	}
	return replace(runs, state.Anchor.Name, append(raw, '\n'))
}

// replace writes a file under a name and replaces what was there. After a crash the name has either the old content
// or the new.
func replace(at fsys.Dir, name string, raw []byte) error {
	temp := "." + name + ".new"
	if err := at.Unlink(temp); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	f, err := at.Create(temp, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(raw)
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = at.Rename(temp, name)
	}
	if err != nil {
		return errors.Join(err, at.Unlink(temp))
	}
	return at.Sync()
}
