package hostscan

import (
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// readableByOne is an ACL that leaves the mode at 0755, and names the user 33.
var readableByOne = []byte{2, 0, 0, 0,
	1, 0, 7, 0, 255, 255, 255, 255, 2, 0, 5, 0, 33, 0, 0, 0, 4, 0, 5, 0, 255, 255, 255, 255,
	16, 0, 5, 0, 255, 255, 255, 255, 32, 0, 5, 0, 255, 255, 255, 255}

func TestTheACLOfADirectoryIsComparedWhereverItIs(t *testing.T) {
	needRoot(t)
	take := func(dir string, withACL ...string) *Inventory {
		root := t.TempDir()
		for _, path := range []string{dir + "/below", "/proc/net", "/var/lib/dpkg"} {
			if err := os.MkdirAll(root+path, 0o755); err != nil {
				t.Fatal(err)
			}
		}
		for _, path := range []string{"/proc/net/tcp", "/proc/net/udp", "/var/lib/dpkg/status"} {
			if err := os.WriteFile(root+path, nil, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		for _, path := range withACL {
			if err := unix.Setxattr(root+path, "system.posix_acl_access", readableByOne, 0); err != nil {
				t.Skipf("needs a temporary directory with ACLs: %v", err)
			}
		}
		return surveyOf(t, root, nil).take()
	}
	for _, dir := range strings.Fields("/var/log/app /var/cache/app /var/lib/app /var/www /home/ann /etc/app /usr/local/etc") {
		c, _ := compareWith(take(dir, dir, dir+"/below"), take(dir), nil)
		isListed := func(d Difference) bool {
			return d.ID == "directory:"+dir && strings.Contains(d.Advice, "declare an acl")
		}
		if !slices.ContainsFunc(c.Differences, isListed) {
			t.Errorf("%s: got %+v", dir, c.Differences)
		}
		if _, got := compareWith(take(dir, dir), take(dir, dir), nil); got != "" {
			t.Errorf("%s: the same ACL differs: %s", dir, got)
		}
	}
	if _, got := compareWith(take(journalDir, journalDir), take(journalDir), nil); got != "" {
		t.Errorf("the journal's ACL differs: %s", got)
	}
}
