package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// webServer listens on the port in its argument and behaves as /etc/web.conf says. /run/sick breaks it until its next start.
const webServer = `use IO::Socket::INET; $| = 1; $SIG{PIPE} = 'IGNORE'; unlink '/run/sick';
sub load { open my $f, '/etc/web.conf'; $mode = <$f>; print "running in mode $mode\n" }
load; $SIG{HUP} = \&load;
sleep 7 if $mode eq 'slow';
$s = $ENV{LISTEN_FDS} ? IO::Socket::INET->new_from_fd(3, 'r') : IO::Socket::INET->new(LocalAddr => "127.0.0.1:$ARGV[0]", Listen => 99, ReuseAddr => 1) or sleep;
while (1) {
	$c = $s->accept or next;
	while (<$c>) { last if /^\r$/ }
	print $c 'HTTP/1.0 ', $mode eq 'bad' || -e '/run/sick' ? 503 : 200, " $mode\r\n\r\n"; close $c;
	die "out of luck\n" if $mode eq 'crash';
}`

const (
	webURL    = `http: "http://127.0.0.1:8080/healthz"`
	impatient = ", timeout: 2s"
)

func (m *managed) installWebServer() {
	m.Write("/srv/web.pl", webServer)
	m.unit("web.service", "[Unit]\nStartLimitIntervalSec=0\n[Service]\nExecStart=perl /srv/web.pl 8080\nExecReload=kill -HUP $MAINPID\n")
}

// declareWeb declares the server with a mode. on is restart or reload.
func (m *managed) declareWeb(mode, on, health string) {
	m.resources(fmt.Sprintf(`- {type: file, path: /etc/web.conf, content: %s}
		- {type: systemd_unit, name: web.service, state: started, %s_on: ["file:/etc/web.conf"], health: {%s}}`, mode, on, health))
}

// fetchWeb prints the answer on port 8080 without its header fields.
const fetchWeb = `bash -c 'exec 3<>/dev/tcp/127.0.0.1/8080; printf "GET / HTTP/1.0\r\n\r\n" >&3; tr -d "\r" <&3 | grep -v : | xargs' 2>/dev/null || true`

// exits asserts the exit code of a command and parts of its output.
func (m *managed) exits(code int, r realhost.Result, parts ...string) {
	m.t.Helper()
	if r.Code != code {
		m.t.Fatalf("want exit code %d: %s", code, r)
	}
	for _, part := range parts {
		if !strings.Contains(r.Stdout+r.Stderr, part) {
			m.t.Errorf("the output lacks %q: %s", part, r)
		}
	}
}

