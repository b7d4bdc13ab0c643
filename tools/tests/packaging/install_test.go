package packaging

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// boot starts a host that sees the packages and the compiled plugins in /w.
func boot(t *testing.T, binds ...realhost.Bind) *realhost.Host {
	t.Helper()
	return realhost.Boot(t, realhost.Options{Hostname: "t", Binds: append([]realhost.Bind{{Outside: work, Inside: "/w"}}, binds...)})
}

// copyCache copies the compiled plugins, so that the package has nothing to compile.
const copyCache = `test -e /var/cache/gyrum || cp -r /w/cache /var/cache/gyrum
`

// install returns the command that installs a package.
func install(name string) string {
	return copyCache + "DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends --allow-downgrades " + name
}

// file returns the path of a package inside of a host.
func file(version string) string { return "/w/dist/" + debName(version) }

// files lists the files of a host outside of the databases and logs of dpkg, apt and systemd.
func files(h *realhost.Host) []string {
	return strings.Split(h.Shell(`find / -xdev \( -path /proc -o -path /sys -o -path /run -o -path /tmp -o -path /w -o -path /var/lib/dpkg `+
		`-o -path /var/log -o -path /var/cache/apt -o -path /var/cache/debconf -o -path /var/lib/apt -o -path '/var/lib/systemd/deb-systemd-helper*' \) -prune -o -print | sort`), "\n")
}

// TestAPackageComesAndGoes installs, upgrades, removes and purges the package on one host, as its administrator would.
func TestAPackageComesAndGoes(t *testing.T) {
	t.Parallel()
	h := boot(t, newDist(t).withOlder().bind())
	before := files(h)
	in := func(name string, test func(t *testing.T, h *realhost.Host)) {
		if !t.Run(name, func(t *testing.T) { test(t, h.In(t)) }) {
			t.FailNow()
		}
	}

	in("install", func(t *testing.T, h *realhost.Host) {
		h.Shell("mkdir -m 700 /var/cache/gyrum; " + install(file(older)))
		if got := h.Shell("gyrum version"); !strings.HasPrefix(got, "gyrum "+older+"\n") {
			t.Errorf("version: %s", got)
		}
		if got := strings.Fields(h.Shell("ls /var/cache/gyrum/compiled-*")); len(got) != 8 {
			t.Errorf("compiled modules: %s, want both of four types", got)
		}
		h.Shell(`test "$(du -sm /var/cache/gyrum | cut -f1)" -le 52; test "$(stat -c %s /usr/bin/gyrum)" -le 48000000`)
		h.Shell("systemctl preset --quiet gyrum-check.timer") // as on the first boot of an image
		if got := timer(h); got != "disabled inactive" {
			t.Errorf("the timer is %s", got)
		}
	})
	in("check", aCheckInItsUnit)
	in("apply", anApplyInItsUnit)
	in("without flags", func(t *testing.T, h *realhost.Host) {
		for _, name := range []string{"t", "renamed"} { // the catalog has no record for the second one
			if r := h.Run("sh", "-c", "hostname "+name+"; gyrum check; hostname t"); !strings.HasPrefix(r.Stdout, "t is in sync") && !strings.HasPrefix(r.Stdout, "t: ") {
				t.Errorf("gyrum check on the machine %s: %s", name, r)
			}
		}
	})
	in("upgrade", anUpgradeInterruptsNothing)
	in("configure twice", func(t *testing.T, h *realhost.Host) {
		h.Shell("export DEBIAN_FRONTEND=noninteractive; systemctl stop gyrum-check.timer; dpkg-reconfigure gyrum; dpkg-reconfigure gyrum; test -z \"$(dpkg --audit)\"")
		if got := timer(h); got != "enabled inactive" {
			t.Errorf("the administrator has stopped the timer, and it is %s", got)
		}
	})
	in("remove and install", func(t *testing.T, h *realhost.Host) {
		h.Shell("apt-get remove -y -qq gyrum; test -d /var/lib/gyrum/runs; test ! -e /var/cache/gyrum")
		h.Shell(install(file(newer)))
		if got := timer(h); got != "enabled active" {
			t.Errorf("the timer was on before, and is %s now", got)
		}
	})
	in("purge", func(t *testing.T, h *realhost.Host) {
		h.Shell("cd /var/lib; mkdir -p prometheus/node-exporter; touch prometheus/node-exporter/gyrum.prom; apt-get purge -y -qq gyrum; " +
			"rmdir -p prometheus/node-exporter; rm -r /etc/gyrum " + strings.Join(seen, " "))
		if got := h.Run("systemctl", "list-unit-files", "gyrum*").Stdout; !strings.HasPrefix(got, "0 ") && strings.Contains(got, "gyrum") {
			t.Errorf("units remain: %s", got)
		}
		left := slices.DeleteFunc(files(h), func(f string) bool { return slices.Contains(before, f) })
		if len(left) > 0 {
			t.Errorf("purge leaves %s", strings.Join(left, "\n"))
		}
	})
	in("purge on a host of gyrum ssh", func(t *testing.T, h *realhost.Host) {
		const state = "/var/lib/gyrum/ssh /var/lib/gyrum/runs /var/lib/gyrum-debs"
		h.Shell("dpkg --unpack " + file(newer) + "; mkdir -p " + state)

		said := h.Shell("dpkg --purge gyrum 2>&1")
		if !strings.Contains(said, "needs its journal") {
			t.Errorf("purge does not say what remains: %s", said)
		}
		h.Shell("rmdir " + state + " /var/lib/gyrum")
	})
	in("the hub's configuration", theHubKeepsItsConfiguration)
}

