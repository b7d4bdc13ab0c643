package discover

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/docker/dockertest"
	"gyrum.ai/internal/system/inventory"
)

// withMounts returns a container with mounts that are written as for docker run -v.
func withMounts(c docker.Container, mounts ...string) docker.Container {
	for _, text := range mounts {
		parts := strings.Split(text, ":")
		m := docker.Mount{Kind: "bind", Source: parts[0], Destination: parts[1], Writable: len(parts) == 2}
		if !strings.HasPrefix(m.Source, "/") {
			m.Kind, m.Name, m.Source = "volume", parts[0], "/var/lib/docker/volumes/"+parts[0]+"/_data"
		}
		c.Mounts = append(c.Mounts, m)
	}
	return c
}

func dataOf(t *testing.T, h Host) (lines []string) {
	t.Helper()
	facts := h.Reader().Read(t.Context(), inventory.Containers)
	for _, data := range facts.Docker.Data {
		lines = append(lines, data.Path+": "+data.Use)
	}
	for _, u := range facts.Unknown {
		lines = append(lines, u.Detail)
	}
	return lines
}

func TestAMountIsConfigurationOrData(t *testing.T) {
	many := map[string]string{}
	for i := range maxTree + 1 {
		many[fmt.Sprintf("/opt/shop/site/%d.html", i)] = "x"
	}
	for _, c := range []struct {
		mount  string
		files  map[string]string
		isData bool
	}{
		{"/opt/shop/nginx.conf:/etc/nginx/nginx.conf", map[string]string{"/opt/shop/nginx.conf": "x"}, false},
		{"/opt/shop/Caddyfile:/Caddyfile", map[string]string{"/opt/shop/Caddyfile": "x"}, false},
		{"/opt/shop/conf:/app/conf", map[string]string{"/opt/shop/conf/a.yml": "x", "/opt/shop/conf/sub/b.toml": "x"}, false},
		{"/opt/shop/init:/docker-entrypoint-initdb.d", map[string]string{"/opt/shop/init/1.sql": "CREATE TABLE t ();"}, false},
		{"/opt/shop/html:/srv:ro", map[string]string{"/opt/shop/html/index.html": "x", "/opt/shop/html/logo.png": "\x00"}, false},
		{"/etc/localtime:/etc/localtime", map[string]string{"/etc/localtime": "\x00"}, false},
		{"/var/run/docker.sock:/var/run/docker.sock", nil, false},
		{"/:/host:ro", nil, false},
		{"/var/lib/docker/containers:/logs:ro", nil, false},
		{"/opt/shop:/backup:ro", map[string]string{"/opt/shop/x": "\x00"}, false},
		{"/opt/shop/pg:/var/lib/postgresql/data", map[string]string{"/opt/shop/pg/postgresql.conf": "x"}, true},
		{"/opt/shop/pg:/pg", map[string]string{"/opt/shop/pg/postgresql.conf": "x", "/opt/shop/pg/base/1": "\x00"}, true},
		{"/opt/shop/config:/config", map[string]string{"/opt/shop/config/a.yaml": "x", "/opt/shop/config/home.db": ""}, true},
		{"/opt/shop/redis:/x", map[string]string{"/opt/shop/redis/appendonly.aof": "SET a b"}, true},
		{"/opt/shop/app.sqlite:/app.sqlite:ro", map[string]string{"/opt/shop/app.sqlite": "SQLite\x00"}, true},
		{"/opt/shop/acme.json:/etc/traefik/acme.json", map[string]string{"/opt/shop/acme.json": "{}"}, true},
		{"/opt/shop/wiki:/wiki", map[string]string{"/opt/shop/wiki/start.txt": "x"}, true},
		{"/opt/shop/out:/out", map[string]string{"/opt/shop/out/shop.sql": "INSERT"}, true},
		{"/opt/shop/uploads:/srv:ro", map[string]string{"/opt/shop/uploads/a.html": "x"}, true},
		{"/opt/shop/site:/srv:ro", many, true},
		{"/opt/shop/big.conf:/big.conf:ro", map[string]string{"/opt/shop/big.conf": strings.Repeat("x", maxAdopted+1)}, true},
		{"/etc/stacks/shop/data:/x", map[string]string{"/etc/stacks/shop/data/a.conf": "x"}, true},
	} {
		h := machine(t, c.files)
		h.Docker = dockertest.Start(t, withMounts(dockertest.Service("shop", "web"), c.mount)).Reader
		var want []string
		if source, _, _ := strings.Cut(c.mount, ":"); c.isData {
			want = []string{source + ": mounted in shop-web-1"}
		}
		if got := dataOf(t, h); !slices.Equal(got, want) {
			t.Errorf("%s: the data is %q", c.mount, got)
		}
	}
}

func TestVolumesAreListedByName(t *testing.T) {
	const dir = "/var/lib/docker/volumes/"
	used, unused := dockertest.ID("used"), dockertest.ID("unused")
	h := machine(t, map[string]string{dir + "shop_db/_data/a": "", dir + "old/_data/a": "", dir + used + "/_data/a": "", dir + unused + "/_data/a": "",
		dir + "metadata.db": "", "/var/lib/docker/containers/x/config": ""})
	if err := os.MkdirAll(h.path("/srv/empty"), 0o755); err != nil {
		t.Fatal(err)
	}
	daemon := dockertest.Start(t, withMounts(dockertest.Service("shop", "db"), "shop_db:/db"), withMounts(dockertest.Plain("cache"), used+":/data", "/srv/empty:/x"))
	h.Docker = daemon.Reader
	want := []string{
		"/srv/empty: mounted in cache",
		"/var/lib/docker/volumes: the anonymous volumes of no known container",
		dir + used + "/_data: an anonymous volume of cache",
		dir + "old/_data: the volume old, which no container uses",
		dir + "shop_db/_data: the volume shop_db of shop-db-1",
	}
	if got := dataOf(t, h); !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		t.Errorf("the data is\n%s", strings.Join(got, "\n"))
	}

	daemon.Stop()
	got := strings.Join(dataOf(t, h), "\n")
	if !strings.Contains(got, dir+"shop_db/_data: the volume shop_db\n") || !strings.Contains(got, "because Docker does not run") {
		t.Errorf("without the daemon, the data is\n%s", got)
	}
}

func TestVolumesInAnotherDataRoot(t *testing.T) {
	h := machine(t, map[string]string{"/etc/docker/daemon.json": `{"data-root": "/mnt/docker/"}`, "/mnt/docker/volumes/old/_data/a": ""})
	h.Docker = dockertest.Start(t).Reader
	if got := dataOf(t, h); !slices.Equal(got, []string{"/mnt/docker/volumes/old/_data: the volume old, which no container uses"}) {
		t.Errorf("the data is %q", got)
	}
}
