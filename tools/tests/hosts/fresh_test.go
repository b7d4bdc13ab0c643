package hosts

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"gyrum.ai/internal/util/poll"
	"gyrum.ai/tools/tests/realhost"
)

// rebuild is what rehearse --fresh -o json prints.
type rebuild struct {
	Result string
	Exit   int `json:"exit_code"`
	Base   struct {
		Cached  bool
		Sources []string
	}
	StandIns []struct{ Subject, Text string } `json:"stand_ins"`
	NotShown []struct{ Subject, Text string } `json:"not_shown"`
}

func readRebuild(t testing.TB, code int, r realhost.Result) (got rebuild) {
	t.Helper()
	if err := json.Unmarshal([]byte(r.Stdout), &got); err != nil || r.Code != code || got.Exit != code {
		t.Fatalf("want exit code %d: %v: %s", code, err, r)
	}
	return got
}

// bootWithBase starts a host that has a root file system in /base.
func bootWithBase(t *testing.T, recipe realhost.Recipe) *managed {
	t.Helper()
	root, err := recipe.Build(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return boot(t, realhost.Bind{Outside: root, Inside: "/base"})
}

var onBase = command("rehearse", "--fresh", "--base", "/base")

func serviceFile(name, text string) string {
	return fmt.Sprintf("- {type: file, path: /etc/systemd/system/%s.service, content: %q}\n", name, text+"\n[Install]\nWantedBy=multi-user.target\n")
}

var metalService = serviceFile("metal", "[Unit]\nConditionVirtualization=!container\n[Service]\nExecStart=/bin/sleep infinity") +
	"- {type: systemd_unit, name: metal.service, state: started, enabled: true}\n"

func TestAFreshRehearsalFindsWhatARebuildWouldLack(t *testing.T) {
	t.Parallel()
	host := bootWithBase(t, realhost.Base())
	const sleeps = "[Service]\nExecStart=/bin/sleep infinity"

	t.Run("services and probes that do not survive the reboot", func(t *testing.T) {
		m := host.in(t)
		m.resources(serviceFile("good", sleeps) + serviceFile("forgotten", sleeps) + serviceFile("undeclared", sleeps) +
			serviceFile("volatile", "[Service]\nExecStart=/bin/sh -c 'test -e /tmp/ready || { echo no ready file; exit 1; }; exec sleep infinity'") +
			serviceFile("deaf", "[Service]\nExecStart=/usr/bin/perl /srv/listen") + `
			- {type: file, path: /srv/listen, content: "use IO::Socket::INET; -e '/tmp/ready' or warn 'not listening' and sleep; $s = IO::Socket::INET->new(LocalPort => 81, Listen => 99); 1 while $s->accept"}
			- {type: command, id: "command:once", run: "touch /tmp/ready /etc/once; systemctl start undeclared; hostnamectl", creates: /etc/once}
			- {type: systemd_unit, name: good.service, state: started, enabled: true}
			- {type: file, path: /etc/systemd/system/job.service, content: "[Service]\nExecStart=/opt/job\n"}
			- {type: file, path: /etc/systemd/system/job.timer, content: "[Timer]\nOnBootSec=1d\n[Install]\nWantedBy=timers.target\n"}
			- {type: systemd_unit, name: job.timer, state: started, enabled: true}
			- {type: file, path: /etc/cron.d/nightly, content: "@daily root true\n"}
			- {type: systemd_unit, name: forgotten.service, state: started}
			- {type: systemd_unit, name: volatile.service, state: started, enabled: true}
			- {type: systemd_unit, name: deaf.service, state: started, enabled: true, health: {tcp: 81, timeout: 5s}}`)
		r := m.Run(onBase...)
		m.exits(1, r, `the step "reboot" failed`, "forgotten.service ran before the reboot and not after it; it is not enabled",
			"undeclared.service ran before", "volatile.service ran before", "no ready file", "FAILED check", "FAILED probes",
			"deaf.service fails its health probe", "not listening",
			"job.service would fail when job.timer starts it: /opt/job does not exist", "/etc/cron.d/nightly would not run: cron is not running")
		if n := strings.Count(r.Stdout, "ran before the reboot"); n != 3 || strings.Contains(r.Stdout, "good.service") {
			t.Errorf("want three lost services: %s", r)
		}
	})
	t.Run("a role that does not converge twice", func(t *testing.T) {
		m := host.in(t)
		m.resources(`
			- {type: command, id: "command:again", run: "test ! -e /etc/a || echo more >>/etc/a", idempotent: false}
			- {type: file, path: /etc/a, content: a}`)
		m.exits(2, m.Run(onBase...), `the step "second apply" failed`, "it changed 1 resource again: file:/etc/a")
	})
	t.Run("a unit that refuses containers excuses no other failure", func(t *testing.T) {
		m := host.in(t)
		m.put("host-roles/u.yaml", "role: u\nversion: 1\ndescription: it succeeds at the second attempt\nresources:\n"+
			`  - {type: command, id: "command:flaky", run: "test -e /etc/tried && touch /etc/done || ! touch /etc/tried", creates: /etc/done}`)
		m.put("hosts/both.yaml", "name: both\nroles: [t, u]\n")
		m.resources(metalService)
		m.exits(1, m.Run(append(slices.Clone(onBase), "--host", "both")...), `the step "apply" failed`, "flaky", "does not start in a container")
	})
	t.Run("the host's own secret gets no stand-in", func(t *testing.T) {
		m := host.in(t)
		m.resources(`- {type: file, path: /etc/a, mode: "0600", content: {secret_ref: "file:/etc/missing"}}`)
		m.exits(1, m.Run(onBase...), `the step "apply" failed`, "file:/etc/missing")
	})
	t.Run("wrong bases", func(t *testing.T) {
		m := host.in(t)
		m.resources("")
		m.Shell("echo text >/root/text")
		for base, want := range map[string]string{"/": "not a fresh system", "/etc": "no etc/os-release", "/missing": "no such file", "/root/text": "tar:", "/dev/null": "neither"} {
			m.exits(1, m.Run(command("rehearse", "--fresh", "--base", base)...), "--base "+base+": ", want)
		}
		m.prints("ls /var/cache/gyrum/bases", "")
		m.exits(64, m.Run(command("rehearse", "--base", "/base")...), "needs --fresh")
		m.put("hosts/t.yaml", "name: t\nroles: [t]\nmachine: {os: {id: debian, codename: buster}}\n")
		r := m.Run(onBase...)
		if m.exits(1, r, "machine.os in the host record is debian buster"); strings.Contains(r.Stderr, "adopt --machine") {
			t.Errorf("the record may be another machine's: %s", r)
		}
	})
}

// Security claim: A fresh rehearsal uses stand-in secrets only for another machine's record, and
// lists them.
func TestAFreshRehearsalOfAnAbsentHost(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	if _, err := exec.LookPath("openssl"); err != nil {
		t.Skip("needs openssl")
	}
	m := bootWithBase(t, realhost.WithArchive())
	m.put("hosts/other.yaml", "name: other\nroles: [t]\nmachine: {os: {id: debian, codename: bookworm}}\n")
	sites, keys := "", ""
	for name, kind := range map[string]string{"rsa": "rsa:2048", "ec": "ec -pkeyopt ec_paramgen_curve:P-256", "secret": ""} {
		sites += fmt.Sprintf("server { listen 192.0.2.7:443 ssl; server_name %s; ssl_certificate %[1]s.crt; ssl_certificate_key %[1]s.key; }\n", name)
		certificate := `{secret_ref: "exec:certificate"}`
		if kind != "" {
			out, err := exec.Command("openssl", strings.Fields("req -x509 -nodes -keyout /dev/null -subj /CN=other -newkey "+kind)...).Output()
			if err != nil {
				t.Fatal(err)
			}
			certificate = fmt.Sprintf("%q", out)
		}
		keys += fmt.Sprintf("- {type: file, path: /etc/nginx/%s.crt, mode: \"0600\", content: %s}\n", name, certificate) +
			fmt.Sprintf("- {type: file, path: /etc/nginx/%s.key, mode: \"0600\", content: {secret_ref: \"file:/etc/keys/%[1]s\"}}\n", name)
	}
	m.put("secrets/hash.age", "encrypted for the host")
	m.resources("- {type: package, name: nginx}\n" + keys + metalService + fmt.Sprintf(`
		- {type: file, path: /etc/nginx/conf.d/tls.conf, content: %q}
		- {type: user, name: ann, password: {secret_ref: "age:secrets/hash.age"}}
		- {type: sysctl, name: vm.swappiness, value: 7}
		- {type: file, path: /etc/modules-load.d/x.conf, content: "dummy\n"}
		- {type: systemd_unit, name: srv-data.mount, state: started}
		- {type: command, id: "command:alone", run: "test $(grep -c : /proc/net/dev) = 1 && touch /etc/alone /gyrum-rehearsal/catalog/new", creates: /etc/alone}
		- {type: systemd_unit, name: nginx.service, state: started, enabled: true, validate: nginx -t, restart_on: ["file:/etc/nginx/**"], health: {tcp: 443, address: 192.0.2.7}}`, sites))
	trees := []string{"/etc", "/srv", "/opt", "/var/lib", "/c", "/base/etc", "/base/var/lib"}
	const state = "cat /proc/sys/vm/swappiness /proc/self/mountinfo; systemctl list-units --plain --no-legend --type=service"
	before, running := m.Snapshot(trees...), m.Shell(state)

	got := readRebuild(t, 0, m.Run(append(slices.Clone(onBase), "--host", "other", "-o", "json")...))
	if want := "[{age:secrets/hash.age a password hash} {exec:certificate a self-signed certificate} " +
		"{file:/etc/keys/ec a key that fits /etc/nginx/ec.crt, but cannot sign} {file:/etc/keys/rsa a key that fits /etc/nginx/rsa.crt, but cannot sign} " +
		"{file:/etc/keys/secret a private key}]"; fmt.Sprint(got.StandIns) != want {
		t.Errorf("stand-ins: %v\nwant %s", got.StandIns, want)
	}
	var named []string
	for _, remark := range got.NotShown {
		named = append(named, remark.Subject)
	}
	if want := "[sysctl:vm.swappiness systemd_unit:srv-data.mount file:/etc/modules-load.d/x.conf systemd_unit:metal.service]"; fmt.Sprint(named) != want || got.Result != "partial" {
		t.Errorf("the result is %s, and not shown are %v; want partial and %s", got.Result, got.NotShown, want)
	}
	if changes := before.Changes(m.Snapshot(trees...)); len(changes) > 0 || m.Shell(state) != running {
		t.Errorf("the machine has changed: %q\n%s\nwas\n%s", changes, m.Shell(state), running)
	}
}

func TestAFreshRehearsalOverSSHFromATarball(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootSSH(t, "t", realhost.WithArchive(), nil)
	// Like a provider's image, it has no machine ID and no host keys. Like a container's, it has a policy-rc.d.
	m.Shell(`cd /; printf '#!/bin/sh\nexit 101\n' >usr/sbin/policy-rc.d; chmod +x usr/sbin/policy-rc.d
		find ./srv/repo -name '*.deb' -size +20k >/run/large; mv etc/resolv.conf run; ln -s /root/victim etc/resolv.conf; echo intact >root/victim
		tar -cf /var/tmp/base.tar --one-file-system -X /run/large --exclude=./var/tmp/* --exclude=./var/log/journal --exclude=./usr/share/locale --exclude=./usr/share/doc \
			--exclude=./etc/machine-id --exclude='ssh_host_*' --exclude=./c --exclude=./opt/gyrum . || test $? = 1
		rm usr/sbin/policy-rc.d; useradd app; install -d -m 700 /etc/gyrum /etc/gyrum/secrets`)
	m.secret("token", "needle-of-host")
	role := serviceFile("app", "[Service]\nUser=app\nExecStart=/bin/sleep infinity") + `
		- {type: package, name: eager-daemon}
		- {type: file, path: /etc/token, mode: "0600", content: {secret_ref: "file:/etc/gyrum/secrets/token"}}
		- {type: command, id: "command:real", run: "grep -q needle-of-h /etc/token && test ! -e /usr/sbin/policy-rc.d && systemctl is-active ssh && touch /etc/real", creates: /etc/real}
		- {type: systemd_unit, name: app.service, state: started, enabled: true}`
	const fresh = "gyrum ssh rehearse --fresh --base /var/tmp/base.tar"

	m.resources(role) // only the live host has the user
	m.operator(1, fresh, `the step "apply" failed`, "app.service", "Failed to determine user credentials")
	m.resources("- {type: user, name: app}\n" + role)
	m.operator(0, fresh, "rebuilt in part: 1 secret outside the catalog, host t", "file:/etc/gyrum/secrets/token")
	m.prints("cat /root/victim; ls /var/cache/gyrum/bases | wc -l; ls /etc/token /etc/real; grep -rls needle-of-host /var/cache/gyrum/bases/*/root/etc /var/lib/gyrum", "intact\n1")
}

// This test rehearses on the machine itself, since the test hosts have no network.
func TestAFreshBaseIsBuiltOnce(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	if _, err := exec.LookPath("mmdebstrap"); err != nil {
		t.Skip("needs mmdebstrap")
	}
	m, cache := &managed{t: t, catalog: t.TempDir()}, ownCache(t).Outside
	m.put("hosts/absent.yaml", "name: absent\nroles: [t]\nmachine: {os: {id: debian, codename: bookworm}}\n")
	m.resources("- {type: package, name: hello}")
	var hello atomic.Int32
	proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		if strings.Contains(r.In.URL.Path, "/hello_") {
			hello.Add(1)
		}
	}, ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }})
	defer proxy.Close()
	start := func() (cmd *exec.Cmd, wait func() realhost.Result) {
		var stdout, stderr bytes.Buffer
		cmd = exec.CommandContext(t.Context(), program+"/gyrum", "rehearse", "--fresh", "--catalog", m.catalog, "--host", "absent", "--cache-dir", cache, "-o", "json")
		cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), "http_proxy="+proxy.URL), &stdout, &stderr
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		return cmd, func() realhost.Result {
			_ = cmd.Wait() // the result has the exit code
			return realhost.Result{Code: cmd.ProcessState.ExitCode(), Stdout: stdout.String(), Stderr: stderr.String()}
		}
	}
	entries := func(pattern string) []string {
		found, _ := filepath.Glob(cache + "/bases/" + pattern)
		return found
	}

	killed, wait := start()
	if !poll.Until(func() bool { return entries("*/root/var/lib/apt/lists/*Release") != nil }) {
		t.Fatalf("no build begins: %s", wait())
	}
	if err := killed.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	wait()
	if !poll.Until(func() bool { return exec.Command("flock", "--nonblock", entries("*")[0], "true").Run() == nil }) || entries("*/root/usr/bin/apt") != nil {
		t.Fatal("the build outlives gyrum")
	}

	_, first := start()
	_, second := start()
	a, b := readRebuild(t, 0, first()), readRebuild(t, 0, second())
	if a.Result != "rebuilt" || b.Result != "rebuilt" || a.Base.Cached == b.Base.Cached || len(entries("*")) != 1 {
		t.Errorf("want two rebuilds on one base: %+v\n%+v\n%q", a, b, entries("*"))
	}
	if n := hello.Load(); n != 2 {
		t.Errorf("the proxy served the package %d times, want 2", n)
	}
	if left := exec.Command("grep", "-rl", proxy.URL, entries("*")[0]+"/root/etc"); left.Run() == nil || entries("*/root/usr/bin/hello") != nil {
		t.Error("the base has the proxy or the package")
	}
}
