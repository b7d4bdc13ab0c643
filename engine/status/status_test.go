package status

import (
	"encoding/json"
	"fmt"
	"sync"
	"testing"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
)

// scene is a host whose checks are recorded.
type scene struct {
	t        *testing.T
	dir      string
	now      time.Time
	declared map[string]string
}

// check records a check a day after the last one. It found a difference for each of the ids.
func (s *scene) check(differ ...string) *Status {
	s.t.Helper()
	s.now = s.now.Add(24 * time.Hour)
	report := &drift.Report{Host: "web-1"}
	for _, id := range differ {
		report.Items = append(report.Items, drift.Item{Resource: drift.ResourceRef{Type: "file", ID: id}, Severity: drift.SeverityDrift})
	}
	var resources []drift.Resource
	for id, declared := range s.declared {
		resources = append(resources, drift.Resource{ID: id, Declared: json.RawMessage(declared)})
	}
	if err := Record(fsys.System("/"), s.dir, Run{At: s.now}, report, resources, true, false); err != nil {
		s.t.Fatal(err)
	}
	status, err := Read(fsys.System("/"), s.dir)
	if err != nil {
		s.t.Fatal(err)
	}
	return status
}

func TestDifferencesHaveABeginningAndACause(t *testing.T) {
	s := &scene{t, t.TempDir(), time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), map[string]string{"a": "1", "b": "1", "c": "1"}}
	s.check("c")
	s.declared["b"] = "2"
	first := s.check("a", "b", "c")
	began := s.now
	second := s.check("a", "b", "c")
	for i, want := range []struct {
		id    string
		cause Cause
		since time.Time
	}{{"a", Host, began}, {"b", Catalog, began}, {"c", New, began.Add(-24 * time.Hour)}} {
		for _, status := range []*Status{first, second} {
			if d := status.Differences[i]; d.Resource.ID != want.id || d.Cause != want.cause || !d.Since.Equal(want.since) {
				t.Errorf("%+v, want %+v", d, want)
			}
		}
	}
	if got := s.check(); len(got.Differences) != 0 || got.Resources != 3 {
		t.Errorf("in sync: %+v", got)
	}
}

func TestReturningDifferencesAreCounted(t *testing.T) {
	s := &scene{t, t.TempDir(), time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), map[string]string{"a": "1", "never": "1"}}
	s.check("never")
	for range 3 {
		s.check("a", "never")
		s.check("never")
	}
	if n := len(s.check("a", "never").Differences[0].Returned); n != 4 {
		t.Errorf("differed again %d times", n)
	}
	s.now = s.now.Add(40 * 24 * time.Hour)
	s.check()
	if n := len(s.check("a").Differences[0].Returned); n != 1 {
		t.Errorf("after 40 days, %d times", n)
	}
}

// A file that the catalog changes every week, and the unit that reads it, have no second manager.
func TestChangesOfTheCatalogAreNoReturns(t *testing.T) {
	s := &scene{t, t.TempDir(), time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), map[string]string{"a": "0", "unit": "1"}}
	s.check()
	for version := range 4 {
		s.declared["a"] = fmt.Sprint(version + 1)
		for _, d := range s.check("a", "unit").Differences {
			if len(d.Returned) > 0 {
				t.Errorf("%s: %v", d.Resource.ID, d.Returned)
			}
		}
		s.check()
	}
}

func TestAKeptEditIsNoReturn(t *testing.T) {
	s := &scene{t, t.TempDir(), time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), map[string]string{"a": "0"}}
	s.check()
	for version := range 3 {
		if d := s.check("a").Differences[0]; len(d.Returned) != 1 {
			t.Errorf("after %d kept edits: %v", version, d.Returned)
		}
		s.declared["a"] = fmt.Sprint(version + 1)
		s.check()
	}
}

// A new host whose catalog has a mistake must not be silent.
func TestTheFirstCheckFails(t *testing.T) {
	s := &scene{t, t.TempDir(), time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), map[string]string{"a": "1"}}
	if err := RecordFailure(fsys.System("/"), s.dir, Failure{Host: "web-1", At: s.now, Error: "the catalog has 1 error"}); err != nil {
		t.Fatal(err)
	}
	known, err := Read(fsys.System("/"), s.dir)
	if err != nil || known == nil || known.ExitCode() != drift.ExitError || known.Failure == nil || known.Check.ID != "" || known.Host != "web-1" {
		t.Errorf("%+v, %v", known, err)
	}
	if known = s.check(); known.ExitCode() != drift.ExitOK || known.Failure != nil {
		t.Errorf("after a check: %+v", known)
	}
}

func TestAPartialCheckKeepsTheOthers(t *testing.T) {
	s := &scene{t, t.TempDir(), time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), map[string]string{"a": "1", "b": "1"}}
	s.check("a", "b")
	report := &drift.Report{Host: "web-1"}
	only := []drift.Resource{{ID: "a", Declared: json.RawMessage("1")}}
	if err := Record(fsys.System("/"), s.dir, Run{At: s.now}, report, only, false, true); err != nil {
		t.Fatal(err)
	}
	got, err := Read(fsys.System("/"), s.dir)
	if err != nil || len(got.Differences) != 1 || got.Differences[0].Resource.ID != "b" || got.Resources != 2 || got.Apply == nil {
		t.Errorf("%+v, %v", got, err)
	}
}

// Two checks can record what they found at the same time.
func TestNoRecordIsLost(t *testing.T) {
	dir, system := t.TempDir(), fsys.System("/")
	var all sync.WaitGroup
	for i := range 40 {
		all.Go(func() {
			id := fmt.Sprint("file:/", i)
			report := &drift.Report{Items: []drift.Item{{Resource: drift.ResourceRef{ID: id}, Severity: drift.SeverityDrift}}}
			if err := Record(system, dir, Run{At: time.Now()}, report, []drift.Resource{{ID: id, Declared: json.RawMessage("1")}}, false, false); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if s, err := Read(system, dir); err != nil || len(s.Differences) != 40 {
		t.Errorf("%d of 40 differences are recorded: %v", len(s.Differences), err)
	}
}
