package schedule

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"gyrum.ai/engine/doctor"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/record/verdict"
)

// alerting is a host whose programs write into dir. They fail while dir has the file "down".
type alerting struct {
	Host
	t        *testing.T
	dir      string
	now      time.Time
	starting bool
}

func newAlerting(t *testing.T, i Interval) *alerting {
	a := &alerting{Host: newHost(t), t: t, dir: t.TempDir(), now: time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)}
	starting, delays, limit := isStarting, retryDelays, deliveryLimit
	t.Cleanup(func() { isStarting, retryDelays, deliveryLimit = starting, delays, limit })
	isStarting = func(context.Context, string) bool { return a.starting }
	retryDelays = nil
	a.program("notify", "test ! -e down && cat >got")
	a.program("heartbeat", "echo ping >pinged")
	put(t, timerFile(), a.timer(i))
	put(t, serviceFile(), a.service(Programs{Notify: a.dir + "/notify", Heartbeat: a.dir + "/heartbeat"}))
	return a
}

func (a *alerting) program(name, script string) {
	file := filepath.Join(a.dir, name)
	put(a.t, file, "#!/bin/sh\ncd '"+a.dir+"'\n"+script+"\n")
	must(a.t, os.Chmod(file, 0o700))
}

func (a *alerting) take(name string) string {
	content := contentOf(filepath.Join(a.dir, name))
	must(a.t, removeIfPresent(filepath.Join(a.dir, name)))
	return content
}

// check ends a check that has found some things, and returns the message.
func (a *alerting) check(things string) string {
	o := Outcome{Host: "web", At: a.now}
	var found []doctor.Finding
	a.starting = false
	a.take("down")
	for thing := range strings.FieldsSeq(things) {
		switch thing {
		case "failed":
			found = append(found, doctor.Finding{Kind: verdict.Failed, Subject: "a.service", What: "a.service has failed", Details: []string{"needle"}})
		case "unloaded":
			found = append(found, doctor.Finding{Kind: drift.NotLoaded, Subject: "file:/a", What: "it is not loaded"})
		case "loop":
			found = append(found, doctor.Finding{Kind: verdict.CrashLoop, Subject: "a.service", What: "a.service crashes"})
		case "disk":
			found = append(found, doctor.Finding{Kind: "disk", Subject: "/", What: fmt.Sprint("the disk has used ", a.now.Unix())})
		case "expires", "expired":
			found = append(found, doctor.Finding{Kind: verdict.Certificate, Subject: "/a.pem", Aspect: thing, What: "/a.pem " + thing})
		case "systemd?", "packages?", "docker?":
			found = append(found, doctor.Finding{Kind: verdict.Unanswered, Subject: strings.TrimSuffix(thing, "?"), What: "it is unknown: needle"})
		case "drift", "error", "warn":
			o.Differences = []status.Difference{{Resource: drift.ResourceRef{ID: "file:/a"}, Severity: drift.Severity(thing), Since: a.now,
				Reason: drift.Reason{Text: "needle"}}}
		case "crash":
			o.Failed = true
		case "starting":
			a.starting = true
		case "paused":
			o.Paused = true
		case "down":
			put(a.t, a.dir+"/down", "")
		default:
			a.t.Fatalf("unknown word %q", thing)
		}
	}
	var err error
	o.Problems, err = a.RecordProblems(a.t.Context(), found, a.now)
	must(a.t, err)
	must(a.t, a.Alert(a.t.Context(), o))
	return a.take("got")
}

// Each step is an hourly check: what it finds, and after ">" a part of its message. Without one, it must send nothing.
//
// Security claim: An alert has no diff, log or text of an error, and a name from the host cannot
// become a mail header, a mention or markup. The URLs of the role notify are in no argument, log or
// status.
func TestWhenAlertsAreSent(t *testing.T) {
	for name, steps := range map[string][]string{
		"healthy":                  {"", "", "warn", "paused"},
		"a problem":                {"failed > web: 1 new, 0 ended, 0 ongoing", "failed", "> Ended:\n- a.service has failed\n", ""},
		"drift":                    {"drift > file:/a differs", "drift", "> 0 new, 1 ended"},
		"a second one":             {"failed > 1 new", "failed drift > Ongoing:\n- a.service has failed, since 2026-12-01 00:00 UTC", "drift > 1 ended, 1 ongoing"},
		"it returns":               {"failed > 1 new", "> 1 ended", "failed > New:\n- a.service has failed, since 2026-12-01 02:00 UTC"},
		"the text changes":         {"disk failed expires > 3 new", "disk loop expired", "disk failed expired"},
		"during a pause":           {"paused drift > Applies are paused"},
		"a failed delivery":        {"failed down", "failed down", "failed > New:\n- a.service has failed, since 2026-12-01 00:00 UTC", "failed"},
		"a failed end":             {"failed > 1 new", "down", "> 1 ended", ""},
		"between two failures":     {"failed down", "down", "> Ended:\n- a.service has failed, undelivered since 2026-12-01 00:00 UTC", ""},
		"it returns undelivered":   {"failed > 1 new", "down", "failed"},
		"a failed check":           {"drift > 1 new", "crash > 1 new, 0 ended, 1 ongoing", "crash", "drift > Ended:\n- the scheduled check has failed\n"},
		"drift ends, then a crash": {"drift > 1 new", "down", "crash > 1 new, 1 ended"},
		"unobserved drift":         {"drift > 1 new", "error", "> 1 ended"},
		"an unanswered query":      {"failed > 1 new", "systemd? > 1 new, 0 ended, 1 ongoing", "systemd?", "> 2 ended"},
		"an unrelated query":       {"failed > 1 new", "packages? docker? > 2 new, 1 ended"},
		"the job's next attempt":   {"failed > 1 new", "starting", "failed", "> 1 ended"},
	} {
		t.Run(name, func(t *testing.T) {
			a := newAlerting(t, "hourly")
			for i, step := range steps {
				things, want, _ := strings.Cut(step, "> ")
				got := a.check(things)
				if !strings.Contains(got, want) || want == "" && got != "" || strings.Contains(got, "needle") {
					t.Errorf("step %d sends %q, want %q", i, got, want)
				}
				isDown := strings.Contains(things, "down")
				isSilent := isDown || strings.Contains(things, "crash")
				pinged := a.take("pinged") != ""
				if pinged == isSilent {
					t.Errorf("step %d: heartbeat %v", i, pinged)
				}
				if s := a.State(time.Now()); s.IsError() != isDown {
					t.Errorf("step %d: %+v", i, s.Alerts)
				}
				a.now = a.now.Add(time.Hour)
			}
		})
	}
}

