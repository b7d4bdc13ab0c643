package arm64

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestMainJobAndUndo takes a bare host to the state of the worked example, repairs changes that were made by hand, and undoes the repair.
func TestMainJobAndUndo(t *testing.T) {
	t.Parallel()
	m := boot(t, realhost.Options{})
	role, err := os.ReadFile(filepath.Join(repository, "host-roles/gyrum-prober.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	m.Write("/c/host-roles/gyrum-prober.yaml", string(role))
	m.Write("/c/hosts/t.yaml", "name: t\nroles: [gyrum-prober]\n")

	const install = "install package:gyrum-prober, write directory:/etc/gyrum, write file:/etc/gyrum/prober.yaml, start systemd_unit:gyrum-prober.service"
	plan := m.gyrum(2, install, "check")
	m.Shell("test ! -e /etc/gyrum")
	m.gyrum(0, install, "apply", "--confirm-plan", plan.PlanHash)
	m.prints(stateScript, declaredState)
	m.gyrum(0, "", "check")

	// wazero names this directory after the architecture. Its interpreter, which would hide faults in native code, writes none.
	m.prints("find /var/cache/gyrum -type d -name 'wazero-*' | sed 's/.*-\\(.*\\)-linux$/\\1/' | sort -u", "arm64")

	const repair = "chmod directory:/etc/gyrum, write file:/etc/gyrum/prober.yaml, start systemd_unit:gyrum-prober.service"
	m.Shell("echo 'by: hand' >/etc/gyrum/prober.yaml; chmod 700 /etc/gyrum; systemctl disable --quiet --now gyrum-prober")
	m.prints(stateScript, editedState)
	m.gyrum(2, repair, "check")
	m.gyrum(0, repair, "apply", "--auto-confirm")
	m.prints(stateScript, declaredState)

	m.Shell("gyrum undo last --auto-confirm")
	m.prints(stateScript, editedState)
	m.Shell("gyrum history verify")
}

// stateScript asks the host's own tools about everything that the worked example declares.
const stateScript = `dpkg-query -W -f='${Status}\n' gyrum-prober
stat -c '%a %U %G %n' /etc/gyrum /etc/gyrum/*
head -1 /etc/gyrum/prober.yaml
systemctl show -P ActiveState gyrum-prober
systemctl show -P UnitFileState gyrum-prober`

const declaredState = `install ok installed
755 root root /etc/gyrum
640 root gyrum /etc/gyrum/prober.yaml
heartbeat_interval_seconds: 60
active
enabled`

const editedState = `install ok installed
700 root root /etc/gyrum
640 root gyrum /etc/gyrum/prober.yaml
by: hand
inactive
disabled`

// report has the fields of a drift report that the test reads.
type report struct {
	PlanHash string `json:"plan_hash"`
	Items    []struct {
		Resource struct {
			ID string `json:"id"`
		} `json:"resource"`
		Action struct {
			Verb string `json:"verb"`
		} `json:"action_to_apply"`
	} `json:"items"`
}

// actions returns the items as a list of "verb id".
func (r report) actions() string {
	var actions []string
	for _, item := range r.Items {
		actions = append(actions, item.Action.Verb+" "+item.Resource.ID)
	}
	return strings.Join(actions, ", ")
}

// gyrum runs a check or an apply. It asserts the exit code and the actions of the first report, and returns that report.
func (m managed) gyrum(code int, actions, verb string, flags ...string) report {
	m.t.Helper()
	command := append([]string{"gyrum", verb, "--catalog", "/c", "--host", "t", "-o", "json"}, flags...)
	// Compiling the plugins under emulation can exceed the limit of Run on a busy machine.
	result := m.Start(command...).Wait()

	var first report
	if err := json.NewDecoder(strings.NewReader(result.Stdout)).Decode(&first); err != nil {
		m.t.Fatalf("gyrum %s prints no report: %v\n%s", verb, err, result)
	}
	if result.Code != code || first.actions() != actions {
		m.t.Fatalf("gyrum %s: want exit code %d and %q, got %q and %s", verb, code, actions, first.actions(), result)
	}
	return first
}
