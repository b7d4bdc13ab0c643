package sysctl

import (
	"slices"
	"testing"
)

func TestOnlyChangedKeysAreLoaded(t *testing.T) {
	const before = "net.ipv4.ip_forward = 0\nvm.swappiness = 1\nfs.gone = 1\nfs.twice = 1\nfs.twice = 2\n"
	const after = "# new\nnet/ipv4/ip_forward=0\nvm.swappiness = 2\nfs.twice = 2\nnet.ipv4.conf.*.rp_filter = 1\n"

	got := ChangedKeys(before, after)
	if !slices.Equal(got, []string{"fs/gone", "net/ipv4/conf/*/rp_filter", "vm/swappiness"}) {
		t.Errorf("got %q", got)
	}
}
