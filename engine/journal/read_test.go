package journal

import (
	"bytes"
	"slices"
	"testing"

	"gyrum.ai/internal/drift"
)

// A reader fills the gap before the first item of a plan, so that references keep their numbers after a record is lost.
func TestAGapBeforeAPlanIsNoLargerThanTheFileAllows(t *testing.T) {
	cases := []struct {
		name     string
		old, new string
		want     []string
	}{
		{name: "the first plan is unreadable", old: `"first":0`, new: `"first":?`, want: []string{"", "", "file:/c"}},
		{name: "the second plan has a damaged number", old: `"first":2`, new: `"first":200000`, want: []string{"file:/a", "file:/b"}},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			m := newModel(t)
			run := m.begin()
			items := make([]drift.Item, 3)
			for i, id := range []string{"file:/a", "file:/b", "file:/c"} {
				items[i].Resource.ID = id
			}
			for _, plan := range []Plan{{Pass: 1, Items: items[:2]}, {Pass: 2, First: 2, Items: items[2:]}} {
				err := run.Plan(plan)
				if err != nil {
					t.Fatal(err)
				}
				// An action syncs the plan. Before that, an unreadable line counts as an interrupted write.
				m.act(run, plan.First, plan.Items[0].Resource.ID, false)
			}
			err := run.End(End{})
			if err != nil {
				t.Fatal(err)
			}
			m.set(run.ID(), bytes.Replace(m.bytes(run.ID()), []byte(c.old), []byte(c.new), 1))

			log, err := Read(m.fs, stateDir, run.ID())
			if err != nil {
				t.Fatal(err)
			}
			if len(log.Items) != len(c.want) {
				t.Fatalf("the run has %d items, want %d", len(log.Items), len(c.want))
			}
			var got []string
			for _, it := range log.Items {
				got = append(got, it.Resource.ID)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("the items are %q, want %q", got, c.want)
			}
			if len(log.Damage) == 0 {
				t.Error("the run is not reported as damaged")
			}
		})
	}
}

func TestARunIsDecodedAgainOnlyIfItsFileHasChanged(t *testing.T) {
	defer Remember()()
	m := newModel(t)
	run := m.begin()
	if err := run.Plan(Plan{Pass: 1, Items: []drift.Item{{Resource: drift.ResourceRef{ID: "file:/a"}}}}); err != nil {
		t.Fatal(err)
	}
	m.act(run, 0, "file:/a", false)
	if err := run.End(End{}); err != nil {
		t.Fatal(err)
	}

	read := func() *Log {
		log, err := Read(m.fs, stateDir, run.ID())
		if err != nil {
			t.Fatal(err)
		}
		return log
	}

	first := read()
	first.Start.Host = "renamed"
	first.Items[0].Resource.ID = "file:/renamed"
	second := read()
	if second.End != first.End {
		t.Error("the run was decoded twice")
	}
	if second.Start.Host == "renamed" || second.Items[0].Resource.ID != "file:/a" {
		t.Error("the changes of one log are in another")
	}

	m.set(run.ID(), bytes.Replace(m.bytes(run.ID()), []byte("file:/a"), []byte("file:/b"), 1))
	if len(read().Damage) == 0 {
		t.Error("the changed run is not reported as damaged")
	}
}
