package modeltest

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/docker/dockertest"
)

// resolvedShop is what compose config prints for shopFile.
const resolvedShop = `name: shop
services:
  web: {image: "web:1", environment: {A: "1"}}
  db: {image: db, volumes: [{type: volume, source: data, target: /data}]}
  job: {image: job}
volumes: {data: {name: shop_data, driver_opts: {device: /srv/old}}}
`

// programs stands for Docker's client and Compose. It changes no container.
type programs struct {
	resolved string
	// tags has the id of each name on the host, and registry that of each name that can be pulled.
	tags, registry map[string]string
	// isLocal is set if no image comes from a registry.
	isLocal bool
	// isContainerd selects the store in which every image has a digest, also the one with the id
	// id-built, which was built on the host.
	isContainerd bool
	// pullsLeft, unless 0, is the number of the pull from which on the registry cannot be reached.
	pullsLeft int
	// volumes has the path of the VOLUME instruction of each image that has one, by its id.
	volumes map[string]string
	// variables are those of every container besides A.
	variables                  []string
	composeVersion, apiVersion string
	// changes has the commands that change something, without the programs and their options for the project.
	changes []string
}

func newPrograms() programs {
	return programs{resolved: resolvedShop, tags: map[string]string{"web:1": "id-web", "db": "id-db", "job": "id-job"}, registry: map[string]string{},
		composeVersion: "2.26.1", apiVersion: "1.45"}
}

func (p *programs) Run(_ context.Context, spec host.CommandSpec) (host.CommandOutcome, error) {
	args := spec.Argv[1+slices.IndexFunc(spec.Argv, func(arg string) bool { return strings.HasPrefix(arg, "/usr/bin/docker") }):]
	for strings.HasPrefix(args[0], "--") {
		args = args[2:]
	}
	stdout, failure := p.answer(args, args[len(args)-1])
	if failure != "" {
		return host.CommandOutcome{Exit: 1, Stderr: host.CommandOutput{Head: failure}}, nil
	}
	return host.CommandOutcome{Stdout: host.CommandOutput{Head: stdout}}, nil
}

func (p *programs) answer(args []string, last string) (stdout, failure string) {
	switch args[0] {
	case "config":
		return p.resolved, ""
	case "version":
		if last == "--short" {
			return p.composeVersion + "\n", ""
		}
		return p.apiVersion + "\n", ""
	case "image":
		return p.inspectImage(last)
	case "inspect":
		variables, _ := json.Marshal(append([]string{"A=1"}, p.variables...))
		return fmt.Sprintf(`[{"Config":{"Env":%s}},{"Config":{"Env":["A=1"]}}]`, variables), ""
	case "pull":
		if p.pullsLeft == 1 {
			return "", "connection refused"
		}
		p.pullsLeft = max(0, p.pullsLeft-1)
		if p.registry[last] == "" {
			return "", "denied: " + dockertest.Secret
		}
		p.tags[last] = p.registry[last]
	case "tag":
		p.tags[last] = args[len(args)-2]
	}
	p.changes = append(p.changes, strings.Join(args, " "))
	return "", ""
}

func (p *programs) inspectImage(name string) (stdout, failure string) {
	id := p.tags[name]
	if at := strings.Index(name, "id-"); at >= 0 { // an id, or a digest that ends with one
		id = name[at:]
	}
	switch {
	case id == "":
		return "", "Error: No such image: " + name
	case p.isContainerd:
		return fmt.Sprintf(`{"ID":%q,"RepoDigests":["db@%[1]s"]}`, id), ""
	case p.isLocal, id == "id-built":
		return fmt.Sprintf(`{"ID":%q}`, id), ""
	}
	const image = `{"ID":%q,"RepoDigests":["db@sha256:%[1]s"],"Config":{"Volumes":{%q:{}}}}`
	return fmt.Sprintf(image, id, p.volumes[id]), ""
}

// redefine changes the Compose file, and with it what Compose resolves it to.
func (s *shop) redefine(pairs ...string) {
	s.resolved = strings.NewReplacer(pairs...).Replace(s.resolved)
	s.rewrite("compose.yaml", shopFile+"# "+strings.Join(pairs, " "))
}

