// Package modeltest tests package compose on the model host. Beside the private tests of compose, these would make go test compile
// engine/host a second time.
package modeltest

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/backend/compose"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/docker/dockertest"
)

const (
	shopID   = "compose:/opt/shop"
	shopFile = `services:
  web: {image: "web:${TAG}", volumes: ["./site.conf:/conf", "./state.db:/state"]}
  db: {image: db, env_file: db.env}
  job: {image: job}
  shell: {image: shell, profiles: [debug]}
`
)

// shop is a project that somebody has brought up by hand. Its catalog declares site.conf.
type shop struct {
	*hosttest.Host
	t            *testing.T
	daemon       *dockertest.Daemon
	web, db, job docker.Container
	more         []docker.Container
	fields       string
	isUndo       bool
	programs
}

func newShop(t *testing.T) *shop {
	s := &shop{Host: hosttest.NewHost(), t: t, daemon: dockertest.Start(t), fields: `"state":"up"`, programs: newPrograms()}
	s.FS.AddFile("/usr/bin/docker", "", 0o755)
	s.FS.AddFile("/usr/bin/docker-compose", "", 0o755)
	for name, content := range map[string]string{"compose.yaml": shopFile, ".env": "TAG=1", "db.env": "DB_PASSWORD=" + dockertest.Secret, "site.conf": "a", "state.db": ""} {
		s.edit(name, content)
	}
	s.web, s.db, s.job = s.create("web"), s.create("db"), s.create("job")
	s.web.Mounts = []docker.Mount{{Kind: "bind", Source: "/opt/shop/site.conf", Destination: "/conf"}, {Kind: "bind", Source: "/opt/shop/state.db", Destination: "/state"}}
	s.job.Status, s.job.RestartPolicy, s.job.Finished = docker.Exited, "no", s.job.Started.Add(time.Second)
	return s
}

func (s *shop) edit(name, content string) { s.FS.AddFile("/opt/shop/"+name, content, 0o644) }

func (s *shop) create(service string) docker.Container {
	c := dockertest.Service("shop", service)
	c.Image = strings.Replace(service, "web", "web:1", 1)
	c.ImageID = "id-" + service
	c.Created = s.FS.Now()
	c.Started, c.Compose.ConfigHash = c.Created, c.Created.String()
	return c
}

// rewrite changes a file as an apply does.
func (s *shop) rewrite(name, content string) {
	s.FS.AddFile(hosttest.StateDir+"/input-changes.json", fmt.Sprintf(`{"changes":{"/opt/shop/%s":{"at":%d}}}`, name, s.FS.Now().UnixNano()), 0o600)
	s.edit(name, content)
}

func (s *shop) open() (*host.Reader, *host.Writer) {
	s.daemon.Set(slices.DeleteFunc(append([]docker.Container{s.web, s.db, s.job}, s.more...), func(c docker.Container) bool { return c.ID == "" })...)
	read, write := s.Configs()
	read.Docker = s.daemon.Reader
	read.Undoing = s.isUndo
	write.Commands = &s.programs
	r := host.NewReader(read, []drift.Resource{
		{Type: "compose", ID: shopID, Declared: []byte(`{"path":"/opt/shop",` + s.fields + `}`)},
		{Type: "file", ID: "file:/opt/shop/site.conf", Declared: []byte(`{"path":"/opt/shop/site.conf"}`), Content: &drift.Content{}},
	})
	return r, host.NewWriter(r, write, nil)
}

func (s *shop) accept() {
	_, w := s.open()
	err := w.AcceptInputs(s.t.Context(), []string{shopID})
	if err != nil {
		s.t.Fatal(err)
	}
}

// drift returns all that is wrong with the project.
func (s *shop) drift() string {
	reply := s.state()
	return reply.Obstacle + reply.MovedFrom + reply.Lacks + reply.Missing + reply.Stopped + reply.Looping + reply.Unhealthy + reply.Outdated
}

func (s *shop) state() compose.Reply {
	r, _ := s.open()
	raw, err := r.Ask(s.t.Context(), "compose_state", []byte(`{"id":"`+shopID+`"}`))
	var reply compose.Reply
	if err != nil || json.Unmarshal(raw, &reply) != nil || reply.State == "" || strings.Contains(string(raw), dockertest.Secret) {
		s.t.Fatalf("%s, %v", raw, err)
	}
	return reply
}

