package modeltest

import (
	"strings"
	"testing"

	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/docker/dockertest"
)

const suppliedFile = `services:
  web: {image: web, configs: [page], secrets: [{source: token}]}
  db: {image: db, volumes: ["data:/data", /cache], scale: 1}
  job: {image: job}
configs: {page: {content: "one $WORD"}, unused: {content: spare}}
secrets: {token: {environment: TOKEN}}
volumes: {data: {}, other: {}}
`

var cacheVolume, imageVolume = dockertest.ID("cache"), dockertest.ID("image")

func newSuppliedShop(t *testing.T) *shop {
	s := newShop(t)
	s.edit("compose.yaml", suppliedFile)
	s.edit(".env", "WORD=a\nTOKEN=b")
	s.web.Mounts = nil
	s.web.Networks = []string{"debugging", "shop_default"}
	s.web.RestartPolicy = "always"
	s.db.Mounts = []docker.Mount{{Kind: "volume", Name: "shop_data", Destination: "/data"},
		{Kind: "volume", Name: cacheVolume, Destination: "/cache"}, {Kind: "volume", Name: imageVolume, Destination: "/image"}}
	s.accept()
	return s
}

func replacing(pairs ...string) func(*shop) {
	return func(s *shop) { s.edit("compose.yaml", strings.NewReplacer(pairs...).Replace(suppliedFile)) }
}

func TestWhatComposeWouldNotRecreate(t *testing.T) {
	for name, c := range map[string]struct {
		change           func(*shop)
		recreated, drift string
	}{
		"nothing":          {func(*shop) {}, "", ""},
		"a config":         {replacing("one", "two"), "web", "compose.yaml"},
		"an unused config": {replacing("spare", "two"), "", "compose.yaml"},
		"a volume's name":  {replacing("data: {}", "data: {name: x}"), "db", "compose.yaml"},
		"its variable":     {func(s *shop) { s.edit(".env", "WORD=c\nTOKEN=b") }, "web", ".env"},
		"a secret":         {func(s *shop) { s.edit(".env", "WORD=a\nTOKEN=c") }, "web", ".env"},
		"another variable": {func(s *shop) { s.edit(".env", "WORD=a\nTOKEN=b\nX=1") }, "", ".env"},
		"a manual up": {func(s *shop) {
			replacing("one", "two")(s)
			s.db = s.create("db")
		}, "web", "web was created with other configs"},
		"new containers":    {func(s *shop) { s.web.ID, s.db.ID = dockertest.ID("a"), dockertest.ID("b") }, "web", ""},
		"a lost network":    {func(s *shop) { s.web.Networks = nil }, "web", "web is detached from the network shop_default"},
		"a foreign network": {func(s *shop) { s.web.Networks = []string{"proxy", "shop_default"} }, "", ""},
		"a restart policy":  {func(s *shop) { s.web.RestartPolicy = "no" }, "web", "web has the restart policy no"},
		"that of a stop":    {func(s *shop) { s.web.RestartPolicy = "unless-stopped" }, "", ""},
	} {
		s := newSuppliedShop(t)
		c.change(s)
		got := s.state()
		if strings.Join(got.Restart, " ") != c.recreated || !strings.Contains(got.Outdated, c.drift) || c.drift == "" && got.Outdated != "" {
			t.Errorf("%s: %q, %q", name, got.Restart, got.Outdated)
		}
	}
}

func TestAPlanNamesWhatAnUpRemovesOrLeavesBehind(t *testing.T) {
	scale := func(s *shop) {
		replica := s.create("db")
		replica.ID, replica.Name, replica.Compose.Number = dockertest.ID("second"), "shop-db-2", 2
		replica.Mounts = []docker.Mount{s.db.Mounts[0], {Kind: "volume", Name: dockertest.ID("own"), Destination: "/cache"}}
		s.more = []docker.Container{replica}
	}
	mountData := func(s *shop, dir string) {
		s.FS.AddFile(dir+"/data/x", "", 0o644)
		s.db.Mounts = append(s.db.Mounts, docker.Mount{Kind: "bind", Source: dir + "/data", Destination: "/files", Writable: true})
		s.db.Compose.WorkingDir, s.db.Compose.ConfigFiles = dir, []string{"compose.yaml"}
		replacing(", /cache", ", /cache, ./data:/files")(s)
	}
	short := strings.NewReplacer(cacheVolume, "cache", imageVolume, "image", dockertest.ID("own"), "own")
	for name, c := range map[string]struct {
		change func(*shop)
		want   []string
	}{
		"nothing":           {func(*shop) {}, nil},
		"a renamed volume":  {replacing(`"data:`, `"other:`), []string{"shop_data"}},
		"with its old name": {replacing(`"data:`, `"other:`, "other: {}", "other: {name: shop_data}"), nil},
		"an empty section":  {replacing("data: {}", "data: null"), nil},
		"another target":    {replacing(`"data:/data"`, "{type: volume, source: data, target: /srv}"), nil},
		"a bind mount":      {replacing(`"data:/data"`, "./data:/data, ./image:/image/"), []string{"image", "shop_data"}},
		"a dropped volume":  {replacing(", /cache", ""), []string{"cache"}},
		"a renamed service": {replacing("db: {", "postgres: {"), []string{"cache", "image"}},
		"a kept directory":  {func(s *shop) { mountData(s, "/opt/shop") }, nil},
		"a moved project":   {func(s *shop) { mountData(s, "/srv/shop") }, []string{"/srv/shop/data"}},
		"an inactive one":   {replacing("scale: 1", "profiles: [x]"), nil},
		"a manual scale":    {scale, []string{"shop-db-2", "own"}},
		"one that is stated": {func(s *shop) {
			scale(s)
			replacing("scale: 1", `deploy: {replicas: "${N:-2}"}`)(s)
		}, nil},
	} {
		s := newSuppliedShop(t)
		c.change(s)
		reply := s.state()
		names := append(reply.Containers, reply.Volumes...)
		got := short.Replace(strings.Join(names, " "))
		isRight := len(names) == len(c.want)
		for _, want := range c.want {
			isRight = isRight && strings.Contains(got, want)
		}
		if !isRight {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
