package hosts

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/tools/tests/realhost"
)

// healthyRole has what the problems are made of.
const healthyRole = `
- {type: file, path: /usr/local/sbin/alert, mode: "0755", content: "#!/bin/sh\ncat >>/run/heard\n"}
- {type: user, name: ann, groups: [sudo]}
- {type: user, name: app, system: true}
- {type: membership, user: app, group: adm}
- {type: ssh_key, user: plain, name: old, key: KEY}
- {type: file, path: /etc/app.conf, content: a, mode: "0644"}
- type: file
  path: /etc/systemd/system/app.service
  content: "[Service]\nUser=app\nExecStart=/usr/bin/tail -f /etc/app.conf\n[Install]\nWantedBy=multi-user.target\n"
- {type: systemd_unit, name: app.service, state: started, enabled: true}
- {type: file, path: /srv/cert, source: cert, once: true}
- type: file
  path: /srv/shop/compose.yaml
  content: "services: {web: {image: '127.0.0.1:5000/web:1', volumes: ['/srv/data:/data'], stop_signal: SIGKILL}}"
- {type: compose, path: /srv/shop}
`

func bootForProblems(t *testing.T) *managed {
	options := realhost.DockerOptions(t, realhost.DebianCompose, realhost.NewNetwork(t), realhost.NewRegistry(t))
	options.Recipe.Archive = append(options.Recipe.Archive, "postfix", "acl")
	options.Recipe.Installed = append(options.Recipe.Installed, "sudo", "acl")
	m := bootWithEmptyCatalog(t, "t", options)
	m.Shell(sshSetup + "\n" + makePairs)
	m.Shell(`sed -i 's|/etc/ssh/keys|.ssh/authorized_keys &|' /etc/ssh/sshd_config.d/test.conf; ` + reloadSSHD + `
		ssh-keygen -q -t ed25519 -N '' -f /root/old
		install -d -o plain /home/plain/.ssh; install -o plain -m 600 /root/old.pub /home/plain/.ssh/authorized_keys
		DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends postfix
		mkdir /srv/shop /srv/data; touch /run/heard
		systemctl mask --now systemd-timedated; systemctl reset-failed`) // a container's clock may lack NTP

	m.logInAs("nopw@t")
	m.put("host-roles/t/files/cert", m.Shell("cat /srv/pairs/1/cert"))
	m.put("catalog.yaml", "strict: true\nprune: true\nundo_on: outage\n"+
		"check_schedule: daily\nfail_on_problems: true\nnotify: /usr/local/sbin/alert\n")
	return m
}

// alerts runs a scheduled check, and returns what the host has sent since the last call.
func (m *managed) alerts() string {
	const check = "systemctl reset-failed gyrum-schedule.service; systemctl start gyrum-schedule.service;"
	return m.Shell(check + check + "cat /run/heard; : >/run/heard") // the first may join one that is running
}

// alertsIn returns the lines of the alerts' sections that have a title.
func alertsIn(heard, title string) string {
	return strings.Join(regexp.MustCompile(title+`:\n(- .*\n)*`).FindAllString(heard+"\n", -1), "")
}

type doctorsFinding struct{ Kind, What, Next string }

func (m *managed) doctorsFindings() []doctorsFinding {
	var printed struct {
		Results []struct{ Output [][]doctorsFinding }
	}
	r := m.Run(asOperator("gyrum ssh doctor -o json")...)
	err := json.Unmarshal([]byte(r.Stdout), &printed)
	if err != nil || r.Code != 1 {
		m.t.Fatalf("doctor does not fail with findings: %v: %s", err, r)
	}
	return printed.Results[0].Output[0]
}

