package text

import (
	"slices"
	"strings"
	"testing"

	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
)

func TestWhichWarningsAnApplyPrints(t *testing.T) {
	warning := func(role string, reason drift.Reason) drift.Item {
		return drift.Item{Role: role, Resource: drift.ResourceRef{Type: "file", ID: "file:/" + reason.Text},
			Severity: drift.SeverityWarn, Action: drift.Action{Verb: drift.Noop}, Reason: reason}
	}
	standing := []drift.Item{
		warning("web", drift.Reason{Text: "of-the-role"}),
		warning("db", drift.Reason{Text: "unrelated"}),
		warning("db", drift.Reason{Text: "a-fact", Problem: true}),
		warning("db", drift.Reason{Text: "of-the-host", AboutHost: true}),
		warning("db", drift.Reason{Text: "unmade", Code: "once-changed"}),
	}
	change := drift.Item{Role: "web", Severity: drift.SeverityDrift, Action: drift.Action{Verb: drift.Write}}
	executed := &drift.Report{Items: append(slices.Clone(standing), change)}
	after := &drift.Report{Items: append(standing, warning("db", drift.Reason{Text: "caused"}))}
	after.Count(10)

	for _, c := range []struct {
		got, omits string
		want       []string
	}{
		{Style{}.Verdict(executed, after, Options{IsApply: true}), "unrelated",
			[]string{"of-the-role", "problem: a-fact", "of-the-host", "unmade", "caused", "1 note about", "1 problem"}},
		{Style{}.Verdict(executed, after, Options{IsApply: true, Quiet: true, AccessProblems: 1}), "note",
			[]string{"a-fact", "problems remain", "as declared, 2 problems"}},
		{Style{}.Verdict(executed, after, Options{IsApply: true, Verbose: true}), "note about", []string{"unrelated"}},
		{Style{}.Plan(executed, Options{IsApply: true}), "unrelated", []string{"of-the-role", "1 note about"}},
		{Style{}.Plan(after, Options{}), "note about", []string{"unrelated", "as declared, 1 problem, 5 notes"}},
	} {
		for _, want := range c.want {
			if !strings.Contains(c.got, want) || strings.Contains(c.got, c.omits) {
				t.Errorf("want %q without %q:\n%s", want, c.omits, c.got)
			}
		}
	}
}

func TestAnApplySaysThatAnAbsentPackageIsStillProvided(t *testing.T) {
	provided := drift.Item{Severity: drift.SeverityWarn, Action: drift.Action{Verb: drift.Noop},
		Reason: drift.Reason{Code: "still-provided", Text: "is provided by postfix"}}

	got := Style{}.Plan(&drift.Report{Items: []drift.Item{provided}}, Options{IsApply: true})
	if !strings.Contains(got, "is provided by postfix") {
		t.Errorf("the plan omits the note:\n%s", got)
	}
}

func TestOnlyFactsAreProblemsOfTheStatus(t *testing.T) {
	known := &status.Status{
		Differences: []status.Difference{{Reason: drift.Reason{Code: "not-loaded", Text: "a guess"}}},
		DroppedAccess: []leftover.Access{
			{ID: "systemd_unit:a.service", IsUnit: true},
			{ID: "mysql_user:a", IsUnverified: true},
			{ID: "file:/keys", Line: "needle 1"},
			{ID: "file:/keys", Line: "needle 2"},
		},
	}
	got := known.Problems(EndingCommand)
	if len(got) != 1 || leftover.CountProblems(known.DroppedAccess) != 1 {
		t.Fatalf("want one problem for the file: %v", got)
	}
	if strings.Contains(got[0].String(), "needle") {
		t.Errorf("an alert would have a line of the file: %v", got)
	}
}

func TestAnApplyPrintsTheProblemThatItsPlanHasPredicted(t *testing.T) {
	file := drift.ResourceRef{Type: "file", ID: "file:/a"}
	predicted := drift.Reason{Code: "overridden", Text: "another file wins"}
	executed := &drift.Report{Items: []drift.Item{{
		Resource: file, Severity: drift.SeverityDrift, Action: drift.Action{Verb: drift.Write},
		Warnings: []drift.Reason{predicted}, Result: &drift.Result{Status: drift.Applied},
	}}}

	found := predicted
	found.Problem = true
	after := &drift.Report{Items: []drift.Item{
		{Resource: file, Severity: drift.SeverityWarn, Action: drift.Action{Verb: drift.Noop}, Reason: found},
	}}

	got := Style{}.Aftermath(executed, after, Options{IsApply: true, PlanWasShown: true})
	if !strings.Contains(got, "problem: another file wins") || !strings.Contains(got, "problem:overridden:file:/a") {
		t.Errorf("the problem or its id is missing:\n%s", got)
	}
}
