package packaging

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
	"gyrum.ai/tools/tests/realhost"
)

// TestUpgradesKilledOnTheWay lets gyrum upgrade itself several times in a row. Every second upgrade is killed with all its programs,
// and the next apply has to complete it. GYRUM_SOAK_ROUNDS sets the number of upgrades.
func TestUpgradesKilledOnTheWay(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	rounds := 4
	if text := os.Getenv("GYRUM_SOAK_ROUNDS"); text != "" {
		var err error
		if rounds, err = strconv.Atoi(text); err != nil || rounds < 2 {
			t.Fatalf("GYRUM_SOAK_ROUNDS=%q is not a number of at least 2 rounds", text)
		}
	}
	h := boot(t, newDist(t).withOlder().withIndex().bind())
	h.Write("/etc/apt/sources.list.d/gyrum.list", "deb [trusted=yes] file:/w/dist ./\n")
	h.Shell("apt-get update -qq; " + install("gyrum="+older))
	h.Write("/etc/gyrum/catalog/hosts/t.yaml", "name: t\nroles: [t]\n")
	apply := []string{"gyrum", "apply", "--catalog", "/etc/gyrum/catalog", "--auto-confirm", "-o", "json"}
	random := seed.Rand(t)
	for round := range rounds {
		before, now := older, newer
		if round%2 == 1 {
			before, now = newer, older
		}
		h.Write("/etc/gyrum/catalog/host-roles/t.yaml", fmt.Sprintf("role: t\nversion: 1\nresources:\n  - {type: package, name: gyrum, version: %q}\n", now))
		if round%2 == 1 {
			killUpgrade(h, dpkgStates[random.IntN(len(dpkgStates))], apply)
		}
		r := h.Run(apply...)
		if r.Code != 0 {
			t.Fatalf("upgrade %d to %s: %s", round, now, r)
		}
		if round%2 == 0 {
			if want := fmt.Sprintf(`"upgraded":{"finished_by":%q,"installed":%q}`, before, now); strings.Count(r.Stdout, want) != 2 {
				t.Errorf("the reports should say %s: %s", want, r.Stdout)
			}
		}
		if state := h.Shell("dpkg --audit; dpkg-query -Wf '${db:Status-Status} ${Version}' gyrum; gyrum check --catalog /etc/gyrum/catalog >/dev/null; gyrum history verify >/dev/null"); state != "installed "+now {
			t.Fatalf("after upgrade %d to %s: %s", round, now, state)
		}
	}
}

// dpkgStates are the states through which an upgraded package passes.
var dpkgStates = []string{"half-configured", "half-installed", "unpacked", "installed"}

// killUpgrade kills an apply with all its programs when dpkg reports a state of gyrum's package.
// The test fails unless that has happened.
func killUpgrade(h *realhost.Host, state string, apply []string) {
	h.Write("/etc/dpkg/dpkg.cfg.d/kill", fmt.Sprintf(
		"status-logger=grep -q 'gyrum: %s$' && touch /run/killed && systemctl kill -s KILL upgrade\n", state))
	h.Write("/etc/apt/apt.conf.d/kill", `DPkg::Post-Invoke {"sleep 300";};`) // apt must not end before the kill

	h.Shell("! systemd-run --quiet --wait --collect --unit=upgrade " + strings.Join(apply, " "))
	h.Shell("rm /run/killed /etc/dpkg/dpkg.cfg.d/kill /etc/apt/apt.conf.d/kill")
}
