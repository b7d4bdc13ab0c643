package main

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/poll"
)

// fleetWithHeartbeat returns a hub that expects heartbeats at this interval, and a viewer.
func fleetWithHeartbeat(t *testing.T, interval time.Duration) (*testFleet, *client) {
	t.Helper()
	f := newTestFleet(t, small)
	f.heartbeat = interval
	f.restartHub()
	c := f.client(t)
	c.signIn(view.Viewer)
	return f, c
}

// reportNext sends the next report of a simulated host, and waits until the hub has read it.
func (f *testFleet) reportNext(s *simulated, i int, change func(r *message.Report)) {
	f.t.Helper()
	number := func() int64 {
		h, _, _ := f.fleet.Host(s.name(i), time.Now())
		return h.Found.Number
	}
	r := s.report(i)
	r.Number = number() + 1
	change(r)
	publish(f.t, f.broker.Conn, r)
	if !poll.Until(func() bool { return number() == r.Number }) {
		f.t.Fatal("the hub does not read the report")
	}
}

var htmlTag = regexp.MustCompile(`<[^>]*>`)

// says checks the text of a page. A text that begins with "!" must not be there.
func (c *client) says(path string, texts ...string) {
	c.t.Helper()
	_, body := c.get(path)
	body, _, _ = strings.Cut(body, "Filter syntax")
	body = strings.Join(strings.Fields(html.UnescapeString(htmlTag.ReplaceAllString(body, " "))), " ")
	for _, text := range texts {
		if text, isUnwanted := strings.CutPrefix(text, "!"); strings.Contains(body, text) == isUnwanted {
			c.t.Errorf("%s: %q should be there: %t\n%s", path, text, !isUnwanted, body)
		}
	}
}

func (f *testFleet) hostPage(name string) (page view.HostPage) {
	f.t.Helper()
	f.must(http.MethodGet, "/infra/hosts/"+name+".json", nil, &page)
	return page
}

func searchFor(words string) string { return "/infra/hosts?q=" + url.QueryEscape(words) }

// mixedStates returns hosts with the package gyrum-prober: installed on web-1, absent as declared on
// web-2, without a state on web-3, left out of the report of db-4, last known on edge-5, and not
// declared on worker-6.
func mixedStates(f *testFleet) *simulated {
	s := f.simulate(6)
	declare := func(r *message.Report, prober drift.State) {
		r.Resources, r.States = nil, nil
		r.Declare("base", "package:gyrum-prober", prober)
		r.Declare("base", "systemd_unit:gyrum-prober.service", drift.State{Word: "stopped"})
		r.Declare("base", "file:/etc/ssh/sshd_config", drift.State{Word: "present"})
	}
	installed := drift.State{Word: "installed", Version: "1.2-1"}
	f.reportNext(s, 0, func(r *message.Report) {
		declare(r, installed)
		r.Status.Ignored = []drift.Ignored{{Resource: "systemd_unit:gyrum-prober.service", Reason: "being replaced"}}
	})
	f.reportNext(s, 1, func(r *message.Report) { declare(r, drift.State{Word: "absent"}) })
	f.reportNext(s, 2, func(r *message.Report) { declare(r, installed); r.States = nil })
	f.reportNext(s, 3, func(r *message.Report) { r.Resources, r.States = nil, nil })
	f.reportNext(s, 4, func(r *message.Report) {
		declare(r, installed)
		r.Status.Failure = &status.Failure{At: s.now, Error: "the catalog is invalid"}
	})
	f.reportNext(s, 5, func(r *message.Report) {
		delete(r.Resources, "base")
		delete(r.States, "base")
	})
	return s
}

func TestAHostShowsTheStatesOfItsResources(t *testing.T) {
	t.Parallel()
	f, c := fleetWithHeartbeat(t, time.Hour)
	s := mixedStates(f)

	c.says("/infra/hosts/web-1", "package:gyrum-prober installed 1.2-1",
		"as reported at "+s.now.Format("2 Jan 2006, 15:04"),
		"gyrum-prober.service stopped · ignored", "sshd_config present · differs", "1 of 3 resources in sync")
	c.says("/infra/hosts/web-2", "package:gyrum-prober absent", "!installed")
	c.says("/infra/hosts/web-3", "package:gyrum-prober state unknown", "too old to report them")
	c.says("/infra/hosts/db-4", "They are unknown: the host's report was too large")
	c.says("/infra/hosts/edge-5", "Last known states", "package:gyrum-prober was installed 1.2-1")

	want := []view.Resource{
		{ID: "package:gyrum-prober", State: "installed", Version: "1.2-1", Role: "base", Sync: "in-sync"},
		{ID: "systemd_unit:gyrum-prober.service", State: "stopped", Role: "base", Sync: "ignored"},
		{ID: "file:/etc/ssh/sshd_config", State: "present", Role: "base", Sync: "drift"},
	}
	if d := f.hostPage("web-1").Declared; !slices.Equal(d.Resources, want) || !d.At.Equal(s.now) || d.LastKnown {
		t.Errorf("got %+v", d)
	}
	for i := range s.hosts {
		_, body := c.get("/infra/hosts/" + s.name(i) + ".json")
		conforms(t, "/infra/hosts/"+s.name(i), body)
	}
}

