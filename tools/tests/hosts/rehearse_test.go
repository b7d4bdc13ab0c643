package hosts

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/util/poll"
)

// rehearsal is what rehearse -o json prints.
type rehearsal struct {
	Exit         int                 `json:"exit_code"`
	Messages     string              `json:"messages"`
	Executed     *report             `json:"executed"`
	Running      []string            `json:"running"`
	Logs         map[string][]string `json:"logs"`
	MorePackages []string            `json:"more_packages"`
	MoreFiles    []string            `json:"more_files"`
	Skipped      []string            `json:"skipped"`
	Reads        readFiles
}

func (m *managed) rehearse(flags ...string) rehearsal {
	m.t.Helper()
	r := m.Run(command("rehearse", append(flags, "-o", "json")...)...)
	var got rehearsal
	if err := json.Unmarshal([]byte(r.Stdout), &got); err != nil {
		m.t.Fatalf("rehearse: %v: %s", err, r)
	}
	return got
}

// statuses lists what became of each item.
func statuses(r *report) []string {
	var all []string
	for _, it := range r.Items {
		all = append(all, it.Resource.ID+" "+it.Result.Status)
	}
	return all
}

func TestARehearsalShowsWhatAnApplyWillDo(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.unit("web.service", "[Unit]\nWants=network-online.target\nAfter=network-online.target\n[Service]\nExecStart=/bin/sh -c 'grep -q good /etc/web.conf || { echo web.conf:1: bad >&2; exit 1; }; exec sleep infinity'\n")
	m.unit("backup.service", "[Service]\nType=oneshot\nExecStart=/bin/touch /var/lib/backup-ran\n")
	m.unit("backup.timer", "[Timer]\nOnActiveSec=1h\nOnCalendar=*:*:*\n[Install]\nWantedBy=timers.target\n")
	m.Write("/etc/web.conf", "good\n")
	m.Shell("systemctl start web.service; systemctl enable -q backup.timer systemd-networkd-wait-online.service")
	role := `
		- {type: package, name: gyrum-prober}
		- {type: package, name: needs-part}
		- {type: file, path: /etc/web.conf, content: "good, and new\n"}
		- {type: systemd_unit, name: web.service, state: started, restart_on: ["file:/etc/web.conf"]}
		- {type: systemd_unit, name: systemd-networkd-wait-online.service, enabled: true}
		- {type: command, id: "command:alone", run: "test $(grep -c : /proc/net/dev) = 1 && touch /etc/alone", creates: /etc/alone}
	`
	m.resources(role)
	trees := []string{"/etc", "/usr", "/srv", "/opt", "/var/lib"}
	units := func() string {
		return m.Shell("systemctl show -P InvocationID web.service; systemctl list-units --plain --no-legend")
	}
	before, running := m.Snapshot(trees...), units()

	began := time.Now()
	got := m.rehearse()
	if took := time.Since(began); took > 90*time.Second {
		t.Errorf("the rehearsal took %v, since the copy waits for a network", took)
	}
	if got.Exit != 0 || got.Executed == nil || !slices.Contains(got.Running, "web.service") {
		t.Fatalf("rehearsal: %+v", got)
	}
	if !strings.Contains(got.Reads.Unavailable, "fanotify") {
		t.Errorf("this host lacks fanotify, but the rehearsal says %q", got.Reads.Unavailable)
	}
	if want := []string{"base-part 1.0"}; !slices.Equal(got.MorePackages, want) {
		t.Errorf("more packages: %q, want %q", got.MorePackages, want)
	}
	if slices.Contains(got.MoreFiles, "/var/lib/backup-ran") {
		t.Error("a timer started something in the copy")
	}
	if changes := before.Changes(m.Snapshot(trees...)); len(changes) != 0 {
		t.Errorf("the rehearsal changed the machine: %s", strings.Join(changes, "\n"))
	}
	if now := units(); now != running {
		t.Errorf("units before\n%s\nand after\n%s", running, now)
	}

	m.resources(`
		- {type: file, path: /etc/web.conf, content: "bad\n"}
		- {type: systemd_unit, name: web.service, state: started, restart_on: ["file:/etc/web.conf"]}
	`)
	bad := m.rehearse()
	if bad.Exit != 1 || !slices.Contains(bad.Logs["web.service"], "web.conf:1: bad") {
		t.Errorf("rehearsal of a mistake: %+v", bad)
	}
	if o := m.gyrum("apply", "--rehearse", "--auto-confirm"); o.code != 1 || m.active("web.service") != "active" || m.Shell("cat /etc/web.conf") != "good" {
		t.Errorf("an apply went on after a rehearsal that failed: %s", o)
	}
	for _, run := range []string{"systemctl reboot; sleep 30", "kill -9 -1"} {
		m.resources(`- {type: command, id: "command:end", run: "` + run + `", creates: /etc/ended}`)
		if got := m.rehearse(); got.Exit != 1 {
			t.Errorf("%s: the rehearsal counts as %+v", run, got)
		}
	}
	m.killedRehearsalLeavesNothing()

	m.resources(role)
	if o := m.apply(); o.code != 0 || !slices.Equal(statuses(&o.reports[0]), statuses(got.Executed)) {
		t.Errorf("the apply did something else than the rehearsal: %s", o)
	}
}

// killedRehearsalLeavesNothing kills gyrum while the copy runs.
func (m *managed) killedRehearsalLeavesNothing() {
	m.t.Helper()
	m.resources(`- {type: command, id: "command:slow", run: "sleep 1000", timeout: 20m, creates: /etc/slow}`)
	m.Shell(strings.Join(command("rehearse"), " ") + " >/dev/null 2>&1 & until pgrep -fx 'sleep 1000'; do kill -0 $!; sleep 0.2; done; systemctl is-active 'gyrum-rehearsal-*' >/dev/null; kill -9 $!")
	if !poll.Until(func() bool {
		return m.Shell("systemctl list-units --plain --no-legend 'gyrum-rehearsal-*'; pgrep systemd-nspawn || true") == ""
	}) {
		m.t.Error("the copy goes on without gyrum")
	}
}
