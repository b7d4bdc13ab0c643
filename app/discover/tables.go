package discover

import (
	"slices"

	"gyrum.ai/internal/backend/nftables"
	"gyrum.ai/internal/drift"
)

// withTableFiles also counts as declared the files and the unit that gyrum writes for each table of nftables. A role with copies of
// them would revert every change of the table.
func (d Declared) withTableFiles() Declared {
	var units []string
	d.Paths = slices.Clone(d.Paths)
	for _, res := range d.Resources {
		if !res.Traits().Checks(drift.ConflictNftables) {
			continue
		}
		table := nftables.Table{Family: res.Text("family"), Name: res.Text("name")}
		units = append(units, "systemd_unit:"+table.Unit())
		for _, f := range table.Files("") {
			d.Paths = append(d.Paths, f.Path)
		}
	}
	has := d.Has
	d.Has = func(id string) bool { return slices.Contains(units, id) || has != nil && has(id) }
	return d
}
