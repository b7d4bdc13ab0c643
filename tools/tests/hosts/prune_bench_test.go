package hosts

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// ofOnePerson has eleven resources. NAME stands for the user, and KEY for an SSH key.
const ofOnePerson = `- {type: user, name: NAME, shell: /bin/bash, home: /home/NAME, create_home: true}
- {type: ssh_key, user: NAME, name: laptop, key: "ssh-ed25519 KEY NAME"}
- {type: membership, user: NAME, group: users}
- {type: file, path: /etc/sudoers.d/NAME, content: "NAME ALL=(root) /usr/bin/uptime\n", mode: "0440"}
- {type: directory, path: /srv/NAME, owner: NAME}
- {type: file, path: /srv/NAME/index.html, content: "NAME\n"}
- {type: file, path: /etc/people/NAME.conf, content: "name = NAME\n"}
- {type: symlink, path: /etc/people/NAME, target: /srv/NAME}
- {type: line, path: /etc/people.list, key: NAME, line: NAME, create: "0644"}
- {type: setting, path: /etc/people.ini, format: ini, section: people, key: NAME, value: "1", create: "0644"}
- {type: group, name: NAME-team}
`

// bootWithManyPeople starts a host with sudo, whose catalog prunes and has 2,200 resources for 200 users.
func bootWithManyPeople(t testing.TB) *managed {
	m := bootSSH(t, "t", realhost.WithArchive(), nil)
	m.Shell("mkdir /etc/people; install -D /etc/ssh/keys ~nopw/.ssh/authorized_keys; " +
		"rm /etc/ssh/sshd_config.d/test.conf")

	var list strings.Builder
	for i := range 200 {
		blob := fmt.Appendf(nil, "\x00\x00\x00\x0bssh-ed25519\x00\x00\x00\x20%032d", i)
		key := base64.StdEncoding.EncodeToString(blob)
		list.WriteString(strings.NewReplacer("NAME", fmt.Sprintf("person%03d", i), "KEY", key).Replace(ofOnePerson))
	}
	m.put("catalog.yaml", "prune: true\n")
	m.resources(list.String())
	return m
}

// timedCheck returns the CPU seconds of a check that finds changes, and its output.
func (m *managed) timedCheck() (seconds float64, output string) {
	r := m.Run("bash", "-c", `TIMEFORMAT='%U %S'; time gyrum check --catalog /c --host t 2>&1`)
	var user, system float64
	if _, err := fmt.Sscan(r.Stderr, &user, &system); err != nil || r.Code != 2 {
		m.t.Fatalf("%v: %.3000s", err, r)
	}
	return user + system, r.Stdout
}

// BenchmarkPrune compares the CPU time of the plan that prunes many resources with that of their first check.
func BenchmarkPrune(b *testing.B) {
	m := bootWithManyPeople(b)
	first, _ := m.timedCheck()
	m.converge()

	m.resources("")
	var total float64
	for b.Loop() {
		seconds, plan := m.timedCheck()
		if !strings.Contains(plan, "person199") {
			b.Fatalf("the plan does not prune: %.3000s", plan)
		}
		total += seconds
	}

	prune := total / float64(b.N)
	b.ReportMetric(first, "first-check-cpu-s")
	b.ReportMetric(prune, "prune-cpu-s")
	b.ReportMetric(prune/first, "times")
}
