package discover

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/docker/dockertest"
)

const (
	webOnly      = "services:\n  web:\n    image: 127.0.0.1:5000/app:1\n"
	shopPassword = "Zq81mW0xLp4Tn7Ve"
)

// dockerHost is machine with Docker's own packages, more files, and a daemon with some containers.
func dockerHost(t *testing.T, more map[string]string, containers ...docker.Container) Host {
	t.Helper()
	files := map[string]string{
		"/var/lib/dpkg/info/docker-ce.list":             "/usr/bin/dockerd\n",
		"/var/lib/dpkg/info/docker-ce-cli.list":         "/usr/bin/docker\n",
		"/var/lib/dpkg/info/docker-compose-plugin.list": "/usr/libexec/docker/cli-plugins/docker-compose\n",
		"/etc/apt/sources.list.d/docker.list":           "deb https://packages.example.org/debian bookworm stable\n",
	}
	maps.Copy(files, more)
	h := machine(t, files)
	status := string(must(os.ReadFile(h.path("/var/lib/dpkg/status"))))
	for _, name := range []string{"docker-ce", "docker-ce-cli", "docker-compose-plugin"} {
		status += "\nPackage: " + name + "\nStatus: install ok installed\nPriority: optional\nDescription: containers\n"
	}
	if err := os.WriteFile(h.path("/var/lib/dpkg/status"), []byte(status), 0o644); err != nil {
		t.Fatal(err)
	}
	h.Docker = dockertest.Start(t, containers...).Reader
	return h
}

// from returns a container of the project shop with other labels.
func from(service, dir string, files ...string) docker.Container {
	c := dockertest.Service("shop", service)
	c.Compose.WorkingDir, c.Compose.ConfigFiles = dir, files
	return c
}

func exited(c docker.Container, code int) docker.Container {
	c.Status, c.ExitCode, c.Finished = docker.Exited, code, c.Started
	return c
}

// described returns the manifests of a survey, its omissions and its notes.
func described(s *Survey) string {
	var b strings.Builder
	for _, r := range s.Roles {
		b.Write(r.YAML())
		fmt.Fprintln(&b, strings.Join(r.Notes, "\n"))
	}
	for _, o := range s.Omitted {
		fmt.Fprintf(&b, "%s: %s: %s %v\n", o.Reason, o.What, o.Detail, o.Adopt)
	}
	return b.String()
}

// expectParts asserts that a text has some parts, and lacks those that begin with an exclamation mark.
func expectParts(t *testing.T, text string, parts ...string) {
	t.Helper()
	unmet := slices.DeleteFunc(slices.Clone(parts), func(part string) bool {
		unwanted, isNegated := strings.CutPrefix(part, "!")
		return strings.Contains(text, unwanted) != isNegated
	})
	if len(unmet) > 0 {
		t.Errorf("expected %q in\n%s", unmet, text)
	}
}

func roleNamed(t *testing.T, s *Survey, name string) *Role {
	t.Helper()
	at := slices.IndexFunc(s.Roles, func(r *Role) bool { return r.Name == name })
	if at < 0 {
		t.Fatalf("there is no role %s:\n%s", name, described(s))
	}
	return s.Roles[at]
}

const shopFile = `services:
  web:
    image: 127.0.0.1:5000/app:${TAG:-1}
    ports: ["127.0.0.1:8080:80"]
    env_file: [web.env]
    environment:
      - DATABASE_URL=postgres://shop:` + shopPassword + `@db:5432/shop
      - SMTP_PASSWORD=${SMTP_PASSWORD:?set it}
      - PUID=1000
    labels:
      - "traefik.http.routers.shop.rule=Host(` + "`shop.example.org`" + `)"
      - traefik.http.routers.shop.tls.certresolver=letsencrypt
    volumes: ["./site.conf:/site.conf:ro", "./conf:/etc/app", "/etc/localtime:/etc/localtime:ro"]
    secrets: [signing]
  db:
    image: 127.0.0.1:5000/db:16.4-alpine3.20@sha256:5660c2cbfea50c7a9127d17dc4e48543eedd3d7a41a595a2dfa572471e37e64c
    environment:
      POSTGRES_PASSWORD: ` + shopPassword + `
      POSTGRES_PASSWORD_FILE: /run/secrets/db
    healthcheck:
      test: ["CMD-SHELL", "pg_isready -U $${POSTGRES_USER} || exit 1"]
    volumes: ["./pg:/var/lib/postgresql/data"]
secrets:
  signing:
    file: ./signing.txt
`

