package controller_test

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/internal/drift"
)

// This file runs the same cases through gyrum ssh and through the rules of a hub, so that the two differ only where the manual says so.

// waveCase is a rollout to the hosts a to e, in the waves a, bc and de. Each string has one letter for each host that it names.
type waveCase struct {
	// fail are the hosts whose apply fails, and decay those that fail their soak.
	fail, decay string
	// plans has a digit for the plan of each host. It is empty if all have the same one.
	plans   string
	allowed int
	// reached are the hosts of the waves that begin.
	reached string
}

var threeWaves = [][]string{{"a"}, {"b", "c"}, {"d", "e"}}

func (c waveCase) planOfEach() map[string]string {
	plans := map[string]string{}
	for i, host := range slices.Concat(threeWaves...) {
		plans[host] = (c.plans + "11111")[i : i+1]
	}
	return plans
}

func (c waveCase) overSSH(t *testing.T) (reached string) {
	remote.Rollout{Waves: threeWaves, Plans: c.planOfEach(), Forks: 1, MaxFailures: c.allowed, Soak: time.Minute,
		Begin:  func(wave int) { reached += strings.Join(threeWaves[wave], "") },
		Change: func(host string) bool { return !strings.Contains(c.fail, host) },
		Verify: func(host string) bool { return !strings.Contains(c.decay, host) },
	}.Run(t.Context())
	return reached
}

func (c waveCase) throughHub() (reached string) {
	valid := &approval.Valid{Text: approval.Text{Waves: threeWaves[:2], MaxFailures: c.allowed, NotAfter: time.Now().Add(time.Hour), Hosts: "host:*"}}
	valid.Targets = map[string][]string{}
	for host, plan := range c.planOfEach() {
		valid.Targets[plan] = append(valid.Targets[plan], host)
	}
	for record := (approval.Record{State: approval.Running}); !record.Ended(); {
		reached += strings.Join(threeWaves[record.Wave], "")
		var hosts []approval.Progress
		for _, host := range slices.Concat(threeWaves...) {
			p := approval.Progress{Host: host, Result: approval.Good}
			if !strings.Contains(reached, host) {
				p.Result = approval.Pending
			} else if strings.Contains(c.fail+c.decay, host) {
				p.Result = approval.Failed
			}
			hosts = append(hosts, p)
		}
		record, _ = record.Advance(valid, time.Now(), hosts) // without a change, the next round would add the same wave again
		if len(reached) > len(hosts) {
			break
		}
	}
	return reached
}

func TestBothRoutesStopAtTheSameWave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []waveCase{
			{reached: "abcde"},
			{fail: "a", reached: "a"},
			{fail: "b", reached: "abc"},
			{decay: "c", reached: "abc"},
			{fail: "b", allowed: 1, reached: "abcde"},
			{fail: "b", decay: "c", allowed: 1, reached: "abc"},
			{fail: "a", allowed: 9, reached: "a"},
			{decay: "a", plans: "12345", allowed: 9, reached: "a"},
			{fail: "b", plans: "12121", allowed: 9, reached: "abc"},
			{decay: "b", plans: "12121", allowed: 9, reached: "abc"},
			{fail: "b", plans: "12111", allowed: 9, reached: "abcde"},
		} {
			if ssh, hub := c.overSSH(t), c.throughHub(); ssh != c.reached || hub != c.reached {
				t.Errorf("%+v: gyrum ssh reaches %s, and a hub %s", c, ssh, hub)
			}
		}
	})
}

// The service's configuration has failed on a. Each case then takes some files to b.
func TestNeitherRouteSpreadsAFailedChange(t *testing.T) {
	type files map[string]string
	cases := map[string]struct {
		next    files
		filters string
		// A hub knows a change by its content, and gyrum ssh by its resources and the host that has to prove it.
		reachesBOverSSH, reachesBThroughHub bool
	}{
		"the same change":         {next: files{changetest.AppConfig: changetest.Broken}},
		"the same change, alone":  {next: files{changetest.AppConfig: changetest.Broken}, filters: "host:b"},
		"the same and another":    {next: files{changetest.AppConfig: changetest.Broken, motd: "new"}},
		"another change":          {next: files{motd: "new"}, filters: "host:b", reachesBOverSSH: true, reachesBThroughHub: true},
		"a fix":                   {next: files{changetest.AppConfig: "fixed"}, reachesBOverSSH: true, reachesBThroughHub: true},
		"a fix that a has missed": {next: files{changetest.AppConfig: "fixed"}, filters: "host:b", reachesBThroughHub: true},
	}
	for _, name := range fewerIfShort(t, slices.Sorted(maps.Keys(cases))) {
		c := cases[name]
		t.Run(name, func(t *testing.T) {
			withFleet(t, func(f *fleet) {
				f.declare(site(changetest.Broken))
				f.apply().want(drift.ExitError).changed("a")
				failed := view.Rollout{Progress: []approval.Progress{{Host: "a", Result: approval.Failed}}}
				failed.Text.What = []approval.What{{Digest: changetest.AppConfig + changetest.Broken}}

				var resources []string
				plan := &view.Fleet{}
				for path, content := range c.next {
					resources = append(resources, edit{file: path}.resources(content))
					plan.Changes = append(plan.Changes, view.Change{Digest: path + content, Resource: drift.ResourceRef{ID: "file:" + path}})
				}
				f.declare(resources...)
				ssh := strings.Contains(f.apply(on(c.filters)).started, "b")
				hub := view.FailedChange(plan.Changes, []view.Rollout{failed}) == nil
				if ssh != c.reachesBOverSSH || hub != c.reachesBThroughHub {
					f.t.Errorf("it reaches b over SSH: %t, and through a hub: %t", ssh, hub)
				}
			})
		})
	}
}
