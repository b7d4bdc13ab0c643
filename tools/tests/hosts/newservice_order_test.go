package hosts

import (
	"fmt"
	"testing"
)

func TestANewServiceGetsTheFilesThatFollowItsUnit(t *testing.T) {
	t.Parallel()
	m := bootForNewServices(t)
	m.put("hosts/t.yaml", "name: t\nssh: nopw@t\nroles: [a, b, c]\n")
	const apply = "gyrum ssh apply --auto-confirm"

	start := func(name string) string {
		return "- {type: systemd_unit, name: " + name + ".service, state: started}\n"
	}
	install := func(name string) string {
		return "- {type: package, name: " + name + ", recommends: false}\n" + start(name)
	}
	const keptCache = "- {type: systemd_unit, name: memcached.service, state: started, restart_on: []}\n"
	run := func(name, script string) string {
		const command = "- {type: command, id: command:%s, run: %q, creates: /root/%[1]s}\n"
		return fmt.Sprintf(command, name, script+" && touch /root/"+name)
	}
	memcached := func(more string) string {
		return storyFile("/etc/memcached.conf", "-u memcache\n-l 127.0.0.1\n"+more+"\n")
	}
	askCache := func(request string) string {
		return `bash -c 'exec 3<>/dev/tcp/127.0.0.1/12300; printf "` + request + `\r\nquit\r\n" >&3; tr -d "\r" <&3'`
	}

	t.Run("a failed restart fails the apply, and is undone", func(t *testing.T) {
		m := m.in(t)
		m.storyRoles(install("memcached") + memcached("--no-such-option"))
		m.operator(1, apply+" --undo-on failure", "memcached.service", "the apply failed and was undone")
		m.Shell("! systemctl is-active memcached")
		m.Shell("apt-get purge -qy memcached; rm -f /etc/memcached.conf; systemctl reset-failed")
	})

	t.Run("guessed, known and environment files, also of another role", func(t *testing.T) {
		m := m.in(t)
		m.storyRoles(install("memcached") + memcached("-p 12300") +
			run("fill", askCache(`set k 0 0 4\r\nkept`)) +
			nextRole + install("nginx") + install("slapd") +
			nextRole + storyFile("/etc/nginx/conf.d/a.conf", "server { listen 12301; }\n") +
			storyFile(newServices[2].path, fmt.Sprintf(newServices[2].content, 12302)))
		m.operator(0, apply, "needed a restart")

		m.prints(askCache("get k")+" | grep kept", "kept")
		m.Await(connectTo(12301))
		m.Await(connectTo(12302))
		m.lacksProblem("gyrum ssh check && ")
	})

	t.Run("a service that ran before stays untouched if it takes no restarts", func(t *testing.T) {
		m := m.in(t)
		m.storyRoles(keptCache + memcached("-p 12310"))
		m.operator(0, apply)
		m.prints(askCache("get k")+" | grep kept", "kept")
	})

	t.Run("a service keeps what a command has given it", func(t *testing.T) {
		m := m.in(t)
		m.Shell("systemctl stop memcached; sed -i s/12310/12300/ /etc/memcached.conf")
		m.storyRoles(keptCache +
			run("initialize", "until "+connectTo(12300)+"; do sleep 0.1; done; "+askCache(`set k 0 0 4\r\nkept`)) +
			memcached("-p 12300 -m 32"))
		m.operator(0, apply)
		m.prints(askCache("get k")+" | grep kept", "kept")
	})

	t.Run("a refused file is not loaded", func(t *testing.T) {
		m := m.in(t)
		m.Shell("systemctl stop nginx")
		// Its test waits for the command, which may bring the certificate.
		const site = "server { listen 12305 ssl; ssl_certificate /root/none.pem; ssl_certificate_key /root/none.key; }"
		m.storyRoles(start("nginx") + run("wait", "true") +
			storyFile("/etc/nginx/conf.d/b.conf", site) + run("ask", connectTo(12301)))
		m.operator(1, apply, "the old files were restored")
		m.Shell("test -e /root/ask && " + connectTo(12301))
	})

	job := storyFile("/etc/systemd/system/job.service", "[Unit]\nRequires=nginx.service\nAfter=nginx.service\n"+
		"[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=sh -c 'echo ran >>/root/job'\n") + start("job")
	site := func(port int) string {
		return storyFile("/etc/nginx/conf.d/a.conf", fmt.Sprintf("server { listen %d; }\n", port))
	}
	for _, c := range []struct {
		name, resources string
		port            int
	}{
		{"a job that requires it starts after the restart", start("nginx") + site(12311) + job, 12311},
		{"that job does not run twice", start("nginx") + job + site(12312), 12312},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := m.in(t)
			m.Shell("systemctl stop nginx; rm -f /root/job")
			m.storyRoles(c.resources)
			m.operator(0, apply)
			m.prints("cat /root/job", "ran")
			m.Await(connectTo(c.port))
		})
	}
}
