package verdict

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/format/systemctl"
)

func parseStatuses(text string) map[string]UnitStatus {
	shown, _ := systemctl.ParseShow(text)
	return UnitStatuses(shown)
}

func TestLostUnits(t *testing.T) {
	const running, skipped = "ActiveState=active SubState=running ", "ActiveState=inactive ConditionResult=no ConditionTimestampMonotonic=5"
	for _, c := range []struct {
		name, before, after string
		lost                bool
	}{
		{"unloaded", running, "", true},
		{"running", running, running, false},
		{"never ran", "ActiveState=inactive", "", false},
		{"a firewall that is not enabled", "ActiveState=active SubState=exited", "ActiveState=inactive ConditionResult=no ConditionTimestampMonotonic=0", true},
		{"first boot only", "ActiveState=active SubState=exited", skipped, false},
		{"unmet condition", running, skipped, true},
		{"socket activation", running, "ActiveState=inactive TriggeredBy=up.socket", false},
		{"socket activation that fails", running, "ActiveState=failed TriggeredBy=up.socket", true},
		{"inactive socket", running, "ActiveState=inactive TriggeredBy=down.socket", true},
		{"bus activation", running + "BusName=a.b UnitFileState=static", "", false},
		{"a bus service that is not enabled", running + "BusName=a.b UnitFileState=disabled", "", true},
	} {
		units := func(properties string) map[string]UnitStatus {
			return parseStatuses("Id=up.socket\nActiveState=active\n\nId=a.service\n" + strings.Join(strings.Fields(properties), "\n"))
		}
		if got := LostAtReboot(units(c.before), units(c.after)); len(got) > 0 != c.lost {
			t.Errorf("%s: got %v", c.name, got)
		}
	}
}

func TestApacheStartsItsCacheCleanerOnlyOnce(t *testing.T) {
	for boot, lost := range map[string]int{"disabled": 0, "enabled": 1} {
		if got := LostAtReboot(parseStatuses("Id=apache-htcacheclean.service\nActiveState=active\nUnitFileState="+boot), nil); len(got) != lost {
			t.Errorf("%s: got %v", boot, got)
		}
	}
}

func TestACustomServiceMustStayUp(t *testing.T) {
	every := func(period int) func(int) string {
		return func(s int) string { return fmt.Sprintf("SubState=running InvocationID=%d NRestarts=%[1]d", s/period) }
	}
	always := func(properties string) func(int) string { return func(int) string { return properties } }
	for _, c := range []struct {
		name            string
		at              func(second int) string
		seconds, failed int
	}{
		{"stable", every(1000), 10, 0},
		{"exits every 4 s", every(4), 30, 1},
		{"exits every 9 s", every(9), 30, 1},
		{"exits once", func(s int) string { return every(3)(min(s, 3)) }, 13, 0},
		{"waits long for its restart", always("SubState=auto-restart Result=exit-code"), 30, 1},
		{"starts again", always("ActiveState=activating SubState=start-pre NRestarts=2"), 30, 1},
		{"repeats a finished job", always("SubState=auto-restart Result=success"), 0, 0},
		{"started by a timer", func(s int) string { return fmt.Sprint("SubState=running NRestarts=0 InvocationID=", s) }, 30, 0},
		{"packaged", always("SubState=running FragmentPath=/lib/systemd/system/a.service"), 0, 0},
	} {
		second := 0
		found, err := WatchAfterReboot(func() (map[string]UnitStatus, error) {
			properties := c.at(second)
			if !strings.Contains(properties, "FragmentPath") {
				properties += " FragmentPath=/etc/systemd/system/a.service"
			}
			return parseStatuses("Id=a.service\n" + strings.ReplaceAll(properties, " ", "\n")), nil
		}, func(d time.Duration) { second += int(d.Seconds()) })
		if err != nil || second != c.seconds || len(found) != c.failed {
			t.Errorf("%s: after %d s: %v, %v", c.name, second, found, err)
		}
	}
}

func FuzzLostAtReboot(f *testing.F) {
	f.Add("Id=a.service\nActiveState=active\n\nId=b.socket")
	f.Fuzz(func(t *testing.T, text string) {
		units := parseStatuses(text)
		if lost := LostAtReboot(units, units); lost != nil {
			t.Errorf("the same units lose %v", lost)
		}
	})
}
