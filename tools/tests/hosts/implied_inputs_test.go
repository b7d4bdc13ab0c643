package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// These tests apply over SSH, which has no second pass, so that each action must be in the plan.

// startedUnit declares a started service with further fields.
func startedUnit(name string, fields ...string) string {
	fields = append([]string{"type: systemd_unit", "name: " + name + ".service", "state: started"}, fields...)
	return "- {" + strings.Join(fields, ", ") + "}\n"
}

// deploys applies some resources over SSH, and returns the output on one line.
func (m *managed) deploys(code int, resources string, texts ...string) string {
	m.t.Helper()
	m.resources(resources)
	return m.says(code, sshApply, texts...)
}

// keepsRunning asserts that a unit has the same process after a function as before.
func (m *managed) keepsRunning(unit string, during func()) {
	m.t.Helper()
	before := m.property(unit, "InvocationID")
	during()
	m.prints("systemctl show -P InvocationID "+unit, before)
}

func answeringSite(name string, port int, answer string) string {
	site := fmt.Sprintf("server { listen %d; return 200 %s; }\n", port, answer)
	return storyFile("/etc/nginx/conf.d/"+name+".conf", site)
}

func (m *managed) awaitAnswer(port int, answer string) {
	m.t.Helper()
	m.Await(fmt.Sprintf(`bash -c 'exec 3<>/dev/tcp/127.0.0.1/%d; printf "GET / HTTP/1.0\r\n\r\n" >&3; grep -qx %s <&3'`,
		port, answer))
}

func cacheOnPort(port int, more string) string {
	return storyFile("/etc/memcached.conf", fmt.Sprintf("-u memcache\n-l 127.0.0.1\n-p %d\n%s", port, more))
}

func TestAServiceGetsTheFilesThatItReads(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootForNewServices(t, "nginx", "redis-server", "postgresql")
	m.Shell("systemctl start nginx redis-server postgresql")

	m.sshCase("a reload", reloadsForEveryKindOfFile)
	m.sshCase("a command between two files", loadsBeforeAndAfterACommand)
	m.sshCase("a deleted file", reloadsForADeletedFile)
	m.sshCase("a restart", restartsANewCache)
	m.sshCase("databases", sparesDatabases)
	m.sshCase("units that must not restart", sparesVitalUnits)
	m.sshCase("a validator", validatesAnImpliedInput)
}

func reloadsForEveryKindOfFile(m *managed) {
	nginx := startedUnit("nginx")
	m.keepsRunning("nginx", func() {
		m.deploys(0, nginx+answeringSite("a", 8001, "one"), "nginx.service reload")
		m.awaitAnswer(8001, "one")

		m.resources(nginx + answeringSite("a", 8001, "two"))
		m.says(2, sshApply+" --skip systemd_unit", "nothing in this run makes nginx.service load")
		m.awaitAnswer(8001, "one")
		m.says(0, sshApply, "nginx.service reload")
		m.awaitAnswer(8001, "two")

		m.deploys(0, nginx+answeringSite("a", 8001, "three"))
		m.says(0, sshUndo)
		m.awaitAnswer(8001, "two")

		m.Shell("touch /etc/nginx/conf.d/a.conf")
		m.resources(nginx + answeringSite("a", 8001, "two"))
		m.says(0, "gyrum ssh check")

		listing := startedUnit("nginx", `reload_on: ["file:/etc/nginx/conf.d/a.conf"]`) +
			answeringSite("a", 8001, "two")
		m.put("host-roles/t/files/sites/b.conf", "server { listen 8002; return 200 copied; }\n")
		for i, resource := range []string{
			"- {type: directory, path: /etc/nginx/sites-enabled, source: sites}\n",
			`- {type: line, path: /etc/nginx/sites-available/default, key: c, ` +
				`line: "server { listen 8003; return 200 copied; }"}` + "\n",
			storyFile("/srv/d.conf", "server { listen 8004; return 200 copied; }\n") +
				"- {type: symlink, path: /etc/nginx/conf.d/d.conf, target: /srv/d.conf}\n",
		} {
			listing += resource
			m.deploys(0, listing, "nginx.service reload")
			m.awaitAnswer(8002+i, "copied")
		}
	})

	m.deploys(2, answeringSite("a", 8001, "four"), "declare that unit with state: started")
	m.awaitAnswer(8001, "two")
	m.deploys(0, nginx+answeringSite("a", 8001, "four"))
	m.awaitAnswer(8001, "four")

	m.deploys(2, answeringSite("a", 8001, "five"))
	m.Shell("sed -i -z -E 's/,\\s*\"may_act\": ?true//' /var/lib/gyrum/loads-due.json") // as 0.11.0 has written it
	m.saysNot(m.deploys(2, nginx+answeringSite("a", 8001, "five")), "nginx.service reload")
	m.awaitAnswer(8001, "four")
	m.Shell("systemctl reload nginx")
}

