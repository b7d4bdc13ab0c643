package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestUndeclaredContainersAreJudged(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	registry := realhost.NewRegistry(t)
	registry.Push("picky:1", realhost.Image{Script: `trap 'exit 0' TERM; httpd -h /
		while test "$(cat /conf/mode)" = good; do sleep 0.2; done; echo "fatal: unknown mode"; exit 1`})
	m := bootWithEmptyCatalog(t, "t", realhost.DockerOptions(t, realhost.DebianCompose, realhost.NewNetwork(t), registry))
	m.Shell(`mkdir -p /srv/conf; printf good >/srv/conf/mode; systemctl mask --now systemd-timedated
		apt-get install -qy nftables
		docker run -d --name picky --restart always -p 8080:80 -p 127.0.0.1:8081:80 -v /srv/conf:/conf:ro ` + realhost.RegistryAddress + `/picky:1
		! docker run --name leftover ` + realhost.RegistryAddress + `/job:failed`)
	const options = " --catalog /c"
	const doctor, check, apply = "/opt/gyrum/gyrum doctor" + options, "/opt/gyrum/gyrum check" + options, "/opt/gyrum/gyrum apply --auto-confirm" + options
	silent := func(code int, command, text string) {
		t.Helper()
		r := m.Try(command)
		m.exits(code, r)
		if strings.Contains(r.Stdout+r.Stderr, text) {
			t.Errorf("%s mentions %q:\n%s%s", command, text, r.Stdout, r.Stderr)
		}
	}
	m.put("hosts/t.yaml", "name: t\nroles: [t]\n")
	m.resources("")
	silent(0, doctor, "container")

	t.Log("the firewall")
	const input = `type filter hook input priority 0; policy drop; iif lo accept; tcp dport `
	m.resources(`- {type: nftables_table, family: inet, name: edge, rules: "chain input { ` + input + `22 accept; }"}`)
	m.exits(2, m.Try(check), "bypass the input chain: 8080/tcp of picky;")
	m.resources(`- {type: nftables_table, family: inet, name: edge, rules: "chain input { ` + input + `{ 22, 8080 } accept; }"}`)
	silent(2, check, "Docker")
	m.resources(`- {type: systemd_unit, name: nftables.service, state: started}`)
	m.exits(2, m.Try(check), "flush ruleset would delete Docker's rules")

	t.Log("a mounted file brings the container down")
	m.resources(`- {type: file, path: /srv/conf/mode, content: bad}
- {type: command, id: "command:pause", run: sleep 1, run_on: ["file:/srv/conf/mode"]}`)
	m.exits(1, m.Try(apply), "container picky does not stay up", "fatal: unknown mode")
	m.exits(1, m.Try(doctor), "container picky does not stay up", "fatal: unknown mode", "docker logs picky")

	t.Log("nothing starts a stopped daemon")
	m.Shell("systemctl stop docker.service")
	silent(0, doctor, "container")
	if state := m.active("docker.service"); state != "inactive" {
		t.Errorf("Docker is %s", state)
	}
}