// up returns the reply of the capability.
func (s *shop) up() string {
	s.changes = nil
	_, w := s.open()
	reply, err := w.Do(s.t.Context(), "compose_change", []byte(`{"id":"`+shopID+`"}`))
	if err != nil {
		s.t.Fatal(err)
	}
	return string(reply)
}

func TestWhatAnUpTouches(t *testing.T) {
	const recreate, start = "up --no-deps --detach -- ", "up --no-deps --detach --no-recreate -- "
	moveDB := func(s *shop) { s.tags["db"] = "id-new" }
	changeDB := func(s *shop) { s.redefine("image: db,", "image: db, user: x,") }
	changeWeb := func(s *shop) { s.redefine(`A: "1"`, `A: "2"`) }
	stopDB := func(s *shop) { s.db.Status = docker.Exited }
	dependOnDB := func(s *shop) { s.redefine(`"web:1",`, `"web:1", depends_on: {db: {}},`) }
	putWebBehindDB := func(s *shop) {
		s.redefine(`"web:1",`, `"web:1", network_mode: "service:db",`)
		s.web.NetworkOf = s.db.ID
		s.web.Started = s.FS.Now()
		s.accept()
	}
	dropDigests := func(s *shop) {
		s.resolved = "{" // the record then lacks them, like one of gyrum 0.6.0
		_, w := s.open()
		if w.AcceptInputs(t.Context(), []string{shopID}) == nil {
			t.Fatal("Compose's malformed output was accepted")
		}
		s.resolved = resolvedShop
	}
	type steps = []func(*shop)
	for name, c := range map[string]struct {
		steps         steps
		want, refusal string
	}{
		"a comment":                     {steps{func(s *shop) { s.redefine() }}, "", ""},
		"one service":                   {steps{changeWeb}, recreate + "web", ""},
		"another one's tag has moved":   {steps{moveDB, changeWeb}, recreate + "web", ""},
		"its own tag has moved":         {steps{moveDB, changeDB}, "", "db would get another image, because the tag db has moved on this host"},
		"an image that a command built": {steps{moveDB, changeDB, func(s *shop) { s.isLocal = true }}, recreate + "db", ""},
		"a stopped one":                 {steps{moveDB, stopDB}, start + "db", ""},
		"a stopped dependency":          {steps{stopDB, dependOnDB}, start + "db; up --no-start -- web; " + start + "web", ""},
		"a running dependency":          {steps{dependOnDB}, "up --no-start -- web; " + start + "db web", ""},
		"a dependency's tag has moved":  {steps{dependOnDB, moveDB}, "up --no-deps --no-start -- web; " + start + "db web", ""},
		"a dependency has other variables": {steps{dependOnDB, func(s *shop) { s.variables = []string{"B=1"} }},
			"up --no-deps --no-start -- web; " + start + "db web", ""},
		"a removed container":   {steps{func(s *shop) { s.db = docker.Container{} }}, recreate + "db", ""},
		"its tag has moved too": {steps{moveDB, func(s *shop) { s.db = docker.Container{} }}, "", "or keep its image with docker tag id-db db"},
		"a volume":              {steps{func(s *shop) { s.redefine("/srv/old", "/srv/new") }}, recreate + "db", ""},
		"a pull policy": {steps{func(s *shop) { s.redefine("image: db,", "image: db, pull_policy: always,") }},
			"up --no-deps --detach --pull never -- db", ""},
		"a misspelled tag": {steps{func(s *shop) { s.db.Health = docker.Unhealthy }, func(s *shop) { s.redefine("web:1", "web:x") }}, "",
			"no container was changed: it needs web:x from the registry docker.io, and docker pull failed: denied: [secret]"},
		"the owner of a network":        {steps{putWebBehindDB, changeDB}, recreate + "db web", ""},
		"a moved tag behind the owner":  {steps{putWebBehindDB, changeDB, func(s *shop) { s.tags["web:1"] = "id-new" }}, "", "web would get another"},
		"no digests, and a stopped one": {steps{dropDigests, stopDB}, start + "db", ""},
		"no digests, and a change":      {steps{dropDigests, changeWeb}, recreate + "db job web", ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShop(t)
			s.accept()
			for _, step := range c.steps {
				step(s)
			}
			reply := s.up()
			if got := strings.Join(s.changes, "; "); got != c.want || !strings.Contains(reply, c.refusal) || c.refusal == "" && reply != "{}" {
				t.Errorf("it has run %q, want %q; the reply is %s", got, c.want, reply)
			}
		})
	}
}

