package packaging

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/seed"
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
		if rounds, err = strconv.Atoi(text); err != nil || rounds < 1 {
			t.Fatalf("GYRUM_SOAK_ROUNDS=%q is not a number of rounds", text)
		}
	}
	h := boot(t, newDist(t).withOlder().withIndex().bind())
	h.Write("/etc/apt/sources.list.d/gyrum.list", "deb [trusted=yes] file:/w/dist ./\n")
	h.Shell("apt-get update -qq; " + install("gyrum="+older))
	h.Write("/etc/gyrum/catalog/hosts/t.yaml", "name: t\nroles: [t]\n")
	apply := []string{"gyrum", "apply", "--catalog", "/etc/gyrum/catalog", "--auto-confirm", "-o", "json"}
	whole, killed := time.Second, 0
	random := seed.Rand(t)
	for round := range rounds {
		before, now := older, newer
		if round%2 == 1 {
			before, now = newer, older
		}
		h.Write("/etc/gyrum/catalog/host-roles/t.yaml", fmt.Sprintf("role: t\nversion: 1\nresources:\n  - {type: package, name: gyrum, version: %q}\n", now))
		if round%2 == 1 {
			unit := fmt.Sprintf("upgrade-%d", round)
			h.Shell("systemd-run --quiet --unit=" + unit + " " + strings.Join(apply, " "))
			time.Sleep(whole/4 + time.Duration(random.Int64N(int64(whole)/2)))
			if h.Try("systemctl kill --signal=KILL "+unit).Code == 0 {
				killed++
			}
		}
		begun := time.Now()
		r := h.Run(apply...)
		if r.Code != 0 {
			t.Fatalf("upgrade %d to %s: %s", round, now, r)
		}
		if round%2 == 0 {
			whole = time.Since(begun)
			if want := fmt.Sprintf(`"upgraded":{"finished_by":%q,"installed":%q}`, before, now); strings.Count(r.Stdout, want) != 2 {
				t.Errorf("the reports should say %s: %s", want, r.Stdout)
			}
		}
		if state := h.Shell("dpkg --audit; dpkg-query -Wf '${db:Status-Status} ${Version}' gyrum; gyrum check --catalog /etc/gyrum/catalog >/dev/null; gyrum history verify >/dev/null"); state != "installed "+now {
			t.Fatalf("after upgrade %d to %s: %s", round, now, state)
		}
	}
	t.Logf("%d of %d upgrades were killed; a whole one takes %v", killed, rounds, whole)
}
