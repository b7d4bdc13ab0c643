package doctor

import (
	"slices"
	"testing"
)

func TestEveryDiskIsFoundByItsMountPoint(t *testing.T) {
	const table = `/dev/a /srv/a\040b\011c ext4 rw 0 0
/dev/b /srv/d\012e\134012 ext4 rw 0 0
/dev/c /snap/f squashfs ro 0 0
`
	if got, want := mounted(table), []string{"/", "/srv/a b\tc", "/srv/d\ne\\012"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
