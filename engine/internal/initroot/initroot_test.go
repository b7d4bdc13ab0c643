package initroot

import (
	"slices"
	"strings"
	"testing"
)

const mountinfo = "25 1 8:1 /srv/my\\040image / rw shared:1 - ext4 /dev/sda1 rw\n26 25 0:5 / /proc rw - proc proc rw\n"

func TestRootMounts(t *testing.T) {
	if got := rootMounts(mountinfo); !slices.Equal(got, []string{`8:1 /srv/my\040image`}) {
		t.Errorf("got %q", got)
	}
}

func FuzzRootMounts(f *testing.F) {
	f.Add(mountinfo)
	f.Fuzz(func(t *testing.T, text string) {
		for _, m := range rootMounts(text) {
			if !strings.Contains(text, m+" / ") {
				t.Errorf("%q is not mounted at /", m)
			}
		}
	})
}