func TestAContainerInAnOldNetworkIsStale(t *testing.T) {
	s := newShop(t)
	s.web.NetworkOf = s.db.ID
	s.web.Started = s.FS.Now()
	s.accept()
	if got := s.drift(); got != "" {
		t.Fatal(got)
	}
	s.db.Started = s.FS.Now()
	s.up()
	if got := s.drift(); !strings.Contains(got, "web is older than the container whose network it shares") || s.changes[0] != "restart -- web" {
		t.Errorf("%q, %q", got, s.changes)
	}
	s.db.ID = dockertest.ID("successor")
	s.up()
	if !slices.Contains(s.changes, "up --no-deps --no-start --force-recreate -- web") {
		t.Errorf("%q", s.changes)
	}
}

func TestACheckPrefersWhatComposeHasResolved(t *testing.T) {
	s := newShop(t)
	s.resolved = strings.Replace(resolvedShop, "  job:", "  shell: {image: shell}\n  job:", 1)
	s.more = []docker.Container{s.create("shell")}
	s.accept()
	s.more[0].Status = docker.Exited
	if got := s.drift(); got != "shell has exited with status 0" {
		t.Errorf("with the files of the record: %q", got)
	}
	s.edit(".env", "TAG=2")
	if got := s.drift(); strings.Contains(got, "shell") {
		t.Errorf("with other files: %q", got)
	}
}

func TestOnlyConfigDirsRestart(t *testing.T) {
	for fields, want := range map[string]string{``: "", `,"config_dirs":["conf"]`: "web", `,"config_dirs":["/opt/shop/conf/other"]`: ""} {
		s := newShop(t)
		s.fields += fields
		s.edit("conf/a.yml", "one")
		s.web.Mounts = []docker.Mount{{Kind: "bind", Source: "/opt/shop/conf", Destination: "/conf"}}
		s.db.Mounts = []docker.Mount{{Kind: "bind", Source: "/", Destination: "/host"}}
		s.accept()
		s.edit("conf/written-by-the-container", "x")
		if got := s.drift(); got != "" {
			t.Errorf("%s: %s", fields, got)
		}
		s.rewrite("conf/a.yml", "two")
		if got := strings.Join(s.state().Restart, " "); got != want {
			t.Errorf("%s: it restarts %q", fields, got)
		}
	}
}

func TestAKeptVolumeHasALastingWarning(t *testing.T) {
	s := newShop(t)
	at := func(device string) {
		s.daemon.SetShared(docker.Volume, "shop_data", docker.Shared{Driver: "local", Options: map[string]string{"device": device}})
	}
	at("/srv/old")
	s.accept()
	for i, step := range []struct {
		change func()
		warns  bool
	}{
		{func() { s.redefine("/srv/old", "/srv/new"); s.up() }, true},
		{func() { s.redefine(`A: "1"`, `A: "2"`); s.up() }, true},
		{func() { s.redefine("/srv/new", "/srv/old"); s.up() }, false},
		{func() { s.redefine("/srv/old", "/srv/new"); s.up() }, true},
		{func() { at("/srv/new") }, false},
	} {
		step.change()
		if got := s.state().Warnings; strings.Contains(strings.Join(got, ""), "run docker volume rm shop_data") != step.warns {
			t.Errorf("step %d: %q", i, got)
		}
	}
	record, exists := s.FS.Content(hosttest.StateDir + "/projects.json")
	if !exists || strings.Contains(record, "/srv/") {
		t.Errorf("the record is %q", record)
	}
}
