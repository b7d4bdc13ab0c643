package ledger

import (
	"cmp"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/record/verdict"
)

var allStates = []State{Begun, Soaking, Passed, Failed, Recovered, Overruled, Settled}

// in returns a record of web-1 in a state.
func in(s State, f Failure) Failure {
	f.Host = cmp.Or(f.Host, "web-1")
	if s == Soaking {
		f.SoakEnds = f.At.Add(time.Hour)
	}
	return Begin(f).After(s)
}

func TestCopiesAreJoinedInAnyOrder(t *testing.T) {
	copyIn := func(s State) Failure { return in(s, Failure{Rollout: "A"}) }
	for _, a := range allStates {
		for _, b := range allStates {
			for _, c := range allStates {
				want := a.After(b).After(c)
				for _, order := range [][]State{{a, b, c}, {c, a, b}, {b, a, c, b}} {
					var all Failures
					for _, s := range order {
						all = all.With(copyIn(s))
					}
					if len(all) != 1 || all[0].State() != want {
						t.Fatalf("%v gives %+v, want %d", order, all, want)
					}
				}
			}
		}
	}
}

func TestTheCauseOfAFailureOutlastsItsCopies(t *testing.T) {
	begun := in(Begun, Failure{Rollout: "A"})
	failed := begun.Fail("a new login failed")
	for _, order := range []Failures{{begun, failed.For("web-2"), failed}, {failed, failed.For("web-2"), begun}} {
		if got := (Failures{}).With(order...); got[0].Why != failed.Why || !got[0].EndsWithLogin() {
			t.Errorf("got %+v", got)
		}
	}
}

// Release 0.5.0 has written these members, and reads them on hosts that it shares with later releases.
func TestStatesKeepTheirJSON(t *testing.T) {
	for state, members := range map[State]string{
		Begun:     `,"unverified":true`,
		Soaking:   `,"soak_ends":"0001-01-01T01:00:00Z","unverified":true`,
		Passed:    `,"unverified":true,"over":true,"retried":true`,
		Failed:    ``,
		Recovered: `,"over":true`,
		Overruled: `,"retried":true`,
		Settled:   `,"over":true,"retried":true`,
	} {
		stored := `{"rollout":"A","host":"web-1","at":"0001-01-01T00:00:00Z","why":"","changes":{"file:/a":["sha256:1"]}` + members + "}"
		var read Failure
		unread := json.Unmarshal([]byte(stored), &read)
		written, err := json.Marshal(in(state, Failure{Rollout: "A", Changes: read.Changes}))
		if errors.Join(unread, err) != nil || read.State() != state || !read.Touches("file:/a") || string(written) != stored {
			t.Errorf("state %d: read %+v, wrote %s: %v, %v", state, read, written, unread, err)
		}
	}
}

func TestOnlyTheLastSoakOfAHostOutlastsItsVerdict(t *testing.T) {
	s := Store{Dir: t.TempDir(), Host: "web-1"}
	soaked := func(rollout string) Failure {
		return in(Passed, Failure{Rollout: rollout, At: time.Now(), Baseline: &verdict.Snapshot{}})
	}
	all, err := s.Add(in(Passed, Failure{Rollout: "A", At: time.Now()}), soaked("B"), soaked("C"))
	got, unread := s.Read()
	if err := errors.Join(err, unread); err != nil || len(all) != 3 || len(got) != 1 || got[0].Rollout != "C" {
		t.Errorf("got %v and %v, %v", all, got, err)
	}
}

func TestOnlyAnUnwellHostKeepsAnOldFailure(t *testing.T) {
	s := Store{Dir: t.TempDir(), Host: "web-1"}
	old := time.Now().Add(-memory - time.Hour)
	_, err := s.Add(
		Failure{Rollout: "A", Host: "web-1", At: old},
		in(Recovered, Failure{Rollout: "B", At: old}),
		Failure{Rollout: "C", Host: "web-2", At: old},
		Failure{Rollout: "D", Host: "web-2", At: time.Now()},
	)
	got, unread := s.Read()
	if err := errors.Join(err, unread); err != nil || len(got) != 2 || got[0].Rollout != "A" || got[1].Rollout != "D" {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestAFileThatCannotBeReadIsNotReplaced(t *testing.T) {
	for content, isNewer := range map[string]bool{`{"format":2}`: true, `{"format":1,"failures":`: false} {
		s := Store{Dir: t.TempDir()}
		path := filepath.Join(s.Dir, state.FailedRollouts.Name)
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := s.Add(Failure{Rollout: "A"})
		if after, _ := os.ReadFile(path); err == nil || errors.Is(err, drift.ErrNewer) != isNewer || string(after) != content {
			t.Errorf("%s: got %v and %s", content, err, after)
		}
	}
}

func TestReview(t *testing.T) {
	broken := []verdict.Finding{{Kind: verdict.Failed, Subject: "app.service"}}
	for name, c := range map[string]struct {
		failure Failure
		now     []verdict.Finding
		err     error
		over    bool
	}{
		"still broken":           {failure: Failure{Findings: broken}, now: broken},
		"well again":             {failure: Failure{Findings: broken}, over: true},
		"cannot be examined":     {failure: Failure{Findings: broken}, err: errors.New("no catalog")},
		"a failed login":         {},
		"harm after a reboot":    {failure: Failure{Latent: true}},
		"interrupted and no bad": {failure: Begin(Failure{}), over: true},
	} {
		s := Store{Dir: t.TempDir(), Host: "web-1"}
		f := c.failure
		f.Rollout = "A"
		f.Host = s.Host
		f.At = time.Now()
		examine := func() (verdict.Snapshot, error) { return verdict.Snapshot{Findings: c.now}, c.err }
		all, err := Review{Store: s, Examine: examine}.Run(Failures{f})
		stored, unread := s.Read()
		isOver := len(all) == 1 && !all[0].State().IsOpen()
		if err := errors.Join(err, unread); err != nil || isOver != c.over || (len(stored.Where(State.IsOpen)) == 0) != c.over {
			t.Errorf("%s: got %#v, stored %#v, %v", name, all, stored, err)
		}
	}
}