func TestHealthProbes(t *testing.T) {
	t.Parallel()
	host := boot(t, realhost.Bind{Outside: repository() + "/packaging", Inside: "/p"})
	host.installWebServer()
	in := func(name string, test func(m *managed)) {
		t.Run(name, func(t *testing.T) {
			host.in(t).Shell("systemctl stop web.service")
			test(host.in(t))
		})
	}
	in("a slow start is awaited and not interrupted", func(m *managed) {
		m.declareWeb("slow", "restart", "tcp: 8080")
		m.exits(0, m.apply().result)
		m.prints(fetchWeb, "HTTP/1.0 200 slow")
		m.Shell("systemctl restart web.service")
		pid := m.property("web.service", "MainPID")
		m.exits(0, m.apply().result)
		m.prints("systemctl show -P MainPID web.service", pid)
		m.prints(fetchWeb, "HTTP/1.0 200 slow")
	})
	in("an unhealthy service is never green", func(m *managed) {
		m.declareWeb("bad", "restart", webURL+impatient)
		for range 2 {
			m.exits(1, m.apply().result, "is not healthy after 2s", "status 503", "running in mode bad")
		}
		m.exits(2, m.check("--record", "/root/tape").result, `"unhealthy"`)
		m.exits(1, m.Run(command("doctor")...), "web.service fails its health probe", "status 503", "running in mode bad")
		m.Shell("systemctl stop web.service")
		m.exits(2, m.check("--replay", "/root/tape").result, "status 503")
	})
	for _, on := range []string{"restart", "reload"} {
		in("a failed "+on+" is undone", func(m *managed) {
			m.declareWeb("good", on, webURL)
			m.converge()
			m.declareWeb("bad", on, webURL+impatient)
			m.exits(1, m.apply("--undo-on-failure").result, "status 503", "was undone")
			m.awaitOutput(fetchWeb, "HTTP/1.0 200 good")
		})
	}
	in("a service that falls ill is restarted", func(m *managed) {
		m.declareWeb("good", "restart", webURL+", timeout: 8s")
		m.converge()
		m.Shell("touch /run/sick")
		m.exits(0, m.apply("--confirm-plan", m.check().last().PlanHash, "--auto-confirm=false").result)
		m.prints(fetchWeb, "HTTP/1.0 200 good")
	})
	in("a rehearsal probes the copy", func(m *managed) {
		m.declareWeb("good", "restart", webURL)
		m.converge()
		m.declareWeb("bad", "restart", webURL+impatient)
		m.exits(1, m.Run(command("rehearse")...), "status 503")
		m.declareWeb("better", "restart", webURL)
		m.exits(0, m.Run(command("rehearse")...))
		m.prints(fetchWeb, "HTTP/1.0 200 good")
	})
	in("a crash after the first answer", func(m *managed) {
		m.declareWeb("crash", "restart", webURL+", timeout: 1h")
		m.exits(1, m.apply().result, "out of luck")
		m.Shell("mkdir /run/systemd/system/web.service.d; printf '[Service]\\nRestart=always\\nRestartSec=0\\n' >/run/systemd/system/web.service.d/a.conf")
		defer m.Shell("rm -r /run/systemd/system/web.service.d; systemctl daemon-reload")
		m.exits(1, m.apply().result, "out of luck")
		m.exits(2, m.check().result)
	})
	in("another process has the port", func(m *managed) {
		m.Shell("printf good >/etc/web.conf; systemd-run -q -u squatter perl /srv/web.pl 8080")
		defer m.Shell("systemctl stop squatter gyrum-agent")
		m.awaitOutput(fetchWeb, "HTTP/1.0 200 good")
		m.declareWeb("good", "restart", webURL+impatient)
		m.exits(1, m.apply().result, "belongs to squatter.service")
		m.exits(2, m.check().result, "belongs to squatter.service")
		m.Shell("ln -s /opt/gyrum/gyrum /usr/bin; cp /p/units/gyrum-agent.service /p/units/gyrum-check.service /p/units/gyrum-firewall* /run/systemd/system; " +
			"echo GYRUM_CATALOG=/c >/etc/default/gyrum; systemctl daemon-reload")
		for _, unit := range []string{"gyrum-check", "gyrum-agent"} {
			m.Shell("rm /var/lib/gyrum/status.json; systemctl start " + unit)
			m.awaitOutput("grep -so unhealthy /var/lib/gyrum/status.json | head -1", "unhealthy")
		}
		m.declareWeb("good", "restart", webURL+", listener: squatter.service")
		m.exits(0, m.check().result)
	})
	in("socket activation, and a unit that consists of others", func(m *managed) {
		m.Write("/etc/web.conf", "good")
		m.unit("web.socket", "[Socket]\nListenStream=8080\n")
		m.unit("part.service", "[Unit]\nPartOf=all.target\n[Service]\nExecStart=perl /srv/web.pl 8081\n")
		m.unit("all.target", "[Unit]\nWants=part.service\n")
		m.resources(`- {type: systemd_unit, name: web.socket, state: started}
			- {type: systemd_unit, name: web.service, state: started, health: {` + webURL + `}}
			- {type: systemd_unit, name: all.target, state: started, health: {tcp: 8081}}`)
		m.converge()
		m.Shell("systemctl stop part.service")
		m.exits(2, m.check().result, "TCP port 8081: connection refused")
	})
}

// probePrivateAddress probes a service that listens only on the host's address in its test network.
func (m *managed) probePrivateAddress() {
	m.unit("private.service", "[Service]\nExecStart=perl /srv/private.pl 8080\n")
	m.Write("/srv/private.pl", strings.NewReplacer("127.0.0.1", m.Address(), ": 200", ": 401").Replace(webServer))
	declare := func(health string) {
		m.resources("- {type: systemd_unit, name: private.service, state: started, health: {" + health + "}}")
	}
	url := `http: "http://` + m.Address() + `:8080/"`
	declare(url + ", status: 401, tcp: 8080, address: " + m.Address())
	m.converge()
	// With this setting, which load balancers use, a host can bind addresses that it does not have.
	m.Shell("echo 1 >/proc/sys/net/ipv4/ip_nonlocal_bind")
	for health, want := range map[string]string{
		url + ", timeout: 1s":                          "status 401",
		"tcp: 8080, address: 192.0.2.200, timeout: 1s": "192.0.2.200 is not an address of this host",
	} {
		declare(health)
		m.exits(2, m.check().result, want)
	}
	m.Shell("systemctl stop private.service")
}

func TestSSHWavesProbeHealth(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootSSH(t, "t", realhost.WithArchive(), realhost.NewNetwork(t))
	m.installWebServer()
	m.probePrivateAddress()
	m.declareWeb("bad", "restart", webURL+impatient)
	m.operator(1, "gyrum ssh apply --auto-confirm", "web.service is not healthy", "status 503", "running in mode bad")

	m.resources(`- {type: command, id: "command:count", run: "echo x >>/srv/count", creates: /srv}`)
	m.operator(0, "gyrum ssh apply --auto-confirm --rerun command:count --soak 1s")
	m.prints("cat /srv/count", "x")
}