func TestAProjectBecomesARole(t *testing.T) {
	h := dockerHost(t, map[string]string{
		"/opt/shop/compose.yaml": shopFile, "/opt/shop/.env": "TAG=sha-9f3c1e7b\nSMTP_PASSWORD=Mm4Kq9Tz27xWv\n", "/opt/shop/web.env": "LICENCE=xK9fQ2vLp7Zr4TbW8nYc\n",
		"/opt/shop/site.conf": "title = Shop\n", "/opt/shop/conf/app.yml": "debug: false\n", "/opt/shop/signing.txt": "correct horse battery\n",
		"/opt/shop/pg/postgresql.conf": "port = 5432\n", "/opt/shop/pg/base/1": "\x00", "/etc/localtime": "\x00",
		registryLogins: `{"auths": {"registry.example.org": {"auth": "c2hvcDpzM2NyM3RwYXNzdzByZA=="}}}` + "\n",
	},
		withMounts(dockertest.Service("shop", "web"), "/opt/shop/site.conf:/site.conf:ro", "/opt/shop/conf:/etc/app", "/etc/localtime:/etc/localtime:ro",
			"/opt/shop/signing.txt:/run/secrets/signing:ro"),
		withMounts(dockertest.Service("shop", "db"), "/opt/shop/pg:/var/lib/postgresql/data"),
		dockertest.Plain("cache"), exited(dockertest.Plain("hello"), 0))
	ownerOf = func(info fs.FileInfo) (uid, gid uint32) {
		if info.Name() == "pg" {
			return 150, 0
		}
		return 0, 0
	}
	s := adoptAll(t, must(Read(t.Context(), h)), Declared{})
	shop := roleNamed(t, s, "shop")
	expectParts(t, string(shop.YAML()), "requires: [docker]", "{type: compose, path: /opt/shop, config_dirs: [conf]}", "source: compose.yaml", "source: env",
		`{type: directory, path: /opt/shop/pg, owner: "150"}`, "path: /opt/shop/site.conf", "path: /opt/shop/conf/app.yml", "!postgresql.conf", "!localtime")
	expectParts(t, string(shop.Files["compose.yaml"]), "@sha256:5660c2", "${TAG:-1}", "POSTGRES_PASSWORD: ${secret:shop-database-url|compose}", "shop:${secret:shop-database-url|url}@")
	expectParts(t, string(shop.Files["env"]), "TAG=sha-9f3c1e7b\nSMTP_PASSWORD=${secret:")
	expectParts(t, string(roleNamed(t, s, "docker").YAML()), "name: docker-ce}", "name: docker-ce-cli}",
		"name: docker-compose-plugin}", "requires: [apt]", registryLogins)
	expectParts(t, string(roleNamed(t, s, roleApt).YAML()), "docker.list")
	catalog := described(s)
	for _, r := range s.Roles {
		catalog += fmt.Sprintf("%s", r.Files)
	}
	expectParts(t, catalog, "!"+shopPassword, "!Mm4Kq9", "!xK9fQ2", "!horse", "!c2hvcD", "!"+dockertest.Secret,
		"unsupported: the container cache: it runs 127.0.0.1:5000/app:1 outside", "the stopped containers hello")
	if !slices.Contains(shop.UpToDate(), "compose:/opt/shop") {
		t.Errorf("the first apply would bring the project up again: %q", shop.UpToDate())
	}
}

