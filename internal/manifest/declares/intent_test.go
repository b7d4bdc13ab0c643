package declares

import (
	"fmt"
	"testing"

	"gyrum.ai/internal/drift"
)

func TestWhichFilesConfigureAModule(t *testing.T) {
	for _, c := range []struct {
		path, block, state string
		want               bool
	}{
		{"/etc/modprobe.d/zzz.conf", "options br_netfilter a=1", "present", true},
		{"/etc/modules-load.d/k8s.conf", "overlay\nbr-netfilter", "present", true},
		{"/etc/modules", "br_netfilter", "present", true},
		{"/etc/default/grub", `GRUB_CMDLINE_LINUX="br_netfilter.a=1"`, "present", true},
		{"/etc/modules", "br_netfilter", "absent", false},
		{"/etc/modules", "br_netfilter2", "present", false},
		{"/etc/motd", "br_netfilter", "present", false},
	} {
		declared := fmt.Sprintf(`{"block":%q,"path":%q,"state":%q}`, c.block, c.path, c.state)
		got := ConfiguresModule([]drift.Resource{{Type: "line", Declared: []byte(declared)}}, "br_netfilter")
		if got != c.want {
			t.Errorf("%s: got %v", declared, got)
		}
	}
}
