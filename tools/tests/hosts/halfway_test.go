package hosts

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"gyrum.ai/internal/util/seed"
	"gyrum.ai/tools/tests/realhost"
)

// halfwayRounds is how often TestPackagesLeftHalfWay interrupts an apply.
const halfwayRounds = 16

// TestPackagesLeftHalfWay interrupts applies while dpkg installs, upgrades and removes packages that need others, run
// scripts and activate triggers. The repository has only the newest versions, as Debian's has. Whatever dpkg left behind,
// a check must not call the host in sync, and the next apply must repair it.
func TestPackagesLeftHalfWay(t *testing.T) {
	t.Parallel()
	m := boot(t)
	random := seed.Rand(t)
	m.publishHalfway()
	m.declareHalfway(0)
	first := m.startHalfway()
	begun := time.Now()
	first.Wait()
	whole := time.Since(begun)
	found := map[string]int{}
	for round := 1; round <= halfwayRounds; round++ {
		m.declareHalfway(round)
		// The first round is interrupted inside a maintainer script. The speed of this machine decides where the others are.
		if round == 1 {
			m.Shell("touch /run/hold")
		}
		p := m.startHalfway()
		if round == 1 {
			m.await("test -e /run/held")
		}
		time.Sleep(time.Duration(random.Int64N(int64(whole) / 2)))
		if round%2 == 0 {
			m.PowerCut()
			p.Wait()
			m.PowerOn()
		} else {
			p.Signal(syscall.SIGKILL)
			p.Wait()
			m.await("! pkill -9 -x 'apt-get|dpkg'")
			m.Shell("rm -f /run/hold")
		}
		left := m.Shell("dpkg --audit; ls /var/lib/dpkg/updates")
		for _, state := range []string{"reinstall", "unpacked", "half configured", "half installed", "trigger", "0000"} {
			if strings.Contains(left, state) {
				found[state]++
			}
		}
		if c := m.check(); left != "" && c.code != 2 {
			t.Errorf("round %d: dpkg was interrupted, and the check says %s\n%s", round, c, left)
		}
		if o := m.apply(); o.code != 0 {
			t.Errorf("round %d: apply does not converge: %s\n%s", round, o, left)
		}
		if c := m.check(); c.code != 0 {
			t.Errorf("round %d: check after apply: %s", round, c)
		}
		if left := m.Shell("dpkg --audit; ls /var/lib/dpkg/updates; apt-get -s install | grep -v '^0 upgraded' | tail -n +4"); left != "" {
			t.Errorf("round %d: not repaired: %s", round, left)
		}
		if got := m.Shell("apt-mark showauto | grep '^half-' | tr '\\n' ' '"); got != "half-extra half-lib half-low " {
			t.Errorf("round %d: marked as installed for others: %s", round, got)
		}
		if t.Failed() {
			t.FailNow()
		}
	}
	if len(found) == 0 {
		t.Error("no apply was interrupted while dpkg was at work")
	}
	t.Logf("dpkg left: %v", found)
}

// startHalfway starts an apply and returns when dpkg has made its first change.
func (m *managed) startHalfway() *realhost.Process {
	m.t.Helper()
	const changes = "grep -sc ' status ' /var/log/dpkg.log"
	before := strings.TrimSpace(m.Try(changes).Stdout)
	p := m.Start(command("apply", "--auto-confirm")...)
	m.await("test 0$(" + changes + ") -gt 0" + before)
	return p
}

// publishHalfway adds the packages of all rounds to the repository. Each round has its own version.
func (m *managed) publishHalfway() {
	m.t.Helper()
	slow := map[string]string{"postinst": "sleep 0.05; while test -e /run/hold; do touch /run/held; sleep 0.05; done", "prerm": "sleep 0.02"}
	files := map[string]string{}
	for i := range 100 {
		files[fmt.Sprintf("/usr/share/half/%d", i)] = "x"
	}
	all := []realhost.Deb{{
		Name: "half-watcher", Version: "1", Triggers: "interest /usr/share/half",
		Scripts: map[string]string{"postinst": "sleep 0.05"},
	}}
	for round := range halfwayRounds + 1 {
		version := fmt.Sprint(round + 1)
		same := func(name string) string { return name + " (= " + version + ")" }
		all = append(all,
			realhost.Deb{Name: "half-low", Version: version, Files: files, Scripts: slow},
			realhost.Deb{Name: "half-lib", Version: version, Control: []string{"Depends: " + same("half-low")}, Scripts: slow},
			realhost.Deb{Name: "half-extra", Version: version, Scripts: slow},
			realhost.Deb{Name: "half-app", Version: version, Control: []string{"Depends: " + same("half-lib"), "Recommends: half-extra"}, Scripts: slow},
			realhost.Deb{Name: "half-other", Version: version, Control: []string{"Depends: half-lib"}, Scripts: slow},
		)
	}
	m.Publish(all...)
	m.apt("install half-watcher")
	m.Shell("mv /srv/repo/Packages /srv/repo/All")
}

// declareHalfway leaves only the versions of a round in the repository, and declares them.
func (m *managed) declareHalfway(round int) {
	m.t.Helper()
	m.Shell(fmt.Sprintf(`awk -v RS= -v ORS='\n\n' '!/^Package: half-/ || /\nVersion: %d\n/' /srv/repo/All >/srv/repo/Packages; apt-get update -qq`, round+1))
	m.resources(fmt.Sprintf(`
		- {type: package, name: half-app, version: "%d"}
		- {type: package, name: half-other, state: %s}
	`, round+1, []string{"present", "absent"}[round%2]))
}
