//go:build realhost

package dpkg

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/record/fault"
)

// transactions counts the runs of apt that changed something.
func transactions(t *testing.T) int {
	raw, err := os.ReadFile("/var/log/apt/history.log")
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // apt makes the file with its first change
		t.Fatal(err)
	}
	return strings.Count(string(raw), "Start-Date:")
}

func TestRealTransactions(t *testing.T) {
	clean(t)
	deb(t, "half", "1", "echo this one never configures; exit 3")
	deb(t, "chatty", "1", "")
	for _, tt := range []struct {
		name, before string
		changes      string // name or name=version is installed, with a final ! also as a downgrade; with a final ~ removed
		want         string // what changed, or the code of the error, for each change
		most         int    // transactions
	}{
		{"all at once, with what they need", "true", "tiny-b gyrum-prober=1.0-1 tiny-conf", "tiny-a=1.0+tiny-b=1:0.5 gyrum-prober=1.0-1 tiny-conf=1.0", 1},
		{"nothing to do", "true", "tiny-b gyrum-prober tiny-conf", "- - -", 0},
		{"installed and removed", "true", "chatty tiny-conf~ gyrum-prober=1.1-1", "chatty=1 tiny-conf- gyrum-prober=1.1-1", 1},
		{"up and down", "true", "gyrum-prober=1.0-1! chatty~", "gyrum-prober=1.0-1 chatty-", 1},
		{"a downgrade that nobody asked for", "apt-get install -y gyrum-prober", "gyrum-prober=1.0-1 chatty", "invalid chatty=1", 1},
		{"some are impossible", "apt-mark hold gyrum-prober; apt-get remove -y chatty tiny-a",
			"tiny-conf nosuch gyrum-prober=1.0-1! tiny-virtual chatty tiny-b=9 tiny-a", "tiny-conf=1.0 not-available held virtual chatty=1 not-available tiny-a=1.0", 3},
		{"a pattern and a modifier", "apt-mark unhold gyrum-prober; apt-get remove -y chatty", "chatty tiny-. tiny-a-", "chatty=1 not-available not-available", 1},
		{"needed by others", "apt-get install -y tiny-b; apt-get remove -y chatty", "chatty tiny-a~", "chatty=1 would-remove", 1},
		{"one does not configure", "apt-get remove -y chatty tiny-conf", "chatty half tiny-conf", "chatty=1 failed tiny-conf=1.0", 1},
		{"a broken one that nobody asked for", "apt-get remove -y chatty || true", "chatty", "chatty=1", 2},
	} {
		if out, err := exec.Command("sh", "-c", "export DEBIAN_FRONTEND=noninteractive; "+tt.before).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v %s", tt.name, err, out)
		}
		var changes []host.PackageChange
		for w := range strings.FieldsSeq(tt.changes) {
			c := host.PackageChange{Absent: strings.HasSuffix(w, "~"), Downgrade: strings.HasSuffix(w, "!")}
			c.Name, c.Version, _ = strings.Cut(strings.TrimRight(w, "~!"), "=")
			changes = append(changes, c)
		}
		var m Manager
		begun := transactions(t)
		var got []string
		for _, r := range m.Change(context.Background(), changes) {
			switch {
			case r.Err != nil:
				got = append(got, fault.Of(r.Err).Code)
				t.Logf("%s: %v", tt.name, r.Err)
			case len(r.Changed) == 0:
				got = append(got, "-")
			default:
				got = append(got, strings.Join(r.Changed, "+"))
			}
		}
		if ran := transactions(t) - begun; fmt.Sprint(got) != "["+tt.want+"]" || ran > tt.most {
			t.Errorf("%s: %v in %d transactions", tt.name, got, ran)
		}
	}
}

// One simulation answers for all packages of a plan, and it stays valid until something changes.
func TestRealOneSimulationForAll(t *testing.T) {
	clean(t)
	ctx := context.Background()
	var m Manager
	others := []host.PackageChange{{Name: "tiny-b"}, {Name: "tiny-conf"}, {Name: "gyrum-prober", Version: "1.0-1"}}
	for _, tt := range []struct{ name, version, want string }{
		{"tiny-conf", "", "tiny-conf=1.0"}, {"tiny-b", "", "tiny-a=1.0 tiny-b=1:0.5"}, {"gyrum-prober", "1.0-1", "gyrum-prober=1.0-1"},
	} {
		s, err := m.Simulate(ctx, host.PackageChange{Name: tt.name, Version: tt.version}, others...)
		if err != nil || !s.OK || strings.Join(s.Installs, " ") != tt.want {
			t.Errorf("%s: %+v %v", tt.name, s, err)
		}
		if m.Forget(); len(m.possible) != len(others) {
			t.Errorf("%s was simulated alone: %v", tt.name, m.possible)
		}
	}
	if out, err := exec.Command("apt-mark", "hold", "tiny-conf").CombinedOutput(); err != nil {
		t.Fatalf("%v %s", err, out)
	}
	if _, err := m.Simulate(ctx, others[0]); err != nil || len(m.possible) != 1 {
		t.Errorf("the database has changed, and the old simulation counts: %v %v", m.possible, err)
	}
}
