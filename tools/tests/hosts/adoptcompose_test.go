package hosts

import (
	"regexp"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

const wikiProject = `services:
  web:
    image: 127.0.0.1:5000/web:1
    ports: ["8080:80"]
    environment:
      DB_PASSWORD: Hn52pQx8Lr3Vw7Tc
    volumes: ["./conf:/conf:ro", "./uploads:/uploads", "pages:/pages", "/etc/localtime:/etc/localtime:ro"]
    restart: always
volumes:
  pages: {}
`

func TestAnAdoptedProjectIsKeptAndRehearsed(t *testing.T) {
	t.Parallel()
	m := bootWithEmptyCatalog(t, "wiki", realhost.DockerOptions(t, realhost.DebianCompose, realhost.NewNetwork(t), realhost.NewRegistry(t)))
	m.Write("/srv/wiki/prod.yml", wikiProject)
	m.Write("/srv/wiki/conf/wiki.ini", "title = Wiki\n")
	m.Write("/srv/wiki/uploads/a.conf", "an upload\n")
	m.Write("/etc/docker/daemon.json", "{\"log-driver\": \"local\"}\n")
	const up = "cd /srv; docker-compose -p pages -f wiki/prod.yml up -d"
	const started = "docker inspect -f '{{.Id}} {{.State.StartedAt}}' $(docker ps -q)"
	m.Shell("systemctl restart docker; " + up + "; docker create --name single 127.0.0.1:5000/job:done")
	before := m.Shell(started)

	adopted := m.Try("cd /c; gyrum adopt")
	m.exits(0, adopted, "/var/lib/docker/volumes/pages_pages/_data: the volume pages_pages of", "/srv/wiki/uploads (10 bytes): mounted in", "the stopped containers single")
	if regexp.MustCompile(`iptables|ip_forward|/etc/cni|containerd|/var/lib/docker\s`).MatchString(adopted.Stdout) {
		t.Errorf("adopt lists what Docker makes by itself: %s", adopted)
	}
	m.prints("cd /c; grep -rl -e Hn52pQx8Lr3Vw7Tc -e 'an upload' .; grep -h 'type: compose' host-roles/pages.yaml",
		"- {type: compose, path: /srv/wiki, name: pages, files: [prod.yml], config_dirs: [conf]}")
	m.exits(0, m.Try("cd /c; gyrum apply --auto-confirm"))
	m.prints(started, before)

	m.Shell("sed -i s/web:1/web:2/ /srv/wiki/prod.yml; " + up)
	before = m.Shell(started)
	m.exits(0, m.Try("cd /c; gyrum adopt --drift --auto-confirm"))
	m.prints("grep image: /c/host-roles/pages/files/prod.yml", "image: 127.0.0.1:5000/web:2")
	m.exits(0, m.Try("cd /c; gyrum check && gyrum apply --auto-confirm"))
	m.prints(started, before)

	m.Shell("cd /c/host-roles; sed -i s/web:2/web:3/ pages/files/prod.yml; sed -i s/local/json-file/ docker.yaml")
	m.exits(0, m.Try("cd /c; gyrum rehearse"), "/srv/wiki/prod.yml", "/etc/docker/daemon.json", "Skipped, because a rehearsal runs no Docker", "compose:/srv/wiki")
	m.exits(0, m.Try(`cd /c; gyrum rehearse -- sh -ec 'systemctl restart containerd docker.socket docker
		timeout 20 dockerd 2>&1 | grep -o "docker.pid"; docker ps || echo "no answer"; pgrep -x "dockerd|containerd" || echo "no daemon"'`),
		"docker.pid\n", "no answer\nno daemon\n", "docker.service with its containers")
	m.prints(started, before)
	m.answers("curl -sS 127.0.0.1:8080", "2")
}
