package dryrun

import (
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/format/procnet"
	"gyrum.ai/internal/system/inventory"
)

// listFacts returns the report for a command that changed no file.
func listFacts(before, after inventory.Facts, phases ...*Phase) string {
	l := listing{Recording: &Recording{Before: hostscan.State{Facts: before}, After: hostscan.State{Facts: after}, Phases: phases,
		Unknown: inventory.MergeUnknown(before.Unknown, after.Unknown)}}
	return strings.Join((&DryRun{Changes: l.changes(), Unknown: l.unknown()}).Lines(), "\n")
}

func TestAFailedQueryIsListedInsteadOfChanges(t *testing.T) {
	var readable, unreadable inventory.Facts
	readable.SetClusters([]inventory.Cluster{{Name: "15/main", Roles: []inventory.PostgresRole{{Name: "app"}}}})
	unreadable.SetClusters([]inventory.Cluster{{Name: "15/main", Err: fs.ErrPermission}})
	const want = `The command changed nothing that could be read in the copy.
These could not be read in the copy, so the command may have changed more:
  ? database: PostgreSQL cluster 15/main: permission denied`
	for _, got := range []string{listFacts(readable, unreadable), listFacts(unreadable, readable), listFacts(unreadable, unreadable)} {
		if got != want {
			t.Errorf("got\n%s", got)
		}
	}
}

func TestChangedFactsAreListed(t *testing.T) {
	ports := func(numbers ...uint16) map[string]inventory.Port {
		all := map[string]inventory.Port{}
		for _, number := range numbers {
			port := inventory.Port{Number: number, Protocol: procnet.UDP}
			all[port.Name()] = port
		}
		return all
	}
	units := map[string]inventory.Unit{"a.service": {Name: "a.service", State: "active"}}
	before := inventory.Facts{Units: units, Users: map[string]inventory.User{"ann": {Hash: "$old"}}}
	after := inventory.Facts{Units: units, Users: map[string]inventory.User{"ann": {Hash: "$new"}}, Ports: ports(51820),
		Instances: []inventory.Instance{{Type: "mysql_database", Name: "shop"}}}
	const want = `The command made these changes in the copy. This machine is unchanged.
  ~ user ann: different password
  ~ unit a.service: reloaded
  + port 51820/udp
  + mysql_database shop`
	if got := listFacts(before, after, &Phase{Restarts: []Restart{{Unit: "a.service", How: "reloaded"}}}); got != want {
		t.Errorf("got\n%s", got)
	}
	if got := listFacts(inventory.Facts{Ports: ports(40001)}, inventory.Facts{Ports: ports(40002)}); strings.Contains(got, "udp") {
		t.Errorf("a port that the kernel assigned again is listed:\n%s", got)
	}
}

func TestChangedNetworkParametersAreListed(t *testing.T) {
	read := func(value string) map[string]string {
		file := func(mode fs.FileMode) *fstest.MapFile { return &fstest.MapFile{Data: []byte(value + "\n"), Mode: mode} }
		return networkParameters(fstest.MapFS{"net/ipv4/ip_forward": file(0o644), "net/count": file(0o444), "net/key": file(0o600), "net/eth" + value + "/mtu": file(0o644)})
	}
	got := parameterChanges(read("0"), read("1"))
	if !slices.EqualFunc(got, []string{"net.ipv4.ip_forward: 0 before, 1 after"}, func(c Change, want string) bool { return c.Subject+": "+c.Detail == want }) {
		t.Errorf("%+v", got)
	}
}
