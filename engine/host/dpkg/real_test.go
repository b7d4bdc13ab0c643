//go:build realhost

// tools/tests/hosts runs these as root on a host that it throws away, with a flat repository /srv/repo that carries gyrum-prober in the
// versions 1.0-1, 1.1-1, 2.0~rc1-1 and 2.0-1, tiny-a, tiny-b (depends on tiny-a), tiny-virtual-provider (provides
// tiny-virtual) and tiny-conf (with the configuration file /etc/tiny-conf.conf).

package dpkg

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/record/fault"
)

func TestRealSimulations(t *testing.T) {
	var m Manager
	clean(t)
	tests := []struct {
		name, version, want, reason string
	}{
		{"gyrum-prober", "", "gyrum-prober=2.0-1", ""},
		{"gyrum-prober", "1.0-1", "gyrum-prober=1.0-1", ""},
		{"gyrum-prober:amd64", "", "gyrum-prober=2.0-1", ""},
		{"tiny-b", "", "tiny-a=1.0 tiny-b=1:0.5", ""},
		{"gyrum-prober", "9", "", fault.NotAvailable},
		{"nosuch", "", "", fault.NotAvailable},
		{"tiny-virtual", "", "", fault.Virtual},
		{"ti.y-a", "", "", fault.NotAvailable},
		{"g++", "", "", fault.NotAvailable},
		{"gyrum-prober+", "", "", fault.NotAvailable},
		{"tiny-a-", "", "", fault.NotAvailable},
		{"gyrum-prober:i386", "", "", fault.NotAvailable},
		{"gyrum-prober:nosucharch", "", "", fault.NotAvailable},
	}
	for _, tt := range tests {
		s, err := m.Simulate(context.Background(), host.PackageChange{Name: tt.name, Version: tt.version})
		if err != nil || strings.Join(s.Installs, " ") != tt.want || (s.Reason == nil) != s.OK || s.Reason != nil && s.Reason.Code != tt.reason || tt.reason != "" && s.OK {
			t.Errorf("%s %s: %+v %v %v", tt.name, tt.version, s, s.Reason, err)
		}
	}
	for _, name := range []string{"libc6", "perl-base", "libpam0g"} {
		s, err := m.Simulate(context.Background(), host.PackageChange{Name: name, Absent: true})
		if err != nil || s.Reason == nil || s.Reason.Code != fault.WouldRemove {
			t.Errorf("removing %s: %+v %v", name, s, err)
		}
		t.Log(s.Reason)
	}
}

func TestRealSimulationsUseAptsCacheAndLeaveIt(t *testing.T) {
	clean(t)
	if out, err := exec.Command("apt-cache", "-o", "Dir::Cache::srcpkgcache="+listsCache, "gencaches").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	before, err := os.Stat(listsCache)
	if err != nil {
		t.Fatal(err)
	}
	install := append(append([]string{"apt-get", "-s"}, aptOptions(readOnly)...), "-o", "Debug::pkgCacheGen=true", "install", "--", "tiny-a")
	for _, outdated := range []bool{false, true} {
		if lists, _ := filepath.Glob(listsDir + "/*Packages*"); outdated {
			for _, l := range lists {
				if err := os.Chtimes(l, time.Time{}, time.Unix(1e9, 0)); err != nil {
					t.Fatal(err)
				}
			}
		}
		a, err := ask(context.Background(), install...)
		if err != nil || a.exit != 0 || !strings.Contains(a.out, "Inst tiny-a ") || strings.Contains(a.causes, "it can be reused") == outdated {
			t.Errorf("outdated %v: %v, exit %d\n%s\n%s", outdated, err, a.exit, a.out, a.causes)
		}
		if after, err := os.Stat(listsCache); err != nil || !os.SameFile(before, after) || !after.ModTime().Equal(before.ModTime()) {
			t.Errorf("outdated %v: a simulation changed apt's cache: %v", outdated, err)
		}
	}
}

