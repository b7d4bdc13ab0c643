package containers

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/docker/dockertest"
	"gyrum.ai/internal/util/tool/tooltest"
)

const shop, web = "compose:/opt/shop", "container shop/web"

var (
	// began is when the change of a test began. What it has started is old enough by now, so that no test waits.
	began    = time.Now().Add(-10 * time.Minute)
	declared = []Project{{Resource: shop, Dir: "/opt/shop", IsUp: true}}
)

// edit changes a container. One without an id is gone.
type edit func(*docker.Container)

func webWith(edits ...edit) []docker.Container {
	c := dockertest.Service("shop", "web")
	c.Created = began.Add(-time.Hour)
	c.Started = c.Created
	for _, e := range edits {
		e(&c)
	}
	if c.ID == "" {
		return nil
	}
	return []docker.Container{c}
}

func gone(c *docker.Container)      { c.ID = "" }
func plain(c *docker.Container)     { c.Compose = docker.Compose{} }
func noPolicy(c *docker.Container)  { c.RestartPolicy = "no" }
func oneOff(c *docker.Container)    { c.Compose.OneOff = true }
func temporary(c *docker.Container) { c.AutoRemove = true }
func unhealthy(c *docker.Container) { c.Health = docker.Unhealthy }
func restarted(c *docker.Container) { c.Started = began.Add(time.Second) }

func recreated(c *docker.Container) {
	c.ID = dockertest.ID("new")
	c.Name = "shop_web_1"
	c.ImageID = "sha256:new"
	c.Created = began.Add(time.Second)
	c.Started = c.Created
}

func exited(code int, ago time.Duration) edit {
	return func(c *docker.Container) {
		c.Status = docker.Exited
		c.ExitCode = code
		c.Finished = time.Now().Add(-ago)
		if c.Finished.Before(c.Created) {
			c.Created = c.Finished
		}
	}
}

func looping(c *docker.Container) {
	c.Status = docker.Restarting
	c.Restarts = 9
	c.ExitCode = 1
	c.Finished = time.Now()
	c.Started = c.Finished.Add(-time.Second / 2)
}

func cannotStart(c *docker.Container) {
	c.Status = docker.Created
	c.FailedStart = true
	c.ExitCode = 128
}

func restarts(n int, ago time.Duration) edit {
	return func(c *docker.Container) {
		c.Restarts = n
		c.Started = time.Now().Add(-ago)
	}
}

func snapshotAt(x Examination, at time.Time) verdict.Snapshot {
	return verdict.Snapshot{At: at}.WithContainers(x.Snapshot())
}

func edits(all ...edit) []edit { return all }