func loadsBeforeAndAfterACommand(m *managed) {
	prove := fmt.Sprintf("- {type: command, id: command:prove, run: %q, creates: /root/proved}\n",
		connectTo(8011)+" && touch /root/proved")
	m.keepsRunning("nginx", func() {
		m.deploys(0, answeringSite("proof", 8011, "proof")+startedUnit("nginx")+prove+answeringSite("tls", 8012, "tls"))
	})
	m.awaitAnswer(8012, "tls")
}

func reloadsForADeletedFile(m *managed) {
	nginx := startedUnit("nginx")
	isClosed := func(port int) { m.Await("! " + connectTo(port)) }
	m.deploys(0, nginx+answeringSite("cleaned", 8021, "here"))
	m.resources(nginx)
	m.exits(0, m.Run(command("cleanup", "--auto-confirm")...))
	isClosed(8021)

	m.put("catalog.yaml", "prune: true\n")
	defer m.put("catalog.yaml", "prune: false\n")
	m.deploys(0, nginx+answeringSite("pruned", 8022, "here"))
	m.deploys(0, nginx, "nginx.service reload")
	isClosed(8022)

	m.Write("/etc/nginx/conf.d/stray.conf", "server { listen 8023; return 200 here; }\n")
	m.Shell("systemctl reload nginx")
	m.awaitAnswer(8023, "here")
	m.deploys(0, nginx+"- {type: directory, path: /etc/nginx/conf.d, only_declared: true}\n", "nginx.service reload")
	isClosed(8023)
}

func restartsANewCache(m *managed) {
	const install = "- {type: package, name: memcached, recommends: false}\n" +
		"- {type: command, id: command:gate, run: test -e /root/open && touch /root/passed, creates: /root/passed}\n"
	cache := startedUnit("memcached")
	m.deploys(1, install+cacheOnPort(8031, "")+cache)
	m.Shell("touch /root/open")
	m.says(0, sshApply, "memcached.service restart")
	m.Await(connectTo(8031))
	m.keepsRunning("memcached", func() { m.says(0, sshApply) })

	m.resources(cacheOnPort(8032, "--no-such-option\n") + cache)
	m.says(1, sshApply+" --undo-on unhealthy", "undone")
	m.Await(connectTo(8031))

	m.deploys(0, cacheOnPort(8033, "")+cache)
	m.Await(connectTo(8033))
	m.says(0, sshUndo)
	m.Await(connectTo(8031))

	m.keepsRunning("memcached", func() {
		m.deploys(0, cacheOnPort(8034, "")+startedUnit("memcached", "restart_on: []"), "may not have loaded")
	})
	m.Shell("systemctl restart memcached")
}

func sparesDatabases(m *managed) {
	const limit = "- {type: line, path: /etc/redis/redis.conf, key: limit, line: maxmemory 64mb}\n"
	m.keepsRunning("redis-server", func() {
		report := m.deploys(2, limit+startedUnit("redis-server"))
		m.mentionsAll(report, "redis-server.service has not loaded", "run systemctl restart redis-server.service")
	})
	m.Shell("systemctl restart redis-server")
	m.says(0, "gyrum ssh check")

	settings := func(text string) string {
		return storyFile("/etc/postgresql/15/main/conf.d/t.conf", text) + startedUnit("postgresql")
	}
	shows := func(name, value string) {
		m.Await(fmt.Sprintf("cd /; runuser -u postgres -- psql -Atc 'show %s' | grep -qx %s", name, value))
	}
	m.keepsRunning("postgresql@15-main", func() {
		m.deploys(0, settings("work_mem = 9MB\n"), "postgresql.service reload")
		shows("work_mem", "9MB")
		m.deploys(2, settings("work_mem = 10MB\nmax_connections = 77\n"), "max_connections needs a restart")
		shows("work_mem", "10MB")
	})
	m.Shell("systemctl restart postgresql@15-main")
	m.says(0, "gyrum ssh check")
}

