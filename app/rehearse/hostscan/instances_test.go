package hostscan

import (
	"strings"
	"testing"
)

func TestAnAccountWithoutItsPasswordIsADifference(t *testing.T) {
	accounts := func(credentials ...string) *Inventory {
		inv := &Inventory{}
		for i, name := range []string{"lost", "salted", "same"} {
			inv.Items = append(inv.Items, Item{ID: "mysql_user:" + name, Kind: Database, Credential: credentials[i]})
		}
		return inv
	}
	catalog := Catalog{Declares: func(string) bool { return true }, WithSecrets: []string{"mysql_user:salted"}}
	got := Compare(accounts("a", "b", "c"), accounts("x", "y", "c"), catalog).Differences
	if len(got) != 1 || got[0].ID != "mysql_user:lost" || !strings.Contains(got[0].Advice, "gyrum secret set") {
		t.Errorf("%+v", got)
	}
}

func TestAcceptancesOfEarlierReleasesStillMatch(t *testing.T) {
	var c Comparison
	c.accept([]Difference{{ID: "mysql_user:app#localhost"}, {ID: "alternative:editor"}, {ID: "mysql_user:app#%"}},
		map[string]string{"mysql_user:app@localhost": "by hand", "symlink:/etc/alternatives/*": "by hand"})
	if len(c.Accepted) != 2 || len(c.Unused) != 0 || len(c.Differences) != 1 || c.Differences[0].ID != "mysql_user:app#%" {
		t.Errorf("%+v", c)
	}
}
