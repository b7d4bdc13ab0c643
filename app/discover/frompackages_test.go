package discover

import (
	"fmt"
	"testing"
	"time"
)

func TestAFileFromTheTimeOfAnInstallationIsAPackagesOnlyWherePackagesWrite(t *testing.T) {
	want := map[string]bool{
		"/etc/tree/made.conf":    true,
		"/var/lib/tree/made":     true,
		"/srv/extra.inc":         false,
		"/opt/shop/shop.conf":    false,
		"/var/www/shop/conf.php": false,
	}
	// A test cannot set the time at which an inode changed, so the installation lasts from an hour ago until an hour from now.
	begin := time.Now().Add(-time.Hour).Format(time.DateTime)
	end := time.Now().Add(time.Hour).Format(time.DateTime)
	files := map[string]string{
		"/var/log/dpkg.log": fmt.Sprintf("%s configure tree:amd64 1 1\n%s status installed tree:amd64 1\n", begin, end),
	}
	for path := range want {
		files[path] = "x\n"
	}
	fromPackages, err := FromPackages(machine(t, files))
	if err != nil {
		t.Fatal(err)
	}
	for path, expected := range want {
		got := fromPackages(path)
		if got != expected {
			t.Errorf("%s comes from a package: %v, want %v", path, got, expected)
		}
	}
}
