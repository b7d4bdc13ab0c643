package hosts

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/tools/tests/realhost"
)

func debOf(name, version string, control ...string) realhost.Deb {
	return realhost.Deb{Name: name, Version: version, Control: control}
}

// patchRepository serves packages as a suite with a Release file, without updating apt's lists.
func (m *managed) patchRepository(suite string, packages ...realhost.Deb) {
	m.t.Helper()
	m.Repository("/srv/"+suite, packages...)
	m.Shell(fmt.Sprintf(`cd /srv/%[1]s; echo 'deb [trusted=yes] copy:/srv/%[1]s ./' >/etc/apt/sources.list.d/%[1]s.list
		printf 'Suite: %[1]s\nDate: %%s\nSHA256:\n %%s %%s Packages\n' "$(date -Ru)" $(sha256sum Packages | cut -c-64) $(stat -c %%s Packages) >Release
		touch -c -d '1 hour ago' /var/lib/apt/lists/*%[1]s*`, suite))
}

// patched runs gyrum patch, asserts its exit code, and returns its last report and all its output.
func (m *managed) patched(code int, flags ...string) (last drift.Report, output string) {
	m.t.Helper()
	o := m.gyrum("patch", flags...)
	if o.code != code {
		m.t.Fatalf("patch %v: want exit code %d: %s", flags, code, o)
	}
	for dec := json.NewDecoder(strings.NewReader(o.result.Stdout)); dec.More(); {
		last = drift.Report{}
		if err := dec.Decode(&last); err != nil {
			m.t.Fatal(err)
		}
	}
	return last, o.result.Stdout + o.result.Stderr
}

func (m *managed) mentionsAll(text string, parts ...string) {
	m.t.Helper()
	for _, part := range parts {
		if !strings.Contains(strings.Join(strings.Fields(text), " "), part) {
			m.t.Errorf("%q is missing in:\n%s", part, text)
		}
	}
}

const (
	patchLevel = `dpkg-query -W -f '${db:Status-Status} ${Package}=${Version}\n' 'p-*' | sed '/^not-/d; s/^installed p-//'`
	patchMarks = `apt-mark showauto | grep ^p-`
)

func TestPatchChoosesVersions(t *testing.T) {
	t.Parallel()
	m := boot(t)
	var all []realhost.Deb
	for _, name := range strings.Fields("fix held kernel needy pinned plain rival") {
		all = append(all, debOf("p-"+name, "1"))
	}
	m.patchRepository("main", all...)
	m.Shell("apt-get update; apt-get install -y '^p-.*'; apt-mark hold p-held; apt-mark auto p-fix")
	m.resources(`
		- {type: package, name: p-pinned, version: "1"}
		- {type: package, name: p-plain}
		- {type: package, name: p-unwanted, state: absent}`)
	m.converge()
	m.mentionsAll(m.Shell("gyrum status"), "0 updates pending")
	all = append(all, debOf("p-held", "2"), debOf("p-pinned", "2"), debOf("p-needy", "2", "Depends: p-pinned (>= 2)"),
		debOf("p-rival", "2", "Conflicts: p-needy"), debOf("p-plain", "2", "Recommends: p-unwanted"), debOf("p-unwanted", "1"),
		debOf("p-kernel", "2", "Depends: p-image (= 2)"), debOf("p-image", "2"), debOf("p-fix", "3"))
	m.patchRepository("main", all...)
	m.patchRepository("main-security", debOf("p-fix", "2"))
	m.mentionsAll(m.Shell("gyrum status"), "updates are unknown", "main-security")
	m.Shell("! gyrum status --metrics | grep gyrum_updates_")

	plan := m.Run(command("patch", "--dry-run")...)
	m.mentionsAll(plan.Stdout, "p-held 2: on hold", "p-pinned 2: declared with version 1", "p-needy 2: needs p-pinned", "p-rival 2: would remove p-needy")
	m.mentionsAll(m.Shell("gyrum status; gyrum status --metrics"), "in sync", "7 updates pending (1 security)", "p-fix", "gyrum_updates_pending 7", "gyrum_reboot_due 0")
	security, _ := m.patched(3, "--security")
	m.patched(3, "--confirm-plan", security.PlanHash)
	m.patched(0, "--security", "--confirm-plan", security.PlanHash)
	const before = "fix=3 held=1 kernel=1 needy=1 pinned=1 plain=1 rival=1"
	m.printsWords(patchLevel, before)
	m.mentionsAll(m.Shell("gyrum show last"), "p-fix")

	tested, _ := m.patched(2, "--dry-run", "--rehearse")
	fixed := "--versions=" + strings.Join(tested.Patch.Versions, ",")
	m.patchRepository("main", append(all, debOf("p-kernel", "3", "Depends: p-image (= 3)"), debOf("p-image", "3"))...)
	m.patched(3, "--confirm-plan", tested.PlanHash)
	for _, c := range []struct{ file, versions, want string }{
		{"p-held_1_all.deb", "--versions=p-plain=2,p-kernel=2.5", "p-kernel=2.5 is not available"},
		{"p-held_1_all.deb", "--versions=p-plain=2,p-kernel=3,p-image=2.5", "not among the given versions"},
		{"p-plain_2_all.deb", fixed, "no package was upgraded"},
		{"", fixed, "lists cannot be fetched"},
	} {
		m.Shell("mv /srv/main/" + c.file + " /srv/away")
		_, out := m.patched(1, c.versions, "--auto-confirm")
		m.mentionsAll(out, c.want)
		m.printsWords("mv /srv/away /srv/main/"+c.file+"; "+patchLevel, before)
	}
	m.patched(0, fixed, "--auto-confirm")
	m.patched(0, fixed+",p-fix=2")
	m.Shell("gyrum cleanup --catalog /c --auto-confirm")
	m.printsWords(patchLevel, "fix=3 held=1 image=2 kernel=2 needy=1 pinned=1 plain=2 rival=1")
	m.printsWords(patchMarks, "p-fix p-image")
	m.Shell("gyrum status && gyrum history verify && gyrum undo last --auto-confirm")
	m.printsWords(patchLevel, before)
	m.Shell("apt-mark hold $(dpkg-query -W -f '${Package} ' 'p-*')")
	m.patchHiddenUpdates()
	m.patchKernels()
}

