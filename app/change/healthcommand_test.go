package change_test

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
)

// wrong is a configuration with which the service runs, and fails its health command.
const wrong = "wrong"

// probedSite returns the resources of the service with a health command.
func probedSite(config, command string) string {
	return strings.Replace(changetest.Site(config), "started,", "started, health: {run: "+command+"},", 1)
}

// probe makes the command "ask" end with a failure while the configuration is wrong. It returns the
// number of its runs.
func (b *bench) probe(failure host.CommandOutcome) *atomic.Int32 {
	var runs atomic.Int32
	b.Commands.Scripts = map[string]func([]string) (host.CommandOutcome, error){
		"ask": func([]string) (host.CommandOutcome, error) {
			runs.Add(1)
			if b.Content(changetest.AppConfig) == wrong {
				return failure, nil
			}
			return host.CommandOutcome{}, nil
		},
	}
	return &runs
}

// checked returns the report of a check, and the number of services that a doctor without a person,
// the agent or a scheduled check finds unhealthy.
func (b *bench) checked() (report *drift.Report, unhealthy int) {
	b.t.Helper()
	e, err := engine.Open(b.Runner(b.catalog, terminal).Config)
	if err != nil {
		b.t.Fatal(err)
	}
	defer e.Close()

	report, err = e.Check(b.t.Context(), engine.CheckOptions{})
	if err != nil {
		b.t.Fatal(err)
	}
	return report, len(e.Judge().ProbeUnits(b.t.Context(), false))
}

func TestOnlyAPersonsApplyRunsAHealthCommand(t *testing.T) {
	applyVia := func(via, approval string) func(*bench) {
		return func(b *bench) {
			r := b.Runner(b.catalog, via)
			r.Confirmer.Approval = approval
			b.doWith(r, apply()).want(drift.ExitOK)
		}
	}
	for name, c := range map[string]struct {
		do   func(*bench)
		runs int32
	}{
		"at a terminal, before and after": {applyVia(terminal, ""), 2},
		"over SSH":                        {applyVia(change.ViaSSH, ""), 2},
		"approved through a hub":          {applyVia("unit", "approval-1"), 1},
		"the agent or a rehearsal":        {applyVia("unit", ""), 0},
		"a timer":                         {applyVia("timer", ""), 0},
		"a check and its findings":        {func(b *bench) { b.checked() }, 0},
		"a plan over SSH":                 {func(b *bench) { b.overSSH(change.New(change.Apply)).want(drift.ExitRefused) }, 0},
		"a declined plan": {func(b *bench) {
			declining := b.Runner(b.catalog, terminal)
			declining.Ask = func(*change.Outcome) (bool, error) { return false, nil }
			b.doWith(declining, change.New(change.Apply)).want(drift.ExitRefused)
		}, 0},
		"an undo": {func(b *bench) {
			applyVia("timer", "")(b)
			b.do(undoOf("last")).want(drift.ExitOK)
		}, 0},
		"an apply that leaves the service alone": {func(b *bench) {
			b.declare(probedSite("first", "ask"), changetest.File(motd, "new"))
			applyVia(terminal, "")(b)
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(b *bench) {
				b.declare(probedSite("first", "ask"))
				b.do(apply()).want(drift.ExitOK)

				runs := b.probe(host.CommandOutcome{})
				b.declare(probedSite("second", "ask"))
				c.do(b)
				if runs.Load() != c.runs {
					t.Errorf("%d runs, want %d", runs.Load(), c.runs)
				}
			})
		})
	}
}

func TestOnlyAHealthCommandThatWasRunIsReported(t *testing.T) {
	onMachine(t, func(b *bench) {
		for via, want := range map[string]string{
			terminal: "health command of app passed, app restarted",
			"timer":  "app restarted",
		} {
			b.declare(probedSite(via, "ask"))
			done := b.doWith(b.Runner(b.catalog, via), apply()).want(drift.ExitOK).Result
			if got := strings.Join(text.Proved(done.Executed, done.After), ", "); got != want {
				t.Errorf("%s: %q, want %q", via, got, want)
			}
		}
	})
}

