package hostscan

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestTheMountPointOfAForeignFileSystemIsListedOnce(t *testing.T) {
	files := debian()
	maps.Copy(files, map[string]string{
		"/proc/self/mountinfo": "2 1 0:2 / /etc/cluster rw - fuse /dev/fuse rw\n3 1 0:3 / /srv/nas rw - autofs systemd-1 rw\n4 3 0:4 / /srv/nas rw - nfs4 nas:/ rw\n" +
			"5 4 0:5 / /srv/nas/inner rw - nfs4 nas:/inner rw\n6 1 0:6 / /run/user/0/gvfs rw - fuse.gvfsd-fuse gvfs rw\n",
		"/etc/cluster/100.conf": "x", "/srv/nas/inner/a": "x",
	})
	live := inventoryOf(t, files, nil)
	var ids []string
	for _, it := range live.Items {
		if strings.Contains(it.ID, "/etc/cluster") || strings.Contains(it.ID, "/srv/nas") || strings.Contains(it.ID, "gvfs") {
			ids = append(ids, it.ID)
		}
	}
	if !slices.Equal(ids, []string{"data:/etc/cluster", "data:/srv/nas"}) {
		t.Errorf("the items are %q", ids)
	}
	catalog := Catalog{Declares: func(id string) bool { return id == "mount:/srv/nas" }, Adopt: func(...string) string { return "" }}
	c := Compare(live, inventoryOf(t, debian(), nil), catalog)
	if len(c.Differences) != 1 || c.Differences[0].ID != "data:/etc/cluster" {
		t.Errorf("the differences are %+v", c.Differences)
	}
}
