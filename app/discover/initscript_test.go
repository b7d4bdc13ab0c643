package discover

import (
	"context"
	"testing"
)

func TestTheStateOfAnInitScriptIsAdopted(t *testing.T) {
	for _, tt := range []struct{ link, state, want string }{
		{"S01tree", "active", "name: tree.service, state: started, enabled: true"},
		{"K01tree", "inactive", "name: tree.service, state: stopped, enabled: false"},
	} {
		h := machine(t, map[string]string{
			// The simulated blank host generates no units, so it gets one from the package.
			"/var/lib/dpkg/info/tree.list": "/etc/init.d/tree\n/lib/systemd/system/tree.service\n",
			"/etc/rc5.d/" + tt.link:        "",
		})
		h.Run = func(_ context.Context, argv ...string) (string, error) {
			if argv[1] != "show" {
				return "", nil
			}
			return "Id=tree.service\nLoadState=loaded\nUnitFileState=generated\nSourcePath=/etc/init.d/tree\n" +
				"FragmentPath=/run/systemd/generator.late/tree.service\nActiveState=" + tt.state, nil
		}

		expectParts(t, string(roleNamed(t, adoptAll(t, readMachine(t, h), Declared{}), "tree").YAML()), tt.want)
	}
}