func TestTheSearchAsksForStates(t *testing.T) {
	t.Parallel()
	f, c := fleetWithHeartbeat(t, time.Hour)
	mixedStates(f)

	const undecided, onlyDeclared = "leaves out 3 hosts on which the state is unknown", "knows only declared resources"
	for _, tt := range []struct {
		words, hosts string
		texts        []string
	}{
		{"package:gyrum-prober", "edge-5 web-1 web-2 web-3", []string{"installed 1.2-1 reported", "gyrum-prober absent",
			"was installed 1.2-1 last known", "States are unknown", "does not know the resources of 1 host"}},
		{"package:gyrum-prober=installed", "web-1", []string{undecided, "Try package:gyrum-prober=unknown"}},
		{"package:gyrum-prober=1.2*", "web-1", nil},
		{"package:gyrum-prober=absent", "web-2", []string{undecided}},
		{"-package:gyrum-prober=installed", "web-2",
			[]string{undecided, "1 host on which package:gyrum-prober is not"}},
		{"package:gyrum-prober=unknown", "edge-5 db-4 web-3", []string{"too large", "!leaves out"}},
		{"package:gyrum-prober=installed host:web-2", "", []string{"It is absent.", "!leaves out"}},
		{"package:gyrum-prober worker", "", []string{"Only other hosts declare", onlyDeclared}},
		{"package:curl", "", []string{"No host declares package:curl", onlyDeclared}},
		{"systemd_unit:gyrum-prober=running", "", []string{"Try systemd_unit:gyrum-prober.service=running"}},
		{"differs:systemd_unit:gyrum-prober", "", []string{"Try differs:systemd_unit:gyrum-prober.service"}},
		{"web roles:app", "", []string{"The key roles: is unknown", "Try web role:app", "!=unknown"}},
		{"web-2 -roles:web", "web-2", []string{"Try web-2 -role:web"}},
		{"WEB-1", "web-1", nil},
	} {
		var v view.Fleet
		f.must(http.MethodGet, "/infra/hosts.json?q="+url.QueryEscape(tt.words), nil, &v)
		var names []string
		for _, h := range v.Hosts {
			names = append(names, h.Name)
		}
		if got := strings.Join(names, " "); got != tt.hosts {
			t.Errorf("%s finds %q, want %q", tt.words, got, tt.hosts)
		}
		c.says(searchFor(tt.words), tt.texts...)
	}

	_, body := c.get("/infra/hosts.json?q=package:gyrum-prober=unknown")
	conforms(t, "/infra/hosts", body)
	c.says("/infra/hosts.csv?q=package:gyrum-prober", "package:gyrum-prober: installed 1.2-1; last known,")

	if testing.Short() {
		return
	}
	out, _ := f.run("gyrum fleet status package:gyrum-prober; gyrum fleet status roles:web; " +
		"gyrum fleet approve --why x package:a=absent")
	wantText(t, out, "web-1    package:gyrum-prober: installed 1.2-1 (reported ",
		"web-2    package:gyrum-prober: absent",
		"installed 1.2-1 (last known, reported ", "Try: role:web", "a host can verify only")
}

