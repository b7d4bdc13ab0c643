package loginpath

import (
	"testing"

	"gyrum.ai/internal/system/packetfilter"
)

func TestANewDropIsALockoutWhateverLoaderFails(t *testing.T) {
	problems := []string{"", "ufw.service ended with exit code 1", "nftables.service ended with exit code 1"}
	for _, was := range problems {
		for _, is := range problems {
			before := bootFirewall{problem: was}
			certain := bootFirewall{problem: is, dropped: packetfilter.Always}.judge(before)
			possible := bootFirewall{problem: is, dropped: packetfilter.Perhaps}.judge(before)
			if certain.Lockout == "" || possible.Lockout != "" || possible.Doubt == "" {
				t.Errorf("from %q to %q: a certain drop gives %+v, and a possible one %+v", was, is, certain, possible)
			}
		}
	}
}
