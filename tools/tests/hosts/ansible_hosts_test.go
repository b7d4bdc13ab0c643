package hosts

import (
	"slices"
	"strings"
	"testing"
)

// bootAnsible starts a host with Debian's ansible-core.
func bootAnsible(t *testing.T) *managed {
	t.Helper()
	return bootInstalled(t, "ansible-core")
}

// hostState describes the files under roots, the accounts, the packages and the unit files of a host, without asking gyrum.
func hostState(m *managed, roots ...string) []string {
	m.t.Helper()
	find := "find " + strings.Join(roots, " ")
	return strings.Split(m.Shell(find+` -printf '%p %y %m %u:%g %l\n'; `+find+` -type f -exec sha256sum {} +
		`+find+` -type f -size -2 -exec grep -IHn '' {} + || true # makes differences in small files readable
		cat /etc/passwd /etc/group; dpkg-query -W -f '${Package} ${Version} ${Status}\n'; systemctl list-unit-files --no-legend | tr -s ' '`), "\n")
}

// sameHosts reports each line that only one of two results of hostState has.
func sameHosts(t *testing.T, byAnsible, byGyrum []string) {
	t.Helper()
	for tool, states := range map[string][2][]string{"Ansible": {byAnsible, byGyrum}, "gyrum": {byGyrum, byAnsible}} {
		for _, line := range states[0] {
			if !slices.Contains(states[1], line) {
				t.Errorf("only after %s: %q", tool, line)
			}
		}
	}
}
