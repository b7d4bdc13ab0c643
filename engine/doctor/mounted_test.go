package doctor

import (
	"slices"
	"testing"

	"gyrum.ai/internal/format/mounttab"
)

func TestEveryDiskIsFoundByItsMountPoint(t *testing.T) {
	table, err := mounttab.ParseInfo(`2 1 8:1 / /srv/a\040b\011c rw - ext4 /dev/a rw
3 1 8:2 / /srv/d\012e\134012 rw - ext4 /dev/b rw
4 1 7:0 / /snap/f ro - squashfs /dev/c ro
`)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := mounted(table), []string{"/", "/srv/a b\tc", "/srv/d\ne\\012"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
