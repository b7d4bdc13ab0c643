package approval_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/internal/util/seed"
)

func TestNoWaveExceedsItsSize(t *testing.T) {
	for seed := range seed.Cases(300) {
		random := rand.New(rand.NewPCG(seed, 1))
		hosts, kinds, first := 1+random.IntN(30), 1+random.IntN(30), 1+random.IntN(3)
		second := first + 1 + random.IntN(5)
		plans, labels, x := map[string]string{}, map[string]string{}, text()
		for i := range hosts {
			plans[fmt.Sprint(i)], labels[fmt.Sprint(i)] = fmt.Sprint(random.IntN(kinds)), []string{"", "first", "last"}[random.IntN(1+int(seed%3))]
		}
		if err := x.Schedule(plans, labels, []string{fmt.Sprint(first), fmt.Sprint(second), "100%"}, nil); err != nil {
			t.Fatal(err)
		}
		ends, done := map[int]bool{}, 0
		for _, wave := range x.Waves {
			done += len(wave)
			ends[done] = true
		}
		if first < hosts && !ends[first] || second < hosts && !ends[second] {
			t.Fatalf("seed %d: no pause after %d or %d of %d hosts: %v", seed, first, second, hosts, x.Waves)
		}
		for _, names := range x.Targets {
			earliest, together := len(x.Waves)+1, 0
			for _, name := range names {
				if wave := x.Wave(name); wave < earliest {
					earliest, together = wave, 1
				} else if wave == earliest {
					together++
				}
			}
			if earliest > 0 && together > 1 {
				t.Fatalf("seed %d: %d of %v try their plan together: %v", seed, together, names, x.Waves)
			}
		}
	}
}

func TestWavesForDifferentPlans(t *testing.T) {
	for plans, want := range map[string]string{"ab": "a|b ", "abcd": "a|b|c|d ", "aaab": "a ", "aabbb": "b a "} {
		byHost, x, got := map[string]string{}, text(), ""
		for i, plan := range plans {
			byHost[fmt.Sprint(i)] = string(plan)
		}
		if err := x.Schedule(byHost, nil, []string{"1", "100%"}, nil); err != nil {
			t.Fatal(err)
		}
		for _, wave := range x.Waves {
			for _, host := range wave {
				got += byHost[host]
			}
			got += " "
		}
		if anyOne := strings.Contains(want, "|"); anyOne && len(got) != 2 || !anyOne && got != want {
			t.Errorf("%s: the waves before the last are %q, want %q", plans, got, want)
		}
	}
}

func TestPausedHostsHoldUpNoOtherHostOfTheirLabel(t *testing.T) {
	for seed := range seed.Cases(300) {
		random := rand.New(rand.NewPCG(seed, 2))
		plans, labels, paused, x := map[string]string{}, map[string]string{}, map[string]bool{}, text()
		for i := range 2 + random.IntN(12) {
			host := fmt.Sprint(i)
			plans[host], labels[host], paused[host] = fmt.Sprint(random.IntN(3)), []string{"", "first", "last"}[random.IntN(3)], random.IntN(3) == 0
		}
		if err := x.Schedule(plans, labels, []string{"1", "10%", "100%"}, paused); err != nil {
			t.Fatal(err)
		}
		rank := map[string]int{"first": -1, "last": 1}
		for a := range plans {
			for b := range plans {
				if earlier := rank[labels[a]] < rank[labels[b]] || labels[a] == labels[b] && !paused[a] && paused[b]; earlier && x.Wave(a) >= x.Wave(b) {
					t.Fatalf("seed %d: %s is not before %s: %v, labels %v, paused %v", seed, a, b, x.Waves, labels, paused)
				}
			}
		}
	}
}

func TestAFailureInTheFirstWaveIsNotTolerated(t *testing.T) {
	for _, c := range []struct {
		waves [][]string
		stops bool
	}{{[][]string{{"a", "b"}}, true}, {[][]string{{"a"}}, false}, {nil, false}} {
		x := text()
		x.MaxFailures, x.Waves = 5, c.waves
		v, err := approval.Read([]approval.Signed{sign(t, x, alice, signedAt)})
		if err != nil {
			t.Fatal(err)
		}
		hosts := []approval.Progress{{Host: "a", Result: approval.Good}, {Host: "b", Result: approval.Failed}, {Host: "c", Result: approval.Pending}}
		if next, _ := (approval.Record{State: approval.Running, Wave: 1}).Advance(v, signedAt.Add(time.Hour), hosts); next.Ended() != c.stops {
			t.Errorf("%v: %+v", c.waves, next)
		}
	}
}

func TestConflicts(t *testing.T) {
	approve := func(host, plan string, changes ...string) *approval.Text {
		x := &approval.Text{Changes: []string{plan}, Targets: map[string][]string{plan: {host}}}
		for _, digest := range changes {
			x.What = append(x.What, approval.What{Digest: digest})
		}
		return x
	}
	running := approve("a", "1", "motd", "")
	running.Pools = map[string]string{"web": "new"}
	for name, c := range map[string]struct {
		text *approval.Text
		want bool
	}{
		"the same plan":            {approve("a", "1"), true},
		"the same change and more": {approve("a", "2", "motd", "issue"), true},
		"another change":           {approve("a", "2", "issue", ""), false},
		"another host":             {approve("b", "1", "motd"), false},
		"the same pool state":      {&approval.Text{Pools: map[string]string{"web": "new"}}, true},
		"another pool":             {&approval.Text{Pools: map[string]string{"db": "new"}}, false},
	} {
		if err := c.text.Conflict(running); (err != nil) != c.want {
			t.Errorf("%s: %v", name, err)
		}
	}
}