func TestHowProjectsAreDeclared(t *testing.T) {
	web, db := dockertest.Service("shop", "web"), dockertest.Service("shop", "db")
	withEnvFile, renamed, named, looping, job := web, web, web, web, exited(db, 0)
	named.Name = "qbittorrentvpn"
	withEnvFile.Compose.EnvironmentFiles = []string{"prod.env"}
	renamed.Compose.Project, renamed.ID = "store", dockertest.ID("store")
	second := web
	second.ID, second.Name, second.Compose.Number = dockertest.ID("second"), "shop-web-2", 2
	looping.Status, looping.Restarts, job.RestartPolicy = docker.Restarting, 9, "no"
	const file, withDB = "/opt/shop/compose.yaml", webOnly + "  db:\n    image: 127.0.0.1:5000/app:1\n"
	const plain, none = "{type: compose, path: /opt/shop}", "!type: compose"
	type files = map[string]string
	for name, c := range map[string]struct {
		files      files
		containers []docker.Container
		want       []string
	}{
		"a short file is a file too": {files{file: webOnly}, []docker.Container{web}, []string{plain, "source: compose.yaml"}},
		"an override file": {files{file: webOnly, "/opt/shop/compose.override.yaml": "services: {}\n"},
			[]docker.Container{from("web", "/opt/shop", file, "/opt/shop/compose.override.yaml")}, []string{plain, "source: compose.override.yaml"}},
		"an unused override file": {files{file: webOnly, "/opt/shop/compose.override.yaml": "services: {}\n"},
			[]docker.Container{web}, []string{"files: [compose.yaml]", "!override"}},
		"Compose 1 in the parent directory": {files{"/srv/shop/a.yml": webOnly, "/srv/shop/more/b.yml": "services: {}\n"},
			[]docker.Container{from("web", "/srv/shop", "shop/a.yml", "shop/more/b.yml")}, []string{"files: [a.yml, more/b.yml]", "path: /srv/shop/more/b.yml"}},
		"Compose 1 in a subdirectory": {files{"/root/shop/docker-compose.yml": webOnly},
			[]docker.Container{from("web", "/root/shop", "../docker-compose.yml")}, []string{"{type: compose, path: /root/shop}"}},
		"a home directory": {files{"/home/deploy/docker-compose.yml": webOnly}, []docker.Container{from("web", "/home/deploy", "docker-compose.yml")},
			[]string{"{type: compose, path: /home/deploy, name: shop}", "requires: [docker, users]"}},
		"data in /etc": {files{"/etc/stacks/shop/compose.yaml": webOnly, "/etc/stacks/shop/data/rows.conf": "x"},
			[]docker.Container{withMounts(from("web", "/etc/stacks/shop", "/etc/stacks/shop/compose.yaml"), "/etc/stacks/shop/data:/x")},
			[]string{"{type: compose, path: /etc/stacks/shop}", "path: /etc/stacks/shop/data}", "!rows.conf", "!role: system"}},
		"another name":       {files{file: webOnly}, []docker.Container{renamed}, []string{"role: store", "path: /opt/shop, name: store}"}},
		"a name in the file": {files{file: "name: store\n" + webOnly}, []docker.Container{renamed}, []string{plain}},
		"two names":          {files{file: webOnly}, []docker.Container{web, renamed}, []string{plain, "project store: it shares the directory /opt/shop"}},
		"the name of a package": {files{"/opt/nginx/compose.yaml": webOnly}, []docker.Container{dockertest.Service("nginx", "web")},
			[]string{"role: nginx-compose"}},
		"--env-file": {files{file: webOnly, "/opt/shop/prod.env": "A=1\n"}, []docker.Container{withEnvFile}, []string{"env_file: prod.env}", "source: prod.env"}},
		"an active profile": {files{file: withDB + "    profiles: [all, storage]\n  tool:\n    image: x\n    profiles: [all]\n"},
			[]docker.Container{web, db}, []string{"profiles: [storage]}"}},
		"a profile in .env":          {files{file: withDB + "    profiles: [storage]\n", "/opt/shop/.env": "COMPOSE_PROFILES=storage\n"}, []docker.Container{web, db}, []string{plain}},
		"a profile that was stopped": {files{file: withDB + "    profiles: [debug]\n"}, []docker.Container{web, exited(db, 137)}, []string{plain}},
		"the names of services are words": {files{file: webOnly + "    container_name: qbittorrentvpn\n    environment: {DB_PASSWORD: " + shopPassword + "}\n"},
			[]docker.Container{named}, []string{"source: compose.yaml"}},
		"stopped":        {files{file: withDB}, []docker.Container{exited(web, 0), exited(db, 137)}, []string{"path: /opt/shop, state: stopped}"}},
		"--scale":        {files{file: webOnly}, []docker.Container{web, second}, []string{none, "web has several containers"}},
		"replicas":       {files{file: webOnly + "    deploy: {replicas: 2}\n"}, []docker.Container{web, second}, []string{plain}},
		"a finished job": {files{file: withDB}, []docker.Container{web, job}, []string{plain}},
		"partly stopped": {files{file: withDB}, []docker.Container{web, exited(db, 137)},
			[]string{none, "source: compose.yaml", "skipped: the state of the Compose project shop: db has exited with status 137", "[compose:/opt/shop]"}},
		"a service without a container": {files{file: withDB}, []docker.Container{web}, []string{none, "db has no container"}},
		"an orphan":                     {files{file: webOnly}, []docker.Container{web, db}, []string{none, "its files do not define db"}},
		"looping":                       {files{file: webOnly}, []docker.Container{looping}, []string{none, "web keeps exiting"}},
		"a mount in a user's home": {files{file: webOnly + "    volumes: [~/data:/data]\n", "/home/deploy/data/x": ""},
			[]docker.Container{withMounts(web, "/home/deploy/data:/data")}, []string{none, "it mounts /home/deploy/data, but its files lead to another path"}},
		"gone":           {nil, []docker.Container{web}, []string{none, "!role: shop", "its Compose file /opt/shop/compose.yaml is gone"}},
		"standard input": {nil, []docker.Container{from("web", "/opt/shop", "-")}, []string{none, "do not name their Compose file"}},
		"malformed":      {files{file: "services: [" + shopPassword}, []docker.Container{web}, []string{none, "is not a Compose file", "!" + shopPassword}},
		"Portainer": {files{"/var/lib/docker/volumes/p/_data/compose/1/stack.yml": webOnly},
			[]docker.Container{from("web", "/data/compose/1", "/data/compose/1/stack.yml"), withMounts(dockertest.Plain("portainer"), "p:/data")},
			[]string{none, "the container portainer manages it, and has its Compose file in /var/lib/docker/volumes/p/_data/compose/1/stack.yml"}},
		"a build": {files{file: "services:\n  web:\n    build: .\n", "/opt/shop/Dockerfile": "FROM scratch\n", "/opt/shop/app.py": "pass\n", "/opt/shop/dump.sql": "x",
			"/opt/shop/pg/postgresql.conf": "x"}, []docker.Container{withMounts(web, "/opt/shop/pg:/var/lib/postgresql")},
			[]string{plain, "path: /opt/shop/Dockerfile", "path: /opt/shop/app.py", "!dump.sql", "!postgresql.conf", "an image is built from /opt/shop"}},
		"external networks and volumes": {files{
			file:                       webOnly + "networks:\n  proxy: {external: true}\n  vpn: {external: {name: tunnel}}\n  own:\nvolumes:\n  media: {external: true}\n",
			"/opt/zproxy/compose.yaml": webOnly + "networks:\n  default: {name: proxy}\n"},
			[]docker.Container{web, dockertest.Service("zproxy", "web")},
			[]string{"requires: [docker, zproxy]", "the Docker network tunnel", "the Docker volume media", "!network proxy", "!network own"}},
	} {
		t.Run(name, func(t *testing.T) {
			m := must(Read(t.Context(), dockerHost(t, c.files, c.containers...)))
			expectParts(t, described(adoptAll(t, m, Declared{})), c.want...)
		})
	}
}

