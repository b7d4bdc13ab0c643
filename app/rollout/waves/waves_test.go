package waves

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
)

var usualSizes = []string{"1", "10%", "100%"}

// drawHosts returns an apply that changes some of a number of roles on each host. Hosts with the
// same roles may have the same plan.
func drawHosts(random *rand.Rand, hosts, roles int) Rollout {
	r := Rollout{Seed: fmt.Sprint(random.Uint64()), Sizes: usualSizes}
	r.Plans = map[string]string{}
	r.Subjects = map[string]map[string]bool{}
	variants := 1 + random.IntN(hosts)
	for i := range hosts {
		host := fmt.Sprint("host-", i)
		r.Subjects[host] = map[string]bool{}
		for _, role := range random.Perm(roles)[:1+random.IntN(min(roles, 3))] {
			r.Subjects[host][fmt.Sprint("role-", role)] = true
		}
		r.Plans[host] = fmt.Sprint(slices.Sorted(maps.Keys(r.Subjects[host])), random.IntN(variants))
	}
	return r
}

// waveOfEach returns the index of each host's wave, and the number of waves.
func waveOfEach(t *testing.T, r Rollout) (map[string]int, int) {
	t.Helper()
	early, err := r.Divide()
	if err != nil {
		t.Fatal(err)
	}

	listed := slices.Concat(early...)
	distinct := slices.Compact(slices.Sorted(slices.Values(listed)))
	if len(distinct) != len(listed) || len(listed) >= len(r.Plans) {
		t.Fatalf("%v repeats a host, or leaves none for the last wave: %+v", early, r)
	}

	waveOf := map[string]int{}
	for host := range r.Plans {
		waveOf[host] = len(early)
	}
	for i, wave := range early {
		for _, host := range wave {
			waveOf[host] = i
		}
	}
	return waveOf, len(early) + 1
}

func TestEachRoleAndPlanHasACanary(t *testing.T) {
	sizes := [][]string{usualSizes, {"1", "100%"}, {"3", "100%"}, {"50%", "100%"}, {"100%", "100%"}}
	for n := range seed.Cases(1000) {
		random := rand.New(rand.NewPCG(n, 0))
		r := drawHosts(random, 1+random.IntN(30), 1+random.IntN(8))
		r.Sizes = sizes[random.IntN(len(sizes))]
		r.Labels = map[string]string{}
		r.Paused = map[string]bool{}
		for _, host := range slices.Sorted(maps.Keys(r.Plans)) {
			r.Labels[host] = map[int]string{0: "first", 1: "last"}[random.IntN(8)]
			r.Paused[host] = random.IntN(10) == 0
		}

		waveOf, _ := waveOfEach(t, r)
		verifyCanaries(t, r, waveOf)
		verifySizes(t, r, waveOf)
		verifyLabels(t, r, waveOf)
	}
}

func verifyCanaries(t *testing.T, r Rollout, waveOf map[string]int) {
	t.Helper()
	wavesOf := map[string][]int{}
	for host, plan := range r.Plans {
		for _, shared := range slices.AppendSeq([]string{plan}, maps.Keys(r.Subjects[host])) {
			wavesOf[shared] = append(wavesOf[shared], waveOf[host])
		}
	}

	for shared, indexes := range wavesOf {
		slices.Sort(indexes)
		if len(indexes) > 1 && indexes[0] == indexes[1] {
			t.Fatalf("two hosts try %s together: %v\n%+v", shared, waveOf, r)
		}
	}
}

func verifySizes(t *testing.T, r Rollout, waveOf map[string]int) {
	t.Helper()
	limits, err := Ends(r.Sizes, len(r.Plans), 1)
	if err != nil {
		t.Fatal(err)
	}

	indexes := slices.Sorted(maps.Values(waveOf))
	for _, limit := range limits {
		if limit < len(indexes) && indexes[limit-1] == indexes[limit] {
			t.Fatalf("no wave ends after %d hosts: %v\n%+v", limit, waveOf, r)
		}
	}
}

func verifyLabels(t *testing.T, r Rollout, waveOf map[string]int) {
	t.Helper()
	rank := map[string]int{"first": -1, "last": 1}
	for a := range r.Plans {
		for b := range r.Plans {
			waitsForPause := r.Labels[a] == r.Labels[b] && !r.Paused[a] && r.Paused[b]
			mustPrecede := rank[r.Labels[a]] < rank[r.Labels[b]] || waitsForPause
			if mustPrecede && waveOf[a] >= waveOf[b] {
				t.Fatalf("%s is not before %s: %v\n%+v", a, b, waveOf, r)
			}
		}
	}
}

// Each wave costs a soak.
func TestFiveHostsSeldomNeedMoreThanThreeWaves(t *testing.T) {
	const draws = 1000
	for roles := 1; roles <= 8; roles++ {
		long := 0
		for n := range seed.Cases(draws) {
			if _, count := waveOfEach(t, drawHosts(rand.New(rand.NewPCG(n, 1)), 5, roles)); count > 3 {
				long++
			}
		}

		t.Logf("%d changed roles: %d of %d draws have more than three waves", roles, long, draws)
		if long > draws/10 {
			t.Errorf("with %d changed roles, that is more than a tenth", roles)
		}
	}
}

func TestTheSizesOfWaves(t *testing.T) {
	// Each word is a host, and each of its letters a changed role. No two hosts have the same plan.
	for name, c := range map[string]struct{ hosts, sizes, want string }{
		"one role":                    {"w w w w w", "1,10%,100%", "[1]"},
		"two roles":                   {"w w k k k", "1,10%,100%", "[1 1]"},
		"nothing shared":              {"a b c d e", "1,10%,100%", "[1]"},
		"canaries share a wave":       {"a a b b c c", "1,100%", "[1 2]"},
		"one host tries both roles":   {"a a ab b b", "1,100%", "[1]"},
		"a role on all hosts":         {"xw xw xk xk xd xd", "1,100%", "[1 2]"},
		"a large first wave is split": {"w w w w w", "3,100%", "[1 2]"},
		"one entry":                   {"w w k k k", "100%", "[]"},
	} {
		r := Rollout{Sizes: strings.Split(c.sizes, ","), Plans: map[string]string{}}
		r.Subjects = map[string]map[string]bool{}
		for i, roles := range strings.Fields(c.hosts) {
			r.Plans[fmt.Sprint(i)] = fmt.Sprint(i)
			r.Subjects[fmt.Sprint(i)] = map[string]bool{}
			for _, role := range roles {
				r.Subjects[fmt.Sprint(i)][string(role)] = true
			}
		}

		early, err := r.Divide()
		sizes := []int{}
		for _, wave := range early {
			sizes = append(sizes, len(wave))
		}
		if got := fmt.Sprint(sizes); err != nil || got != c.want {
			t.Errorf("%s: the waves before the last have %s hosts, want %s: %v", name, got, c.want, err)
		}
	}
}

func TestAHostThatCannotUndoIsNoCanaryForAnEqualOne(t *testing.T) {
	r := Rollout{Sizes: usualSizes, Plans: map[string]string{"old-1": "p", "new": "p", "old-2": "p"}}
	r.Unprotected = map[string]bool{"old-1": true, "old-2": true}

	for _, r.Seed = range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
		if waveOf, _ := waveOfEach(t, r); waveOf["new"] != 0 {
			t.Errorf("with the seed %s, the waves are %v", r.Seed, waveOf)
		}
	}
}
