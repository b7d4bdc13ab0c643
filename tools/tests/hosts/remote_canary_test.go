package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestABrokenRoleReachesOneOfItsHosts changes two roles at once. The worker t goes first, and the
// two web servers have different plans, because their file has their name.
func TestABrokenRoleReachesOneOfItsHosts(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	network := realhost.NewNetwork(t)
	controller := bootSSH(t, "t", realhost.WithArchive(), network)
	controller.put("hosts/t.yaml", "name: t\nssh: nopw@t\nroles: [t]\nlabels: {rollout: first}\n")

	var servers []*managed
	for _, name := range []string{"web-1", "web-2"} {
		server := bootSSH(t, name, realhost.WithArchive(), network)
		server.Write("/etc/ssh/keys", controller.Shell("cat /etc/ssh/keys")+"\n")
		controller.Shell("echo " + server.Address() + " " + name + " >>/etc/hosts")
		controller.put("hosts/"+name+".yaml", "name: "+name+"\nssh: nopw@"+name+"\nroles: [web]\n")
		servers = append(servers, server)
	}

	declare := func(content string) {
		controller.resources("- {type: file, path: /srv/worker.conf, content: " + content + "}")
		controller.put("host-roles/web.yaml", `role: web
version: 1
values: {}
resources:
  - {type: file, path: /srv/web.conf, content: "`+content+` ${host:name}"}
  - {type: command, id: "command:reload", run: "grep -q good /srv/web.conf", run_on: ["file:/srv/web.conf"]}
`)
	}

	declare("broken")
	controller.operator(1, applyAll, "was not started")
	controller.operator(1, colleague+applyAll, "was not started")
	contents := ""
	for _, server := range servers {
		contents += server.Try("cat /srv/web.conf").Stdout
	}
	if strings.Count(contents, "broken") != 1 {
		t.Errorf("one web server should have the broken file, but together they have %q", contents)
	}

	declare("good")
	controller.operator(0, applyAll)
	for _, server := range servers {
		server.prints("cat /srv/web.conf", "good "+server.Name())
	}
}