func TestThePasswordsOfAProject(t *testing.T) {
	h := dockerHost(t, map[string]string{
		"/opt/shop/compose.yaml": webOnly + `    environment:
      - POSTGRES_PASSWORD=${FIRST}
      - URL=postgres://${LOGIN}:$SECOND@db/shop
      - SMTP_PASSWORD=${THIRD:-meadow33}
      - MYSQL_ALLOW_EMPTY_PASSWORD=${EMPTY}
      - API_TOKEN=river$$44
  db: {image: x, secrets: [login], environment: {DB_PASSWORD: forest55}}
secrets: {login: {file: ./login.txt}}
`,
		"/opt/shop/.env": "FIRST=sunshine11\nSECOND='harbour22'\nLOGIN=ann\nEMPTY=no\nDBPW=garden66\nDBPWD=a$$winter77\n",
	}, dockertest.Service("shop", "web"))
	s := adoptAll(t, must(Read(t.Context(), h)), Declared{})
	shop := roleNamed(t, s, "shop")
	expectParts(t, string(shop.Files["env"]), "FIRST=${secret:shop-first|compose_env}\nSECOND='${secret:shop-second|compose_env}'\nLOGIN=ann\nEMPTY=no\n", "!garden", "!winter")
	expectParts(t, string(shop.Files["compose.yaml"]), "${THIRD:-${secret:shop-third|compose}}", "API_TOKEN=${secret:shop-api-token|compose}\n",
		"secrets: [login], environment: {DB_PASSWORD: ${secret:shop-db-password|compose}}}\nsecrets: {login: {file: ./login.txt}}")
	expectParts(t, described(s), "line 6 of /opt/shop/.env has a password with characters that Compose may read as syntax")
}

