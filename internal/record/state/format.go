package state

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
)

// ErrNewer is drift.ErrNewer.
var ErrNewer = errors.New("a newer gyrum wrote it")

// CheckVersion implements drift.CheckVersion.
func CheckVersion(found, known int) error {
	if found <= known {
		return nil
	}
	return fmt.Errorf("%w, in format %d, and this one knows the formats up to %d: upgrade gyrum", ErrNewer, found, known)
}

// CheckFormat implements drift.CheckFormat.
func CheckFormat(raw []byte, member string, known int) error {
	var members map[string]json.RawMessage
	if !bytes.Contains(raw, []byte(`"`+member+`"`)) || json.Unmarshal(raw, &members) != nil {
		return nil
	}
	found, _ := strconv.Atoi(string(members[member])) // only a number is a version
	return CheckVersion(found, known)
}