// patchHiddenUpdates covers the states of apt in which a patch could claim that nothing is to do.
func (m *managed) patchHiddenUpdates() {
	m.patchRepository("main-security", debOf("p-fix", "4"))
	m.Shell(`apt-mark unhold p-fix; echo 'APT::Default-Release "main";' >/etc/apt/apt.conf.d/default`)
	m.mentionsAll(m.Shell("gyrum patch --catalog /c --security"), "nothing can be patched", "held back: p-fix 4 (security): apt prefers 3")
	m.mentionsAll(m.Shell("gyrum status"), "(1 security)", "Held back: p-fix 4")

	m.Shell(`rm /etc/apt/apt.conf.d/default; sed -i '1i Label: New' /srv/main-security/Release`)
	_, out := m.patched(1, "--dry-run")
	m.mentionsAll(out, "changed its 'Label'", "--allow-releaseinfo-change")
	m.patched(2, "--dry-run", "--allow-releaseinfo-change")

	// Like unattended-upgrades, this holds dpkg's lock. It ends when the patch says that it waits.
	m.Write("/lock.pl", `use Fcntl; open L, ">", "/var/lib/dpkg/lock-frontend"; $l = pack("sx62", F_WRLCK); fcntl(L, F_SETLK, $l) or die;
		open M, ">", "/run/locked"; select undef, undef, undef, 0.1 until -s "/run/waits"`)
	m.Shell("systemd-run -q perl /lock.pl")
	m.await("test -e /run/locked")
	_, out = m.patched(1, "--no-refresh", "--lock-timeout=1s", "--auto-confirm")
	m.mentionsAll(out, "perl (PID", "still uses apt")
	m.mentionsAll(m.Shell("gyrum patch --catalog /c --no-refresh --auto-confirm 2>/run/waits; cat /run/waits"), "waiting up to 5m0s for perl")
	m.printsWords("dpkg-query -W -f '${Version}' p-fix", "4")
}