func sparesVitalUnits(m *managed) {
	const sleeps = "ExecStart=/bin/sh -c 'exec sleep infinity' /srv/%s.conf\n"
	units := map[string]string{
		"job":      "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/cat /srv/%s.conf\n",
		"refusing": "[Unit]\nRefuseManualStop=yes\n[Service]\n" + sleeps,
		"manager":  "[Service]\nDelegate=yes\n" + sleeps,
		"filter":   "[Unit]\nBefore=network-pre.target\n[Service]\n" + sleeps,
		"store": "[Service]\n" +
			"ExecStart=/usr/bin/flock /var/lib/store.data sh -c 'exec sleep infinity' /srv/%s.conf\n",
		"sessions": "[Service]\nExecStart=/usr/bin/redis-server /srv/%s.conf\n",
		"required": "[Service]\n" + sleeps,
		"plain":    "[Service]\nExecStart=/usr/bin/flock /run/plain.pid sh -c 'exec sleep infinity' /srv/%s.conf\n",
	}
	m.unit("undeclared.service", "[Unit]\nRequires=required.service\n[Service]\nExecStart=/bin/sleep infinity\n")

	var resources string
	before := map[string]string{}
	for name, text := range units {
		m.Write("/srv/"+name+".conf", "port 8041\n")
		m.unit(name+".service", fmt.Sprintf(text, name))
		m.Shell("systemctl start " + name)
		before[name] = m.property(name, "InvocationID")
		resources += storyFile("/srv/"+name+".conf", "port 8042\n") + startedUnit(name)
	}
	m.Shell("systemctl start undeclared")

	m.deploys(0, resources)
	for name, was := range before {
		isRestarted := m.property(name, "InvocationID") != was
		if isRestarted != (name == "plain") {
			m.t.Errorf("%s: restarted is %v", name, isRestarted)
		}
	}
}

func validatesAnImpliedInput(m *managed) {
	unit := startedUnit("plain", "validate: grep -q port /srv/plain.conf")
	m.keepsRunning("plain", func() { m.deploys(1, storyFile("/srv/plain.conf", "nonsense\n")+unit) })
	m.prints("cat /srv/plain.conf", "port 8042")
}

func TestSystemFilesTakeEffect(t *testing.T) {
	t.Parallel()
	m := bootForNewServices(t)

	m.sshCase("sysctl.d", loadsChangedKeys)
	m.sshCase("tmpfiles.d", createsTemporaryFiles)
	m.sshCase("definitions of undeclared services", reportsOldDefinitions)
	m.sshCase("networkd", reloadsNetworks)
	t.Run("an undo in sysctl.d", func(t *testing.T) { restoresKernelValues(bootSSH(t, "t", lockoutRecipe(), nil)) })
	t.Run("the environment of a quadlet", func(t *testing.T) { restartsAContainer(bootForPodman(t, "podman")) })
}

func loadsChangedKeys(m *managed) {
	const (
		file = "/etc/sysctl.d/90-app.conf"
		read = "cd /proc/sys/net/ipv4; cat ip_default_ttl tcp_syn_retries tcp_fin_timeout | xargs"
		// A container cannot write the last key.
		keys = "net.ipv4.tcp_syn_retries = 3\nnet.ipv4.tcp_fin_timeout = 31\nvm.swappiness = 7\n"
	)
	m.Shell("test ! -w /proc/sys/vm/swappiness")
	m.Write("/etc/sysctl.d/95-later.conf", "net.ipv4.tcp_fin_timeout = 32\nnet.ipv4.tcp_keepalive_probes = 2\n")

	m.deploys(0, storyFile(file, keys+"net.ipv4.ip_default_ttl = 70\n"), "loads the change with systemd-sysctl")
	m.prints(read, "70 3 32")
	m.prints("cat /proc/sys/net/ipv4/tcp_keepalive_probes", "9")

	m.Shell("echo 4 >/proc/sys/net/ipv4/tcp_syn_retries") // as Docker sets ip_forward
	m.saysNot(m.deploys(0, storyFile(file, keys+"net.ipv4.ip_default_ttl = 71\n")), "could not be loaded")
	m.prints(read, "71 4 32")
	m.says(0, sshUndo)
	m.prints(read, "70 4 32")

	m.deploys(2, storyFile(file, keys+"net.ipv4.ip_default_ttl = many\n"), "the kernel has refused a value")
	m.deploys(0, storyFile(file, keys+"net.ipv4.ip_default_ttl = 72\n"))
	m.prints("cat /proc/sys/net/ipv4/ip_default_ttl", "72")
}

func restoresKernelValues(m *managed) {
	const (
		file = "/etc/sysctl.d/80-harden.conf"
		read = "cd /proc/sys/net/ipv4; cat tcp_retries2 ip_forward | xargs"
		keys = "net.ipv4.tcp_retries2 = 7\nnet.ipv4.ip_forward = "
	)
	m.prints("echo 0 >/proc/sys/net/ipv4/ip_forward; "+read, "15 0")
	m.deploys(0, storyFile(file, keys+"1\n"))
	m.prints(read, "7 1")
	m.says(0, sshUndo)
	m.prints(read, "15 0")

	// A refused value makes the apply load the file twice.
	m.deploys(2, storyFile(file, keys+"many\n"), "the kernel has refused a value")
	m.prints(read, "7 0")
	m.says(0, sshUndo)
	m.prints(read, "15 0")

	m.Shell("ip link add docker0 type bridge; echo 1 >/proc/sys/net/ipv4/ip_forward") // as Docker does
	m.deploys(0, storyFile(file, keys+"0\n"))
	m.prints(read, "7 1")
	m.Shell("ip link delete docker0")
}