func TestDrift(t *testing.T) {
	const changed = "changed since it was last brought up: /opt/shop/"
	for name, c := range map[string]struct {
		change func(s *shop)
		want   string
	}{
		"nothing":        {func(*shop) {}, ""},
		"a manual edit":  {func(s *shop) { s.edit("db.env", "A=1") }, changed + "db.env"},
		"a new override": {func(s *shop) { s.edit("compose.override.yaml", "services: {}") }, changed + "compose.override.yaml"},
		"a manual up": {func(s *shop) {
			s.edit(".env", "TAG=2")
			s.web = s.create("web")
		}, ""},
		"a killed apply": {func(s *shop) {
			s.rewrite(".env", "TAG=2")
			s.web = s.create("web")
		}, changed + ".env"},
		"a restored file": {func(s *shop) {
			s.edit(".env", "TAG=2")
			s.web = s.create("web")
			s.rewrite(".env", "TAG=1")
		}, changed + ".env"},
		"a mounted file": {func(s *shop) { s.edit("site.conf", "b") }, changed + "site.conf"},
		"a manual restart": {func(s *shop) {
			s.rewrite("site.conf", "b")
			s.web.Started = s.FS.Now()
		}, ""},
		"a removed one":      {func(s *shop) { s.db = docker.Container{} }, "db has no container"},
		"a clean stop":       {func(s *shop) { s.db.Status = docker.Exited }, "db has exited with status 0"},
		"a pause":            {func(s *shop) { s.db.Status = docker.Paused }, "db is paused"},
		"a failed job":       {func(s *shop) { s.job.ExitCode = 1 }, "job has exited with status 1"},
		"a job of two hours": {func(s *shop) { s.job.Finished = s.job.Started.Add(2 * time.Hour) }, "job has exited with status 0"},
		"an unhealthy one":   {func(s *shop) { s.db.Health = docker.Unhealthy }, "db fails its health check"},
		"a loop": {func(s *shop) {
			s.db.Status, s.db.Restarts, s.db.ExitCode, s.db.Started, s.db.Finished = docker.Restarting, 5, 1, time.Now().Add(-time.Second), time.Now()
		}, "db keeps exiting"},
		"others that have failed": {func(s *shop) {
			s.more = []docker.Container{s.create("shell"), s.create("former"), dockertest.Plain("shop-web-run")}
			s.more[2].Compose = s.web.Compose
			s.more[2].Compose.OneOff = true
			for i := range s.more {
				s.more[i].Status, s.more[i].ExitCode = docker.Exited, 1
			}
		}, ""},
		"a new profile":  {func(s *shop) { s.fields += `,"profiles":["debug"]` }, "shell has no container"},
		"another file":   {func(s *shop) { s.fields += `,"files":["compose.yaml","db.env"]` }, "with other files"},
		"another name":   {func(s *shop) { s.fields += `,"name":"store"` }, "would get new, empty volumes"},
		"a stopped host": {func(s *shop) { s.daemon.Stop() }, "daemon"},
		"what a move has left": {func(s *shop) {
			s.more = []docker.Container{s.create("shell")}
			s.more[0].Compose.WorkingDir, s.more[0].Compose.ConfigFiles = "/srv/shop", []string{"compose.yaml"}
		}, ""},
		"a taken name": {func(s *shop) {
			s.FS.AddFile("/srv/shop/compose.yaml", "", 0o644)
			s.more = []docker.Container{s.create("other")}
			s.more[0].Compose.WorkingDir, s.more[0].Compose.ConfigFiles = "/srv/shop", []string{"compose.yaml"}
		}, "belongs to the project in /srv/shop"},
	} {
		for _, hasRecord := range []bool{false, true} {
			t.Run(fmt.Sprint(name, " ", hasRecord), func(t *testing.T) {
				s := newShop(t)
				if hasRecord {
					s.accept()
				}
				c.change(s)
				if got := s.drift(); !strings.Contains(got, c.want) || c.want == "" && got != "" {
					t.Errorf("got %q, want %q", got, c.want)
				}
			})
		}
	}
}

func TestWhatOnlyARecordShows(t *testing.T) {
	s := newShop(t)
	replica := s.db
	replica.ID, replica.Name = dockertest.ID("second"), "shop-db-2"
	s.more = []docker.Container{replica}
	s.rewrite("compose.yaml", "# a comment\n"+shopFile)
	s.accept()
	s.edit(".env", "TAG=1")
	for _, c := range []struct {
		change func()
		want   string
	}{
		{func() {}, ""},
		{func() { s.more = nil }, "db has 1 of 2 containers"},
		{func() {
			s.accept()
			s.edit("state.db", "replaced")
		}, "changed since it was last brought up: /opt/shop/state.db"},
		{func() { s.web = s.create("web") }, "somebody has recreated web with another configuration"},
	} {
		c.change()
		if got := s.drift(); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