// timer returns whether the weekly check is enabled and active.
func timer(h *realhost.Host) string {
	return strings.Join(strings.Fields(h.Try("systemctl is-enabled gyrum-check.timer; systemctl is-active gyrum-check.timer").Stdout), " ")
}

// seen are files that a unit must see as an administrator sees them.
var seen = []string{"/root/seen", "/home/seen", "/tmp/seen", "/var/tmp/seen"}

// declare writes a catalog that declares the seen files, which exist, and another resource.
func declare(h *realhost.Host, resource string) {
	role := "role: t\nversion: 1\nresources:\n"
	for _, path := range seen {
		h.Write(path, "seen")
		role += "  - {type: file, path: " + path + ", content: seen}\n"
	}
	h.Write("/etc/gyrum/catalog/hosts/t.yaml", "name: t\nroles: [t]\n")
	h.Write("/etc/gyrum/catalog/host-roles/t.yaml", role+"  - {"+resource+"}\n")
}

// aCheckInItsUnit checks that the unit of the weekly check sees what an administrator sees at a terminal.
func aCheckInItsUnit(t *testing.T, h *realhost.Host) {
	declare(h, "type: package, name: plain")
	h.Write("/etc/gyrum/hooks.d/test", "#!/bin/sh\ncat >/run/report\n")
	// On Debian, the folder above belongs to the user prometheus, who can replace the one for the metrics.
	h.Shell("chmod +x /etc/gyrum/hooks.d/test; mkdir -p /var/lib/prometheus/node-exporter; cd /var/lib/prometheus/node-exporter; " +
		"install -m 600 /etc/debian_version /root/victim; ln -s /root/victim gyrum.new; ln -s /root/victim gyrum.prom; chown -Rh nobody ..")
	h.Shell("systemctl start gyrum-check.service; systemctl enable --now --quiet gyrum-check.timer")
	h.Shell("systemctl start gyrum-report.service") // the check has queued it; this waits for its end
	if report, metrics := h.Shell("cat /run/report"), h.Shell("cat /var/lib/prometheus/node-exporter/gyrum.prom"); !strings.Contains(report, `"package:plain"`) ||
		!strings.Contains(metrics, "gyrum_last_check_exit_code 2\n") {
		t.Errorf("the hook got %s\nthe metrics are\n%s", report, metrics)
	}
	if victim := h.Shell("cmp /etc/debian_version /root/victim && stat -c '%a %U' /root/victim"); victim != "600 root" {
		t.Errorf("a file of root that a user linked to the metrics has %s", victim)
	}
	h.Shell("cd /var/lib/prometheus; rm node-exporter/*; mv node-exporter x; ln -s /etc/apt node-exporter; systemctl start gyrum-report.service; test ! -e /etc/apt/gyrum.prom")
	h.Shell("rm -r /etc/gyrum/hooks.d /var/lib/prometheus /root/victim")
	byHand := h.Run("gyrum", "check", "--catalog", "/etc/gyrum/catalog")
	if byHand.Code != 2 || !strings.Contains(byHand.Stdout, "1 change, 4 in sync") {
		t.Fatalf("check: %s", byHand)
	}
	log := h.Shell("journalctl -u gyrum-check.service -o cat")
	if hash := planHash(t, byHand.Stdout); !strings.Contains(log, hash) || !strings.Contains(h.Shell("gyrum history -v"), "check") {
		t.Errorf("the unit should find plan %s, and save its report:\n%s", hash, log)
	}
}

func planHash(t *testing.T, report string) string {
	t.Helper()
	hash := regexp.MustCompile(`sha256:[0-9a-f]{64}`).FindString(report)
	if hash == "" {
		t.Fatalf("no plan hash: %s", report)
	}
	return hash
}

// anApplyInItsUnit checks that the unit executes the plan that its name has, and that plan only.
func anApplyInItsUnit(t *testing.T, h *realhost.Host) {
	unit := "gyrum-apply@" + planHash(t, h.Run("gyrum", "check", "--catalog", "/etc/gyrum/catalog").Stdout) + ".service"
	h.Shell("systemctl start " + unit + "; dpkg -s plain >/dev/null")
	if r := h.Run("systemctl", "start", unit); r.Code == 0 {
		t.Error("one confirmation was enough for two applies")
	}
	h.Shell("systemctl reset-failed")
}

// anUpgradeInterruptsNothing upgrades the package while an apply runs.
func anUpgradeInterruptsNothing(t *testing.T, h *realhost.Host) {
	declare(h, `type: command, id: "command:slow", run: "touch /tmp/begun; until test -e /tmp/end; do sleep 0.1; done; touch /tmp/done", creates: /tmp/done`)
	unit := "gyrum-apply@" + planHash(t, h.Run("gyrum", "check", "--catalog", "/etc/gyrum/catalog").Stdout) + ".service"
	h.Shell("systemctl start --no-block " + unit)
	h.Await("test -e /tmp/begun")
	process := h.Shell("systemctl show -P MainPID " + unit)
	h.Shell(install(file(newer)))
	if now := h.Shell("systemctl show -P MainPID " + unit); process == "0" || now != process {
		t.Errorf("the apply was process %s before the upgrade, and is %s now", process, now)
	}
	h.Shell("touch /tmp/end")
	h.Await("! systemctl is-active " + unit + " | grep -x activating")
	if r := h.Run("gyrum", "history", "verify"); r.Code != 0 || !strings.Contains(h.Shell("gyrum show last -o json"), "command:slow") {
		t.Errorf("after the upgrade: %s", r)
	}
	if got := timer(h); got != "enabled active" {
		t.Errorf("the timer is %s", got)
	}
}
