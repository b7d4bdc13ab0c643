package hostscan

import "testing"

func TestAcceptancesOfEarlierReleasesStillMatch(t *testing.T) {
	var c Comparison
	c.accept([]Difference{{ID: "mysql_user:app#localhost"}, {ID: "alternative:editor"}, {ID: "mysql_user:app#%"}},
		map[string]string{"mysql_user:app@localhost": "by hand", "symlink:/etc/alternatives/*": "by hand"})
	if len(c.Accepted) != 2 || len(c.Unused) != 0 || len(c.Differences) != 1 || c.Differences[0].ID != "mysql_user:app#%" {
		t.Errorf("%+v", c)
	}
}
