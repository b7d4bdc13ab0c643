package hosts

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// readFiles is the field reads of a rehearsal's JSON.
type readFiles struct {
	Unavailable   string
	MissingInputs []struct{ Unit, Line string } `json:"missing_inputs"`
	Unprovided    []struct {
		Unit  string
		Files []string
	}
	NotRestarted []string `json:"not_restarted"`
}

// watchedApp reads one file in a short-lived helper, one on a file system of its own, and one through a symlink. It writes a log.
const watchedApp = `#!/bin/sh
cat /etc/shop/main.conf /srv/disk/licence /etc/shop/current >/run/shop.loaded
getent hosts localhost >/dev/null
echo started >>/srv/shop.log
exec sleep infinity
`

// watchedRole takes the text of the application.
const watchedRole = `
	- {type: package, name: nginx}
	- {type: line, path: /etc/hosts, key: db, line: "10.0.0.9 db"}
	- {type: file, path: /etc/nginx/conf.d/shop.conf, content: "include /srv/shop/*.inc;"}
	- {type: file, path: /srv/shop/site.inc, parents: true, content: "server { listen 81; return 200 one; }"}
	- {type: systemd_unit, name: nginx.service, state: started, reload_on: ["file:/etc/nginx/**"]}
	- {type: file, path: /usr/local/bin/shop, mode: "0755", content: %q}
	- {type: file, path: /etc/shop/main.conf, parents: true, content: "one"}
	- {type: file, path: /etc/shop/blue.conf, content: "blue"}
	- {type: file, path: /etc/shop/unread.conf, content: "unread"}
	- {type: symlink, path: /etc/shop/current, target: blue.conf}
	- {type: file, path: /etc/systemd/system/shop.service, content: "[Service]\nExecStart=/usr/local/bin/shop\n"}
	- {type: systemd_unit, name: shop.service, state: started, restart_on: ["file:/usr/local/bin/shop", "symlink:/etc/shop/current"]}`

func TestARehearsalRecordsWhatServicesRead(t *testing.T) {
	t.Parallel()
	recipe := realhost.WithArchive()
	recipe.Installed = []string{"openssh-server", "sudo", "nginx", "curl"}
	if recipe.Suite != "bookworm" { // the shared list names packages of Debian 12
		recipe.Archive = recipe.Installed
	}
	m := bootForComparison(t, recipe, realhost.Base())
	m.Shell(sshSetup)
	m.logInAs("nopw@t")
	m.Shell(`mkdir -p /srv/disk /srv/shop; mount -t tmpfs -o mode=755 none /srv/disk; echo valid >/srv/disk/licence; echo '# by hand' >/srv/shop/manual.inc`)
	m.resources(fmt.Sprintf(watchedRole, watchedApp))
	m.mustApply()
	invocations := m.Shell("systemctl show -P InvocationID nginx shop")

	r := m.Run(command("rehearse", "-o", "json")...)
	var got struct{ Reads readFiles }
	if err := json.Unmarshal([]byte(r.Stdout), &got); err != nil || r.Code != 0 {
		t.Fatalf("%v: %s", err, r)
	}
	const want = `{ [{nginx.service reload_on: ["file:/srv/shop/site.inc"]} {shop.service restart_on: ["file:/etc/shop/main.conf"]}] ` +
		`[{nginx.service [/srv/shop/manual.inc]} {shop.service [/srv/disk/licence]}] []}`
	if fmt.Sprint(got.Reads) != want {
		t.Fatalf("got  %v\nwant %s", got.Reads, want)
	}
	m.prints("systemctl show -P InvocationID nginx shop", invocations)

	t.Run("over SSH", func(t *testing.T) {
		m.in(t).operator(0, "gyrum ssh rehearse t", `restart_on: ["file:/etc/shop/main.conf"]`, "gyrum ssh adopt t file:/srv/disk/licence --role t")
	})
	t.Run("adopt", func(t *testing.T) {
		m := m.in(t)
		m.Shell("cp -r /c /home/op/c; chown -R op /home/op/c")
		out := m.operator(0, "cd ~/c; gyrum ssh adopt t --watch user:op --role t; cat host-roles/t.yaml", "path: /srv/disk/licence", "path: /srv/shop/manual.inc")
		if t.Failed() {
			t.Fatal(out)
		}
		m.operator(0, `cd ~/c; sed -i 's/200 one/200 two/; s/content: "one"/content: "two"/' host-roles/t.yaml; gyrum ssh apply t --auto-confirm`)
		m.Shell(`grep -q 'reload_on: .*"file:/srv/shop/site.inc"' /home/op/c/host-roles/t.yaml; grep -q 'restart_on: .*"file:/etc/shop/main.conf"' /home/op/c/host-roles/t.yaml`)
		m.await(`test "$(curl -s localhost:81)" = two && grep -q two /run/shop.loaded`)
		if out := m.operator(0, "cd ~/c; gyrum ssh rehearse t"); strings.Contains(out, " reads ") || strings.Contains(out, "recorded") {
			t.Errorf("a healthy host gets a remark: %s", out)
		}
	})
}
