package account

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/internal/util/tool/tooltest"
)

func TestSSSDIsOnlineOnlyIfItSaysSo(t *testing.T) {
	const domain = `echo 'ao 1 "` + sssdRoot + `/Domains/example_2eorg"'`
	for _, c := range []struct {
		domains, state, problem string
		online                  bool
	}{
		{domain, "echo b true", "", true},
		{domain, "echo b false", "example.org is offline", false},
		{domain, tooltest.Dies, "unknown whether the sssd domain example.org is online", false},
		{"exit 1", "echo b true", "", false}, // sssd-dbus is optional
	} {
		tooltest.Fake(t, "busctl", `case "$*" in *ListDomains) `+c.domains+";; *) "+c.state+";; esac")
		err := checkSSSDOnline(t.Context(), sssdDomains(t.Context()))
		if (err != nil) != (c.problem != "") || !strings.Contains(fmt.Sprint(err), c.problem) || sssdIsOnline(t.Context()) != c.online {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