func TestTheVerdictOnAContainer(t *testing.T) {
	stopped := []Project{{Resource: shop, Dir: "/opt/shop"}}
	for name, c := range map[string]struct {
		projects      []Project
		isApplied     bool
		newDaemon     bool
		before, after []edit
		// want is a part of the only finding, or "" for a good host.
		want     string
		isOutage bool
	}{
		"left alone":                 {},
		"recreated":                  {projects: declared, isApplied: true, after: edits(recreated)},
		"recreated, and loops":       {projects: declared, isApplied: true, after: edits(recreated, looping), want: "does not stay up", isOutage: true},
		"recreated, and unhealthy":   {projects: declared, isApplied: true, after: edits(recreated, unhealthy), want: "health check", isOutage: true},
		"recreated, and has failed":  {projects: declared, isApplied: true, after: edits(recreated, noPolicy, exited(1, 0)), want: "exit code 1", isOutage: true},
		"recreated, and has ended":   {projects: declared, isApplied: true, after: edits(recreated, noPolicy, exited(0, 0)), want: "predecessor", isOutage: true},
		"recreated, and port taken":  {projects: declared, isApplied: true, after: edits(recreated, cannotStart), want: "cannot be started", isOutage: true},
		"new, and loops":             {projects: declared, isApplied: true, before: edits(gone), after: edits(recreated, looping), want: "does not stay up"},
		"a repair that has failed":   {projects: declared, isApplied: true, before: edits(looping), after: edits(recreated, looping), want: "does not stay up"},
		"a job that runs again":      {projects: declared, isApplied: true, before: edits(noPolicy, exited(0, time.Hour)), after: edits(recreated, noPolicy, exited(0, 0))},
		"a job that finishes":        {projects: declared, before: edits(noPolicy), after: edits(noPolicy, exited(0, 0))},
		"a job that fails":           {projects: declared, isApplied: true, before: edits(gone), after: edits(recreated, noPolicy, exited(1, 0)), want: "exit code 1"},
		"stopped by another step":    {projects: declared, after: edits(exited(0, 0)), want: "has stopped", isOutage: true},
		"its profile is deactivated": {projects: declared, isApplied: true, after: edits(exited(143, 0))},
		"its project is stopped":     {projects: stopped, isApplied: true, after: edits(noPolicy, exited(1, 0))},
		"removed":                    {projects: declared, isApplied: true, after: edits(gone)},
		"undeclared, and loops":      {after: edits(recreated, looping), want: "does not stay up", isOutage: true},
		"loops after an old restart": {before: edits(restarts(1, time.Hour)), after: edits(recreated, looping), want: "does not stay up", isOutage: true},
		"looped before":              {before: edits(looping), after: edits(looping)},
		"was unhealthy before":       {before: edits(unhealthy), after: edits(unhealthy)},
		"had failed before":          {before: edits(noPolicy, exited(1, time.Hour)), after: edits(noPolicy, exited(1, time.Hour))},
		"had failed unseen":          {before: edits(gone), after: edits(noPolicy, exited(1, time.Hour))},
		"stopped by a command":       {after: edits(exited(137, 0))},
		"a plain one that fails":     {before: edits(plain, noPolicy), after: edits(plain, noPolicy, exited(2, 0)), want: "has failed", isOutage: true},
		"somebody's task fails":      {before: edits(gone), after: edits(plain, noPolicy, recreated, exited(2, 0))},
		"a one-off fails":            {projects: declared, before: edits(oneOff), after: edits(oneOff, noPolicy, exited(1, 0))},
		"one with --rm fails":        {before: edits(plain, temporary), after: edits(plain, temporary, noPolicy, exited(1, 0))},
		"back with a new daemon":     {newDaemon: true, before: edits(restarts(2, time.Hour)), after: edits(restarted)},
		"lost with the old daemon":   {newDaemon: true, before: edits(noPolicy), after: edits(noPolicy, exited(143, 0)), want: "did not start again", isOutage: true},
	} {
		t.Run(name, func(t *testing.T) {
			daemon := dockertest.Start(t, webWith(c.before...)...)
			h := Host{Docker: daemon.Reader, Projects: c.projects}
			first := h.Examine(t.Context())
			first.at = began
			if c.newDaemon {
				first.daemon++
			}
			change := verdict.Change{Settling: true}
			if c.isApplied {
				change.Resources = []string{shop}
			}
			daemon.Set(webWith(c.after...)...)
			before, now := snapshotAt(first, began), snapshotAt(h.ExamineAfter(t.Context(), first, change.Resources), time.Now())
			v := verdict.Judge(before, now, change)
			wantVerdict(t, v, c.want)
			if outages := verdict.Outages(before, now, v.Findings, nil); (len(outages) > 0) != c.isOutage {
				t.Errorf("the outages are %q", outages)
			}
			if len(verdict.Remaining(v.Findings, snapshotAt(Examination{}, time.Now()))) > 0 {
				t.Error("the finding outlasts its container")
			}
		})
	}
}

func wantVerdict(t *testing.T, v verdict.Verdict, want string) {
	t.Helper()
	isGood := v.Result == verdict.Good
	isWorse := v.Result == verdict.Worse && len(v.Findings) == 1 && strings.Contains(v.Why(), want)
	if want == "" && !isGood || want != "" && !isWorse {
		t.Errorf("want %q, got %+v", want, v)
	}
}

