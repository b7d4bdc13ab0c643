package invite

import (
	"regexp"
	"strings"
	"testing"
)

func TestMembersGetValidNames(t *testing.T) {
	label := regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,61}[a-z0-9]$`)
	for _, pool := range []string{"web", strings.Repeat("p", MaxPoolName)} {
		for _, machine := range []string{"", "web", "web-7", "IP_10.0", "-ü-", strings.Repeat("a-", 40)} {
			i := &Invite{Pool: pool}
			if i.NameMember(machine); !label.MatchString(i.Host) || !(&Entry{Pool: pool}).admits(i.Host) || strings.HasPrefix(i.Host, "web-web-") {
				t.Errorf("%q joins as %q", machine, i.Host)
			}
		}
	}
}