func TestALastingProblemIsSentDaily(t *testing.T) {
	for interval, step := range map[Interval]time.Duration{"hourly": time.Hour - time.Second, "daily": 23 * time.Hour} {
		a := newAlerting(t, interval)
		first, sent := a.now, 0
		for ; a.now.Sub(first) < 60*time.Hour; a.now = a.now.Add(step) {
			if a.check("disk") != "" {
				sent++
			}
		}
		if since := a.State(time.Now()).Problems[0].Since; sent != 3 || !since.Equal(first) {
			t.Errorf("%s: %d messages about a problem since %s", interval, sent, since)
		}
	}
}

func TestProgramsThatDoNotDeliver(t *testing.T) {
	for want, spoil := range map[string]func(a *alerting){
		"no such file":            func(a *alerting) { a.take("notify") },
		"was not run":             func(a *alerting) { must(t, os.Chmod(a.dir+"/notify", 0o777)) },
		"notify was not run":      func(a *alerting) { must(t, os.Chmod(a.dir, 0o777)) },
		"status 3: no [URL] here": func(a *alerting) { a.program("notify", "echo first; echo no https://a/needle here >&2; exit 3") },
		"heartbeat exited":        func(a *alerting) { a.program("heartbeat", "false") },
		"timed out": func(a *alerting) {
			deliveryLimit = 50 * time.Millisecond
			a.program("notify", "exec sleep 100")
		},
	} {
		t.Run(want, func(t *testing.T) {
			a := newAlerting(t, "hourly")
			spoil(a)
			got := a.check("failed")
			if s := a.State(time.Now()); !s.IsError() || !strings.Contains(s.Alerts.Failure, want) {
				t.Errorf("the status has %+v", s.Alerts)
			}
			if got != "" && want != "heartbeat exited" || a.take("pinged") != "" {
				t.Errorf("a program has run: %q", got)
			}
		})
	}
}

func TestAShortOutageIsBridged(t *testing.T) {
	a := newAlerting(t, "daily")
	retryDelays = []time.Duration{0, 0}
	a.program("notify", "test -e tried || { touch tried; exit 1; }; cat >>got")
	if got := a.check("failed"); strings.Count(got, "1 new") != 1 || a.State(time.Now()).IsError() {
		t.Errorf("got %q", got)
	}
}

func TestWhatLastsIsSentAgainIfTheReceiverMayLackIt(t *testing.T) {
	a := newAlerting(t, "hourly")
	a.program("other", "cat >got")
	put(t, serviceFile(), a.service(Programs{}))
	if got := a.check("failed"); got != "" || a.State(time.Now()).Alerts != nil {
		t.Errorf("without a program: %q", got)
	}
	for _, change := range []func(){
		func() { put(t, serviceFile(), a.service(Programs{Notify: a.dir + "/notify"})) },
		func() { put(t, serviceFile(), a.service(Programs{Notify: a.dir + "/other"})) },
		func() { put(t, state.ScheduledAlerts.Path(a.StateDir), "{") },
	} {
		change()
		if got := a.check("failed"); !strings.Contains(got, "1 new") {
			t.Errorf("got %q", got)
		}
	}
}

func TestProblemsAreErrorsOnlyIfTheCatalogAsksForIt(t *testing.T) {
	for _, asks := range []bool{false, true} {
		a := newAlerting(t, "hourly")
		must(t, a.Record(Applied{Run: "1", Interval: "hourly", FailOnProblems: asks}, t.TempDir(), true))
		a.check("")
		if s := a.State(time.Now()); s.IsError() || s.Problems == nil {
			t.Errorf("a healthy host has %+v", s)
		}
		a.check("unloaded")
		unloaded := a.State(time.Now())
		if unloaded.IsError() || len(unloaded.Problems) != 1 {
			t.Errorf("the problem of a check is an error, and not a difference: %+v", unloaded)
		}
		a.check("failed")
		if s := a.State(time.Now()); s.IsError() != asks || len(s.Problems) != 1 {
			t.Errorf("with fail_on_problems: %v, the host has %+v", asks, s)
		}
	}
}

func TestASummaryIsShortAndHasOnlyItsOwnLines(t *testing.T) {
	text := "a\n.\r\nBcc: x\x1b[2J\xff\u2028" + strings.Repeat("ä", 500)
	var alerts []alert
	for i := range 400 {
		alerts = append(alerts, alert{Text: text, Delivered: i%2 == 0, IsOver: i%4 == 1})
	}
	got := summary(Outcome{Host: text, Paused: true}, alerts)
	if len(got) >= 4096 || !utf8.ValidString(got) || strings.ContainsAny(got, "\r\x1b\u2028") || strings.Contains(got, "\n.") || !strings.Contains(got, "and 93 more") {
		t.Errorf("%d bytes: %q", len(got), got)
	}
}