func TestRealRoundTrip(t *testing.T) {
	var m Manager
	ctx := context.Background()
	clean(t)
	steps := []struct {
		name      string
		do        func() ([]string, error)
		changed   string
		code      string
		installed string // name=version, afterwards
	}{
		{"a pinned version", func() ([]string, error) { return install(&m, "gyrum-prober", "1.1-1", false) }, "gyrum-prober=1.1-1", "", "gyrum-prober=1.1-1"},
		{"the same again", func() ([]string, error) { return install(&m, "gyrum-prober", "1.1-1", false) }, "", "", "gyrum-prober=1.1-1"},
		{"down, not asked for", func() ([]string, error) { return install(&m, "gyrum-prober", "1.0-1", false) }, "", fault.Invalid, "gyrum-prober=1.1-1"},
		{"down", func() ([]string, error) { return install(&m, "gyrum-prober", "1.0-1", true) }, "gyrum-prober=1.0-1", "", "gyrum-prober=1.0-1"},
		{"up", func() ([]string, error) { return install(&m, "gyrum-prober", "2.0-1", false) }, "gyrum-prober=2.0-1", "", "gyrum-prober=2.0-1"},
		{"no such version", func() ([]string, error) { return install(&m, "gyrum-prober", "9", false) }, "", fault.NotAvailable, "gyrum-prober=2.0-1"},
		{"a pattern", func() ([]string, error) { return install(&m, "ti.y-a", "", false) }, "", fault.NotAvailable, ""},
		{"a virtual name", func() ([]string, error) { return install(&m, "tiny-virtual", "", false) }, "", fault.Virtual, ""},
		{"with what it needs", func() ([]string, error) { return install(&m, "tiny-b", "", false) }, "tiny-a=1.0 tiny-b=1:0.5", "", "tiny-b=1:0.5"},
		{"needed by another", func() ([]string, error) { return remove(&m, "tiny-a") }, "", fault.WouldRemove, "tiny-a=1.0"},
		{"needed by another that leaves too", func() ([]string, error) { return remove(&m, "tiny-a", "tiny-b") }, "tiny-a- tiny-b-", "", ""},
		{"both again", func() ([]string, error) { return install(&m, "tiny-b", "", false) }, "tiny-a=1.0 tiny-b=1:0.5", "", "tiny-b=1:0.5"},
		{"remove", func() ([]string, error) { return remove(&m, "tiny-b") }, "tiny-b-", "", "tiny-a=1.0"},
		{"remove again", func() ([]string, error) { return remove(&m, "tiny-b") }, "", "", ""},
		{"hold", func() ([]string, error) { return nil, exec.Command("apt-mark", "hold", "gyrum-prober").Run() }, "", "", ""},
		{"held", func() ([]string, error) { return install(&m, "gyrum-prober", "1.0-1", true) }, "", fault.Held, "gyrum-prober=2.0-1"},
		{"held, remove", func() ([]string, error) { return remove(&m, "gyrum-prober") }, "", fault.Held, "gyrum-prober=2.0-1"},
		{"release", func() ([]string, error) { return nil, exec.Command("apt-mark", "unhold", "gyrum-prober").Run() }, "", "", ""},
		{"configuration files", func() ([]string, error) { return install(&m, "tiny-conf", "", false) }, "tiny-conf=1.0", "", "tiny-conf=1.0"},
		{"edit", func() ([]string, error) { return nil, os.WriteFile("/etc/tiny-conf.conf", []byte("mine\n"), 0o644) }, "", "", ""},
		{"they stay", func() ([]string, error) { return remove(&m, "tiny-conf") }, "tiny-conf-", "", ""},
		{"and are kept", func() ([]string, error) { return install(&m, "tiny-conf", "", false) }, "tiny-conf=1.0", "", "tiny-conf=1.0"},
	}
	for _, s := range steps {
		changed, err := s.do()
		if strings.Join(changed, " ") != s.changed || code(err) != s.code {
			t.Errorf("%s: %v, %v", s.name, changed, err)
		} else if err != nil {
			t.Logf("%s: %v", s.name, err)
		}
		if name, version, ok := strings.Cut(s.installed, "="); ok {
			m.Forget()
			if st, err := m.Package(ctx, name); err != nil || !st.Installed || st.Version != version {
				t.Errorf("%s: afterwards %+v %v", s.name, st, err)
			}
		}
	}
	if raw, _ := os.ReadFile("/etc/tiny-conf.conf"); string(raw) != "mine\n" {
		t.Errorf("the edited configuration file reads %q", raw)
	}
	if !m.isRefreshed() {
		t.Error("the lists were not fetched for an unknown name")
	}
}

func TestRealListsAreFetchedWhenMissing(t *testing.T) {
	ctx := context.Background()
	clean(t)
	lists, _ := filepath.Glob(listsDir + "/*Packages*")
	for _, l := range lists {
		_ = os.Remove(l)
	}
	var m Manager
	s, err := m.Simulate(ctx, host.PackageChange{Name: "tiny-a"})
	if err != nil || s.Reason == nil || s.Reason.Code != ListsMissing {
		t.Errorf("%+v %v", s, err)
	}
	if changed, err := install(&m, "tiny-a", "", false); err != nil || !slices.Equal(changed, []string{"tiny-a=1.0"}) {
		t.Errorf("%v %v", changed, err)
	}
}

