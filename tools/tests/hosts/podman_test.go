package hosts

import (
	"os"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestPodmanRecipe(t *testing.T) {
	t.Parallel()
	recipe := realhost.Base()
	if recipe.Suite == "bookworm" {
		t.Skip("runs on trixie only")
	}
	recipe.Archive = []string{"podman", "nftables", "busybox-static"}
	m := &managed{t: t, catalog: t.TempDir()}
	if err := os.Chmod(m.catalog, 0o755); err != nil {
		t.Fatal(err)
	}
	m.Host = realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: "t", Containers: true, Binds: []realhost.Bind{
		{Outside: m.catalog, Inside: "/c"}, ownCache(t), {Outside: program, Inside: "/opt/gyrum"},
	}})
	m.put("hosts/t.yaml", "name: t\nroles: [t]\n")
	// Image archives stand in for a registry. Each version serves its number, except 3, which listens on the wrong port.
	m.Shell(`set -e; apt-get -qq update; apt-get -qq install busybox-static
		mkdir -p /etc/containers/containers.conf.d /srv/image/root; cd /srv/image; cp /usr/bin/busybox root
		printf '[containers]\npids_limit=0\n' >/etc/containers/containers.conf.d/test.conf
		for v in 1 2 3; do
			echo $v >root/index.html; tar cf layer.tar -C root .
			printf '{"os":"linux","architecture":"%s","config":{"StopSignal":"SIGKILL","Cmd":["/busybox","httpd","-f","-p","%s"]},"rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}' \
				$(dpkg --print-architecture) $((80 + v / 3)) $(sha256sum layer.tar | cut -c-64) >config.json
			echo '[{"Config":"config.json","Layers":["layer.tar"]}]' >manifest.json; tar cf /srv/web$v manifest.json config.json layer.tar
		done`)
	page, err := readRepository("docs/containers.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "## Podman")
	declare := func(version string, edits ...string) {
		list := strings.TrimPrefix(strings.Split(section, "```")[1], "yaml")
		m.resources(strings.NewReplacer(append(edits, "registry.example.org/web:1", "docker-archive:/srv/web"+version)...).Replace(list))
	}
	onePass := func() {
		t.Helper()
		m.exits(0, m.gyrum("apply", "--confirm-plan", m.check().last().PlanHash).result)
		if o := m.check(); len(o.last().Items) > 0 {
			t.Errorf("after the apply: %s", o)
		}
	}
	for _, version := range []string{"1", "2"} {
		declare(version)
		onePass()
		m.prints(fetchWeb, "HTTP/1.1 200 OK "+version)
	}
	m.Shell("systemctl show -P Wants multi-user.target | grep -w web.service")

	declare("3", `http: "http://127.0.0.1:8080/"`, "tcp: 8080"+impatient)
	m.exits(1, m.apply("--undo-on-failure").result, "is not healthy", "was undone")
	m.awaitOutput(fetchWeb, "HTTP/1.1 200 OK 2")

	declare("2", "PublishPort", "PublishPorts")
	m.exits(1, m.apply().result, "podman-system-generator --dryrun")
	m.exits(1, m.check().result)
	declare("1")
	onePass()
	m.prints(fetchWeb, "HTTP/1.1 200 OK 1")

	m.resources(`- {type: systemd_unit, name: web.service, state: stopped, enabled: false}
		- {type: file, path: /etc/containers/systemd/web.container, state: absent}`)
	onePass()
	m.prints("pgrep -c busybox; systemctl show -P LoadState web.service", "0\nnot-found")

	declare("3", `/"}`, `/"`+impatient+"}")
	m.exits(1, m.apply("--undo-on-failure").result, "is not healthy", "was undone")
	m.prints("pgrep -c busybox; ls /etc/containers/systemd/*.container", "0")
}
