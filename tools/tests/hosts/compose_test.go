package hosts

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"gyrum.ai/tools/tests/realhost"
)

const (
	storeID = "compose:/opt/store"
	// The project comes before its files, and the mounted file is outside its directory.
	storeResources = `- {type: compose, path: /opt/store, health: {http: "http://127.0.0.1:8080/"}}
		- {type: directory, path: /opt/store}
		- {type: file, path: /opt/store/compose.yaml, source: compose.yaml}
		- {type: file, path: /opt/store/db.env, content: "WORD=one\n"}
		- {type: file, path: /etc/store.conf, content: first}`
	storeFile = `volumes: {data: {}}
services:
  web: {image: "127.0.0.1:5000/web:healthy", ports: ["127.0.0.1:8080:80"], volumes: ["/etc/store.conf:/conf:ro"], restart: always}
  db: {image: "127.0.0.1:5000/web:healthy", ports: ["127.0.0.1:8081:80"], env_file: db.env, volumes: ["data:/named", /anonymous]}
  job: {image: "127.0.0.1:5000/job:done"}
  shell: {image: "127.0.0.1:5000/unknown:1", profiles: [debug]}
`
	storeFileName = "host-roles/t/files/compose.yaml"
	storeDB       = "$(docker ps -aq --filter label=com.docker.compose.service=db)"
	storeCompose  = "cd /opt/store; $(command -v docker-compose || echo docker compose) "
)

// bootForCompose starts a host with Debian's Compose, or with a current one if GYRUM_COMPOSE is current.
func bootForCompose(t testing.TB) *managed {
	m := bootWithEmptyCatalog(t, "t", realhost.DockerOptions(t, composeOfTest(), realhost.NewNetwork(t), realhost.NewRegistry(t)))
	m.put("hosts/t.yaml", "name: t\nroles: [t]\n")
	return m
}

// Security claim: A check does not start a stopped daemon, and a cleanup deletes no volume.
func TestComposeProject(t *testing.T) {
	t.Parallel()
	m := bootForCompose(t)
	const conf, data = "curl -sS 127.0.0.1:8080/conf", "curl -sS 127.0.0.1:8081/named/x 127.0.0.1:8081/anonymous/x"
	const database = "docker inspect -f '{{.Id}} {{.State.StartedAt}}' " + storeDB
	m.put("catalog.yaml", "prune: true\n")
	m.put(storeFileName, storeFile)
	m.resources(storeResources)
	m.converge()
	m.prints(conf, "first")
	m.Shell("docker exec " + storeDB + " sh -c 'echo a >/named/x; echo b >/anonymous/x'")
	untouched := m.Shell(database)

	// A mounted file restarts only its container, also if the apply has ended between the two.
	m.replace("host-roles/t.yaml", "first", "second")
	m.exits(0, m.apply("--skip", storeID).result)
	m.findsAndRepairs("true", storeID)
	m.prints(conf, "second")

	// Neither an invalid file nor a wrong tag touches a container, not even that of a deleted service.
	m.put(storeFileName, strings.Replace(storeFile, "restart:", "restrat:", 1))
	m.exits(1, m.apply().result, "restrat")
	m.prints("grep -c restrat /opt/store/compose.yaml", "0")
	m.put(storeFileName, `services: {web: {image: "127.0.0.1:5000/web:wrong"}}`)
	m.exits(1, m.apply().result, "refused the new files", "web:wrong")
	m.exits(2, m.check().result, storeID)
	m.put(storeFileName, storeFile)
	m.exits(0, m.check().result)
	m.prints(database, untouched)

	// What somebody has deployed by hand is taken back, and the anonymous volume survives that.
	m.findsAndRepairs("echo WORD=two >/opt/store/db.env; "+storeCompose+"up -d", storeID)
	m.prints("docker exec "+storeDB+" sh -c 'echo $WORD'", "one")
	m.answers(data, "a\nb")

	m.Shell("docker stop " + storeDB) // it exits with 0, and has no restart policy
	m.saysNot(m.Run(command("check")...).Stdout, "edited on the host")
	m.findsAndRepairs("true", storeID)

	m.resources(storeResources + "\n- {type: compose, path: /srv/store}\n- {type: file, path: /srv/store/compose.yaml, parents: true, source: compose.yaml}")
	m.exits(1, m.check().result, "belongs to the project in /opt/store")

	m.resources("")
	m.converge()
	m.prints("docker ps -q | wc -l; docker ps -aq | wc -l; docker inspect -f '{{.HostConfig.RestartPolicy.Name}}' $(docker ps -aq) | grep -c always", "0\n3\n0")
	m.exits(0, m.Run(command("cleanup", "--auto-confirm")...), "store_data")
	m.prints("docker ps -aq | wc -l; docker volume ls -q | wc -l; docker network ls | grep -c store", "0\n2\n0")

	m.resources(storeResources)
	m.Shell("systemctl stop docker.service")
	m.exits(1, m.check().result, "Docker is not running")
	m.prints("systemctl is-active docker.service docker.socket", "inactive\nactive")
}

// BenchmarkCheckOfTwentyProjects compares warm checks of the same files with and without the projects, which have two containers each.
func BenchmarkCheckOfTwentyProjects(b *testing.B) {
	m := bootForCompose(b)
	m.Allow(20 * time.Minute)
	m.put(storeFileName, `services:
  web: {image: "127.0.0.1:5000/web:healthy", network_mode: none, volumes: ["./site.conf:/conf:ro"], healthcheck: {disable: true}}
  db: {image: "127.0.0.1:5000/db:1", network_mode: none, env_file: db.env}
`)
	var files, projects string
	for i := range 20 {
		files += fmt.Sprintf(`- {type: file, path: /opt/p%[1]d/compose.yaml, parents: true, source: compose.yaml}
			- {type: file, path: /opt/p%[1]d/db.env, content: "A=1\n"}
			- {type: file, path: /opt/p%[1]d/site.conf, content: a}
			`, i)
		projects += fmt.Sprintf("- {type: compose, path: /opt/p%d}\n", i)
	}
	m.resources(files + projects)
	m.converge()
	median := func(resources string) float64 {
		m.resources(resources)
		var times []int
		script := "for i in $(seq 21); do began=$(date +%s%N); " + strings.Join(command("check"), " ") + " >/dev/null; echo $(($(date +%s%N) - began)); done"
		for word := range strings.FieldsSeq(m.Shell(script)) {
			nanoseconds, err := strconv.Atoi(word)
			if err != nil {
				b.Fatal(err)
			}
			times = append(times, nanoseconds)
		}
		slices.Sort(times)
		return float64(times[len(times)/2]) / 1e6
	}
	with, without := median(files+projects), median(files)
	b.ReportMetric(with, "ms-with")
	b.ReportMetric(without, "ms-without")
	if with-without >= 100 {
		b.Errorf("20 projects add %.0f ms to a check of %.0f ms", with-without, without)
	}
}