func TestRealASourceThatCameSince(t *testing.T) {
	ctx := context.Background()
	clean(t)
	repo := t.TempDir()
	if err := os.Chmod(repo, 0o755); err != nil {
		t.Fatal(err)
	}
	sh := "mkdir -p " + repo + "/d/DEBIAN && cd " + repo + " && printf 'Package: late\nVersion: 1\nArchitecture: all\nMaintainer: T <t@e.org>\nDescription: t\n' >d/DEBIAN/control && dpkg-deb -b d late.deb && " +
		"{ dpkg-deb -f late.deb; printf 'Filename: ./late.deb\nSize: %s\nSHA256: %s\n\n' $(stat -c %s late.deb) $(sha256sum late.deb | cut -d' ' -f1); } >Packages"
	if out, err := exec.Command("sh", "-c", sh).CombinedOutput(); err != nil {
		t.Fatalf("%v %s", err, out)
	}
	change := host.PackageChange{Name: "late"}
	var m Manager
	if s, err := m.Simulate(ctx, change); err != nil || s.Reason == nil || s.Reason.Code != fault.NotAvailable {
		t.Errorf("%+v %v", s.Reason, err)
	}
	write(t, "/etc/apt/sources.list.d/late.list", "deb [trusted=yes] file:"+repo+" ./\n")
	t.Cleanup(func() { _ = os.Remove("/etc/apt/sources.list.d/late.list") })
	m.Forget()
	if s, err := m.Simulate(ctx, change); err != nil || s.Reason == nil || s.Reason.Code != ListsMissing {
		t.Errorf("%+v %v", s.Reason, err)
	}
	if changed, err := install(&m, "late", "", false); err != nil || !slices.Equal(changed, []string{"late=1"}) {
		t.Errorf("%v %v", changed, err)
	}
	if changed, err := remove(&m, "late"); err != nil || len(changed) != 1 {
		t.Errorf("%v %v", changed, err)
	}
}

func TestRealLocks(t *testing.T) {
	ctx := context.Background()
	for _, lock := range []string{"/var/lib/dpkg/lock-frontend", "/var/lib/dpkg/lock", "/var/cache/apt/archives/lock"} {
		clean(t)
		f, err := os.OpenFile(lock, os.O_RDWR|os.O_CREATE, 0o640)
		if err != nil {
			t.Fatal(err)
		}
		// fcntl locks are not inherited by child processes, so this lock blocks apt.
		if err := unix.FcntlFlock(f.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_WRLCK}); err != nil {
			t.Fatal(err)
		}
		m := Manager{LockTimeout: 3 * time.Second}
		if s, err := m.Simulate(ctx, host.PackageChange{Name: "tiny-a"}); err != nil || !s.OK {
			t.Errorf("%s: a simulation needs it: %+v %v", lock, s, err)
		}
		begin := time.Now()
		changed, err := install(&m, "tiny-a", "", false)
		if d := time.Since(begin); code(err) != fault.Busy || len(changed) > 0 || d < 2*time.Second || d > time.Minute {
			t.Errorf("%s: %v %v after %v", lock, changed, err, d)
		} else {
			t.Log(d, err)
		}
		time.AfterFunc(2*time.Second, func() { _ = f.Close() })
		m.LockTimeout = 20 * time.Second
		if changed, err := install(&m, "tiny-a", "", false); err != nil || len(changed) != 1 {
			t.Errorf("%s: released: %v %v", lock, changed, err)
		}
		if _, err := os.Stat(lock); err != nil {
			t.Error(err)
		}
	}
}

// deb builds a small package into the repository and has apt know it.
func deb(t *testing.T, name, version, postinst string) {
	t.Helper()
	dir := t.TempDir()
	if err := os.MkdirAll(filepath.Join(dir, "DEBIAN"), 0o755); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(dir, "DEBIAN", "control"), "Package: "+name+"\nVersion: "+version+"\nArchitecture: all\nMaintainer: T <t@e.org>\nDescription: t\n")
	if postinst != "" {
		p := filepath.Join(dir, "DEBIAN", "postinst")
		write(t, p, "#!/bin/sh\n"+postinst+"\n")
		if err := os.Chmod(p, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for _, cmd := range []string{
		"dpkg-deb -b --root-owner-group " + dir + " /srv/repo/" + name + "_" + version + "_all.deb",
		`cd /srv/repo && for f in *.deb; do dpkg-deb -f "$f"; printf 'Filename: ./%s\nSize: %s\nSHA256: %s\n\n' "$f" "$(stat -c %s "$f")" "$(sha256sum "$f" | cut -d' ' -f1)"; done >Packages`,
		"apt-get -qq update",
	} {
		if out, err := exec.Command("sh", "-c", cmd).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v %s", cmd, err, out)
		}
	}
}

