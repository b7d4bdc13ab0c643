package selinux

import "testing"

func TestStoresLabels(t *testing.T) {
	const mounts = "/dev/a / ext4 rw,seclabel 0 0\n/dev/b /boot/efi vfat rw 0 0\nnas:/ /srv/my\\040data nfs4 rw 0 0\n" +
		"/dev/c /srv/a\\134x2db vfat rw 0 0\n/dev/d /srv/a\\011b vfat rw 0 0\n"
	for path, want := range map[string]bool{"/etc/a": true, "/boot/efi": false, "/boot/efi/a": false, "/boot/efi2": true, "/srv/my data/a": false,
		`/srv/a\x2db/c`: false, "/srv/a\tb/c": false} {
		if got := storesLabels(mounts, path); got != want {
			t.Errorf("%s: got %v", path, got)
		}
	}
}
