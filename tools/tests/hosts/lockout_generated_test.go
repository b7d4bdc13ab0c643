package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
	"gyrum.ai/tools/tests/realhost"
)

// listLoginFiles prints the regular files that a traced login has opened or executed, except logs and what the kernel provides. It
// also leaves out env, which a login survives without, but the tests do not.
const listLoginFiles = `cat /root/trace.* | grep -v ' = -1 ' | grep -o '"/[^"]*"' | tr -d '"' | sort -u | xargs -d '\n' realpath -qe |
	grep -Ev '^/(proc|sys|dev|run|tmp|var/log)/|/env$' | sort -u | while read -r file; do test ! -f "$file" || echo "$file"; done`

// asRoot is among the variables that the shell of a successful login prints. That needs no further program.
const asRoot = "LOGNAME='root'"

// breakages are the fields with which a file resource makes a file useless.
var breakages = []string{`mode: "0000"`, `mode: "0666"`, `owner: plain`, `content: "broken\n"`, `state: absent`}

// TestGeneratedLockouts breaks one of the files that a real login uses, on two hosts. Whatever gyrum makes of that, both must accept a
// new login afterwards. The controller has a machine of its own, because it needs some of the same files.
func TestGeneratedLockouts(t *testing.T) {
	t.Parallel()
	network := realhost.NewNetwork(t)
	laptop := bootSSH(t, "t", lockoutRecipe(), network)
	servers := []*managed{bootSSH(t, "a", lockoutRecipe(), network), bootSSH(t, "b", lockoutRecipe(), network)}
	laptop.put("catalog.yaml", "strict: true\n")
	laptop.Write("/home/op/.ssh/config", "ControlMaster auto\nControlPath ~/master-%h\nControlPersist 10m\n")
	for _, s := range servers {
		s.Write("/home/nopw/.ssh/authorized_keys", laptop.Shell("cat /etc/ssh/keys")+"\n")
		s.Shell("chown -R nopw: /home/nopw; sed -i /^AuthorizedKeysFile/d /etc/ssh/sshd_config.d/test.conf; systemctl restart ssh")
		laptop.put("hosts/"+s.Name()+".yaml", fmt.Sprintf("name: %s\nssh: nopw@%s\nroles: [t]\nlabels: {server: 'yes'}\n", s.Name(), s.Address()))
	}
	login := func(s *managed) string { return "ssh -S none nopw@" + s.Address() + " sudo -n sh -c set" }

	traced := servers[0]
	tracer := traced.Start("sh", "-c", "exec strace -qq -ff -e trace=openat,execve -o /root/trace -p $(systemctl show -P MainPID ssh)")
	traced.await("grep -q '^TracerPid:.[1-9]' /proc/$(systemctl show -P MainPID ssh)/status")
	laptop.operator(0, login(traced), asRoot)
	traced.Shell("kill $(sed -n 's/^TracerPid://p' /proc/$(systemctl show -P MainPID ssh)/status)")
	trace := tracer.Wait()
	files := strings.Fields(traced.Shell(listLoginFiles))

	traced.mentionsAll(strings.Join(files, " "), "/usr/bin/sudo", "/etc/pam.d/sshd", "/home/nopw/.ssh/authorized_keys")
	if t.Failed() {
		t.Fatalf("strace: %s\n%s", trace, traced.Try("head /root/trace.*"))
	}

	// apply returns the output of an apply, after which both hosts must accept a login.
	apply := func(t *testing.T, resource string) string {
		m := laptop.in(t)
		m.resources(resource)
		out := m.operator(0, "gyrum ssh apply --auto-confirm label.server=yes || true")
		t.Log(out)
		for _, s := range servers {
			m.operator(0, login(s), asRoot)
		}
		return out
	}
	t.Run("the mode of home", func(t *testing.T) {
		out := apply(t, `- {type: directory, path: /home, mode: "0750"}`)
		laptop.in(t).mentionsAll(out, undoneAtOnce, "The change was undone on", "not started")
	})

	type damage struct{ file, breakage string }
	var cases []damage
	generated, random := 4, seed.Rand(t)
	if seed.Full() { // the undo has to work without the C library, the user database and a shell
		generated = 30
		libc := traced.Shell("realpath /lib/*/libc.so.6")
		cases = []damage{{libc, `content: "broken\n"`}, {"/etc/passwd", `content: "broken\n"`}, {"/usr/bin/dash", "state: absent"},
			{"/home/nopw/.ssh/authorized_keys", "owner: plain"}, {"/home/nopw/.ssh/authorized_keys", `mode: "0666"`}, {"/etc/sudoers", "owner: plain"}}
	}
	for range generated {
		cases = append(cases, damage{files[random.IntN(len(files))], breakages[random.IntN(len(breakages))]})
	}
	for _, c := range cases {
		file, breakage := c.file, c.breakage
		passed := t.Run(file+" "+breakage, func(t *testing.T) {
			for _, s := range servers {
				s.in(t).Shell("test ! -e " + file + " || cp -a --remove-destination " + file + " /root/saved")
			}
			apply(t, fmt.Sprintf("- {type: file, path: %s, %s}", file, breakage))
			for _, s := range servers { // a change that the login survives stays
				s.in(t).Shell("test ! -e /root/saved || mv -f /root/saved " + file)
			}
		})
		if !passed {
			return // the hosts may be lost
		}
	}
}