func TestAProjectBehindALink(t *testing.T) {
	h := dockerHost(t, map[string]string{"/srv/shop/compose.yaml": webOnly, "/opt/x": ""}, dockertest.Service("shop", "web"))
	if err := os.Symlink("../srv/shop", h.path("/opt/shop")); err != nil {
		t.Fatal(err)
	}
	expectParts(t, described(adoptAll(t, must(Read(t.Context(), h)), Declared{})), "{type: compose, path: /srv/shop}", "path: /srv/shop/compose.yaml")
}

func TestAUnitThatBringsAProjectUpIsNotRestartedForIt(t *testing.T) {
	h := dockerHost(t, map[string]string{"/opt/shop/compose.yaml": webOnly,
		"/etc/systemd/system/app.service": "[Service]\nExecStart=/usr/bin/docker compose -f /opt/shop/compose.yaml up\n"}, dockertest.Service("shop", "web"))
	s := adoptAll(t, must(Read(t.Context(), h)), Declared{})
	app := roleNamed(t, s, "app")
	expectParts(t, string(app.YAML()), "type: systemd_unit", "!file:/opt/shop")
	if !slices.Contains(app.Requires, "shop") {
		t.Errorf("the unit requires only %q", app.Requires)
	}
}

func TestDockerRestartsOnlyForItsOwnSettings(t *testing.T) {
	h := dockerHost(t, map[string]string{"/etc/docker/daemon.json": "{}\n", "/etc/docker/old/compose.yaml": webOnly, "/etc/docker/containerd.toml": "x\n",
		"/var/lib/dpkg/info/docker-ce.list": "/etc/docker\n/lib/systemd/system/docker.service\n/lib/systemd/system/containerd.service\n"})
	h.Run = func(_ context.Context, argv ...string) (string, error) {
		if argv[1] != "show" {
			return "", nil
		}
		const unit = "Id=%[1]s\nLoadState=loaded\nActiveState=active\nUnitFileState=enabled\nFragmentPath=/lib/systemd/system/%[1]s\n\n"
		return fmt.Sprintf(unit, "docker.service") + fmt.Sprintf(unit, "containerd.service"), nil
	}
	var inputs []string
	for _, x := range roleNamed(t, adoptAll(t, must(Read(t.Context(), h)), Declared{}), "docker").Resources {
		for _, input := range x.list("restart_on") {
			inputs = append(inputs, x.Name()+" "+input)
		}
	}
	if !slices.Equal(inputs, []string{"docker.service file:/etc/docker/daemon.json"}) {
		t.Errorf("the inputs are %q", inputs)
	}
}

func TestAnEncryptedEnvironmentFileStaysEncrypted(t *testing.T) {
	m := must(Read(t.Context(), dockerHost(t, map[string]string{"/opt/shop/.env": "LICENCE=caf\xe9\n"})))
	declared := drift.Resource{Role: "shop", Type: "file", ID: "file:/opt/shop/.env", Declared: []byte(`{"path":"/opt/shop/.env"}`),
		Secrets: map[string]drift.SecretRef{"content": {}}}
	_, err := adoptSome(t, m, []string{declared.ID}, "", Declared{Paths: []string{"/opt/shop/.env"}, Resources: []drift.Resource{declared}})
	expectParts(t, fmt.Sprint(err), "stays encrypted whole, because it is not UTF-8")
}

func TestAProjectIsTakenByName(t *testing.T) {
	web := dockertest.Service("shop", "web")
	m := must(Read(t.Context(), dockerHost(t, map[string]string{"/opt/shop/compose.yaml": webOnly + "  db:\n    image: x\n"}, web)))
	roles := must(adoptSome(t, m, []string{"compose:/opt/shop/"}, "", Declared{}))
	expectParts(t, string(roles[0].YAML()), "role: shop", "name: docker-compose-plugin", "source: compose.yaml", "{type: compose, path: /opt/shop}")
	_, err := adoptSome(t, m, []string{"compose:/opt/wiki"}, "", Declared{})
	expectParts(t, fmt.Sprint(err), "no container of a Compose project is known to come from /opt/wiki")

	declared := Declared{Has: func(id string) bool { return id == "compose:/opt/shop" }}
	expectParts(t, described(adoptAll(t, m, declared)), "!shop")
}
