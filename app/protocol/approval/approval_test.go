package approval_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/signature/signaturetest"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/util/seed"
)

var (
	alice, bob = signaturetest.New("alice"), signaturetest.New("bob")
	people     = append(alice.Signers(), bob.Signers()...)
	signedAt   = time.Date(2026, 12, 17, 12, 0, 0, 0, time.UTC)
)

func text() approval.Text {
	return approval.Text{ID: "01MA1EBZ7M3K5V9Q2W8XN4RTYD", Changes: []string{"sha256:a"}, Hosts: "role:web", Waves: [][]string{{"web-1"}, {"web-2", "web-3"}},
		Soak: "10m", Why: "no root logins", NotAfter: signedAt.Add(6 * time.Hour)}
}

func sign(t testing.TB, x approval.Text, by *signaturetest.Key, at time.Time) approval.Signed {
	t.Helper()
	s, err := x.Sign(at, func(text []byte) ([]byte, error) { return by.Sign(signature.Approval, text), nil })
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestWhoHasToSign(t *testing.T) {
	one, two := sign(t, text(), alice, signedAt), sign(t, text(), bob, signedAt.Add(time.Hour))
	other := text()
	other.Changes = []string{"sha256:b"}
	changed := one
	changed.Text = strings.Replace(changed.Text, "sha256:a", "sha256:c", 1)
	for _, tt := range []struct {
		name   string
		signed []approval.Signed
		people int
		want   string
	}{
		{"one of one", []approval.Signed{one}, 0, ""},
		{"two of two", []approval.Signed{one, two}, 2, ""},
		{"nobody", nil, 0, "more signatures are required: 0 of 1"},
		{"one of two", []approval.Signed{one}, 2, "more signatures are required: 1 of 2"},
		{"the same one twice", []approval.Signed{one, one}, 2, "more signatures are required: 1 of 2"},
		{"two that differ", []approval.Signed{one, sign(t, other, bob, signedAt)}, 2, "signed different approvals"},
		{"a changed text", []approval.Signed{changed}, 1, "does not match the text"},
		{"a stranger", []approval.Signed{sign(t, text(), signaturetest.New("alice"), signedAt)}, 1, "may not sign"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			v, err := approval.Verify(tt.signed, people, tt.people)
			if tt.want == "" && err != nil || tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)) {
				t.Errorf("got %v", err)
			}
			if errors.Is(err, approval.ErrMoreSignatures) != strings.HasPrefix(tt.want, "more") {
				t.Errorf("the wrong kind of error: %v", err)
			}
			if err == nil && tt.people == 2 && !v.Since.Equal(signedAt.Add(time.Hour)) {
				t.Errorf("it counts since %s", v.Since)
			}
		})
	}
}

// A host decides by itself. The hub can only keep it from doing something.
func TestWhatAHostDecides(t *testing.T) {
	site := func(name string, minutes int, change string) approval.Site {
		return approval.Site{Host: filter.Host{Name: name, Roles: []string{"web"}}, Change: change, Used: func(string) bool { return false },
			Signers: people, People: 1, Now: signedAt.Add(time.Duration(minutes) * time.Minute)}
	}
	running := approval.Record{Signed: []approval.Signed{sign(t, text(), alice, signedAt)}, State: approval.Running}
	wave := func(n int) approval.Record { r := running; r.Wave = n; return r }
	stopped, done, none := running.Stop("bob", signedAt), wave(2), running
	done.State, none.Signed = approval.Done, nil
	named, x := wave(2), text()
	x.Changes, x.Targets = []string{"sha256:a", "sha256:b"}, map[string][]string{"sha256:a": {"web-1"}, "sha256:b": {"web-2"}}
	named.Signed = []approval.Signed{sign(t, x, alice, signedAt)}
	used, db := site("web-1", 0, "sha256:a"), site("web-1", 0, "sha256:a")
	used.Used = func(id string) bool { return id == "01MA1EBZ7M3K5V9Q2W8XN4RTYD" }
	db.Host.Roles = []string{"db"}
	for _, tt := range []struct {
		name   string
		record approval.Record
		site   approval.Site
		want   string
	}{
		{"the first host", running, site("web-1", 0, "sha256:a"), "go"},
		{"the second wave waits", running, site("web-2", 60, "sha256:a"), "other hosts change first"},
		{"a hub cannot hurry", wave(2), site("web-2", 9, "sha256:a"), "other hosts change first"},
		{"the second wave begins", wave(1), site("web-2", 10, "sha256:a"), "go"},
		{"all others come last", wave(2), site("web-99", 19, "sha256:a"), "other hosts change first"},
		{"a host that returns later", done, site("web-99", 300, "sha256:a"), "the rollout is done"},
		{"a host that was shown", named, site("web-1", 60, "sha256:a"), "go"},
		{"a host that was not shown", named, site("web-3", 60, "sha256:a"), "it is for other hosts"},
		{"the change of another host", named, site("web-1", 60, "sha256:b"), "refused: this host would make different changes than approved"},
		{"another plan", running, site("web-1", 0, "sha256:b"), "refused: this host would make different changes than approved"},
		{"nothing to do", running, site("web-1", 0, approval.NothingToDo), "there is nothing to do"},
		{"without a plan", running, site("web-1", 0, ""), "a plan decides"},
		{"another role", running, db, "it is for other hosts"},
		{"used before", running, used, "this host has used it"},
		{"too late", running, site("web-1", 361, "sha256:a"), "it has ended"},
		{"stopped", stopped, site("web-1", 0, "sha256:a"), "the rollout was stopped"},
		{"a clock is wrong", running, site("web-1", -6, "sha256:a"), "refused: it was signed at 2026-12-17T12:00:00Z, which is in the future: one of the clocks is wrong"},
		{"nobody has signed", none, site("web-1", 0, "sha256:a"), "more signatures are required: 0 of 1 have ()"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			d := approval.Decide(&tt.record, tt.site)
			if wait := d.Again.Sub(tt.site.Now); !d.Again.IsZero() && wait < time.Minute { // thousands of hosts may wait for one that is slow
				t.Errorf("it decides again after %v", wait)
			}
			if final := tt.record.Ended(); d.Stopped != final {
				t.Errorf("it never begins: %v", d.Stopped)
			}
			got := d.Why
			if d.Refused {
				got = "refused: " + got
			}
			if d.Go {
				got += "go"
			}
			if d.NeedsPlan {
				got += "a plan decides"
			}
			if got != tt.want {
				t.Errorf("got %q", got)
			}
		})
	}
}

