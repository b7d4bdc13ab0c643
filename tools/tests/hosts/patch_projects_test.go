package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// These tests use the classic image store on Debian 12, and the containerd store on Debian 13.

func bootForImages(t *testing.T, name string, network *realhost.Network, registry *realhost.Registry) *managed {
	m := bootWithEmptyCatalog(t, name, realhost.DockerOptions(t, composeOfTest(), network, registry))
	if realhost.Base().Suite != "bookworm" {
		m.UseContainerdStore()
	}
	return m
}

// projectsRole declares a project for each name, with one service that has further fields.
func projectsRole(namesAndFields ...string) string {
	role := "role: apps\nversion: 1\ndescription: Some projects.\nresources:\n"
	for i := 0; i < len(namesAndFields); i += 2 {
		role += fmt.Sprintf(`  - type: file
    path: /opt/%[1]s/compose.yaml
    parents: true
    content: |
      services:
        app: {ports: ["%[2]d:80"], restart: unless-stopped, %[3]s}
      volumes: {data: {}}
  - {type: compose, path: /opt/%[1]s}
`, namesAndFields[i], 8080+i/2, namesAndFields[i+1])
	}
	return role
}

// migrating returns an image that converts its data to a version, and refuses that of a later one.
func migrating(version int) realhost.Image {
	const script = `[ "$(cat /data/format || echo 0)" -le %[1]d ] || exit 1; echo %[1]d >/data/format; `
	return realhost.Image{Script: fmt.Sprintf(script, version) + realhost.Serving(fmt.Sprint(version))}
}

// serves returns a probe of a page of the project with an index in projectsRole.
func (m *managed) serves(project int, page, want string) probe {
	return m.probe(fmt.Sprintf("curl -sS -m 5 127.0.0.1:%d/%s", 8080+project, page), want)
}

func inApp(project, script string) string {
	return fmt.Sprintf("docker exec $(docker ps -qf label=com.docker.compose.project=%s) sh -c '%s'", project, script)
}

func TestOneProjectsTroubleStaysInIt(t *testing.T) {
	t.Parallel()
	const notes, search, cache = 0, 1, 2
	network, registry := realhost.NewNetwork(t), realhost.NewRegistry(t)
	for _, name := range []string{"notes", "search", "cache"} {
		registry.Push(name+":latest", realhost.Image{Script: ": " + name + "; " + migrating(1).Script})
	}
	first, second := bootForImages(t, "web-1", network, registry), bootForImages(t, "web-2", network, registry)
	key := first.Shell(`useradd -m op; cd /home/op; mkdir .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519
		printf 'StrictHostKeyChecking accept-new\nLogLevel ERROR\nKexAlgorithms curve25519-sha256\n' >.ssh/config
		chown -R op: .ssh; cat .ssh/id_ed25519.pub`)
	first.put("catalog.yaml", "undo_on: outage\n")
	first.put("host-roles/apps.yaml", projectsRole(
		"notes", `image: "127.0.0.1:5000/notes:latest", volumes: ["data:/data"]`,
		"search", `image: "127.0.0.1:5000/search:latest", volumes: ["data:/data"]`,
		"cache", `image: "127.0.0.1:5000/cache:latest", volumes: ["data:/data"]`))
	for _, m := range []*managed{first, second} {
		m.Write("/root/.ssh/authorized_keys", key+"\n")
		first.put("hosts/"+m.Name()+".yaml", fmt.Sprintf("name: %s\nssh: root@%s\nroles: [apps]\n", m.Name(), m.Address()))
	}
	run := func(code int, arguments string, parts ...string) string {
		t.Helper()
		out := first.operator(code, "gyrum ssh "+arguments+" 2>&1", parts...)
		t.Logf("gyrum ssh %s\n%s", arguments, out)
		return out
	}
	run(0, "apply --auto-confirm --waves 100%")

	// The first host gets an image that migrates its data, and one that crashes. The third tag is
	// gone.
	registry.Push("notes:latest", migrating(2))
	registry.Push("search:latest", realhost.Image{Script: "sleep 1; exit 1"})
	registry.Withdraw("cache:latest")
	out := run(1, "patch --images --auto-confirm", "compose:/opt/cache is held back", "pull_policy: never")
	failed, spared := first, second
	if strings.Contains(out, "web-1 was not started") {
		failed, spared = second, first
	}
	undo := first.printedCommand(out, "gyrum ssh undo")
	run(2, "check", undo)

	failed.Shell(inApp("notes", "echo written >/data/note"))
	first.follow(out, advice{
		command: "gyrum ssh undo",
		repairs: []probe{failed.serves(search, "", "1")},
		keeps: []probe{failed.serves(notes, "", "2"), failed.serves(notes, "data/note", "written"),
			failed.serves(cache, "", "1"),
			spared.serves(notes, "", "1"), spared.serves(search, "", "1"), spared.serves(cache, "", "1")},
	})
	run(0, "check")

	// The other project can still be undone, and the plan warns of its data.
	run(3, "undo", "may have converted the data of notes")
	run(3, "undo --project /opt/notes/", "may have converted the data of notes")
	run(64, "undo --project notes --project cache", "--project cache: there is no update")

	// The withdrawn tag stops neither its host nor the next wave.
	registry.Push("search:latest", migrating(2))
	run(1, "patch --images --auto-confirm", "2 hosts converged", "compose:/opt/cache on web-2")
	for _, m := range []*managed{first, second} {
		m.prints("curl -sS 127.0.0.1:8080 127.0.0.1:8081 127.0.0.1:8082 | xargs", "2 2 1")
	}
	first.replace("host-roles/apps.yaml", `cache:latest",`, `cache:latest", pull_policy: never,`)
	run(0, "apply --auto-confirm --waves 100%")
	run(0, "patch --images --auto-confirm", "nothing to update")
}

