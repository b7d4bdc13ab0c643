package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// handMadeShop is a project as an administrator leaves it in /opt/shop.
var handMadeShop = map[string]string{
	"compose.yaml": `services:
  web:
    image: 127.0.0.1:5000/web:1
    ports: ["${WEB_PORT}:80"]
    volumes: ["./site.conf:/site.conf:ro"]
    depends_on: [db]
    restart: unless-stopped
  db:
    image: 127.0.0.1:5000/db:1
    command: [sh, -c, "echo $$DB_PASSWORD >/password; trap exit TERM; httpd -f -h / & wait"]
    ports: ["8081:80"]
    env_file: db.env
    volumes: ["data:/data"]
    restart: unless-stopped
volumes:
  data: {}
`,
	".env":      "WEB_PORT=8080\n",
	"db.env":    "DB_PASSWORD=" + shopPassword + "\n",
	"site.conf": "title = Shop\n",
}

const shopPassword = "Zq81mW0xLp4Tn7Ve"

// shopServers are two servers with that project, and a blank one, which is also the controller.
type shopServers struct {
	servers []*managed
	blank   *managed
}

func bootShopServers(t *testing.T, docker realhost.Docker) shopServers {
	network, registry := realhost.NewNetwork(t), realhost.NewRegistry(t)
	options := realhost.DockerOptions(t, docker, network, registry)
	withoutDocker := options
	withoutDocker.Recipe = realhost.DockerOptions(t, realhost.NoDocker, network, registry).Recipe
	s := shopServers{blank: bootWithEmptyCatalog(t, "spare", withoutDocker)}
	key := s.blank.Shell(`ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519; cd /root/.ssh; tee authorized_keys <id_ed25519.pub
		printf 'StrictHostKeyChecking accept-new\nLogLevel ERROR\nBatchMode yes\nKexAlgorithms curve25519-sha256\n' >config`)
	for _, name := range []string{"web-1", "web-2"} {
		server := bootWithEmptyCatalog(t, name, options)
		server.Write("/root/.ssh/authorized_keys", key+"\n")
		for file, content := range handMadeShop {
			server.Write("/opt/shop/"+file, content)
		}
		server.Shell(`cd /opt/shop; chmod 600 db.env; $(command -v docker-compose || echo docker compose) up -d
			docker exec ` + shopDatabase + " sh -c 'echo orders of " + name + " >/data/x'")
		s.blank.Shell(fmt.Sprintf(`printf 'Host %s\nHostName %s\n' >>/root/.ssh/config`, name, server.Address()))
		s.servers = append(s.servers, server)
	}
	return s
}

// run runs gyrum ssh in the catalog, and asserts its exit code and parts of its output.
func (s shopServers) run(code int, arguments string, parts ...string) {
	s.blank.t.Helper()
	r := s.blank.Try("cd /c; gyrum ssh " + arguments)
	s.blank.t.Logf("gyrum ssh %s\n%s%s", arguments, r.Stdout, r.Stderr)
	s.blank.exits(code, r, parts...)
	if strings.Contains(r.Stdout, "edited on the host") {
		s.blank.t.Error("gyrum takes its own change for a manual edit")
	}
}

// edit replaces a text in the roles and their files.
func (s shopServers) edit(from, to string) {
	s.blank.t.Helper()
	s.blank.Shell(fmt.Sprintf("cd /c/host-roles; sed -i 's/%s/%s/' $(grep -rl '%[1]s')", from, to))
}

// serve waits until the containers of both servers answer with this version, their data and their settings.
func (s shopServers) serve(version, title string) {
	s.blank.t.Helper()
	for _, server := range s.servers {
		s.blank.answers(fmt.Sprintf("curl -sS %s:8080 %[1]s:8080/site.conf %[1]s:8081/data/x %[1]s:8081/password", server.Address()),
			strings.Join([]string{version, "title = " + title, "orders of " + server.Name(), shopPassword}, "\n"))
	}
}

// starts returns the id and the last start of a service's container on each server.
func (s shopServers) starts(service string) (starts []string) {
	for _, server := range s.servers {
		starts = append(starts, server.Shell("docker inspect -f '{{.Id}} {{.State.StartedAt}}' $(docker ps -aq --filter label=com.docker.compose.service="+service+")"))
	}
	return starts
}

func (s shopServers) expectUntouched(what string, now, before []string) {
	s.blank.t.Helper()
	if fmt.Sprint(now) != fmt.Sprint(before) {
		s.blank.t.Errorf("%s was restarted: %v, earlier %v", what, now, before)
	}
}

func TestAComposeProjectIsAdoptedAndDeployed(t *testing.T) {
	t.Parallel()
	adoptAndDeployShop(t, realhost.DebianCompose)
}

func TestAComposeProjectWithTheCurrentCompose(t *testing.T) {
	t.Parallel()
	if realhost.Base().Suite != "trixie" {
		t.Skip("runs on trixie only")
	}
	skipWithoutCurrentCompose(t)
	adoptAndDeployShop(t, realhost.CurrentCompose)
}

func adoptAndDeployShop(t *testing.T, docker realhost.Docker) {
	s := bootShopServers(t, docker)
	web, database := s.starts("web"), s.starts("db")
	for _, server := range s.servers {
		s.run(0, "adopt root@"+server.Name())
	}
	s.blank.prints("grep -rl "+shopPassword+" /c", "")
	s.blank.prints("cat /c/host-roles/shop/files/compose.yaml", strings.TrimSpace(handMadeShop["compose.yaml"]))
	s.run(0, "check", "2 in sync")
	s.run(0, "apply --auto-confirm")
	s.expectUntouched("web, by the first apply,", s.starts("web"), web)

	s.edit("web:1", "web:2")
	s.edit("title = Shop", "title = Store")
	s.run(0, "apply --auto-confirm")
	s.serve("2", "Store")
	web = s.starts("web")

	s.edit("web:2", "web:misspelled")
	s.run(1, "apply --auto-confirm", "web:misspelled")
	s.serve("2", "Store")
	s.expectUntouched("web, by a wrong tag,", s.starts("web"), web)

	s.edit("web:misspelled", "web:crash")
	s.run(1, "apply --auto-confirm", "fatal: cannot read the settings", "may have migrated that data")
	s.run(0, "undo --auto-confirm")
	s.serve("2", "Store")
	if now := s.starts("web"); now[0] != web[0] && now[1] != web[1] {
		t.Error("the crashing image has reached both servers")
	}
	s.expectUntouched("the database", s.starts("db"), database)

	s.edit("web:crash", "web:2")
	s.servers[0].rebootCleanly()
	s.serve("2", "Store")
	s.run(0, "check", "2 in sync")

	s.blank.Shell(`cd /c/hosts; sed 's/^name: .*/name: spare/; s/^ssh: .*/ssh: root@127.0.0.1/' web-1.yaml >spare.yaml`)
	s.run(0, "apply --auto-confirm")
	s.blank.answers("curl -sS 127.0.0.1:8080 127.0.0.1:8080/site.conf 127.0.0.1:8081/password", "2\ntitle = Store\n"+shopPassword)
}