func TestHowARolloutAdvances(t *testing.T) {
	v, err := approval.Verify([]approval.Signed{sign(t, text(), alice, signedAt)}, people, 1)
	if err != nil {
		t.Fatal(err)
	}
	minute := func(n int) time.Time { return signedAt.Add(time.Duration(n) * time.Minute) }
	for _, tt := range []struct {
		name   string
		wave   int
		minute int
		hosts  string // the first letter of the result of web-1 to web-4
		want   string
	}{
		{"the first has not begun", 0, 60, "pppp", ""},
		{"the first works", 0, 60, "bppp", ""},
		{"it has to prove itself", 0, 9, "gppp", ""},
		{"the next wave", 0, 10, "gppp", "running 1"},
		{"the first is silent, so nothing is tested", 0, 10, "xppp", ""},
		{"the first refuses, so nothing is tested", 0, 10, "rppp", "stopped 0"},
		{"a silent one of the second wave", 1, 60, "gxpp", ""},
		{"the first fails", 0, 1, "fppp", "stopped 0"},
		{"one of the second wave works", 1, 60, "ggbp", ""},
		{"the last wave", 1, 60, "gggp", "running 2"},
		{"the last one works", 2, 60, "gggb", ""},
		{"time alone verifies nothing", 0, 60, "uppp", ""},
		{"a silent one beside a good one", 1, 60, "gxgp", ""},
		{"an earlier wave is silent", 1, 60, "uggp", ""},
		{"a refusal lets its wave finish", 1, 60, "grbp", ""},
		{"and then stops the rollout", 1, 60, "grgp", "stopped 1"},
		{"the first has nothing to do", 0, 60, "sppp", "stopped 0"},
		{"one is silent at the end", 2, 60, "ggxg", ""},
		{"the last wave soaks", 2, 60, "gggu", ""},
		{"its soak may outlast the approval", 2, 365, "gggu", ""},
		{"but nobody may begin then", 2, 365, "gggp", "stopped 2"},
		{"all have changed", 2, 60, "ggsg", "done 2"},
		{"the last one fails", 2, 60, "gggf", "stopped 2"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := approval.Record{State: approval.Running, Wave: tt.wave, Since: signedAt}
			var hosts []approval.Progress
			for i, letter := range tt.hosts {
				hosts = append(hosts, approval.Progress{Host: "web-" + string(rune('1'+i)), Since: signedAt, Unverified: letter == 'u', Result: map[rune]approval.Result{
					'u': approval.Good, 's': approval.Skipped,
					'p': approval.Pending, 'b': approval.Began, 'g': approval.Good, 'f': approval.Failed, 'r': approval.Refused, 'x': approval.Gone}[letter]})
			}
			next, changed := r.Advance(v, minute(tt.minute), hosts)
			got := ""
			if changed {
				got = string(next.State) + " " + string(rune('0'+next.Wave))
			}
			if got != tt.want {
				t.Errorf("got %q", got)
			}
		})
	}
}