func TestProjectsKeepTheirImagesAndFiles(t *testing.T) {
	t.Parallel()
	const wiki, shop, store = 0, 1, 2
	const apply, patch = "apply --auto-confirm", "patch --images --auto-confirm"
	registry := realhost.NewRegistry(t)
	publish := func(name, version string, volumes ...string) {
		registry.Push(name, realhost.Image{Script: realhost.Serving(version), Volumes: volumes})
	}
	publish("db:16", "1")
	publish("store:latest", "s1", "/db/data")
	m := bootForImages(t, "web-1", realhost.NewNetwork(t), registry)
	holds := func(probes ...probe) {
		t.Helper()
		m.expectProbes(probes, true, "now", "")
	}
	m.put("hosts/web-1.yaml", "name: web-1\nroles: [apps]\n")
	m.put("host-roles/apps.yaml", projectsRole(
		"wiki", `image: "127.0.0.1:5000/db:16", volumes: ["./site:/site"]`,
		"shop", `image: "127.0.0.1:5000/db:16", environment: {TZ: UTC}`,
		"store", `image: "127.0.0.1:5000/store:latest"`))
	m.inCatalog(0, apply)
	m.Shell(inApp("store", "echo orders >/db/data/x"))

	// After a manual pull, one project gets the new image of a shared tag. An apply leaves the
	// other its own.
	publish("db:16", "2")
	m.Shell("docker pull -q 127.0.0.1:5000/db:16")
	m.replace("host-roles/apps.yaml", "TZ: UTC", "TZ: CET")
	m.inCatalog(1, apply, "app would get another image")
	planned := m.Try("gyrum patch --images --project wiki --dry-run -o json --catalog /c >/tmp/plan.json")
	m.exits(2, planned)
	m.inCatalog(0, "patch --images --project wiki --plan /tmp/plan.json")
	m.inCatalog(0, apply, "recreated app")
	holds(m.serves(wiki, "", "2"), m.serves(shop, "", "1"))
	m.prints("docker images | grep -c gyrum-kept", "0")

	// The undo of one project works after a later patch of another, and without the old image.
	publish("store:latest", "s2", "/db/data")
	m.Shell("echo '# edited' >>/opt/store/compose.yaml")
	m.inCatalog(0, patch, "is held back: its project is not as declared")
	m.Shell("sed -i /edited/d /opt/store/compose.yaml; docker image prune --all --force")
	m.inCatalog(0, "undo last --project wiki --auto-confirm --allow-rollback")
	holds(m.serves(wiki, "", "1"), m.serves(shop, "", "2"))

	// Without a policy, a local patch also prints the undo of only the project that has failed.
	publish("db:16", "3")
	registry.Push("store:latest", realhost.Image{Script: "sleep 1; exit 1", Volumes: []string{"/db/data", "/new"}})
	if realhost.Base().Suite == "bookworm" && composeOfTest() == realhost.DebianCompose {
		m.inCatalog(1, patch+" --project store", "would not take over the anonymous volume")
		m.replace("host-roles/apps.yaml", `store:latest"`, `store:latest", volumes: [/db/data]`)
		m.inCatalog(0, apply)
	}
	failure := m.Try("cd /c; gyrum " + patch + " 2>&1")
	t.Log(failure.Stdout)
	m.exits(1, failure, "compose:/opt/store does not work")
	m.follow(failure.Stdout, advice{
		command: "gyrum undo",
		repairs: []probe{m.serves(store, "db/data/x", "orders")},
		keeps:   []probe{m.serves(wiki, "", "3"), m.serves(shop, "", "3")},
		says:    []string{"left behind the data in the volume"},
	})

	// A container that was never started, as after a killed patch, is no success.
	m.Shell("cd /opt/shop; $(command -v docker-compose || echo docker compose) up --no-start --force-recreate")
	down := m.Try("cd /c; gyrum " + patch + " --project shop 2>&1")
	m.exits(1, down, "compose:/opt/shop does not work: app has not been started")
	m.saysNot(down.Stdout, "nothing to patch")
	m.runConfirmed(0, "cd /c; "+m.printedCommand(down.Stdout, "gyrum apply"))
	holds(m.serves(shop, "", "3"))

	m.Shell("rm -r /opt/wiki/site; mkdir /opt/wiki/site; echo page >/opt/wiki/site/x")
	m.inCatalog(2, "check", "/opt/wiki/site")
	m.inCatalog(0, apply, "restarted app")
	holds(m.serves(wiki, "site/x", "page"))

	m.Shell("rm -r /opt/wiki/site; echo '  - {type: file, path: /opt/wiki/site/x, content: new, parents: true}' >>" +
		"/c/host-roles/apps.yaml")
	m.inCatalog(0, apply, "restarted app")
	holds(m.serves(wiki, "site/x", "new"))
}

