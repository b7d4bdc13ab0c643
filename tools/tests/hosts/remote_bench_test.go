package hosts

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"gyrum.ai/tools/tests/realhost"
)

// sshPolicy returns the same 30 resources of 8 types as a manifest's list and as Ansible tasks.
func sshPolicy() (resources, tasks string) {
	for _, kind := range []struct {
		count          int
		resource, task string
	}{
		{1, "package, name: sudo", "apt: {name: sudo}"},
		{2, "group, name: team#", "group: {name: team#}"},
		{2, "user, name: app#", "user: {name: app#, create_home: false}"},
		{4, "directory, path: /srv/d#", "file: {path: /srv/d#, state: directory, owner: root, mode: '0755'}"},
		{14, "file, path: /srv/f#, content: text#", "copy: {dest: /srv/f#, content: text#, owner: root, mode: '0644'}"},
		{3, "symlink, path: /srv/l#, target: /srv/f#", "file: {path: /srv/l#, src: /srv/f#, state: link}"},
		{3, "line, key: k#, path: /etc/motd, line: k#", "lineinfile: {path: /etc/motd, line: k#}"},
		{1, "systemd_unit, name: ssh.service, state: started", "systemd_service: {name: ssh.service, state: started}"},
	} {
		for i := range kind.count {
			resources += "- {type: " + strings.ReplaceAll(kind.resource, "#", strconv.Itoa(i)) + "}\n"
			tasks += "  - " + strings.ReplaceAll(kind.task, "#", strconv.Itoa(i)) + "\n"
		}
	}
	return resources, tasks
}

func (m *managed) number(script string) float64 {
	n, err := strconv.ParseFloat(m.Shell(script), 64)
	if err != nil {
		m.t.Fatal(err)
	}
	return n
}

// BenchmarkOverSSH prints the logins, bytes and CPU time of a check of 30 resources, for gyrum and for Ansible with Mitogen.
func BenchmarkOverSSH(b *testing.B) {
	network, recipe := realhost.NewNetwork(b), realhost.Base()
	recipe.Suite, recipe.Archive = "trixie", []string{"openssh-server", "sudo", "ansible-core", "ansible-mitogen", "python3-apt"}
	controller, host := bootSSH(b, "c", recipe, network), bootSSH(b, "t", recipe, network)
	controller.Shell("apt-get -qq install --no-install-recommends ansible-core ansible-mitogen; systemctl start bench.slice")
	// Lingering keeps the start of a user manager out of the logins. sshd gets its default key exchange back.
	host.Shell("apt-get -qq install --no-install-recommends python3-apt; systemd-run -q --wait loginctl enable-linger nopw\n" +
		"sed -i 's/^Kex.*/MaxStartups 100/' /etc/ssh/sshd_config.d/test.conf; systemctl restart ssh")
	host.Write("/etc/ssh/keys", controller.Shell("cat /etc/ssh/keys")+"\n")
	controller.Write("/home/op/.ssh/config", "User nopw\nHostName "+host.Address()+"\n")
	resources, tasks := sshPolicy()
	host.resources(resources)
	host.converge()
	host.Shell("umount /var/cache/gyrum")
	controller.resources(resources)
	for i := range 50 {
		controller.put(fmt.Sprintf("hosts/h%d.yaml", i), fmt.Sprintf("name: h%d\nroles: [t]\nlabels: {few: '%t'}\n", i, i < 5))
	}
	controller.put("site.yml", "- hosts: all\n  become: true\n  gather_facts: false\n  tasks:\n"+tasks)
	controller.put("ansible.cfg", "[defaults]\nstrategy=mitogen_linear\ninterpreter_python=/usr/bin/python3\n"+
		"strategy_plugins=/usr/lib/python3/dist-packages/ansible_mitogen/plugins/strategy\n[ssh_connection]\nssh_args=-C\n")

	run := func(rounds int, command string) {
		script := strings.Repeat(command+" && ", rounds) + "true"
		r := controller.Run("systemd-run", "-q", "--wait", "--pipe", "--slice=bench", "--uid=op", "--working-directory=/c",
			"-E", "PATH="+realhost.Path, "-E", "LANG=C.UTF-8", "sh", "-c", script)
		if r.Code != 0 || strings.Contains(r.Stdout, "changed:") {
			b.Fatalf("%s does not find the host in sync: %s", command, r)
		}
	}
	cpu := func(m *managed, cgroup string) float64 {
		return m.number("sed -n 's/^usage_usec //p' /sys/fs/cgroup/"+cgroup+"/cpu.stat") / 1e6
	}
	counters := func() [4]float64 {
		time.Sleep(time.Second) // the logout costs CPU time too
		return [4]float64{float64(host.logged("Accepted publickey")), host.number(`awk '/eth0/ { print ($2 + $10) / 1000 }' /proc/net/dev`),
			cpu(controller, "bench.slice"), cpu(host, ".")}
	}
	measure := func(name string, rounds int, command string) {
		before := counters()
		run(rounds, command)
		used := counters()
		for i := range used {
			used[i] = (used[i] - before[i]) / float64(rounds)
		}
		fmt.Printf("| %s | %.0f | %.0f | %.3f | %.3f | %.3f |\n", name, used[0], used[1], used[2], used[3], used[2]+used[3])
	}
	const check, ansible = "gyrum ssh check host:t", "ansible-playbook -i t, --check site.yml"
	fmt.Println("| | logins | KB | controller CPU, s | host CPU, s | total CPU, s |\n|---|---:|---:|---:|---:|---:|")
	measure("gyrum, first contact of a new controller", 1, check)
	run(1, "gyrum ssh remove t")
	measure("gyrum, first contact with another host", 1, check)
	measure("`ssh HOST sudo true`", 20, "ssh t sudo true")
	measure("gyrum, warm", 20, check)
	host.Shell("rm -r /var/lib/gyrum/runs")                                             // the journal binds the machine to one name
	host.Shell("cd /proc/sys/kernel/random; umount boot_id; mount --bind uuid boot_id") // each login looks like another machine
	run(1, "gyrum ssh check")
	measure("gyrum, warm, 5 hosts", 3, "gyrum ssh check label.few=true")
	measure("gyrum, warm, 50 hosts", 1, "gyrum ssh check 'host:h*'")
	measure("Ansible with Mitogen, first contact", 1, ansible)
	measure("Ansible with Mitogen, warm", 1, ansible)
}
