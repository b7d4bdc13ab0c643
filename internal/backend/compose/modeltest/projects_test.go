package modeltest

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/docker/dockertest"
)

// search returns what a patch finds, after the tag of db has moved in the registry.
func (s *shop) search(withdrawn string) string {
	s.registry = map[string]string{"web:1": "id-web", "db": "id-new", "job": "id-job"}
	delete(s.registry, withdrawn)
	_, w := s.open()
	found, notes, err := w.FindImageUpdates(s.t.Context(), []string{shopID}, host.ImageSearch{})
	if err != nil {
		s.t.Fatal(err)
	}
	return described(found, notes, nil)
}

func TestAWithdrawnTagHoldsBackItsWholeProject(t *testing.T) {
	s := newShop(t)
	s.accept()
	got := s.search("job")
	if strings.Contains(got, "id-new") || !strings.Contains(got, "give job pull_policy: never") {
		t.Error(got)
	}
}

func TestAPatchNamesAProjectThatIsDown(t *testing.T) {
	s := newShop(t)
	s.accept()
	s.web.Status = docker.Created
	if got := s.search(""); !strings.Contains(got, "web has not been started") || !strings.Contains(got, "id-new") {
		t.Error(got)
	}
}

func TestWhichAnonymousVolumesHoldAProjectBack(t *testing.T) {
	volume := docker.Mount{Kind: "volume", Name: dockertest.ID("volume"), Destination: "/var/db", Writable: true}
	for name, c := range map[string]struct {
		// ofImage is the volume of the new image. from and to change what Compose resolves.
		ofImage, from, to string
		isLost            bool
	}{
		"the same path":        {ofImage: "/var/db"},
		"its parent":           {ofImage: "/var", isLost: true},
		"a final slash":        {ofImage: "/var/db/", isLost: true},
		"Compose 1":            {ofImage: "/var/db", from: "name: shop\n", isLost: true},
		"a path in the files":  {from: "target: /data}", to: "target: /data}, /var/db"},
		"another volume there": {from: "target: /data", to: "target: /var/db"},
		"a short form":         {from: "target: /data}", to: `target: /data}, "new:/var/db:rw"`},
		"a borrowed volume":    {from: "image: db,", to: "image: db, volumes_from: [job],"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShop(t)
			s.db.Mounts = []docker.Mount{volume}
			if strings.Contains(c.to, "volumes_from") {
				s.job.Mounts = s.db.Mounts
			}
			s.volumes = map[string]string{"id-new": c.ofImage, "id-job": "/var/db"}
			s.resolved = strings.Replace(s.resolved, c.from, c.to, 1)
			s.accept()

			if got := s.search(""); strings.Contains(got, volume.Name) != c.isLost {
				t.Errorf("a patch finds %q", got)
			}

			s.tags["db:2"] = "id-new"
			s.redefine("image: db,", `image: "db:2",`)
			reply := s.up()
			if strings.Contains(reply, volume.Name) != c.isLost || (len(s.changes) == 0) != c.isLost {
				t.Errorf("an up has run %q, and replies %s", s.changes, reply)
			}
		})
	}
}

func TestATagOfAnotherProjectIsBorrowed(t *testing.T) {
	s := newShop(t)
	other := dockertest.Service("wiki", "db")
	other.Image = "db"
	other.ImageID = "id-new"
	s.more = []docker.Container{other}
	s.accept()
	s.tags["db"] = "id-new"
	s.redefine("image: db,", "image: db, user: x,")

	reply := s.up()
	const want = "tag -- id-db db; up --no-deps --detach -- db; tag -- id-new db"
	if got := strings.Join(s.changes, "; "); got != want || reply != "{}" {
		t.Errorf("it has run %q, and replies %s", got, reply)
	}
}

// hasMountTables sets the daemon's table, and the origin of what the web container has at /my site.
func (s *shop) hasMountTables(ofDaemon, mounted string) {
	ofContainer := "3 1 " + mounted + ` /my\040site rw - ext4 /dev/sda1 rw` + "\n"
	for pid, table := range map[int]string{os.Getpid(): ofDaemon, s.web.PID: ofContainer} {
		dir := filepath.Join(s.daemon.Reader.Root, "proc", strconv.Itoa(pid))
		err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(dir+"/mountinfo", []byte(table), 0o644))
		if err != nil {
			s.t.Fatal(err)
		}
	}
}

func TestDataThatWasMovedAwayRestartsNothing(t *testing.T) {
	s := newShop(t)
	s.FS.AddDir("/opt/shop/data", 0o755, 0, 0)
	s.web.PID = os.Getpid() + 1
	s.web.Mounts = []docker.Mount{{Kind: "bind", Source: "/opt/shop/data", Destination: "/my site", Writable: true}}
	s.accept()
	s.hasMountTables("1 0 8:1 / / rw - ext4 /dev/sda1 rw\n", "8:1 /srv/data")

	state := s.state()
	if len(state.Restart) > 0 || !strings.Contains(strings.Join(state.MovedData, ""), "moved away from /opt/shop/data") {
		t.Errorf("it restarts %q, and warns: %q", state.Restart, state.MovedData)
	}
}

func TestAReplacedDirectoryIsStale(t *testing.T) {
	const root = "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n"
	const subvolume = root + "2 1 0:9 /@apps /opt rw - btrfs /dev/sdb1 rw\n"
	for name, c := range map[string]struct{ ofDaemon, mounted, want string }{
		"the same":              {root, "8:1 /opt/shop/site", ""},
		"deleted":               {root, "8:1 /opt/shop/site//deleted", "web"},
		"renamed":               {root, "8:1 /opt/shop/site.old", "web"},
		"its parent is renamed": {root, "8:1 /opt/old/site", "web"},
		"in a subvolume":        {subvolume, "0:9 /@apps/shop/site", ""},
		"renamed in that":       {subvolume, "0:9 /@apps/shop/old", "web"},
		"a mount point":         {root + "2 1 8:2 / /opt/shop/site rw - ext4 /dev/sda2 rw\n", "8:2 /", ""},
		"beneath a new disk":    {root + "2 1 8:2 / /opt/shop/site rw - ext4 /dev/sda2 rw\n", "8:1 /opt/shop/site", ""},
		"the container's own":   {root, "0:50 /", ""},
	} {
		s := newShop(t)
		s.edit("site/index.html", "one")
		s.web.PID = os.Getpid() + 1
		s.web.Mounts = []docker.Mount{{Kind: "bind", Source: "/opt/shop/site", Destination: "/my site", Writable: true}}
		s.accept()

		s.hasMountTables(c.ofDaemon, c.mounted)
		if got := strings.Join(s.state().Restart, " "); got != c.want {
			t.Errorf("%s: it restarts %q", name, got)
		}
		if got := strings.Join(s.state().Stale, " "); got != c.want {
			t.Errorf("%s: the hash covers %q", name, got)
		}
		if got := s.state().MovedData; (len(got) > 0) != (name == "beneath a new disk") {
			t.Errorf("%s: its problems are %q", name, got)
		}
	}
}
