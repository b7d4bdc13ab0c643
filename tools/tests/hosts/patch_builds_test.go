package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestAPatchKeepsALocalBuild uses the containerd store on Debian 13, where a build has a digest.
func TestAPatchKeepsALocalBuild(t *testing.T) {
	t.Parallel()
	const fixed, prepared, plain = 0, 1, 2
	const patch = "patch --images --auto-confirm"
	registry := realhost.NewRegistry(t)
	publish := func(version string) {
		for _, name := range []string{"fixed", "prepared", "plain"} {
			registry.Push(name+":latest", realhost.Image{Script: realhost.Serving(name + version)})
		}
	}
	publish("1")
	m := bootForImages(t, "web-1", realhost.NewNetwork(t), registry)
	m.put("hosts/web-1.yaml", "name: web-1\nroles: [apps]\n")
	m.put("host-roles/apps.yaml", projectsRole(
		"fixed", `image: "127.0.0.1:5000/fixed:latest"`,
		"prepared", `image: "127.0.0.1:5000/prepared:latest"`,
		"plain", `image: "127.0.0.1:5000/plain:latest"`))
	m.inCatalog(0, "apply --auto-confirm")

	idOf := func(name string) string { return "docker image inspect -f '{{.Id}}' 127.0.0.1:5000/" + name }
	const running = "docker inspect -f '{{.Image}}' $(docker ps -qf label=com.docker.compose.project=fixed)"
	m.Shell(`mkdir /build; cd /build; echo fix >fix
		for name in fixed prepared; do
			printf 'FROM 127.0.0.1:5000/%s\nCOPY fix /fix\n' $name >Dockerfile
			docker build -q -t 127.0.0.1:5000/$name .
		done
		cd /opt/fixed; $(command -v docker-compose || echo docker compose) up --detach`)
	m.inCatalog(0, "apply --auto-confirm")
	deployed, waiting, old := m.Shell(idOf("fixed")), m.Shell(idOf("prepared")), m.Shell(idOf("plain"))

	// Neither the registry's older image nor its next one replaces a build.
	m.inCatalog(0, patch)
	m.prints(running, deployed)
	publish("2")
	out := m.inCatalog(0, patch, "prepared:latest) is held back: the registry does not offer", "pull_policy: never")
	m.prints(running, deployed)
	m.prints(idOf("fixed"), deployed)
	m.prints(idOf("prepared"), waiting)
	m.expectProbes([]probe{m.serves(fixed, "fix", "fix"), m.serves(prepared, "", "prepared1"),
		m.serves(plain, "", "plain2")}, true, "now", "")

	// Asking the registry has left no name that would keep the old image.
	m.Shell("docker image prune --force")
	m.Shell("! docker image inspect " + old)

	m.Shell("iptables -I OUTPUT -o lo -p tcp --dport 5000 -j REJECT --reject-with tcp-reset")
	m.saysNot(m.inCatalog(1, patch+" --project prepared", "from the registry 127.0.0.1:5000"), "does not offer")
	m.prints(idOf("prepared"), waiting)
	m.Shell("iptables -D OUTPUT 1")

	// The printed command returns the service to the registry's images.
	const begin, end = "docker pull 127.0.0.1:5000/prepared", "--no-deps app"
	_, command, _ := strings.Cut(out, begin)
	command, _, _ = strings.Cut(command, end)
	m.Shell(begin + command + end)
	m.answers("curl -sS 127.0.0.1:8081", "prepared2")
	m.inCatalog(0, "apply --auto-confirm")
	publish("3")
	m.inCatalog(0, patch)
	m.answers("curl -sS 127.0.0.1:8080/fix 127.0.0.1:8081 | xargs", "fix prepared3")
}

func TestAnUndoReturnsToTheEarlierBuild(t *testing.T) {
	t.Parallel()
	const apply, undo = "apply --auto-confirm", "undo last --auto-confirm"
	const pages = "curl -sS 127.0.0.1:8080 127.0.0.1:8080/page | xargs"
	registry := realhost.NewRegistry(t)
	registry.Push("base:latest", realhost.Image{Script: realhost.Serving("base1")})
	m := bootForImages(t, "web-1", realhost.NewNetwork(t), registry)
	m.put("hosts/web-1.yaml", "name: web-1\nroles: [apps]\n")
	m.put("host-roles/apps.yaml", projectsRole("site", "build: .")+`
  - {type: file, path: /opt/site/Dockerfile, content: "FROM 127.0.0.1:5000/base\nCOPY page /page\n"}
  - {type: file, path: /opt/site/page, content: first}
`)
	m.inCatalog(0, apply)

	registry.Push("base:latest", realhost.Image{Script: realhost.Serving("base2")})
	m.Shell("docker pull -q 127.0.0.1:5000/base") // only some builders ask the registry by themselves
	m.replace("host-roles/apps.yaml", "first", "second")
	m.inCatalog(0, apply)
	m.answers(pages, "base2 second")

	m.inCatalog(0, undo)
	m.answers(pages, "base1 first")

	// Without the image, only a build can restore the files.
	m.inCatalog(0, apply)
	m.Shell("docker image prune --all --force")
	m.inCatalog(0, undo)
	m.answers(pages, "base2 first")
}