func TestRealHalfStatesAreRepaired(t *testing.T) {
	ctx := context.Background()
	clean(t)
	flag := filepath.Join(t.TempDir(), "ok")
	deb(t, "torn", "1", "test -e "+flag)
	var m Manager
	changed, err := install(&m, "torn", "", false)
	s, qerr := m.Package(ctx, "torn")
	if code(err) != fault.Failed || qerr != nil || !s.Half || s.Installed || strings.Join(changed, " ") != "torn=1" {
		t.Fatalf("%v %v %+v", changed, err, s)
	}
	t.Log(err)
	write(t, flag, "")
	if _, err := install(&m, "torn", "", false); err != nil {
		t.Errorf("repair: %v", err)
	}
	status := func(from, to string) {
		raw, err := os.ReadFile("/var/lib/dpkg/status")
		if err != nil {
			t.Fatal(err)
		}
		before, after := "Package: torn\nStatus: "+from+"\n", "Package: torn\nStatus: "+to+"\n"
		if !strings.Contains(string(raw), before) {
			t.Fatalf("torn is not %s", from)
		}
		write(t, "/var/lib/dpkg/status", strings.Replace(string(raw), before, after, 1))
		m.Forget()
	}
	deb(t, "torn", "2", "") // a repair keeps the version
	for _, half := range []string{"install reinstreq half-installed", "install ok half-installed", "install ok unpacked", "install reinstreq unpacked"} {
		status("install ok installed", half)
		if s, err := m.Package(ctx, "torn"); err != nil || !s.Half {
			t.Fatalf("%s: %+v %v", half, s, err)
		}
		sim, err := m.Simulate(ctx, host.PackageChange{Name: "torn", Version: "1"})
		if err != nil || !sim.OK {
			t.Errorf("%s: %+v %v %v", half, sim, sim.Reason, err)
		}
		if _, err := install(&m, "torn", "1", false); err != nil {
			t.Errorf("%s: %v", half, err)
		}
	}
	for _, half := range []string{"install reinstreq half-installed", "install ok unpacked"} {
		if _, err := install(&m, "torn", "1", false); err != nil {
			t.Fatal(err)
		}
		status("install ok installed", half)
		if sim, err := m.Simulate(ctx, host.PackageChange{Name: "torn", Absent: true}); err != nil || !sim.OK {
			t.Errorf("%s: %+v %v %v", half, sim, sim.Reason, err)
		}
		if _, err := remove(&m, "torn"); err != nil {
			t.Errorf("%s: %v", half, err)
		}
	}
}

func TestRealBackgroundChildrenAndChattyScripts(t *testing.T) {
	clean(t)
	deb(t, "chatty", "1", "i=0; while [ $i -lt 3000 ]; do echo line $i of noise; i=$((i+1)); done; cat; sleep 240 & exit 1")
	var m Manager
	begin := time.Now()
	_, err := install(&m, "chatty", "", false)
	if code(err) != fault.Failed || len(err.Error()) > 3000 || time.Since(begin) > time.Minute {
		t.Errorf("after %v: %.4000v", time.Since(begin), err)
	}
	t.Log(err)
}

// install and remove change one package.
func install(m *Manager, name, version string, downgrade bool) ([]string, error) {
	r := m.Change(context.Background(), []host.PackageChange{{Name: name, Version: version, Downgrade: downgrade}})[0]
	return r.Changed, r.Err
}

func remove(m *Manager, name string, mayRemove ...string) ([]string, error) {
	r := m.Change(context.Background(), []host.PackageChange{{Name: name, Absent: true}}, mayRemove...)[0]
	return r.Changed, r.Err
}

// clean removes what the tests install.
func clean(t *testing.T) {
	t.Helper()
	_ = exec.Command("apt-mark", "unhold", "gyrum-prober").Run()
	out, err := exec.Command("dpkg", "--purge", "--force-all", "gyrum-prober", "tiny-a", "tiny-b", "tiny-conf", "tiny-virtual-provider", "half", "torn", "chatty").CombinedOutput()
	if err != nil {
		t.Fatalf("%v %s", err, out)
	}
}

// Clean is clean for the external tests.
var Clean = clean