// patchKernels upgrades a kernel while /boot has room for only the four that are installed.
func (m *managed) patchKernels() {
	image := func(abi string) realhost.Deb {
		d := debOf("linux-image-1.0.0-"+abi+"-test", "1."+abi)
		d.Scripts = map[string]string{"postinst": "head -c 1M /dev/zero >/boot/initrd.img-1.0.0-" + abi + "-test", "postrm": "rm -f /boot/initrd.img-1.0.0-" + abi + "-test"}
		return d
	}
	meta := func(abi string) realhost.Deb { return debOf("linux-image-test", abi, "Depends: "+image(abi).Name) }
	m.patchRepository("kernels", image("1"), image("2"), image("3"), image("4"), meta("4"))
	m.Shell("mkdir -p /boot; mount -t tmpfs -o size=4400k none /boot; apt-get update; apt-get install -y '^linux-image-.*test$'")
	m.patchRepository("kernels", image("5"), meta("5"))
	const kernels = "dpkg --audit; ls /boot | cut -d- -f3"
	_, out := m.patched(1, "--auto-confirm")
	m.mentionsAll(out, "linux-image-1.0.0-5-test needs about 2 MB in /boot")
	m.printsWords(kernels, "1 2 3 4")

	m.Shell("apt-mark auto linux-image-1.0.0-2-test linux-image-1.0.0-3-test linux-image-1.0.0-4-test")
	plan, _ := m.patched(2, "--dry-run")
	const versions = "linux-image-1.0.0-2-test=none,linux-image-1.0.0-5-test=1.5,linux-image-test=5"
	if got := strings.Join(plan.Patch.Versions, ","); got != versions {
		m.t.Errorf("the plan has %s", got)
	}
	m.Shell("mv /srv/kernels/linux-image-test_5_all.deb /srv")
	m.patched(1, "--no-refresh", "--confirm-plan", plan.PlanHash)
	m.printsWords("mv /srv/linux-image-test_5_all.deb /srv/kernels; "+kernels, "1 2 3 4")
	m.patched(0, "--no-refresh", "--versions="+versions+",linux-image-1.0.0-4-test=none", "--auto-confirm")
	m.printsWords(kernels, "1 3 4 5")
	m.mentionsAll(m.Try("gyrum undo last 2>&1").Stdout, "linux-image-1.0.0-2-test: an old kernel is not installed again")

	// A patch also repairs what a full /boot has done to another upgrade.
	m.patchRepository("kernels", image("6"), meta("6"))
	m.Shell("apt-get update; ! apt-get install -y linux-image-test")
	m.patched(0, "--auto-confirm")
	m.printsWords(kernels, "1 5 6")
}

// patchedLibrary returns a package with a real shared object, a conffile and an ordinary file. Its scripts wait while /run/wait-SCRIPT exists.
func (m *managed) patchedLibrary(version, postinst string, control ...string) realhost.Deb {
	d := debOf("p-lib", version, control...)
	d.Files = map[string]string{"/usr/lib/libp.so": m.Try("cat /usr/lib/*/libattr.so.1").Stdout + version, "/etc/p.conf": version, "/usr/share/p.conf": version}
	wait := func(script string) string {
		return "if rm /run/wait-" + script + " 2>/dev/null; then touch /run/waiting; sleep infinity; fi\n"
	}
	d.Conffiles, d.Scripts = []string{"/etc/p.conf"}, map[string]string{"preinst": wait("preinst"), "postinst": wait("postinst") + postinst}
	return d
}

// bootWithLibrary starts a host on which the services web, enabled and foreign map p-lib, and idle does not.
func bootWithLibrary(t *testing.T) *managed {
	m := boot(t)
	m.patchRepository("main", m.patchedLibrary("1", ""), debOf("p-app", "1", "Depends: p-lib (= 1)"))
	m.Shell("apt-get update; apt-get install -y p-app")
	for _, name := range []string{"web", "enabled", "foreign"} {
		m.unit(name+".service", "[Service]\nEnvironment=LD_PRELOAD=/usr/lib/libp.so\nExecStartPre=cp /usr/share/p.conf /run/%N.read\nExecStart=sleep infinity\n"+
			"[Install]\nWantedBy=multi-user.target\n")
	}
	m.unit("idle.service", "[Service]\nExecStart=sleep infinity\n")
	m.Shell("systemctl start enabled foreign")
	m.resources(`
		- {type: systemd_unit, name: web.service, state: started}
		- {type: systemd_unit, name: enabled.service, enabled: true}
		- {type: systemd_unit, name: idle.service, state: started}
		- {type: file, path: /etc/p.conf, content: "ours\n"}
		- {type: file, path: /usr/share/p.conf, content: "ours\n"}
		- {type: file, path: /etc/edited, content: "ours\n"}`)
	m.converge()
	m.Write("/etc/edited", "edited\n")
	return m
}

