package hostscan

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/docker/dockertest"
	"gyrum.ai/internal/system/inventory"
)

// withDocker returns the inventory of a system with some more files and the facts of a daemon.
func withDocker(t *testing.T, more map[string]string, d inventory.Docker) *Inventory {
	t.Helper()
	root := t.TempDir()
	for _, files := range []map[string]string{debian(), more} {
		for path, content := range files {
			if err := os.MkdirAll(filepath.Dir(root+path), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(root+path, []byte(content), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
	s := surveyOf(t, root, nil)
	s.facts.Docker = d
	if d.Daemon == docker.Running {
		s.facts.Ports = map[string]inventory.Port{"8080/tcp": {Number: 8080, Service: docker.Service}}
		s.facts.Units = map[string]inventory.Unit{docker.Service: {Name: docker.Service, Boot: "enabled", State: "active"}}
	}
	return s.take()
}

func TestAComparisonKnowsProjects(t *testing.T) {
	needRoot(t)
	const volume = "/var/lib/docker/volumes/shop_db/_data"
	declared := map[string]string{"/opt/shop/compose.yaml": "services:", "/opt/shop/seed/a": "declared"}
	files := map[string]string{volume + "/rows": "12345", "/var/lib/docker/overlay2/layer": "x", "/opt/shop/uploads/a": "123", "/etc/stacks/data/a": "1"}
	for path, content := range declared {
		files[path] = content
	}
	live := withDocker(t, files, inventory.Docker{
		State: docker.State{Daemon: docker.Running, Containers: []docker.Container{
			dockertest.Service("shop", "web"), dockertest.Service("wiki", "web"), dockertest.Plain("single")}},
		Stores: []string{"/var/lib/docker"},
		Data: []inventory.ContainerData{
			{Path: volume, Use: "the volume shop_db", Project: "shop", IsWritten: true},
			{Path: "/opt/shop/uploads", Use: "mounted in web", Project: "shop", IsWritten: true},
			{Path: "/opt/shop/seed", Use: "mounted in web", Project: "shop", IsWritten: true},
			{Path: "/etc/stacks/data", Use: "mounted in single", IsWritten: true},
		}})
	c := Compare(live, withDocker(t, declared, inventory.Docker{}), Catalog{
		Declares:  func(id string) bool { return id == "compose:/opt/shop" },
		Unapplied: []string{"compose:/opt/shop"},
		Adopt:     func(ids ...string) string { return "adopt " + strings.Join(ids, " ") },
	})
	var got []string
	for _, d := range c.Differences {
		got = append(got, d.Application+" "+d.ID+": "+d.Detail+"; "+d.Command+d.Advice)
	}
	const backUp = ", missing after a rebuild; back it up with a role that declares it, such as restic, or accept it in the host record"
	want := []string{
		"docker container:single: missing after a rebuild; move it into a Compose project, or accept it in the host record",
		"docker data:/etc/stacks/data: mounted in single; 1 byte in 1 file" + backUp,
		"shop data:/opt/shop/uploads: mounted in web; 3 bytes in 1 file" + backUp,
		"shop data:" + volume + ": the volume shop_db; 5 bytes in 1 file" + backUp,
		"wiki compose:/opt/wiki: missing after a rebuild; adopt compose:/opt/wiki",
	}
	if !slices.Equal(got, want) {
		t.Errorf("the differences are\n%s", strings.Join(got, "\n"))
	}
}