func TestAConfirmationCoversTheHealthCommand(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.declare(probedSite("new", "other"))
		confirmed, _ := b.checked()
		if note := confirmed.Items[1].Note; !strings.Contains(note, "health command: /bin/sh -c other") {
			t.Errorf("the plan has the note %q", note)
		}

		runs := b.probe(host.CommandOutcome{})
		b.declare(probedSite("new", "ask"))
		if now, _ := b.checked(); now.ChangeDigest == confirmed.ChangeDigest {
			t.Error("a hub's approval would cover the new command")
		}
		q := change.New(change.Apply)
		q.ConfirmPlan = confirmed.PlanHash
		if b.do(q).want(drift.ExitRefused); runs.Load() > 0 {
			t.Error("the new command was run")
		}
	})
}

func TestWhichFailureOfAHealthCommandIsUndone(t *testing.T) {
	for name, c := range map[string]struct {
		settings, before string
		failure          host.CommandOutcome
		isUndone         bool
	}{
		"a wrong answer":       {"", "first", host.CommandOutcome{Exit: 1}, true},
		"it has failed before": {"", wrong, host.CommandOutcome{Exit: 1}, false},
		"no answer":            {"", "first", host.CommandOutcome{TimedOut: true}, false},
		"the program is gone":  {"", "first", host.CommandOutcome{Exit: 127}, false},
		"only outages count":   {onOutage, "first", host.CommandOutcome{Exit: 1}, false},
		"every failure counts": {"undo_on: failure\n", "first", host.CommandOutcome{Exit: 127}, true},
		"without strict":       {"strict: false\n", "first", host.CommandOutcome{Exit: 1}, true},
	} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(b *bench) {
				b.declare(changetest.Site(c.before))
				b.do(apply()).want(drift.ExitOK)

				b.probe(c.failure)
				inputs := strings.Replace(probedSite(wrong, "ask"), `restart_on: [`, `restart_on: ["file:`+motd+`", `, 1)
				b.declareWith(c.settings, changetest.File(motd, "new"), inputs)
				b.do(apply()).want(drift.ExitError, "app.service fails its health probe")
				b.wantUndone(c.isUndone)

				b.declare(probedSite(b.Content(changetest.AppConfig), "ask"))
				if _, unhealthy := b.checked(); (unhealthy == 0) != c.isUndone {
					t.Errorf("%d services are unhealthy", unhealthy)
				}
			})
		})
	}
}

// Otherwise the same command again would find the first host in sync, and break the second.
func TestAFailedHealthCommandStaysDueUntilItPasses(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.probe(host.CommandOutcome{Exit: 1})
		b.declareWith(keepsOutage, probedSite(wrong, "ask"))
		for range 2 {
			b.do(apply()).want(drift.ExitError, "fails its health probe")
			if report, _ := b.checked(); report.ExitCode() != drift.ExitDrift {
				t.Fatalf("a check exits with %d", report.ExitCode())
			}
		}

		b.probe(host.CommandOutcome{})
		b.do(apply()).want(drift.ExitOK)
		if report, unhealthy := b.checked(); len(report.Items)+unhealthy > 0 {
			t.Errorf("the failure stays: %+v", report.Items)
		}
	})
}

func TestAnApplyWaitsForAHealthCommand(t *testing.T) {
	onMachine(t, func(b *bench) {
		runs := 0
		b.Commands.Scripts = map[string]func([]string) (host.CommandOutcome, error){
			"ask": func([]string) (host.CommandOutcome, error) {
				runs++
				return host.CommandOutcome{Exit: max(0, 10-runs)}, nil
			},
		}
		b.declare(probedSite("new", "ask"))
		b.do(apply()).want(drift.ExitOK)
	})
}

func TestAValueInAHealthCommandStaysText(t *testing.T) {
	onMachine(t, func(b *bench) {
		for command, want := range map[string]string{
			`"ask ${value:name}"`:    `/bin/sh -c ask 'a; b'`,
			`[ask, "${value:name}"]`: "ask a; b",
		} {
			b.declare(probedSite("new", command), "values: {name: a; b}\n")
			report, _ := b.checked()
			got := declares.HealthCommand(&drift.Resource{Type: "systemd_unit", Declared: report.Items[1].Declared})
			if strings.Join(got, " ") != want {
				t.Errorf("%s is %q", command, got)
			}
		}
	})
}

