package manualedit

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// plainTypes are the types whose edits are kept without adopt's discovery.
var plainTypes = []string{"file", "directory", "symlink", "env", "line", "setting", "systemd_unit"}

// Difference is what the item of a check says about an edited resource.
type Difference struct {
	Type               string
	Declared, Observed json.RawMessage
	// Reason is the item's reason code, and Changes has the names of its changes.
	Reason  string
	Changes []string
	// RendersFile makes any type count as a file.
	RendersFile bool
}

// Obstacle returns why an edit cannot be kept, as far as a plan shows that. It returns nil otherwise.
func (d Difference) Obstacle() error {
	var declared, observed map[string]json.RawMessage
	_ = json.Unmarshal(d.Declared, &declared) // a hub's view has neither
	_ = json.Unmarshal(d.Observed, &observed)
	isAbsent := string(declared["state"]) == `"absent"`
	isMissing := d.Reason == "missing"

	if d.RendersFile {
		d.Type = "file"
	}
	fields := DiscoveredFields(d.Type)
	switch {
	case fields == nil && !slices.Contains(plainTypes, d.Type):
		return fmt.Errorf("gyrum does not keep edits of the type %s; change the role by hand", d.Type)
	case fields == nil && isAbsent:
		return errors.New("it is declared absent; remove it from the role, and adopt it")
	case fields == nil && (d.Type != "directory" || !isMissing):
		return nil
	case (isAbsent || isMissing) && !slices.Contains(fields, "state"):
		return errors.New("it was added or removed; change the role by hand, as with state: absent")
	case d.Type == "user":
		fields = append(fields, "password")
	case string(observed["password"]) == `"differs"`:
		return errors.New("its password has changed; store the new one with gyrum secret set")
	}

	for _, name := range d.Changes {
		if declared[name] != nil && !slices.Contains(fields, name) {
			return fmt.Errorf("gyrum does not keep edits of its field %s; change the role by hand", name)
		}
	}
	return nil
}

// DiscoveredFields returns the fields of a type whose edits are kept as adopt would declare them,
// or nil for any other type.
func DiscoveredFields(typ string) []string {
	switch typ {
	case "user":
		return []string{"groups", "shell", "comment", "expires"}
	case "membership":
		return []string{"state"}
	case "mysql_user":
		return []string{"grants"}
	case "postgres_grant":
		return []string{"privileges", "future"}
	case "acl":
		return []string{"entries", "default"}
	case "alternative":
		return []string{"choice"}
	}
	return nil
}
