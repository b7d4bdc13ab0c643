package hosts

import (
	"fmt"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// floatingProjects are one project without data and one with data, both with floating tags.
const floatingProjects = `role: apps
version: 1
description: Two projects.
resources:
  - type: file
    path: /opt/site/compose.yaml
    parents: true
    content: |
      services:
        web: {image: "127.0.0.1:5000/web:latest", ports: ["8080:80"], restart: unless-stopped}
  - {type: compose, path: /opt/site}
  - type: file
    path: /opt/wiki/compose.yaml
    parents: true
    content: |
      services:
        app: {image: "127.0.0.1:5000/app:latest", ports: ["8081:80"], restart: unless-stopped}
        db: {image: "127.0.0.1:5000/db:1", volumes: [/data], restart: unless-stopped}
  - {type: compose, path: /opt/wiki}
`

func TestImagesArePatched(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	network, registry := realhost.NewNetwork(t), realhost.NewRegistry(t)
	publish := func(name, version string) { registry.Push(name, realhost.Image{Script: realhost.Serving(version)}) }
	crash := realhost.Image{Script: "echo 'fatal: cannot migrate' >&2; sleep 1; exit 1"}
	publish("web:latest", "w1")
	publish("app:latest", "a1")
	options := realhost.DockerOptions(t, composeOfTest(), network, registry)
	first, second := bootWithEmptyCatalog(t, "web-1", options), bootWithEmptyCatalog(t, "web-2", options)
	key := first.Shell(`ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519; cd /root/.ssh; tee authorized_keys <id_ed25519.pub
		printf 'StrictHostKeyChecking accept-new\nLogLevel ERROR\nBatchMode yes\nKexAlgorithms curve25519-sha256\n' >config`)
	second.Write("/root/.ssh/authorized_keys", key+"\n")
	first.put("catalog.yaml", "undo_on: outage\n")
	first.put("host-roles/apps.yaml", floatingProjects)
	for _, m := range []*managed{first, second} {
		first.put("hosts/"+m.Name()+".yaml", fmt.Sprintf("name: %s\nssh: root@%s\nroles: [apps]\n", m.Name(), m.Address()))
	}
	serve := func(versions string) {
		t.Helper()
		for _, m := range []*managed{first, second} {
			m.answers("curl -sS 127.0.0.1:8080 127.0.0.1:8081 | xargs", versions)
		}
	}
	const patch = "ssh patch --images --auto-confirm"
	first.inCatalog(0, "ssh apply --auto-confirm --waves 100%")
	database := first.Shell(startOf("db"))

	// Planning changes nothing, not even the local tag. The tag then moves again while the first host is patched.
	publish("web:latest", "w2")
	publish("app:latest", "a2")
	const tagged = "docker image inspect -f '{{.Id}}' 127.0.0.1:5000/web:latest"
	before := second.Shell(tagged)
	first.inCatalog(2, "ssh patch --images --dry-run", "web (127.0.0.1:5000/web:latest)", "app (127.0.0.1:5000/app:latest)")
	second.prints(tagged, before)
	serve("w1 a1")
	rollout := first.Start("sh", "-c", "cd /c; gyrum "+patch+" --project site")
	first.Await(fmt.Sprintf("curl -s %s:8080 %s:8080 | grep w2", first.Address(), second.Address()))
	publish("web:latest", "w3")
	first.exits(0, rollout.Wait(), "recreated web")
	serve("w2 a1")
	first.inCatalog(0, "ssh check")

	// The project that crashes returns to its image. The other one has data, and keeps its update.
	registry.Push("web:latest", crash)
	first.inCatalog(1, patch, "fatal: cannot migrate", "was undone", "keep their new images: compose:/opt/wiki", "run: gyrum ssh patch --images")
	first.answers(fmt.Sprintf("curl -sS %[1]s:8080 %[2]s:8080 %[1]s:8081 %[2]s:8081 | sort | xargs", first.Address(), second.Address()), "a1 a2 w2 w2")

	// An application next to a database is not undone automatically, and its image reaches no further host.
	registry.Push("app:latest", crash)
	first.inCatalog(1, patch+" --project wiki web-1", "container wiki/db can write to the volume at /data")
	first.inCatalog(1, patch+" --project wiki", "a project on web-1 is failing with the new image")
	first.inCatalog(0, "ssh undo --auto-confirm")
	first.answers("curl -sS 127.0.0.1:8081 | cut -c1", "a")
	first.prints(startOf("db"), database)
	first.inCatalog(0, "ssh check")

	first.Shell("iptables -I OUTPUT -o lo -p tcp --dport 5000 -j REJECT --reject-with tcp-reset")
	unreachable := first.inCatalog(1, "patch --images --dry-run --host web-1", "from the registry 127.0.0.1:5000")
	first.saysNot(unreachable, "nothing to patch")
}
