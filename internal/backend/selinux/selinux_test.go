package selinux

import (
	"testing"

	"gyrum.ai/internal/format/mounttab"
)

func TestStoresLabels(t *testing.T) {
	mounts, err := mounttab.ParseInfo(`2 1 8:1 / / rw - ext4 /dev/a rw,seclabel
3 2 8:2 / /boot/efi rw - vfat /dev/b rw
4 2 0:9 / /srv/my\040data rw - nfs4 nas:/ rw
5 2 8:3 / /srv/a\134x2db rw - vfat /dev/c rw
6 2 8:4 / /srv/a\011b rw - vfat /dev/d rw
`)
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]bool{"/etc/a": true, "/boot/efi": false, "/boot/efi/a": false, "/boot/efi2": true, "/srv/my data/a": false,
		`/srv/a\x2db/c`: false, "/srv/a\tb/c": false} {
		if got := storesLabels(mounts, path); got != want {
			t.Errorf("%s: got %v", path, got)
		}
	}
}
