package controller_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"gyrum.ai/app/change/changetest"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/seed"
)

var fiveHosts = []string{"a", "b", "c", "d", "e"}

// drawFiveHosts returns hosts that differ, of which two or three have the role site.
func drawFiveHosts(random *rand.Rand) variety {
	v := drawVariety(random, fiveHosts...)
	for _, i := range random.Perm(len(fiveHosts))[:2+random.IntN(2)] {
		other := v.hosts[fiveHosts[i]]
		other.roles = other.roles[1:]
		if len(other.roles) == 0 {
			other.roles = []string{"worker"}
		}
		v.hosts[fiveHosts[i]] = other
	}
	return v
}

// withFiveHosts runs a test on several drawn fleets, whose hosts have no labels.
func withFiveHosts(t *testing.T, test func(*fleet)) {
	changetest.NeedRoot(t)
	random := seed.Rand(t)
	draws := 10
	if testing.Short() {
		draws = 2
	}

	synctest.Test(t, func(t *testing.T) {
		plugins := changetest.Plugins(t)
		for range draws {
			f := newFleet(t, plugins, fiveHosts...)
			f.vary(drawFiveHosts(random))
			t.Logf("%+v", f.variety)
			test(f)
		}
	})
}

// declareSite gives the role site a configuration of its service, and no host a label.
func (f *fleet) declareSite(config string) {
	f.declare(changetest.Site(f.variety.marked("site", config)))
	f.makeCanary("")
}

// hostsWith returns the hosts that have a role.
func (f *fleet) hostsWith(role string) (hosts []*fakeHost) {
	for _, name := range f.names {
		if slices.Contains(f.variety.hosts[name].roles, role) {
			hosts = append(hosts, f.hosts[name])
		}
	}
	return hosts
}

func TestSimulatedRolloutsTryEachRoleOnOneHostFirst(t *testing.T) {
	const soakTime = 5 * time.Minute
	withFiveHosts(t, func(f *fleet) {
		var starts []time.Time
		f.starting = func() { starts = append(starts, time.Now()) }
		f.declareSite("new")
		ended := f.apply(soak(soakTime)).want(drift.ExitOK)

		for _, role := range append([]string{"site"}, sideRoles...) {
			var times []time.Time
			for _, h := range f.hostsWith(role) {
				times = append(times, starts[slices.Index(f.started, h.Name)])
			}
			slices.SortFunc(times, time.Time.Compare)
			if len(times) > 1 && times[1].Sub(times[0]) < soakTime {
				f.t.Fatalf("two hosts with the role %s have changed before one had passed:\n%s", role, ended.output)
			}
		}

		for _, h := range f.hostsWith("site") {
			if got, want := h.Content(changetest.AppConfig), h.rendered("site", "new"); got != want {
				f.t.Fatalf("%s has %q, want %q", h.Name, got, want)
			}
		}

		f.undo("last").want(drift.ExitOK)
		for _, h := range f.hosts {
			if got := h.Content(changetest.AppConfig); got != h.oldContent() {
				f.t.Fatalf("the undo has left %q on %s, want %q", got, h.Name, h.oldContent())
			}
		}
	})
}

// The service fails only during the soak, so each host of its wave has got the change by then.
func TestSimulatedRolloutsBreakOneHostOfARole(t *testing.T) {
	withFiveHosts(t, func(f *fleet) {
		f.declareSite(leaky)
		output := f.apply(soak(5 * time.Minute)).want(drift.ExitError).output
		f.handOver()
		output += f.apply(soak(5 * time.Minute)).output

		reached := 0
		for _, h := range f.hostsWith("site") {
			if h.held[changetest.AppConfig+" "+h.rendered("site", leaky)] {
				reached++
			}
		}
		if reached != 1 {
			f.t.Fatalf("the bad change has reached %d hosts:\n%s", reached, output)
		}
	})
}
