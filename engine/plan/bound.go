package plan

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// bindModules adds the apply module to the items of custom types. The catalog supplies that code, so an approval has to cover it.
func (o *Options) bindModules(items []drift.Item) {
	for i, it := range items {
		if strings.HasPrefix(it.Resource.Type, "x_") {
			items[i].Bound = map[string]string{"plugin": o.Type(it.Resource.Type).Apply}
			maps.Copy(items[i].Bound, it.Bound)
		}
	}
}

// Portable returns the item with Bound moved into Declared and listed in Changes. In this form it keeps its change digest when it is
// sent as JSON, even through a hub or to an approver whose version does not know Bound.
func Portable(it drift.Item) (drift.Item, error) {
	if len(it.Bound) == 0 {
		return it, nil
	}
	declared := map[string]json.RawMessage{}
	err := json.Unmarshal(it.Declared, &declared)
	if err == nil {
		declared["$bound"], err = json.Marshal(it.Bound)
	}
	if err == nil {
		it.Declared, err = canonical.Marshal(declared)
	}
	if err != nil {
		return it, fmt.Errorf("%s: declared: %w", it.Resource.ID, err)
	}
	if len(it.Changes) > 0 {
		for _, name := range slices.Sorted(maps.Keys(it.Bound)) {
			version := fmt.Sprintf("version %.12s", strings.TrimPrefix(it.Bound[name], "sha256:"))
			it.Changes = append(slices.Clip(it.Changes), drift.Change{What: name, To: version})
		}
	}
	it.Bound = nil
	return it, nil
}
