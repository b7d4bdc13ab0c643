package schedule

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/util/compat"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func put(t *testing.T, file, content string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(file), 0o700))
	must(t, os.WriteFile(file, []byte(content), 0o600))
}

func contentOf(file string) string {
	raw, _ := os.ReadFile(file)
	return string(raw)
}

func newHost(t *testing.T) Host {
	units, prometheus, show := unitDir, prometheusDir, showUnits
	t.Cleanup(func() { unitDir, prometheusDir, showUnits = units, prometheus, show })
	showUnits = func() string { return shownUnits("active", "loaded") }
	unitDir, prometheusDir = t.TempDir(), t.TempDir()
	return Host{StateDir: t.TempDir(), ProgramDir: t.TempDir()}
}

func TestOnlyItsOwnUnitsAreRemoved(t *testing.T) {
	h := newHost(t)
	other := Host{StateDir: h.StateDir + "2"}
	for timer, removes := range map[string]bool{"": false, "[Timer]\nOnCalendar=daily\n": false, other.timer("daily"): false, h.timer("daily"): true} {
		put(t, timerFile(), timer)
		if role := h.Role(Never, Programs{}); strings.Contains(role, "absent") != removes || !removes && role != "" {
			t.Errorf("with the timer %q, the role is %q", timer, role)
		}
	}
}

func TestTheRolesAreValid(t *testing.T) {
	h := newHost(t)
	h.ProgramDir = "/opt/a b/100%"
	dir := t.TempDir()
	must(t, os.Mkdir(dir+"/hosts", 0o700))
	c, err := catalog.Open(dir)
	must(t, err)
	defer c.Close()
	put(t, timerFile(), h.timer("daily"))
	for _, interval := range []Interval{"hourly", "daily", "weekly", Never} {
		name, resources, err := c.DecodeOwnRole(h.Role(interval, Programs{Notify: "/bin/a", Heartbeat: "/bin/a-heartbeat"}))
		if err != nil || name != Name || len(resources) != 3 {
			t.Fatalf("%s: %q, %d resources, %v", interval, name, len(resources), err)
		}
		for _, r := range resources {
			if !Selects(r.ID) {
				t.Errorf("%s cannot be selected", r.ID)
			}
		}
	}
}

func TestState(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Now()
	for name, test := range map[string]struct {
		timerAge, runAge time.Duration // without runAge, no check has run
		failure, want    string
	}{
		"new":               {timerAge: time.Hour},
		"never ran":         {timerAge: 2 * day, want: "overdue"},
		"on time":           {timerAge: 9 * day, runAge: 25 * time.Hour},
		"late":              {timerAge: 9 * day, runAge: 37 * time.Hour, want: "overdue"},
		"ran in the future": {timerAge: 9 * day, runAge: -30 * day, want: "overdue"},
		"failed":            {timerAge: 9 * day, runAge: time.Hour, failure: "no", want: "failed"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHost(t)
			put(t, timerFile(), h.timer("daily"))
			must(t, os.Chtimes(timerFile(), now, now.Add(-test.timerAge)))
			if test.runAge != 0 {
				must(t, h.RecordRun(now.Add(-test.runAge), test.failure))
			}
			if got := h.State(now).Problem(); !strings.HasSuffix(got, test.want) || test.want == "" && got != "" {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func shownUnits(timer, service string) string {
	return "LoadState=loaded\nActiveState=" + timer + "\n\nLoadState=" + service + "\nActiveState=inactive\n"
}

func TestATimerThatWillNotRunIsAProblemAtOnce(t *testing.T) {
	h := newHost(t)
	put(t, timerFile(), h.timer("weekly"))
	for _, shown := range []string{shownUnits("inactive", "loaded"), shownUnits("active", "masked"), shownUnits("active", "not-found"), ""} {
		showUnits = func() string { return shown }
		if got := h.State(time.Now()).Problem(); !strings.HasSuffix(got, "stopped") {
			t.Errorf("with %q, the problem is %q", shown, got)
		}
	}
}

func TestAMissingTimerIsAProblemOnlyIfTheCatalogAsksForIt(t *testing.T) {
	h := newHost(t)
	must(t, h.Record(Applied{Run: "1", Interval: "daily"}, t.TempDir(), true))
	if s := h.State(time.Now()); s == nil || !s.Missing {
		t.Errorf("got %+v", s)
	}
	must(t, h.Record(Applied{Run: "2", Interval: Never}, t.TempDir(), true))
	if s := h.State(time.Now()); s != nil {
		t.Errorf("got %+v", s)
	}
}

func TestAppliedCatalogsOutliveTheirUploads(t *testing.T) {
	h := newHost(t)
	record := func(n int, changed bool) {
		upload := t.TempDir()
		put(t, upload+"/hosts/t.yaml", strconv.Itoa(n))
		must(t, h.Record(Applied{Run: strconv.Itoa(n)}, upload, changed))
		must(t, os.RemoveAll(upload))
	}
	for n := range keptApplies + 2 {
		record(n, true)
	}
	record(99, false)
	last, err := h.LastApplied()
	must(t, err)
	if got := contentOf(h.Catalog(last) + "/hosts/t.yaml"); got != "99" || last.Run != strconv.Itoa(keptApplies+1) {
		t.Errorf("run %s has the catalog %q", last.Run, got)
	}
	if copies, _ := filepath.Glob(h.dir() + "/" + catalogPrefix + "*"); len(copies) != keptApplies {
		t.Errorf("%d catalogs are kept", len(copies))
	}
}

func TestTheTimerKeepsTheLatestVersion(t *testing.T) {
	h := newHost(t)
	upload := func(content string) string {
		put(t, h.ProgramDir+"/"+content, content)
		return h.ProgramDir + "/" + content
	}
	must(t, h.UpdateProgram(upload("unwanted")))
	if got := contentOf(h.program()); got != "" {
		t.Errorf("a host without a schedule keeps %q", got)
	}
	must(t, h.KeepProgram(upload("first")))
	for _, step := range []struct{ keptVersion, upload, want string }{
		{"0.1.0", "upgrade", "upgrade"},
		{"0.9.0", "two-digits", "two-digits"},
		{compat.Current, "rebuilt", "rebuilt"},
		{"99.0.0", "older", "rebuilt"},
	} {
		must(t, h.recordVersion(step.keptVersion))
		file := upload(step.upload)
		must(t, h.UpdateProgram(file))
		must(t, os.Remove(file))
		if got := contentOf(h.program()); got != step.want {
			t.Errorf("%+v: the timer has %q", step, got)
		}
	}
}

func TestMetricsStayInTheExportersDirectory(t *testing.T) {
	h := newHost(t)
	must(t, h.WriteMetrics("no directory\n"))
	outside := t.TempDir()
	collector := filepath.Join(prometheusDir, "node-exporter")
	must(t, os.Symlink(outside, collector))
	if err := h.WriteMetrics("m 1\n"); err == nil || contentOf(outside+"/gyrum.prom") != "" {
		t.Errorf("a link was followed: %v", err)
	}
	must(t, os.Remove(collector))
	file := filepath.Join(prometheusDir, metricsFile)
	put(t, file, "of the installed gyrum\n")
	must(t, h.removeMetrics())
	if contentOf(file) == "" {
		t.Error("the metrics of another writer were deleted")
	}
	must(t, h.WriteMetrics("m 1\n"))
	if !strings.HasSuffix(contentOf(file), "\nm 1\n") {
		t.Errorf("the file has %q", contentOf(file))
	}
	must(t, h.removeMetrics())
	if contentOf(file) != "" {
		t.Error("the metrics were not deleted")
	}
}
