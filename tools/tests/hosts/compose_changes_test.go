package hosts

import (
	"os"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// mediaProject has a service behind a sidecar, one that reads a mounted directory when it starts, and a database with a floating tag.
const mediaProject = `services:
  vpn:
    image: 127.0.0.1:5000/db:1
    command: [sh, -c, "trap exit TERM; sleep 9999 & wait"]
    ports: ["127.0.0.1:8080:80"]
    volumes: ["./wg.conf:/wg.conf:ro"]
    environment: {REGION: north}
    restart: unless-stopped
  app:
    image: 127.0.0.1:5000/web:1
    network_mode: service:vpn
    environment:
      FIRST_USER: ${ADMIN_NAME:-admin}
      API_TOKEN: Hn52pQx8Lr3Vw7Tc
    restart: unless-stopped
  stats:
    image: 127.0.0.1:5000/web:2
    command: sh -c 'cp /conf/a.yml /index.html; trap exit TERM; httpd -f -h / & wait'
    ports: ["8082:80"]
    labels: {price: "5$$"}
    volumes: ["./conf:/conf:ro", "./site:/site:ro", "./acme.json:/acme.json"]
    restart: unless-stopped
  db:
    image: 127.0.0.1:5000/db:latest
    pull_policy: always
    ports: ["127.0.0.1:8081:80"]
    environment: {TZ: UTC, COST: "a$$b"}
    volumes: ["data:/data"]
    restart: unless-stopped
volumes:
  data:
    driver_opts: {type: none, o: bind, device: /srv/old}
`

const (
	mediaFile    = "host-roles/media/files/compose.yaml"
	mediaCompose = "cd /opt/media; $(command -v docker-compose || echo docker compose) "
)

// composeOfTest returns Debian's Compose, or a current one if GYRUM_COMPOSE is current.
func composeOfTest() realhost.Docker {
	if os.Getenv("GYRUM_COMPOSE") == "current" {
		return realhost.CurrentCompose
	}
	return realhost.DebianCompose
}

// inCatalog runs gyrum with text output, and asserts its exit code and parts of that output, wherever its lines break.
func (m *managed) inCatalog(code int, arguments string, parts ...string) string {
	m.t.Helper()
	r := m.Try("cd /c; gyrum " + arguments)
	m.t.Logf("gyrum %s\n%s%s", arguments, r.Stdout, r.Stderr)
	m.exits(code, r)
	out := strings.Join(strings.Fields(r.Stdout+r.Stderr), " ")
	m.mentionsAll(out, parts...)
	return out
}

func startOf(service string) string {
	return "docker inspect -f '{{.Id}} {{.State.StartedAt}}' $(docker ps -aq --filter label=com.docker.compose.service=" + service + ")"
}

func TestComposeDeploysOnlyWhatHasChanged(t *testing.T) {
	t.Parallel()
	registry := realhost.NewRegistry(t)
	registry.Push("db:latest", realhost.Image{Script: realhost.Serving("old")})
	m := bootWithEmptyCatalog(t, "media", realhost.DockerOptions(t, composeOfTest(), realhost.NewNetwork(t), registry))
	const apply, app, db = "apply --auto-confirm", "curl -sS 127.0.0.1:8080", "curl -sS 127.0.0.1:8081"
	for name, content := range map[string]string{"compose.yaml": mediaProject, "wg.conf": "peer = one\n", "conf/a.yml": "every: minute\n",
		"site/index.html": "<p>one</p>\n", "acme.json": "certificates\n"} {
		m.Write("/opt/media/"+name, content)
	}
	m.Shell("mkdir /srv/old /srv/new; chmod 600 /opt/media/acme.json; export ADMIN_NAME=ann; " + mediaCompose + "up -d")

	// A variable from the shell keeps the project out of the catalog until it is in a file.
	refused := m.inCatalog(0, "adopt", "app was created with other values of FIRST_USER than its files give it; no file sets ADMIN_NAME;",
		"/opt/media/acme.json (13 bytes): mounted")
	m.saysNot(refused, "=ann", "vpn was", "stats was", "db was")
	m.prints("grep -r 'type: compose' /c", "")
	m.Shell("echo ADMIN_NAME=ann >/opt/media/.env")
	m.inCatalog(0, "adopt compose:/opt/media")
	m.prints(`cd /c; grep -rho 'config_dirs: [^}]*' .; grep -rl certificates .`, "config_dirs: [conf]")
	m.inCatalog(0, "check")
	database := m.Shell(startOf("db"))

	// The tag of the database moves on the host. It arrives neither with the change of another service, nor with its own, nor with a start.
	registry.Push("db:latest", realhost.Image{Script: realhost.Serving("new")})
	m.Shell("docker pull -q 127.0.0.1:5000/db:latest")
	m.replace(mediaFile, "REGION: north", "REGION: south")
	m.inCatalog(0, apply, "recreated app, vpn")
	m.answers(app, "1")
	m.replace(mediaFile, "TZ: UTC", "TZ: CET")
	m.inCatalog(1, apply, "db would get another image", "patch --images")
	m.prints(startOf("db")+"; grep -c CET /opt/media/compose.yaml", database+"\n0")
	m.inCatalog(2, "patch --images --dry-run", "db (127.0.0.1:5000/db:latest, has writable data)")
	m.inCatalog(0, apply, "recreated db")
	m.Shell("docker pull -q 127.0.0.1:5000/db:latest; " + mediaCompose + "stop db")
	m.inCatalog(0, apply, "started db")
	m.answers(db, "old")

	// A sidecar's file restarts the service behind it, and so does a manual restart of the sidecar.
	m.Shell("cd /c/host-roles; sed -i 's/peer = one/peer = two/; s/every: minute/every: hour/; s/<p>one/<p>two/' $(find . -type f)")
	m.inCatalog(2, "check", "nothing restarts for the change in /opt/media/site;")
	m.inCatalog(0, apply, "restarted app, stats, vpn")
	m.answers(app, "1", "curl -sS 127.0.0.1:8082", "every: hour")
	m.Shell("docker restart $(docker ps -q --filter label=com.docker.compose.service=vpn)")
	m.inCatalog(2, "check", "app is older than the container whose network it shares")
	m.inCatalog(0, apply, "restarted app")

	// A misspelled tag leaves the file as it is, unless a later command may bring the image. Even then, the undo of the next attempt
	// restores the version that worked, from an encrypted copy.
	m.replace(mediaFile, "web:1", "web:misspelled")
	m.inCatalog(1, apply, "web:misspelled")
	m.prints("grep -c misspelled /opt/media/compose.yaml", "0")
	m.Shell("cd /c/host-roles; cp media.yaml /tmp; echo '  - {type: command, id: \"command:later\", run: touch /tmp/later, creates: /tmp/later}' >>media.yaml")
	m.Shell(mediaCompose + "stop db") // the project is then due anyway, so its item does not name the file
	m.inCatalog(1, apply, "no container was changed")
	m.Shell("cp /tmp/media.yaml /c/host-roles")
	m.replace("host-roles/media.yaml", "type: compose,", "type: compose, undo_with_data: true,")
	m.replace(mediaFile, "web:misspelled", "web:crash")
	m.inCatalog(1, apply, "and was undone")
	m.answers(app, "1")
	m.replace(mediaFile, "web:crash", "web:1")
	deployed := m.Shell(startOf("app"))
	m.Shell(mediaCompose + "up -d app")
	m.prints(startOf("app"), deployed)

	m.Shell("rm /opt/media/acme.json")
	m.inCatalog(0, apply)
	m.prints("stat -c '%F %a' /opt/media/acme.json", "regular empty file 600")

	if realhost.Base().Suite != "bookworm" { // Compose 1 refuses a redefined volume itself, and has no !reset
		m.composeHasTheLastWord()
	}
}

func (m *managed) composeHasTheLastWord() {
	const apply, warning = "apply --auto-confirm", "the volume media_data was redefined"
	m.inCatalog(2, "patch --images --dry-run") // it points the tag back
	m.replace(mediaFile, "/srv/old}\n", "/srv/new}\nnetworks: {default: {ipam: {config: [{subnet: 172.29.7.0/24}]}}}\n")
	out := m.inCatalog(2, apply, "problems remain", warning, "docker volume rm media_data")
	hasNewNetwork := strings.Contains(m.Shell("docker network inspect media_default"), "172.29.7.0")
	if hasNewNetwork == strings.Contains(out, "the network media_default was redefined") {
		m.t.Errorf("the network is new: %t, but the apply says: %s", hasNewNetwork, out)
	}
	m.answers("curl -sS 127.0.0.1:8080", "1")
	m.inCatalog(2, "check", warning, "problem:old-definition:compose:/opt/media")
	m.Shell(mediaCompose + "down; docker volume rm media_data")

	m.replace(mediaFile, "    labels:", "    profiles: [metrics]\n    labels:")
	m.Write("/opt/media/compose.override.yaml", "services:\n  stats:\n    profiles: !reset []\n")
	m.inCatalog(0, apply, "created app, db, stats, vpn")
	m.saysNot(m.inCatalog(0, "check"), "redefined")
	m.Shell(mediaCompose + "stop stats")
	m.inCatalog(2, "check", "stats has exited")
}