// assertRenewed asserts that only the unmanaged service maps an old library, and that web started with the declared file.
func (m *managed) assertRenewed() {
	m.t.Helper()
	m.printsWords(`for u in web enabled foreign; do grep ' r-xp .*libp.so' /proc/$(systemctl show -P MainPID $u)/maps | sed 's/.*deleted.*/old/; s/.*libp.*/new/'; done`, "new new old")
	m.printsWords("cat /etc/p.conf /usr/share/p.conf /run/web.read /etc/edited; dpkg --audit", "ours ours ours edited")
}

func TestPatchRestartsAndReboots(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootWithLibrary(t)
	m.Write("/etc/systemd/system/gyrum-reboot.service.d/test.conf", "[Service]\nExecStart=\nExecStart=touch /run/rebooted\n")
	const noReboot = "! systemctl is-active gyrum-reboot.timer && test ! -e /run/rebooted"
	idle := m.property("idle.service", "InvocationID")
	m.patchRepository("main", m.patchedLibrary("2", ""), debOf("p-app", "2"))
	plan, out := m.patched(2, "--dry-run", "--reboot")
	m.mentionsAll(out, "systemd_unit:web.service", drift.RebootID)
	after, _ := m.patched(0, "--reboot", "--confirm-plan", plan.PlanHash)
	m.assertRenewed()
	m.Shell(noReboot)
	m.printsWords("systemctl show -P InvocationID idle", idle)
	m.mentionsAll(fmt.Sprint(after.Patch.Unmanaged, after.Patch.Drifted), "[foreign.service] [file:/etc/edited]")

	m.Shell("cp /usr/bin/sleep /usr/bin/new; mv /usr/bin/new /usr/bin/sleep") // as an upgrade by another tool does
	m.patched(0, "--auto-confirm")
	m.printsWords("readlink /proc/$(systemctl show -P MainPID idle)/exe", "/usr/bin/sleep")
	m.Shell("test $(systemctl show -P InvocationID idle) != " + idle)

	// This service unpacks a library, loads it and deletes it.
	m.Write("/etc/systemd/system/idle.service.d/jna.conf", "[Service]\nExecStart=\nExecStart=sh -c 'cp /usr/lib/libp.so /opt/jna.so; "+
		"LD_PRELOAD=/opt/jna.so exec perl -e \"unlink q(/opt/jna.so); mkdir q(/run/unpacked); sleep\"'\n")
	m.Shell("systemctl daemon-reload; systemctl restart idle")
	m.await("test -e /run/unpacked")
	m.patched(0)

	m.patchRepository("main", m.patchedLibrary("3", "touch /run/reboot-required; exit 1"))
	m.patched(1, "--reboot", "--auto-confirm")
	m.patched(1, "--reboot", "--auto-confirm")
	m.printsWords("cat /usr/share/p.conf", "ours")
	m.patchRepository("main", m.patchedLibrary("4", "systemctl stop enabled"))
	m.mentionsAll(m.Shell("gyrum patch --catalog /c --auto-confirm"), "restart these or reboot: foreign.service")
	m.assertRenewed()
	m.mentionsAll(m.Try("gyrum status").Stdout, "A reboot is due", "/etc/edited")
	m.patched(3, "--reboot")
	m.Shell("systemd-run -q -u backup systemd-inhibit --what=shutdown --who=backup sleep infinity")
	m.await("systemd-inhibit --list | grep backup")
	_, out = m.patched(1, "--reboot", "--auto-confirm")
	m.mentionsAll(out, "not rebooted: backup (PID")
	m.Shell(noReboot)
	m.Shell("systemctl stop backup; ! gyrum status | grep 'did not finish'")
	if after, out := m.patched(0, "--reboot", "--auto-confirm"); !after.Patch.Rebooting {
		t.Error(out)
	}
	m.await("test -e /run/rebooted")
}