func TestTheSoakOfAContainer(t *testing.T) {
	for name, c := range map[string]struct {
		before, end, after []edit
		want               string
	}{
		"stays up":                   {end: edits(recreated), after: edits(recreated)},
		"waited for its database":    {end: edits(recreated, restarts(2, 9*time.Minute)), after: edits(recreated, restarts(2, 9*time.Minute))},
		"crashes once":               {end: edits(recreated), after: edits(recreated, restarts(1, time.Minute)), want: "restarted it 1 time"},
		"a neighbour crashes":        {after: edits(restarts(2, time.Minute)), want: "restarted it 2 times"},
		"becomes unhealthy":          {end: edits(recreated), after: edits(recreated, unhealthy), want: "health check"},
		"a worker, left alone":       {before: edits(restarts(1, 11*time.Minute)), end: edits(restarts(1, 11*time.Minute)), after: edits(restarts(2, time.Minute))},
		"a worker at its usual rate": {before: edits(restarts(20, 11*time.Minute)), end: edits(recreated), after: edits(recreated, restarts(3, time.Minute))},
		"exits more often than it did": {before: edits(restarts(1, 11*time.Minute)), end: edits(recreated), after: edits(recreated, restarts(3, time.Minute)),
			want: "restarted it 3 times"},
	} {
		t.Run(name, func(t *testing.T) {
			daemon := dockertest.Start(t)
			look := func(edits []edit, at time.Time) verdict.Snapshot {
				daemon.Set(webWith(edits...)...)
				return snapshotAt(Host{Docker: daemon.Reader}.Examine(t.Context()), at)
			}
			baseline := look(c.before, began).Settled(look(c.end, began.Add(time.Minute)))
			wantVerdict(t, verdict.Judge(baseline, look(c.after, time.Now()), verdict.Change{}), c.want)
		})
	}
}

func TestAPatchNeedNotHealAnUndeclaredContainer(t *testing.T) {
	reader := dockertest.Start(t, webWith(unhealthy)...).Reader
	for want, projects := range map[string][]Project{"": nil, "health check": declared} {
		s := snapshotAt(Host{Docker: reader, Projects: projects}.Examine(t.Context()), began)
		wantVerdict(t, verdict.Judge(s, s, verdict.Change{Patch: true}), want)
	}
}

