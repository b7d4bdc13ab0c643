package declares

import (
	"bytes"
	"encoding/json"
	"fmt"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/util/canonical"
)

// This file finds the resources in which the word keep is ambiguous. As an owner or group it means
// that the present one stays, but it is also a valid name of an account.

// Keep is the value of a mode, owner or group that stays as it is.
const Keep = "keep"

// KeepHint says how to resolve the ambiguity.
const KeepHint = "write the account's numeric ID in quotes, or name the account that the path should have"

// KeepField is a field that names an account.
type KeepField struct {
	Name string
	Kind drift.ThingKind
}

// KeepFields are those in which Keep is ambiguous.
var KeepFields = []KeepField{{"owner", drift.User}, {"group", drift.AccountGroup}}

// Ambiguous returns the message for a host that has the account.
func (f KeepField) Ambiguous() string {
	return fmt.Sprintf("keep can mean the present %s or the %s named keep", f.Name, f.Kind)
}

// marker is the member of a view that is true if the manifest has Keep in the field.
func (f KeepField) marker() string { return "keeps_" + f.Name }

// Mark records in a resource's view that the manifest has Keep in the field. The declared record
// omits such a field.
func (f KeepField) Mark(res *drift.Resource) {
	var view map[string]json.RawMessage
	if json.Unmarshal(res.View, &view) != nil {
		return
	}
	view[f.marker()] = json.RawMessage("true")
	if raw, err := canonical.Marshal(view); err == nil {
		res.View = raw
	}
}

// CheckKeep returns an error if the resource has Keep in a field for which the host has an account
// of that name.
func CheckKeep(res *drift.Resource, exists func(drift.ThingKind) (bool, error)) error {
	if res == nil || res.CustomTraits != nil || !bytes.Contains(res.View, []byte(Keep)) {
		return nil
	}
	for _, f := range KeepFields {
		if canonical.Members(res.View).Get(f.marker()) == nil {
			continue
		}
		if found, err := exists(f.Kind); err != nil {
			return err
		} else if found {
			return fault.New(fault.Invalid, "%s, which this host has: %s", f.Ambiguous(), KeepHint)
		}
	}
	return nil
}