func TestASilenceStaysInTheTimeline(t *testing.T) {
	t.Parallel()
	f, c := fleetWithHeartbeat(t, time.Second)
	s := f.simulate(2)
	recorded := func(kind string) func(*view.Fleet) bool {
		return func(*view.Fleet) bool {
			var events []view.Event
			f.must(http.MethodGet, "/infra/events.json?host=web-1&kind="+kind, nil, &events)
			return len(events) > 0
		}
	}
	f.await("the silence is recorded", recorded("host-silent"))
	c.says("/infra/hosts/web-2", "Last known states", "package:nginx was installed")
	c.says(searchFor("package:nginx=installed"), "No host matches", "leaves out 2 hosts")
	c.says(searchFor("-package:nginx=absent"), "No host matches", "leaves out 2 hosts")

	f.await("the return is recorded", func(v *view.Fleet) bool {
		noError(t, f.broker.Conn.Publish(message.BeatPrefix+s.name(0), []byte(`{"number":1}`)))
		return recorded("host-back")(v)
	})
	for _, when := range []string{"after the return", "after a restart"} {
		periods := f.hostPage("web-1").Timeline
		slices.Reverse(periods) // the host may be silent again
		if len(periods) < 3 || periods[1].State != filter.Silent ||
			periods[1].Length() < 3*time.Second || periods[2].State != filter.Drift {
			t.Errorf("%s: %+v", when, periods)
		}
		f.heartbeat = time.Second
		f.restartHub()
	}
}

func TestAHostSaysWhatIsCut(t *testing.T) {
	t.Parallel()
	f, c := fleetWithHeartbeat(t, time.Hour)
	s := f.simulate(120)
	c.says("/infra/hosts/web-2", "!Earlier periods", "!newest", "!Only the first", "!no more findings")
	c.says("/infra/hosts", "100 of 120 on this page")
	c.says(searchFor("host:web-2 package:*"), "and 7 more")

	pending := 600
	for i := range view.MaxPeriods {
		f.reportNext(s, 1, func(r *message.Report) {
			r.Status.Check.ExitCode = []int{drift.ExitDrift, drift.ExitOK}[i%2]
			r.Applies = make([]message.Apply, message.MaxApplies)
			r.Health.Findings = slices.Repeat([]string{"a unit has failed"}, message.MaxFindings)
			r.Updates = &drift.Updates{Pending: &pending, Security: new(0), Packages: make([]drift.Update, 500)}
		})
	}
	c.says("/infra/hosts/web-2", "Earlier periods", "the newest 10", "Only the first 500 packages", "no more findings")
	allCut := view.Cut{Timeline: true, Applies: true, Findings: true, Packages: true}
	if cut := f.hostPage("web-2").Cut; cut != allCut {
		t.Errorf("got %+v", cut)
	}

	f.reportNext(s, 1, func(r *message.Report) { // it has left out its items
		r.Resources, r.States, r.Problem, r.Status.Check.ExitCode = nil, nil, "50000 resources differ", drift.ExitDrift
	})
	c.says("/infra/hosts/web-2", "!No drift", "too large")
}

func TestWarningsErrorsAndDriftAreKeptApart(t *testing.T) {
	t.Parallel()
	f, c := fleetWithHeartbeat(t, time.Hour)
	c.says("/infra/hosts", "No host has joined yet", "!No host matches")
	s := f.simulate(3)

	f.reportNext(s, 1, func(r *message.Report) {
		it := item("base", "file", "/etc/app/0.conf", drift.Noop, drift.Reason{Code: "no-mode", Text: "it has no mode"})
		it.Severity = drift.SeverityWarn
		r.Items = []drift.Item{it}
		r.Status.Differences = []status.Difference{{Resource: it.Resource, Severity: it.Severity, Cause: status.New}}
	})
	c.says("/infra/hosts/web-2", "No drift", "Warnings /etc/app/0.conf : it has no mode",
		"!never applied", "!Drift State")

	f.reportNext(s, 0, func(r *message.Report) { r.Problem = "the release was rejected" })
	f.reportNext(s, 2, func(r *message.Report) { r.Problem = "the release was rejected" })
	c.says("/infra", "1 with drift", "2 with errors")
	c.says(searchFor("state:drift"), "1 host matches", "web-1", "1 differs")
	v := f.fleet.View(filter.Filter{}, time.Now())
	if v.States[filter.Drift] != 0 || v.States[filter.Error] != 2 || v.ExitCode() != drift.ExitError {
		t.Errorf("the states for metrics and exit codes are %v", v.States)
	}
}

func TestHostsAreListedByTheirNumbers(t *testing.T) {
	t.Parallel()
	f, _ := fleetWithHeartbeat(t, time.Hour)
	f.simulate(120)

	v := f.fleet.View(filter.Filter{}, time.Now())
	place := func(name string) int {
		return slices.IndexFunc(v.Hosts, func(h view.Host) bool { return h.Name == name })
	}
	if place("web-7") > place("web-105") {
		t.Error("web-105 precedes web-7")
	}
	for _, c := range v.Changes {
		if !slices.IsSorted(c.Hosts) { // gyrum fleet approve searches them
			t.Errorf("%s: %v", c.Resource.ID, c.Hosts)
		}
	}
}