func TestWhatDoctorReports(t *testing.T) {
	for name, c := range map[string]struct {
		containers []docker.Container
		want       string
	}{
		"running":             {webWith(), ""},
		"looping":             {webWith(looping), web + " does not stay up; Docker has restarted it 9 times"},
		"looping and plain":   {webWith(plain, looping), "container shop-web-1 does not stay up; Docker has restarted it 9 times"},
		"unhealthy":           {webWith(unhealthy), web + " does not pass its health check"},
		"failed":              {webWith(noPolicy, exited(3, time.Hour)), web + " has failed (exit code 3)"},
		"failed last month":   {webWith(noPolicy, exited(3, 30*24*time.Hour)), ""},
		"somebody's task":     {webWith(plain, noPolicy, exited(127, time.Minute)), ""},
		"stopped, unhealthy":  {webWith(unhealthy, exited(0, time.Minute)), ""},
		"a finished job":      {webWith(noPolicy, exited(0, time.Minute)), ""},
		"beside its old self": {append(webWith(noPolicy, exited(1, time.Minute)), webWith(recreated)...), ""},
	} {
		var got []string
		for _, p := range (Host{Docker: dockertest.Start(t, c.containers...).Reader}).Examine(t.Context()).Problems() {
			got = append(got, p.Text)
		}
		if strings.Join(got, "\n") != c.want {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestADaemonThatFailsMakesTheVerdictUnknown(t *testing.T) {
	daemon := dockertest.Start(t, webWith()...)
	h := Host{Docker: daemon.Reader}
	before := h.Examine(t.Context())
	daemon.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
		w.WriteHeader(http.StatusInternalServerError)
		return true
	})
	after := h.ExamineAfter(t.Context(), before, nil)
	v := verdict.Judge(before.Snapshot(), after.Snapshot(), verdict.Change{Settling: true})
	if v.Result != verdict.Unknown || len(after.Risks(Run{Down: []string{web}})) != 1 {
		t.Errorf("%+v", v)
	}
}

func mounts(m docker.Mount) edit {
	return func(c *docker.Container) { c.Mounts = append(c.Mounts, m) }
}

func TestWhatSpeaksAgainstTheUndoOfAContainer(t *testing.T) {
	volume := mounts(docker.Mount{Kind: "volume", Name: "data", Destination: "/data", Writable: true})
	bind := mounts(docker.Mount{Kind: "bind", Source: "/srv/shop", Destination: "/srv", Writable: true})
	harmless := edits(looping, mounts(docker.Mount{Kind: "bind", Source: "/etc/shop"}), mounts(docker.Mount{Kind: "tmpfs", Writable: true}))
	db := dockertest.Service("shop", "db")
	volume(&db)
	otherDB := dockertest.Service("blog", "db")
	volume(&otherDB)
	optedIn := []Project{{Resource: shop, Dir: "/opt/shop", IsUp: true, UndoWithData: true}}
	for name, c := range map[string]struct {
		projects  []Project
		web       []edit
		newImages []string
		want      string
	}{
		"data beside it":      {declared, harmless, []string{web}, "db can write to the volume"},
		"a volume":            {declared, edits(looping, volume), []string{web}, "web can write to the volume at /data, and the new version may have migrated that data; undo_with_data"},
		"a mount":             {declared, edits(looping, bind), []string{web}, "web can write to /srv/shop"},
		"the same image":      {declared, edits(looping, volume), nil, ""},
		"the project opts in": {optedIn, edits(looping, volume), []string{"container shop/db"}, ""},
		"a new database too":  {declared, harmless, []string{"container shop/db"}, "db can write to the volume"},
		"undeclared, looping": {nil, harmless, nil, ""},
		"undeclared, exited":  {nil, edits(noPolicy, exited(1, 0)), nil, "docker restart shop-web-1"},
	} {
		h := Host{Docker: dockertest.Start(t, append(webWith(c.web...), db, otherDB)...).Reader, Projects: c.projects}
		risks := h.Examine(t.Context()).Risks(Run{Down: []string{web}, NewImages: c.newImages, Executed: []string{shop}})
		concernsBlog := strings.Contains(strings.Join(risks, ""), "blog")
		if concernsBlog || (len(risks) == 0) != (c.want == "") || !strings.Contains(strings.Join(risks, ""), c.want) {
			t.Errorf("%s: %q", name, risks)
		}
	}
}

func TestWhichDowngradesNeedConsent(t *testing.T) {
	volume := mounts(docker.Mount{Kind: "volume", Name: "data", Destination: "/data", Writable: true})
	optedIn := []Project{{Resource: shop, Dir: "/opt/shop", IsUp: true, UndoWithData: true}}
	for name, c := range map[string]struct {
		projects []Project
		web      []edit
		want     int
	}{
		"it works, and has data": {declared, edits(volume), 1},
		"it has no data":         {declared, nil, 0},
		"it has failed":          {declared, edits(looping, volume), 0},
		"the project opts in":    {optedIn, edits(volume), 0},
	} {
		h := Host{Docker: dockertest.Start(t, webWith(c.web...)...).Reader, Projects: c.projects}
		if got := h.Examine(t.Context()).Downgrades(func(Service) bool { return true }); len(got) != c.want {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestTheLogOfAContainerHidesSecrets(t *testing.T) {
	h := Host{Docker: dockertest.Start(t, webWith(looping)...).Reader}
	tooltest.Fake(t, "docker", `test "$2 $6" = "unix://`+h.Docker.Root+docker.Socket+" "+webWith()[0].ID+`" || exit 1
		seq 20; printf '\033[31mfatal\033[0m: hunter2 was refused\n' >&2`)
	got := h.Log(t.Context(), web, func(text string) string { return strings.ReplaceAll(text, "hunter2", "***") })
	if !slices.Equal(got, []string{"17", "18", "19", "20", "fatal: *** was refused"}) {
		t.Errorf("%q", got)
	}
	tooltest.Remove(t, "docker")
	if got := h.Log(t.Context(), web, nil); len(got) != 1 || !strings.Contains(got[0], "cannot be read") {
		t.Errorf("%q", got)
	}
}

func TestOnlyARestartedContainerOfAnAppliedProjectDelaysTheCheck(t *testing.T) {
	daemon := dockertest.Start(t)
	h := Host{Docker: daemon.Reader, Projects: declared}
	for _, c := range []struct {
		web     []edit
		applied []string
		want    bool
	}{
		{edits(recreated, restarts(2, time.Minute)), []string{shop}, true},
		{edits(recreated, restarts(2, time.Minute)), nil, false},
		{edits(recreated), []string{shop}, false},
		{edits(restarts(2, time.Hour)), []string{shop}, false},
	} {
		daemon.Set(webWith(c.web...)...)
		if got := h.Settle(t.Context(), Examination{at: began}, c.applied); got != c.want {
			t.Errorf("%+v: %t", webWith(c.web...), got)
		}
	}
}
