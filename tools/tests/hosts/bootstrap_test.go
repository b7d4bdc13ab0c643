package hosts

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gyrum.ai/tools/tests/realhost"
)

// TestBootstrapKilledByPowerCuts cuts the power of a new machine at 20 points of its first run. The next run must end in sync, and the
// markers must claim only what was done.
func TestBootstrapKilledByPowerCuts(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	const points = 20
	m := boot(t)
	m.unit("app.service", "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n")
	m.resources(`
- {type: package, name: plain}
- {type: directory, path: /etc/app}
- {type: file, path: /etc/app/conf, content: "x"}
- {type: systemd_unit, name: app.service, state: started, restart_on: ["file:/etc/app/conf"]}
- {type: command, id: "command:once", run: "test ! -e /run/hold || { touch /run/held; sleep infinity; }; touch /etc/app/once", creates: /etc/app/once}`)
	if out, err := exec.Command("tar", "-C", m.catalog, "-czf", filepath.Join(m.catalog, "c.tar.gz"), "hosts", "host-roles").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	bootstrap := []string{"gyrum", "bootstrap", "--catalog", "/c/c.tar.gz", "--host", "t"}
	const stages = "cd /var/lib/gyrum/bootstrap 2>/dev/null && ls *.done 2>/dev/null | tr '\\n' ' '"
	reset := func() {
		m.Shell("systemctl stop app.service; rm -rf /var/lib/gyrum /etc/gyrum /etc/app; dpkg --purge plain >/dev/null")
	}
	var whole time.Duration
	for range 2 { // the first one compiles the plugins
		reset()
		begun := time.Now()
		if r := m.Run(bootstrap...); r.Code != 0 {
			t.Fatal(r)
		}
		whole = time.Since(begun)
	}
	seen := map[string]int{}
	for point := range points {
		reset()
		if point == 1 {
			m.Shell("touch /run/hold")
		}
		// The first cut comes after the last marker, and the second during the apply. The speed of this machine decides where the others fall.
		p := m.Start(bootstrap...)
		switch point {
		case 0:
			p.Wait()
		case 1:
			m.await("test -e /run/held")
		default:
			time.Sleep(whole * time.Duration(point-1) / (points - 1))
		}
		m.PowerCut()
		p.Wait()
		m.PowerOn()
		done := strings.TrimSpace(m.Try(stages).Stdout)
		seen[done]++
		if strings.Contains(done, "apply.done") && m.Try("test -e /etc/app/once").Code != 0 {
			t.Errorf("point %d: the marker claims an apply that has not ended", point)
		}
		if r := m.Run(bootstrap...); r.Code != 0 {
			t.Fatalf("point %d, after %q: %s", point, done, r)
		}
		if now := m.Shell(stages + "; dpkg --audit; test -e /etc/app/once; systemctl is-active -q app"); strings.TrimSpace(now) != "apply.done fetch.done validate.done" {
			t.Errorf("point %d: the markers at the end are %q", point, now)
		}
	}
	if seen["fetch.done validate.done"] == 0 {
		t.Errorf("no cut fell into the apply: %v", seen)
	}
	t.Logf("a bootstrap takes %v; the markers after the cuts: %v", whole, seen)
}

// TestABootstrapThatFailsWaitsLongerEachTime records the pauses and attempts of a machine whose catalog is missing. Its sleep returns at
// once, but stays in the fourth pause.
func TestABootstrapThatFailsWaitsLongerEachTime(t *testing.T) {
	t.Parallel()
	m := boot(t, realhost.Bind{Outside: filepath.Join(repository(), "packaging"), Inside: "/p"})
	m.Write("/usr/local/bin/sleep", "#!/bin/sh\necho sleep $1 >>/run/attempts\ntest $1 -lt 9 || exec /bin/sleep infinity\n")
	m.Shell(`cp /p/units/gyrum-bootstrap.service /usr/lib/systemd/system; mkdir -p /etc/gyrum /run/systemd/system/gyrum-bootstrap.service.d
		echo BOOTSTRAP_CATALOG=/srv/no >/etc/gyrum/bootstrap.env
		printf '#!/bin/sh\necho "$*" >>/run/attempts\nexit 1\n' >/usr/bin/gyrum; chmod +x /usr/bin/gyrum /usr/local/bin/sleep
		printf '[Service]\nRestartSec=100ms\n' >/run/systemd/system/gyrum-bootstrap.service.d/fast.conf
		systemctl daemon-reload`)
	const attempt = "\nbootstrap --catalog /srv/no\n"
	for _, verb := range []string{"start", "restart"} { // a restart begins without a pause again
		m.Shell(": >/run/attempts; systemctl " + verb + " gyrum-bootstrap")
		m.awaitOutput("cat /run/attempts", "sleep 0"+attempt+"sleep 1"+attempt+"sleep 4"+attempt+"sleep 9")
	}
	m.Shell("systemctl stop gyrum-bootstrap")
	if m.property("gyrum-bootstrap", "Result") == "timeout" {
		t.Error("a bootstrap that waits cannot be stopped")
	}
}
