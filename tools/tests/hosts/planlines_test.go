package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestATerminalShowsTheCatalogsOldLines reads plans of private files. Every secret has CANARY.
//
// Security claim: A plan at a terminal shows the old lines of a private file only if it has the
// digest of a declared content without secrets. Pipes, the journal and a hub do not get them.
func TestATerminalShowsTheCatalogsOldLines(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootSSH(t, "t", realhost.WithArchive(), nil)
	m.Shell("install -d -m 700 /etc/gyrum /etc/gyrum/secrets")
	m.secret("key", "CANARY-of-the-catalog")
	m.resources(`
		- {type: file, path: /etc/plain, mode: "0640", content: "ARGS=--retention=100GB\ntoken: CANARY1\n"}
		- {type: file, path: /etc/edited, mode: "0640", content: "size 1\n"}
		- {type: file, path: /etc/whole, mode: "0600", content: {secret_ref: "file:/etc/gyrum/secrets/key"}}
		- {type: file, path: /etc/inside, mode: "0600", content: "x ${secret:k}\n",
		   secrets: {k: {secret_ref: "file:/etc/gyrum/secrets/key"}}}
		- {type: file, path: /etc/undeclared, mode: "0600"}`)
	m.Shell("echo CANARY2 >/etc/undeclared")
	m.operator(0, "gyrum ssh apply --auto-confirm")

	m.Shell("echo CANARY3 >>/etc/edited; rm /etc/gyrum/secrets/key")
	m.resources(`
		- {type: file, path: /etc/plain, mode: "0640", content: "ARGS=--retention=200GB\n"}
		- {type: file, path: /etc/edited, mode: "0640", content: "size 2\n"}
		- {type: file, path: /etc/whole, mode: "0600", content: "open\n"}
		- {type: file, path: /etc/inside, mode: "0600", content: "x open\n"}
		- {type: file, path: /etc/undeclared, mode: "0600", content: "new\n"}`)
	keeps := func(text, out string) {
		t.Helper()
		if strings.Contains(out, text) {
			t.Errorf("%s appears in:\n%s", text, out)
		}
	}
	for _, flag := range []string{"", " --diff"} {
		out := m.operator(2, atTerminal("gyrum ssh check"+flag),
			"retention=100GB", "token: (hidden)", "has had a secret")
		keeps("CANARY", out)
		keeps("size 1", out)

		for _, format := range []string{"", " -o json"} {
			out = m.operator(2, "gyrum ssh check"+flag+format)
			keeps("CANARY", out)
			keeps("100GB", out)
		}
	}

	m.operator(0, atTerminal("gyrum ssh apply", "Type yes", "yes"), "retention=100GB")
	keeps("100GB", m.operator(0, atTerminal("gyrum ssh show last")))
	keeps("100GB", m.Shell("find /var/lib/gyrum/diffs -type f -exec zcat -f {} +"))

	// Of a file that is adopted as text, the catalog has the text too, but not a secret that adopt has taken out.
	m.Shell(`umask 027; echo 'retention 5d' >/etc/adopted; printf 'user app\npassword = CANARY4-long\n' >/etc/login`)
	m.operator(0, `cp -r /c ~/s; cd ~/s; gyrum ssh adopt t --plain file:/etc/adopted file:/etc/login
		sed -i 's/5d/9d/; /secrets:/,$d' host-roles/system.yaml host-roles/system/files/adopted
		echo 'user other' >host-roles/system/files/login`)
	keeps("CANARY", m.operator(2, "cd ~/s; "+atTerminal("gyrum ssh check"), "retention 5d", "/etc/login"))
}

func TestAChangeToFilesWithTheHostsNameAppearsOnce(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	network := realhost.NewNetwork(t)
	m := bootSSH(t, "t", realhost.WithArchive(), network)
	other := bootSSH(t, "u", realhost.WithArchive(), network)
	other.Write("/etc/ssh/keys", m.Shell("cat /etc/ssh/keys")+"\n")
	m.Shell("echo " + other.Address() + " u >>/etc/hosts")
	m.put("hosts/u.yaml", "name: u\nssh: nopw@u\nroles: [t]\n")
	declare := func(port string) {
		m.put("host-roles/t.yaml", `role: t
version: 1
values: {}
resources:
  - {type: file, path: /etc/app.conf, mode: "0640", content: "name = ${host:name}\n[app]\nport = `+port+`\n"}
  - {type: file, path: /etc/systemd/system/app.service, content: "[Service]\nExecStart=sleep infinity\n"}
  - {type: systemd_unit, name: app.service, state: started, restart_on: ["file:/etc/app.conf"]}
  - {type: command, id: "command:copy", run: "cp /etc/app.conf /run", run_on: ["file:/etc/app.conf"]}
`)
	}
	declare("1")
	m.operator(0, "gyrum ssh apply --auto-confirm --waves 100%")

	declare("2")
	plan := m.operator(2, atTerminal("gyrum ssh check"), "t, u: 3 changes", "port = 1")
	m.operator(2, "gyrum ssh check", "t, u: 4 changes") // a pipe gets no lines, so they might differ
	if strings.Count(plan, "port = 2") != 1 || strings.Contains(plan, "name = ") {
		t.Errorf("the plan is\n%s", plan)
	}

	m.operator(0, atTerminal("gyrum ssh apply --waves 100%", "Type yes", "yes"))
	m.prints("cat /run/app.conf", "name = t\n[app]\nport = 2")
	other.prints("cat /run/app.conf", "name = u\n[app]\nport = 2")
}
