package hosts

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
	"gyrum.ai/tools/tests/realhost"
)

// awkwardWord is a value that Compose's own reader of environment files would change.
const awkwardWord = "it's \"5%d\" \\d $HOME ${USER} `id` #x"

// bootWithDocker starts the host t, which has a registry, and the secret "token" with awkwardWord.
func bootWithDocker(t *testing.T, docker realhost.Docker) *managed {
	t.Helper()
	m := bootWithEmptyCatalog(t, "t", realhost.DockerOptions(t, docker, realhost.NewNetwork(t), realhost.NewRegistry(t)))
	m.Shell("install -d -m 700 /etc/gyrum /etc/gyrum/secrets")
	m.secret("token", awkwardWord)
	return m
}

// shopOfTheRole has a service without a restart policy, and a database with a named and an anonymous volume.
const shopOfTheRole = `name: t
roles: [t, compose]
values:
  compose:
    apps:
      shop:
        health: http://127.0.0.1:8080/
        env: {WORD: {secret_ref: "file:/etc/gyrum/secrets/token"}}
        file: |
          volumes: {data: {}}
          services:
            web:
              image: 127.0.0.1:5000/web:1
              ports: ["127.0.0.1:8080:80"]
            db:
              image: 127.0.0.1:5000/db:1
              ports: ["127.0.0.1:${DB_PORT}:80"]
              environment: [WORD]
              restart: always
              volumes: ["data:/named", /anonymous]
`

// shopsVariables is another role, which declares the file that Compose reads by itself.
const shopsVariables = `- {type: file, path: /srv/compose/shop/.env, parents: true, content: "DB_PORT=8081\n"}`

const (
	shopPage     = "curl -sS 127.0.0.1:8080"
	shopDatabase = "$(docker ps -q --filter label=com.docker.compose.service=db)"
)

func (m *managed) fillShop() {
	m.t.Helper()
	m.Shell("docker exec " + shopDatabase + " sh -c 'echo orders >/named/x; echo uploads >/anonymous/x'")
}

// shopAnswers waits until the shop has this version, its data and its variable.
func (m *managed) shopAnswers(version string) {
	m.t.Helper()
	m.answers(shopPage, version, "curl -sS 127.0.0.1:8081/named/x 127.0.0.1:8081/anonymous/x", "orders\nuploads",
		"docker exec "+shopDatabase+` sh -c 'printf %s "$WORD"'`, awkwardWord)
}

func TestLibraryCompose(t *testing.T) {
	t.Parallel()
	m := bootWithDocker(t, realhost.DebianCompose)
	m.Shell("gyrum role add compose --catalog /c --host t")
	m.resources(shopsVariables + `
		- {type: file, path: /srv/compose/site/compose.yaml, parents: true, source: compose.yaml}
		- {type: file, path: /srv/compose/site/Dockerfile, content: "FROM 127.0.0.1:5000/web:1\nCOPY page /\n"}
		- {type: file, path: /srv/compose/site/page, content: first}`)
	m.put("host-roles/t/files/compose.yaml", `services:
  web: {build: ., ports: ["127.0.0.1:8090:80"], depends_on: {job: {condition: service_completed_successfully}}}
  job: {image: "127.0.0.1:5000/job:done"}
`)
	m.put("hosts/t.yaml", shopOfTheRole+"      site: {}\n")
	m.convergeWithoutWarnings()
	m.fillShop()
	m.shopAnswers("1")
	const builtPage = "curl -sS 127.0.0.1:8090/page"
	m.prints(builtPage, "first")

	database := m.Shell("docker inspect -f '{{.Id}} {{.State.StartedAt}}' " + shopDatabase)
	m.replace("host-roles/t.yaml", "first", "second")
	m.replace("hosts/t.yaml", "web:1", "web:2")
	m.converge()
	m.prints(builtPage, "second")
	m.replace("hosts/t.yaml", "web:2", "web:misspelled")
	m.exits(1, m.apply().result, "web:misspelled")
	m.replace("hosts/t.yaml", "image: 127.0.0.1:5000/web:misspelled", "imgae: 127.0.0.1:5000/web:2")
	m.exits(1, m.apply().result, "imgae")
	m.prints(shopPage, "2")
	m.prints("docker inspect -f '{{.Id}} {{.State.StartedAt}}' "+shopDatabase, database)

	m.replace("hosts/t.yaml", "imgae", "image")
	m.findsAndRepairs("docker rm -f $(docker ps -q --filter label=com.docker.compose.project=shop --filter label=com.docker.compose.service=web)", "compose:/srv/compose/shop")
	m.findsAndRepairs("systemctl stop compose-shop; docker stop "+shopDatabase, "compose:/srv/compose/shop")
	m.Shell("systemctl restart docker")
	m.shopAnswers("2")
	m.answers(builtPage, "second")
	m.awaitState("compose-shop", "active") // the pages answer before the units have started
	m.awaitState("compose-site", "active")

	// Docker does not start a removed application again, and its data stays.
	m.put("hosts/t.yaml", "name: t\nroles: [t, compose]\n")
	m.converge()
	m.exits(0, m.gyrum("cleanup", "--auto-confirm").result)
	m.prints("systemctl restart docker; docker ps -q; cat /var/lib/docker/volumes/*/_data/x | sort", "orders\nuploads")

	m.tryValues([]roleValue{{
		role:   "compose",
		values: `{apps: {v: {file: '{services: {v: {image: "127.0.0.1:5000/web:1", environment: [WORD]}}}', env: {WORD: VALUE}}}}`,
		works:  awkwardWord,
		holds:  `test "$(docker exec "$(docker ps -q)" sh -c 'printf %s "$WORD"')" = "$V"`,
	}})
}