func TestEachProblemSendsAnAlertAndCanBeEnded(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootForProblems(t)
	role := strings.Replace(healthyRole, "KEY", m.Shell("cat /root/old.pub"), 1)
	apply := func(says string, edits ...string) {
		t.Helper()
		role = strings.NewReplacer(edits...).Replace(role)
		m.resources(role)

		code := 2
		if says == "converged" {
			code = 0
		}
		t.Log(m.operator(code, "gyrum ssh apply --auto-confirm -q --soak 1s", says))
	}
	apply("converged")
	if heard := m.alerts(); heard != "" {
		t.Fatalf("a healthy host has sent: %s", heard)
	}

	// repair gets the advice for each kind. An alert lists only seven problems, so there are
	// several rounds.
	seen := map[string]bool{}
	round := func(count string, repair func(advice map[string]string)) {
		t.Helper()
		begun := alertsIn(m.alerts(), "New")
		m.operator(2, "gyrum ssh check -q", "differs, "+count)
		m.exits(2, m.Try("gyrum check -q --catalog /c"), "as declared, "+count)
		t.Log(m.operator(2, "gyrum ssh status", "but has "+count))

		found := m.doctorsFindings()
		advice := map[string]string{}
		for _, f := range found {
			advice[f.Kind] += f.Next
			seen[f.Kind] = true
		}
		repair(advice)

		ended := alertsIn(m.alerts(), "Ended")
		for _, f := range found {
			fact, _, _ := strings.Cut(f.What, ": ")
			if !strings.Contains(begun, fact) || !strings.Contains(ended, fact) {
				t.Errorf("%q lacks an alert:\n%s%s", fact, begun, ended)
			}
		}
		m.operator(0, "gyrum ssh status && gyrum ssh doctor")
	}

	const logIn = "ssh -i /root/old plain@t true"
	m.Shell("sed -i 's/^/no-pty /' /home/plain/.ssh/authorized_keys") // an edited key is not pruned
	apply("t has 4 problems", ", groups: [sudo]", "", "- {type: ssh_key,", "# ssh_key", "group: adm}",
		"group: adm, state: absent}\n- {type: membership, user: app, group: staff}")
	m.Shell(logIn + " && sudo -l -U ann true")
	round("4 problems", func(advice map[string]string) {
		m.mentionsAll(advice[drift.DroppedAccess], "groups: []", "state: absent")
		m.mentionsAll(advice[drift.GroupRetained], "restart the user's services")
		apply("t has 2 problems", "name: ann", "name: ann, groups: []", "# ssh_key", "- {type: ssh_key, state: absent,")
		m.Shell(strings.TrimPrefix(advice[drift.GroupMissing], "run "))
	})
	m.prints(logIn+" || sudo -l -U ann true || echo refused", "refused")
	m.prints(`grep ^Groups /proc/$(systemctl show -P MainPID app)/status | grep -ow -e 4 -e 50`, "50")

	role += `- {type: file, path: /etc/ssh/sshd_config.d/a.conf, content: "VersionAddendum loaded\n"}
- {type: line, path: /etc/aliases, key: shop, line: "shop: root"}`
	m.Shell(": >/srv/cert; mount -t tmpfs new /srv/data; echo new >/srv/data/disk")
	apply("t has 5 problems", `mode: "0644"`, `mode: "0600"`)
	round("5 problems", func(advice map[string]string) {
		compile, _, _ := strings.Cut(advice[drift.NotCompiled], ",")
		m.Shell(strings.TrimPrefix(compile, "run "))
		m.Shell(strings.TrimPrefix(advice[drift.NotLoaded], "run "))

		m.mentionsAll(advice[drift.CertificateLost], "restore")
		m.Shell("cp /srv/pairs/1/cert /srv/cert")
		m.mentionsAll(advice[drift.DataMoved], "stop the container", "and start it")
		m.Shell("docker start $(docker stop $(docker ps -q))")
		m.mentionsAll(advice[drift.CannotRun], "correct the mode")
		apply("converged", `mode: "0600"`, `mode: "0644"`)
	})
	m.prints("postalias -q shop /etc/aliases; docker exec $(docker ps -q) cat /data/disk", "root\nnew")
	m.Shell("ssh-keyscan t 2>&1 | grep loaded && runuser -u app cat /etc/app.conf")

	m.Shell("mkdir /srv/uploads")
	role += "\n" + `- {type: acl, path: /srv/uploads, entries: ["user:ann:rwx"]}` + "\n"
	apply("t has 1 problem")
	round("1 problem", func(advice map[string]string) {
		m.mentionsAll(advice[drift.ACLMasked], `"mask::rwx"`)
		apply("converged", `"user:ann:rwx"`, `"user:ann:rwx", "mask::rwx"`)
	})
	m.Shell("runuser -u ann touch /srv/uploads/own")

	want := []string{drift.ACLMasked, drift.CannotRun, drift.CertificateLost, drift.DroppedAccess,
		drift.GroupMissing, drift.GroupRetained, drift.NotCompiled, drift.NotLoaded, drift.DataMoved}
	if kinds := slices.Sorted(maps.Keys(seen)); !slices.Equal(kinds, want) {
		t.Errorf("the test has caused %v, want %v", kinds, want)
	}
}

// droppedAccessIsAccepted is a line of a host record.
const droppedAccessIsAccepted = "accepted_differences: {'problem:dropped-access:*': an earlier case has left it}\n"

// acceptDroppedAccess is for a test whose cases replace each other's accounts, keys or grants, and
// that is not about what these leave behind.
func (m *managed) acceptDroppedAccess() {
	m.t.Helper()
	record, err := os.ReadFile(filepath.Join(m.catalog, "hosts/t.yaml"))
	if err != nil {
		m.t.Fatal(err)
	}
	m.put("hosts/t.yaml", string(record)+"\n"+droppedAccessIsAccepted)
}
