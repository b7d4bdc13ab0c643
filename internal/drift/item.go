package drift

import (
	"encoding/json"
	"path"
	"slices"

	"gyrum.ai/internal/util/canonical"
)

// WasBegun reports whether the item's action was executed, whatever came of it.
func (it Item) WasBegun() bool {
	return it.Result != nil && (it.Result.Status == Applied || it.Result.Status == Failed)
}

// HasInput reports whether the item's resource reacts to a change of another item's resource.
func (it Item) HasInput(other Item) bool {
	inputs := slices.Concat(it.ChangedInputs, it.BecauseOf)

	// Only the declaration is known of a resource without an action, and of one in an old journal.
	declared := canonical.Members(it.Declared)
	for _, field := range []string{"restart_on", "reload_on", "run_on"} {
		var listed []string
		_ = json.Unmarshal(declared.Get(field), &listed) // a missing field lists nothing
		inputs = append(inputs, listed...)
	}

	dir := path.Dir(canonical.Members(other.Declared).Text("path"))
	isInProject := declared.Text("state") == "up" && dir == path.Clean(declared.Text("path"))
	return isInProject || slices.Contains(inputs, other.Resource.ID)
}

// Begun returns the items whose action was begun.
func Begun(items []Item) []Item {
	return slices.DeleteFunc(slices.Clone(items), func(it Item) bool { return !it.WasBegun() })
}

// IsMatch reports whether a decision, which may be nil, finds the host as it is declared.
func (d *Decision) IsMatch() bool {
	return d == nil || d.Verb == Noop && d.Severity == SeverityWarn
}