func TestLibraryComposeKeepsDockersOwnPackages(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	skipWithoutCurrentCompose(t)
	m := bootWithDocker(t, realhost.CurrentCompose)
	m.RenameToDockerCE()
	m.Shell("gyrum role add compose --catalog /c --host t")
	m.resources(shopsVariables + "\n- {type: package, name: plain}")
	m.put("hosts/t.yaml", shopOfTheRole)
	m.convergeWithoutWarnings()
	m.fillShop()
	m.Shell("systemctl restart docker")
	m.shopAnswers("1")
	m.prints(`dpkg -l 'docker*' plain | awk '/^ii/ {print $2}'`, "docker-ce\nplain")
}

func skipWithoutCurrentCompose(t *testing.T) {
	if !realhost.HasCurrentCompose() {
		t.Skip("needs amd64 and micromamba")
	}
}

// addEarlierRole puts a release's version of the role compose into /c, as gyrum role add of that release did.
func (m *managed) addEarlierRole(release string) {
	m.t.Helper()
	library := os.DirFS(filepath.Join(repository(), "app/author/starter/earlier", release))
	digests := map[string]string{}
	err := fs.WalkDir(library, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !strings.HasPrefix(name, "host-roles/compose") {
			return err
		}
		content, err := fs.ReadFile(library, name)
		if err != nil {
			return err
		}
		m.put(name, string(content))
		digests[name] = fmt.Sprintf("sha256:%x", sha256.Sum256(content))
		return nil
	})
	if err != nil {
		m.t.Fatal(err)
	}
	m.put("role-library.json", `{"files": `+asYAML(digests)+"}\n")
}

// TestLibraryComposeIsUpdated updates the role of each release. Between them, the two Debian releases do that with and without prune.
func TestLibraryComposeIsUpdated(t *testing.T) {
	t.Parallel()
	prunesOnBookworm := map[string]bool{"0.4.0": false, "0.5.0": true}
	for release, prunes := range prunesOnBookworm {
		for _, prune := range []bool{false, true} {
			isOfThisSuite := (prune == prunes) == (realhost.Base().Suite == "bookworm")
			if isOfThisSuite || seed.Full() {
				t.Run(fmt.Sprintf("%s prune=%t", release, prune), func(t *testing.T) { updateComposeRole(t, release, prune) })
			}
		}
	}
}

func updateComposeRole(t *testing.T, release string, prune bool) {
	t.Parallel()
	m := bootWithDocker(t, realhost.DebianCompose)
	m.addEarlierRole(release)
	m.put("catalog.yaml", fmt.Sprintf("strict: true\nprune: %t\n", prune))
	m.resources(shopsVariables)
	m.put("hosts/t.yaml", shopOfTheRole)
	m.exits(0, m.apply().result)
	m.fillShop()
	const inspect = "docker inspect -f '{{.HostConfig.RestartPolicy.Name}},{{.Id}},{{.State.StartedAt}}' $(docker ps -q)"
	before := m.Shell(inspect)
	isStopped := release == "0.5.0" && !prune
	if isStopped {
		m.Shell("systemctl stop compose-shop") // this turns the restart policies off
	}

	m.Shell("gyrum role update --catalog /c")
	m.convergeWithoutWarnings()
	m.exits(0, m.gyrum("cleanup", "--auto-confirm").result)
	if !isStopped {
		m.prints(inspect, before)
	}
	m.prints("docker inspect -f '{{.HostConfig.RestartPolicy.Name}}' "+shopDatabase, "always")
	m.prints("ls /usr/local/sbin; systemctl is-active compose-shop; systemctl show -P MainPID compose-shop", "compose-start\nactive\n0")

	m.rebootCleanly()
	m.shopAnswers("1")
	m.replace("hosts/t.yaml", "db:1", "db:2")
	m.converge()
	m.prints("curl -sS 127.0.0.1:8081", "db2")
	m.shopAnswers("1")
}