func TestACorrectedHealthCommandRestartsNothing(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.probe(host.CommandOutcome{Exit: 127})
		b.declare(probedSite(wrong, "ask"))
		b.do(apply()).want(drift.ExitError, "fails its health probe")

		b.declare(probedSite(wrong, "ask, timeout: 5s"))
		if _, unhealthy := b.checked(); unhealthy != 1 {
			t.Error("another timeout has ended the failure")
		}
		b.declare(probedSite(wrong, "corrected"))
		if report, unhealthy := b.checked(); len(report.Items)+unhealthy > 0 {
			t.Errorf("the failure stays: %+v", report.Items)
		}
	})
}

func TestADoctorReportsThePresentResultOfAHealthCommand(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.probe(host.CommandOutcome{Exit: 1})
		b.declareWith(keepsOutage, probedSite(wrong, "ask"))
		b.do(apply()).want(drift.ExitError, "fails its health probe")

		e, err := engine.Open(b.Runner(b.catalog, terminal).Config)
		if err != nil {
			t.Fatal(err)
		}
		defer e.Close()
		examine := func(when string, want int) {
			t.Helper()
			found := e.Judge().RunHealthCommands(b.t.Context(), e.Judge().ProbeUnits(b.t.Context(), false))
			if len(found) != want {
				t.Errorf("%s: %+v", when, found)
			}
		}

		examine("the command fails", 1)
		b.probe(host.CommandOutcome{})
		examine("it passes", 0)
		if err := b.Units.Set(changetest.App, false); err != nil {
			t.Fatal(err)
		}
		examine("it passes, but the unit is down", 1)
	})
}

func TestOnlyAChangeThatRunsAHealthCommandShowsIt(t *testing.T) {
	onMachine(t, func(b *bench) {
		shows := func(when string, report *drift.Report, want bool) {
			t.Helper()
			at := slices.IndexFunc(report.Items, func(it drift.Item) bool { return it.Action.Verb == drift.Start })
			if at < 0 || strings.Contains(report.Items[at].Note, "health command") != want {
				t.Errorf("%s: %+v", when, report.Items)
			}
		}

		b.declare(probedSite("first", "ask"))
		shows("an apply", b.do(apply()).want(drift.ExitOK).Result.Executed, true)
		b.declare(probedSite("second", "ask"))
		shows("the agent", b.doWith(b.Runner(b.catalog, "unit"), apply()).want(drift.ExitOK).Result.Executed, false)

		planned := undoOf("last")
		planned.DryRun = true
		shows("the plan of an undo", b.do(planned).Plan, false)
		shows("an undo", b.do(undoOf("last")).want(drift.ExitOK).Result.Executed, false)
	})
}

func TestANetworkProbeDoesNotStandForTheCommand(t *testing.T) {
	executed := &drift.Report{Items: []drift.Item{{
		Resource: drift.ResourceRef{Type: "systemd_unit", ID: "systemd_unit:mail.service"},
		Declared: []byte(`{"health":{"tcp":25,"run":"ask"}}`),
		Action:   drift.Action{Verb: drift.Start}, Result: &drift.Result{Status: drift.Applied},
	}}}
	got := strings.Join(text.Proved(executed, &drift.Report{}), ", ")
	if got != "mail started, network probe of mail passed" {
		t.Error(got)
	}
}

func TestAHostIsWorseOnlyIfItsHealthCommandHasPassed(t *testing.T) {
	for before, isWorse := range map[string]bool{"first": true, wrong: false} {
		onMachine(t, func(b *bench) {
			b.declare(changetest.Site(before))
			b.do(apply()).want(drift.ExitOK)

			b.probe(host.CommandOutcome{Exit: 127})
			inputs := strings.Replace(probedSite(wrong, "ask"), `restart_on: [`, `restart_on: ["file:`+motd+`", `, 1)
			b.declare(changetest.File(motd, "new"), inputs)
			done := b.do(apply()).want(drift.ExitError).Result
			got := text.Style{}.Verdict(done.Executed, done.After, text.Options{})
			if strings.Contains(got, "worse than before") != isWorse || !strings.Contains(got, "doctor --run-probes") {
				t.Errorf("after %s:\n%s", before, got)
			}
		})
	}
}