func createsTemporaryFiles(m *managed) {
	m.Shell("mkdir -p /srv/t/dir; cd /srv/t; for f in f F w L r e dir/file; do echo kept >$f; done")
	m.Write("/etc/tmpfiles.d/a.conf", "d /run/first 0700\nd /run/other\n")
	const lines = "d /run/app 0750 - app\nd /run/first 0777\n" +
		"f+ /srv/t/new - - - - new  text\nf+ /srv/t/f\nF /srv/t/F\n" +
		"w /srv/t/w - - - - lost\nL+ /srv/t/L - - - - /etc\nr /srv/t/r\nD /srv/t/dir - - - 0\n"

	m.deploys(0, storyFile("/etc/tmpfiles.d/b.conf", lines)+"- {type: group, name: app}\n",
		"loads the change with systemd-tmpfiles")
	m.prints("stat -c '%G %a' /run/app; cat /srv/t/new", "app 750\nnew  text")
	m.prints("cd /srv/t; cat f F w L r e dir/file | uniq -c | xargs", "7 kept")
	m.Shell("test ! -e /run/first && test ! -e /run/other")

	m.Shell("chmod 700 /run/app")
	m.deploys(0, storyFile("/etc/tmpfiles.d/b.conf", lines+"d /run/app2 0711\n")+"- {type: group, name: app}\n")
	m.prints("stat -c %a /run/app /run/app2 | xargs", "700 711")
}

func reportsOldDefinitions(m *managed) {
	const dir = "/etc/systemd/system/"
	daemon := func(color string) string {
		return "[Service]\nEnvironment=COLOR=" + color + "\nExecStart=/bin/sleep infinity\n"
	}
	m.unit("own.service", daemon("red"))
	m.unit("own@.service", daemon("red"))
	m.unit("tick.service", daemon("red"))
	m.Write("/lib/systemd/system/packaged@.service", daemon("red"))
	m.Shell("systemctl daemon-reload; systemctl start own own@1 packaged@1; mkdir " + dir + "packaged@.service.d")

	m.deploys(0, storyFile(dir+"own.service", "[Unit]\nDescription=new\n"+daemon("red")+"Restart=always\n")+
		storyFile(dir+"tick.service", daemon("blue"))+
		storyFile(dir+"packaged@.service.d/t.conf", "[Service]\nEnvironment=COLOR=blue\n"),
		"packaged@1.service may not have loaded")

	report := m.deploys(2, storyFile(dir+"own.service", daemon("blue"))+storyFile(dir+"own@.service", daemon("blue")))
	m.followAdvice(report, "systemctl restart own.service", "systemctl restart '?own@1.service'?")
	m.prints("grep -c COLOR=blue /proc/$(systemctl show -P MainPID own@1)/environ", "1")
	m.says(0, "gyrum ssh check")
}

func reloadsNetworks(m *managed) {
	m.Shell("systemctl start systemd-networkd; mkdir -p /etc/systemd/networkd.conf.d")
	network := storyFile("/etc/systemd/network/spare.network",
		"[Match]\nName=lo\n[Network]\nKeepConfiguration=yes\nAddress=198.51.100.7/24\n")
	m.keepsRunning("systemd-networkd", func() {
		m.deploys(0, network+startedUnit("systemd-networkd"), "systemd-networkd.service reload")
		m.Await("grep -q 198.51.100.7 /proc/net/fib_trie")

		const file = "/etc/systemd/networkd.conf.d/t.conf"
		unit := startedUnit("systemd-networkd", `reload_on: ["file:`+file+`"]`)
		m.deploys(1, network+storyFile(file, "[Network\n")+unit, "Invalid section header")
		m.deploys(2, network+storyFile(file, "[Network]\nSpeedMeter=yes\n")+unit, "networkd.conf needs a restart")
	})
	m.Shell("systemctl restart systemd-networkd")
	m.says(0, "gyrum ssh check")
}

func restartsAContainer(m *managed) {
	m.Shell("mkdir -p " + quadletDir)
	m.put("hosts/t.yaml", "name: t\nroles: [t]\n")
	declare := func(color string) {
		quadlet := containerQuadlet("shop", "localhost:5000/web:1", "Network=none\nEnvironmentFile=/etc/shop.env\n")
		m.resources(storyFile("/etc/shop.env", "COLOR="+color+"\n") + storyFile(quadletDir+"shop.container", quadlet) +
			startedUnit("shop"))
	}
	declare("red")
	m.converge()

	declare("blue")
	expectReport(m.t, "the plan", m.check(), 2, "systemd_unit:shop.service")
	m.converge()
	m.prints("podman inspect shop | grep -o 'COLOR=[a-z]*' | sort -u", "COLOR=blue")
}
