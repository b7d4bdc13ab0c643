package discover

import (
	"strings"
	"testing"

	"gyrum.ai/internal/backend/nftables"
	"gyrum.ai/internal/drift"
)

func TestTheFilesOfADeclaredTableAreNotAdopted(t *testing.T) {
	table := nftables.Table{Family: "inet", Name: "edge"}
	files := map[string]string{}
	for _, f := range table.Files("chain input {}") {
		if f.Target == "" {
			files[f.Path] = f.Text
		}
	}
	h := withUnits(machine(t, files), table.Unit()+" Type=oneshot FragmentPath=/etc/systemd/system/"+table.Unit())
	m := must(Read(t.Context(), h))
	adopted := func(s *Survey) (text string) {
		for _, r := range s.Roles {
			text += string(r.YAML())
		}
		return text
	}
	mustHave(t, adopted(adoptAll(t, m, Declared{})), "name: "+table.Unit(), "path: /etc/systemd/system/"+table.Unit())

	declared := drift.Resource{Type: "nftables_table", ID: "nftables_table:inet#edge", Declared: []byte(`{"family":"inet","name":"edge"}`)}
	s := adoptAll(t, m, Declared{Resources: []drift.Resource{declared}})
	if text := adopted(s); strings.Contains(text, "nftables") {
		t.Errorf("the roles have the table's files:\n%s", text)
	}
	for _, f := range table.Files("") {
		if !s.Provides(f.Path) {
			t.Errorf("%s would be listed as not adopted", f.Path)
		}
	}
}
