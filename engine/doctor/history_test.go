package doctor

import (
	"testing"

	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/system/sdbus"
)

func TestKindsOfUnits(t *testing.T) {
	const transient = "/run/systemd/transient/unit"
	for _, c := range []struct {
		unit   sdbus.Properties
		job    bool
		family string
	}{
		{sdbus.Properties{ID: "nginx.service", Type: "forking"}, false, ""},
		{sdbus.Properties{ID: "php8.2-fpm.service", Type: "notify"}, false, ""},
		{sdbus.Properties{ID: "ufw.service", Type: "oneshot", RemainAfterExit: true}, false, ""},
		{sdbus.Properties{ID: "backup.service", Type: "oneshot"}, true, ""},
		{sdbus.Properties{ID: "report.service", Type: "simple", TriggeredBy: []string{"report.timer"}}, true, ""},
		{sdbus.Properties{ID: "docker.service", Type: "notify", TriggeredBy: []string{"docker.socket"}}, false, ""},
		{sdbus.Properties{ID: "echo@3-192.0.2.1:7.service", TriggeredBy: []string{"echo.socket"}}, true, "echo@*.service"},
		{sdbus.Properties{ID: "run-r3fa9c.service", Fragment: transient}, false, "run-r*.service"},
		{sdbus.Properties{ID: "run-p12-i34.scope", Fragment: transient}, false, "run-p*-i*.scope"},
		{sdbus.Properties{ID: "import.service", Fragment: transient}, false, ""},
	} {
		if isJob(c.unit) != c.job || familyOf(c.unit) != c.family {
			t.Errorf("%s: job %v, family %q", c.unit.ID, isJob(c.unit), familyOf(c.unit))
		}
	}
}

// changingDatabase has unfinished packages for its first queries.
type changingDatabase struct {
	pkgdb.Database
	queries int
	busy    bool
}

func (d *changingDatabase) Busy() bool { return d.busy }

func (d *changingDatabase) Unfinished(pkgdb.Run) ([]string, string) {
	d.queries--
	if d.queries < 0 {
		return nil, ""
	}
	return []string{"nginx is unpacked"}, "dpkg --configure -a"
}

func TestOnlyAnInterruptedDpkgAbandonsPackages(t *testing.T) {
	for name, c := range map[string]struct {
		db   changingDatabase
		want int
	}{
		"interrupted":   {changingDatabase{queries: 9}, 1},
		"running":       {changingDatabase{queries: 9, busy: true}, 0},
		"just finished": {changingDatabase{queries: 1}, 0},
	} {
		if got, _ := abandonedPackages(&c.db, nil); len(got) != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
