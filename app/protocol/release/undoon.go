package release

import "time"

// UndoSetting is the setting undo_on of the catalog from which a release was made.
type UndoSetting struct {
	// At is the date of the release.
	At time.Time `json:"at"`
	// UndoOn is empty if the publisher has not sent it.
	UndoOn string `json:"undo_on,omitempty"`
}

// UndoSettings has those of the releases that hosts can have. There are several while one is staged.
type UndoSettings []UndoSetting

// Of returns the undo_on of the release with a date, or "" if it is unknown.
func (all UndoSettings) Of(at time.Time) string {
	for _, s := range all {
		if s.At.Equal(at) {
			return s.UndoOn
		}
	}
	return ""
}