func TestPatchIsUndone(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootWithLibrary(t)
	m.patchRepository("main", m.patchedLibrary("1", ""), debOf("p-app", "1"), debOf("p-app", "2"),
		m.patchedLibrary("2", "echo theirs >/etc/p.conf; systemctl stop idle"))

	// A patch that could not begin must not claim later edits.
	m.Shell("echo ours >/etc/edited; mv /srv/main/p-lib_2_all.deb /srv")
	m.patched(1, "--auto-confirm")
	m.Shell("echo edited >/etc/edited; mv /srv/p-lib_2_all.deb /srv/main")
	m.patched(0, "--auto-confirm")
	m.assertRenewed()

	m.Shell("systemctl kill -s KILL enabled")
	m.mentionsAll(m.Shell("gyrum undo last --auto-confirm 2>&1"), "/usr/share/p.conf: the downgrade may affect it")
	m.printsWords(patchLevel, "app=1 lib=1")
	m.printsWords("cat /etc/p.conf; systemctl is-active web enabled idle", "ours active active active")
	m.Shell("grep 'libp.so$' /proc/$(systemctl show -P MainPID web)/maps")

	m.patchRepository("main", debOf("p-app", "2"), m.patchedLibrary("3", "ln -sf /bin/false /usr/local/bin/sleep"))
	m.patched(1, "--auto-confirm")
	plan, _ := m.patched(2, "--dry-run")
	m.mentionsAll(fmt.Sprint(plan.Patch.Failing), "systemd_unit:web.service")
}

func TestPatchContinuesAfterAKill(t *testing.T) {
	t.Parallel()
	m := bootWithLibrary(t)
	level := func(v int) []realhost.Deb {
		version := fmt.Sprint(v)
		return []realhost.Deb{m.patchedLibrary(version, "", "Depends: p-new (= "+version+")"), debOf("p-new", version),
			debOf("p-app", version, "Depends: p-lib (= "+version+")")}
	}
	for i, c := range []struct{ script, meanwhile string }{
		{"postinst", "true"},
		{"preinst", "true"},
		{"postinst", "dpkg --force-confold --configure -a; apt-mark manual p-new"},
	} {
		m.patchRepository("main", append(level(i+2), level(9)...)...)
		fixed := fmt.Sprintf("--versions=p-app=%[1]d,p-lib=%[1]d,p-new=%[1]d", i+2)
		m.Shell("touch /run/wait-" + c.script + "; systemd-run --collect -u patching -p KillSignal=SIGKILL gyrum patch --catalog /c --auto-confirm " + fixed)
		m.await("rm /run/waiting")
		m.Shell(`systemctl stop patching && test -n "$(dpkg --audit)" && ` + c.meanwhile)
		m.mentionsAll(m.Try("gyrum status").Stdout, "The last patch did not finish")
		if i == 2 { // an apply repairs the files, but leaves the restarts
			m.mentionsAll(m.Shell("gyrum apply --catalog /c --skip file:/etc/edited --auto-confirm 2>&1"), "the last patch did not finish")
		}
		m.patched(2, "--dry-run", "--security")
		m.patched(0, fixed, "--auto-confirm")
		m.printsWords(patchLevel, fmt.Sprintf("app=%[1]d lib=%[1]d new=%[1]d", i+2))
		m.printsWords(patchMarks, "p-lib p-new")
		m.assertRenewed()
		m.Shell("! gyrum status | grep 'did not finish'")
		if i == 0 {
			m.mentionsAll(m.Try("gyrum undo last 2>&1").Stdout, "package p-lib: an earlier, unfinished run installed version 2")
		}
	}
	m.Write("/etc/p.conf", "edited later\n")
	m.patched(0, "--versions=none")
}

func TestPatchProbesHealth(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := boot(t)
	m.patchRepository("main", debOf("p-lib", "1"))
	m.Write("/web.pl", `use IO::Socket::INET; $s = IO::Socket::INET->new(LocalPort => 8080, Listen => 99, ReuseAddr => 1) unless -e "/run/sick"; sleep`)
	m.unit("web.service", "[Service]\nExecStart=perl /web.pl\n")
	m.Shell("apt-get update")
	m.resources(`
		- {type: package, name: p-lib}
		- {type: systemd_unit, name: web.service, state: started, health: {tcp: 8080, timeout: 10s}}
		- {type: command, id: "command:migrate", run: "cat /usr/share/p.conf >/run/migrated || true", run_on: ["package:p-lib"]}`)
	m.converge()
	m.patchRepository("main", m.patchedLibrary("2", "touch /run/sick /run/reboot-required; systemctl restart web"))
	for _, flags := range [][]string{{"--reboot", "--auto-confirm"}, nil} { // the second run has nothing to install
		if after, out := m.patched(1, flags...); len(after.Patch.Unhealthy) != 1 || len(after.Patch.Failing) != 1 || after.Patch.Rebooting {
			t.Error(out)
		}
	}
	m.printsWords("! systemctl -q is-active gyrum-reboot.timer && cat /run/migrated", "2")
	m.Shell("rm /run/sick; systemctl restart web")
	m.patched(0)
}
