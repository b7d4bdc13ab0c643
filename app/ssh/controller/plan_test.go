package controller

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
)

func TestRecordName(t *testing.T) {
	for destination, want := range map[string]string{"web-1": "web-1", "me@Web.example.org": "web", "ssh://me@192.0.2.7:2222": "192-0-2-7",
		"me@2001:db8::1": "2001-db8--1", "my_box": "my-box", "web-1:22": "", "_": "", "../x": ""} {
		if got, err := recordName(destination, ""); got != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %q, %v", destination, got, err)
		}
	}
}

// Whatever a host replies, the plan can be printed, and it shows every change that would be applied.
func FuzzSSHPlan(f *testing.F) {
	f.Add(`{"plan":{"items":[{"resource":{"id":"a"}},null]},"diffs":{"a":"\n\n+\u001b"}}`)
	f.Add(`{"plan":{"items":[{"resource":{"id":"a"},"severity":"warn"}]},"changes":{"a":"sha256:` + strings.Repeat("0", 64) + `"}}`)
	f.Fuzz(func(t *testing.T, reply string) {
		r, h := &remote.Reply{}, &host{}
		if json.Unmarshal([]byte(reply), r) != nil {
			return
		}
		h.Name = "web-1"
		h.setPlan(r)
		plan := groupPlans([]*host{h})
		plan.Total = 1
		shown := text.Style{Width: 80}.SSHPlan(plan.Fleet, plan.steps, nil, true, false)
		if strings.Contains(shown, "\x1b") || !strings.Contains(shown, h.Name) || strings.Count(shown, "\n  ") < len(plan.Changes) {
			t.Errorf("%q", shown)
		}
	})
}

func planned(name string, items ...drift.Item) *host {
	h, r := &host{}, &remote.Reply{}
	for i := range items {
		items[i].Role, items[i].Severity = "web", drift.SeverityDrift
		items[i].Resource.Type, _, _ = strings.Cut(items[i].Resource.ID, ":")
	}
	r.SetPlan(&drift.Report{Items: items})
	wire, _ := json.Marshal(r)
	r = &remote.Reply{}
	_ = json.Unmarshal(wire, r)
	h.Name = name
	h.setPlan(r)
	return h
}

func TestAJointPlanReadsLikeALocalOne(t *testing.T) {
	item := func(id string, verb drift.Verb, change drift.Change) drift.Item {
		return drift.Item{Resource: drift.ResourceRef{ID: id}, Action: drift.Action{Verb: verb}, Changes: []drift.Change{change}}
	}
	install, run := item("package:z", drift.Install, drift.Change{What: "install"}), item("command:a", drift.Run, drift.Change{What: "run"})
	run.Note, run.Expected = "package:z must bring it", "package:z must bring it"
	reload := item("systemd_unit:m", drift.Start, drift.Change{What: "reload"})
	reload.Action.Params = []byte(`{"reload":true}`)
	chmod := func(from, note string) drift.Item {
		it := item("file:/f", drift.Chmod, drift.Change{What: "mode", From: from, To: "0600"})
		it.Note = note
		return it
	}
	plan := groupPlans([]*host{planned("a", reload), planned("b", chmod("0644", ""), run, reload), planned("c", install, chmod("0666", "only here"))})
	got := text.Style{}.SSHPlan(plan.Fleet, plan.steps, nil, false, false)
	const want = `a, b, c: 4 changes

web
  + package       z    install, on c
  ~ file          /f   mode (varies) → 0600, on b, c
      on c:
      note: only here
  ▶ command       a    run, on b
  ↻ systemd_unit  m    reload, on a, b
`
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestAHostWithAPendingMountIsNotCalledInSync(t *testing.T) {
	mount := drift.Item{
		Resource: drift.ResourceRef{ID: "mount:/srv"}, Severity: drift.SeverityWarn, Action: drift.Action{Verb: drift.Noop},
		Reason: drift.Reason{Code: "mount-pending", Text: "pending: the next boot mounts it"},
	}
	h := planned("a")
	h.planned.Plan.Items = []drift.Item{mount}
	h.setPlan(h.planned)
	plan := groupPlans([]*host{h})
	got := text.Style{}.SSHPlan(plan.Fleet, plan.steps, nil, false, false)
	if strings.Contains(got, "in sync") || !strings.Contains(got, "1 pending until the next boot") {
		t.Errorf("the summary must say pending:\n%s", got)
	}
}

func TestLiveLinesFitTheTerminal(t *testing.T) {
	var board tally
	for i := range 50 {
		board.set(fmt.Sprint("h", i), "running").since = time.Unix(int64(100-i), 0)
	}
	board.set("h49", "")
	if _, lines := board.lines(60, time.Unix(100, 0)); len(lines) != 49 {
		t.Errorf("%d lines for 49 active hosts", len(lines))
	}
	want := []string{"    h47  47 s  running", "    h48  48 s  running", "    and 47 more"}
	if _, lines := board.lines(3, time.Unix(100, 0)); !slices.Equal(lines, want) {
		t.Errorf("got %q, want the slowest", lines)
	}
}

func TestRecommendedFiltersSelectTheSameHosts(t *testing.T) {
	f, err := parseFilters("web state:drift -db -role:x label.site=fra")
	if got, want := f.arguments(), "-- 'host:*web*' '-host:*db*' label.site=fra -role:x"; got != want || err != nil {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}

func TestTheSummaryCountsWarnings(t *testing.T) {
	warning := func(id, code string) drift.Item {
		return drift.Item{
			Resource: drift.ResourceRef{ID: id}, Severity: drift.SeverityWarn, Action: drift.Action{Verb: drift.Noop},
			Reason: drift.Reason{Code: code, Text: "about " + code},
		}
	}
	h := planned("a")
	h.planned.Plan.Items = []drift.Item{warning("file:/a", "maybe-not-loaded"), warning("file:/b", "overruled")}
	h.setPlan(h.planned)
	plan := groupPlans([]*host{h, planned("b"), planned("c"), planned("d"), planned("e")})
	got := text.Style{}.SSHPlan(plan.Fleet, plan.steps, nil, false, true)
	for _, want := range []string{"about maybe-not-loaded", "5 hosts: 5 in sync, 2 notes\n", "a   in sync, 2 notes\n"} {
		if !strings.Contains(got, want) || strings.Contains(got, "overruled") {
			t.Errorf("want %q in the quiet plan:\n%s", want, got)
		}
	}
}