func TestDoneIsFinal(t *testing.T) {
	v, err := approval.Verify([]approval.Signed{sign(t, text(), alice, signedAt)}, people, 1)
	if err != nil {
		t.Fatal(err)
	}
	r := approval.Record{State: approval.Done, Wave: 2, Since: signedAt}
	hosts := []approval.Progress{{Host: "web-1", Result: approval.Failed}, {Host: "web-2", Result: approval.Gone}}
	if next, changed := r.Advance(v, signedAt.Add(time.Hour), hosts); changed || r.Stop("bob", signedAt).State != approval.Done {
		t.Errorf("got %+v", next)
	}
}

// A tolerated failure must not let a change go on that has worked nowhere.
func TestEachChangeNeedsAVerifiedHost(t *testing.T) {
	x := text()
	x.MaxFailures, x.Waves, x.Targets = 1, [][]string{{"web-1"}, {"db-1"}}, map[string][]string{"a": {"web-1", "web-2"}, "b": {"db-1", "db-2"}}
	v, err := approval.Read([]approval.Signed{sign(t, x, alice, signedAt)})
	if err != nil {
		t.Fatal(err)
	}
	hosts := []approval.Progress{{Host: "web-1", Result: approval.Good}, {Host: "db-1", Result: approval.Failed}}
	if next, _ := (approval.Record{State: approval.Running, Wave: 1}).Advance(v, signedAt.Add(time.Hour), hosts); next.State != approval.Stopped {
		t.Errorf("got %+v", next)
	}
}

func TestLabelsOrderWaves(t *testing.T) {
	order := []string{"first", "", "last"}
	for seed := range seed.Cases(500) {
		random := rand.New(rand.NewPCG(seed, 0))
		plans, labels, x := map[string]string{}, map[string]string{}, text()
		for i := range 1 + random.IntN(12) {
			plans[fmt.Sprint(i)], labels[fmt.Sprint(i)] = fmt.Sprint(random.IntN(3)), order[random.IntN(3)]
		}
		if err := x.Schedule(plans, labels, [][]string{{"1", "10%", "100%"}, {"50%", "100%"}, {"100%"}}[seed%3], nil); err != nil {
			t.Fatal(err)
		}
		for a := range plans {
			for b := range plans {
				early := slices.Index(order, labels[a]) < slices.Index(order, labels[b])
				twoCanaries := seed%3 == 0 && a != b && plans[a] == plans[b] && x.Wave(a)+x.Wave(b) == 0
				if early && x.Wave(a) >= x.Wave(b) || twoCanaries || x.Covers(a, plans[b]) != (plans[a] == plans[b]) {
					t.Fatalf("seed %d, hosts %s and %s: plans %v, labels %v, waves %v", seed, a, b, plans, labels, x.Waves)
				}
			}
		}
	}
}

func TestTextsThatNobodyCanSign(t *testing.T) {
	for name, change := range map[string]func(*approval.Text){
		"a host can verify only": func(x *approval.Text) { x.Hosts = "state:drift" },
		"is not a duration":      func(x *approval.Text) { x.Soak = "soon" },
		"is not a ULID":          func(x *approval.Text) { x.ID = "open" },
		"is not complete":        func(x *approval.Text) { x.Changes = nil },
		"at most 30 days later":  func(x *approval.Text) { x.NotAfter = signedAt.AddDate(1, 0, 0) },
	} {
		x := text()
		change(&x)
		if _, err := x.Sign(signedAt, nil); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestWaves(t *testing.T) {
	hosts := strings.Fields("a b c d e f g h i j k l m n o p q r s t")
	for _, tt := range []struct {
		sizes string
		first int
		want  string
	}{
		{"1 10% 100%", 1, "[[a] [b]]"},
		{"1 10% 100%", 3, "[[a b c]]"},
		{"5 50% 100%", 1, "[[a b c d e] [f g h i j]]"},
		{"100%", 1, "[]"},
		{"100 100%", 1, "[]"},
		{"1 10%", 1, "the last wave has to be 100%, as in 1,10%,100%"},
		{"x 100%", 1, `"x" is not the size of a wave; write a number of hosts from 1, or a percentage from 1% to 100%`},
		{"0", 1, `"0" is not the size of a wave; write a number of hosts from 1, or a percentage from 1% to 100%`},
	} {
		waves, err := approval.Waves(strings.Fields(tt.sizes), hosts, tt.first)
		got := fmt.Sprint(waves)
		if err != nil {
			got = err.Error()
		}
		if got != tt.want {
			t.Errorf("%s: got %s", tt.sizes, got)
		}
	}
}