func TestAnAnonymousVolumeIsNotLost(t *testing.T) {
	t.Parallel()
	const apply, patch = "apply --auto-confirm", "patch --images --auto-confirm"
	registry := realhost.NewRegistry(t)
	registry.Push("store:latest", realhost.Image{Script: realhost.Serving("17"), Volumes: []string{"/db/data"}})
	m := bootForImages(t, "web-1", realhost.NewNetwork(t), registry)
	m.put("hosts/web-1.yaml", "name: web-1\nroles: [apps]\n")
	m.put("host-roles/apps.yaml", projectsRole(
		"kept", `image: "127.0.0.1:5000/store:latest", hostname: a`,
		"discarded", `image: "127.0.0.1:5000/store:latest", hostname: b`))
	m.inCatalog(0, apply)
	m.Shell(inApp("kept", "echo orders >/db/data/x") + "; " + inApp("discarded", "echo cached >/db/data/x"))
	const pages = "curl -fs 127.0.0.1:8080 127.0.0.1:8080/db/data/x 127.0.0.1:8081 127.0.0.1:8081/db/data/x | xargs"
	volume := m.Shell("basename $(dirname $(dirname $(grep -l orders /var/lib/docker/volumes/*/_data/x)))")

	moved := realhost.Image{Script: realhost.Serving("18"), Volumes: []string{"/db"}}
	registry.Push("store:latest", moved)
	registry.Push("store:18", moved)
	m.inCatalog(1, patch, "compose:/opt/kept is held back", volume)
	m.replace("host-roles/apps.yaml", `latest", hostname: a`, `18", hostname: a`)
	m.inCatalog(1, apply, volume)
	m.prints(pages, "17 orders 17 cached")

	m.replace("host-roles/apps.yaml", "hostname: a", "volumes: [/db/data, /db]")
	m.replace("host-roles/apps.yaml", "hostname: b", `volumes: ["data:/db/data"]`)
	m.inCatalog(0, apply)

	// A named volume at the old path would stay, but the new image would not use it.
	m.inCatalog(1, patch, "has its volume at /db instead of /db/data")
	m.replace("host-roles/apps.yaml", `"data:/db/data"`, `"data:/db/data", "data:/db"`)
	m.inCatalog(0, apply)
	m.inCatalog(0, patch)
	m.prints(pages, "18 orders 18")
}

func TestTheUndoOfAProjectSparesItsDatabase(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	const app, db = 0, 1
	registry := realhost.NewRegistry(t)
	registry.Push("app:latest", realhost.Image{Script: realhost.Serving("a1")})
	registry.Push("db:latest", migrating(1))
	m := bootForImages(t, "web-1", realhost.NewNetwork(t), registry)
	m.put("hosts/web-1.yaml", "name: web-1\nroles: [apps]\n")
	m.put("host-roles/apps.yaml", projectsRole("duo", `image: "127.0.0.1:5000/app:latest"}
        db: {ports: ["8081:80"], restart: unless-stopped, image: "127.0.0.1:5000/db:latest", volumes: ["data:/data"]`))
	m.inCatalog(0, "apply --auto-confirm")

	registry.Push("app:latest", realhost.Image{Script: "exit 1"})
	registry.Push("db:latest", migrating(2))
	failure := m.Try("cd /c; gyrum patch --images --auto-confirm --undo-on outage 2>&1")
	m.exits(1, failure)
	m.follow(failure.Stdout, advice{
		command: "gyrum undo",
		repairs: []probe{m.serves(app, "", "a1")},
		keeps:   []probe{m.serves(db, "", "2")},
		says:    []string{"it has not failed"},
	})

	undo := m.printedCommand(failure.Stdout, "gyrum undo")
	m.Shell("docker stop $(docker ps -qf label=com.docker.compose.service=db)")
	m.mentionsAll(m.runConfirmed(1, undo), "no image left to restore, but db has exited")

	registry.Push("app:latest", realhost.Image{Script: realhost.Serving("a3")})
	m.inCatalog(1, "patch --images --auto-confirm", "db has exited")
	m.inCatalog(3, strings.TrimPrefix(undo, "gyrum "), "also takes back a later change of the image of app")
}
