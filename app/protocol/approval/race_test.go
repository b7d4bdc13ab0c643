package approval_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/rollout/filter"
)

// This test goes through every order in which two hubs, two hosts, a person who stops the rollout and a person who changes a host can act.
// It calls the functions that the hub and the hosts use. web-1 is the first wave, and web-4 the second.

// view is a record as somebody has read it.
type view struct {
	revision int
	state    approval.State
	wave     int
}

// phase is how far a host is.
type phase string

const (
	idle    phase = "idle"    // has not begun
	decided phase = "decided" // has read the record, and may apply its plan
	marked  phase = "marked"  // has recorded that it uses the approval
	good    phase = "good"
	failed  phase = "failed"
	refused phase = "refused"
)

type machine struct {
	phase   phase
	changed bool // somebody has changed it, so that its plan is not the approved one
	planned bool // what changed was when the host decided
	used    bool
	silent  bool // the hub hears nothing of it
	applies int
}

type world struct {
	record view
	hubs   [2]struct {
		read  bool
		saw   view
		hosts [2]approval.Result
	}
	hosts   [2]machine
	crashes int
	stopped bool
	quiet   bool // a host has been silent once
}

var names = [2]string{"web-1", "web-4"}

func (w *world) site(i int) approval.Site {
	change := "sha256:a"
	if w.hosts[i].changed {
		change = "sha256:b"
	}
	return approval.Site{Host: filter.Host{Name: names[i], Roles: []string{"web"}}, Change: change, Used: func(string) bool { return w.hosts[i].used },
		Signers: people, People: 1, Now: signedAt.Add(time.Hour)}
}

func TestAllOrdersOfEvents(t *testing.T) {
	x := text()
	x.Waves, x.Soak = [][]string{{"web-1"}}, "0s"
	signed := []approval.Signed{sign(t, x, alice, signedAt)}
	valid, err := approval.Verify(signed, people, 1)
	if err != nil {
		t.Fatal(err)
	}
	full := func(v view) approval.Record {
		return approval.Record{Signed: signed, State: v.state, Wave: v.wave, Since: signedAt}
	}
	decisions := map[string]approval.Decision{} // verifying a signature takes most of the time
	decide := func(w *world, i int) approval.Decision {
		key := fmt.Sprint(w.record.state, w.record.wave, i, w.hosts[i].changed, w.hosts[i].used)
		d, known := decisions[key]
		if !known {
			r := full(w.record)
			d = approval.Decide(&r, w.site(i))
			decisions[key] = d
		}
		return d
	}
	results := map[phase]approval.Result{idle: approval.Pending, decided: approval.Pending, marked: approval.Began, good: approval.Good, failed: approval.Failed, refused: approval.Refused}

	result := func(m machine) approval.Result {
		if r := results[m.phase]; !m.silent || r != approval.Pending {
			return r
		}
		return approval.Gone
	}

	// steps returns what can happen next.
	steps := func(w world) map[string]world {
		next := map[string]world{}
		for i := range w.hubs {
			n := w
			n.hubs[i].read, n.hubs[i].saw, n.hubs[i].hosts = true, w.record, [2]approval.Result{result(w.hosts[0]), result(w.hosts[1])}
			next[fmt.Sprintf("hub %d reads", i)] = n
			if !w.hubs[i].read {
				continue
			}
			n = w
			n.hubs[i].read = false
			var hosts []approval.Progress
			for j, p := range w.hubs[i].hosts {
				hosts = append(hosts, approval.Progress{Host: names[j], Result: p, Since: signedAt})
			}
			to, changed := full(w.hubs[i].saw).Advance(valid, signedAt.Add(time.Hour), hosts)
			if changed && w.hubs[i].saw.revision == w.record.revision {
				n.record = view{w.record.revision + 1, to.State, to.Wave}
				if to.Wave > w.record.wave && w.hosts[0].phase != good {
					t.Fatalf("the second wave begins although nothing has tested the change: %+v", w)
				}
			}
			next[fmt.Sprintf("hub %d writes", i)] = n
		}
		if !w.stopped {
			n := w
			to := full(w.record).Stop("bob", signedAt)
			n.record, n.stopped = view{w.record.revision + 1, to.State, to.Wave}, true
			next["somebody stops it"] = n
		}
		for i, h := range w.hosts {
			at := func(name string, change func(*machine)) {
				n := w
				change(&n.hosts[i])
				next[names[i]+" "+name] = n
			}
			if !w.quiet || h.silent {
				n := w
				n.quiet, n.hosts[i].silent = true, !h.silent
				next[names[i]+" goes silent or returns"] = n
			}
			if !h.changed {
				at("is changed by hand", func(m *machine) { m.changed = true })
			}
			if w.crashes < 2 && h.phase != idle {
				n := w
				n.crashes++
				if m := &n.hosts[i]; m.phase == decided {
					m.phase = idle
				} else if m.phase == marked {
					m.phase = failed // it reports an apply that was interrupted
				}
				next[names[i]+" loses power"] = n
			}
			switch h.phase {
			case idle:
				d := decide(&w, i)
				if d.Go && w.stopped {
					t.Fatalf("%s begins after the rollout was stopped: %+v", names[i], w)
				}
				if d.Go {
					at("decides", func(m *machine) { m.phase, m.planned = decided, m.changed })
				} else if d.Refused {
					at("refuses", func(m *machine) { m.phase = refused })
				}
			case decided:
				at("records it", func(m *machine) { m.phase, m.used = marked, true })
			case marked:
				at("applies", func(m *machine) { // apply makes the plan again, and refuses another one
					if m.changed != m.planned {
						m.phase = refused
						return
					}
					m.phase, m.applies = good, m.applies+1
					if m.changed {
						t.Fatalf("%s applies what nobody approved: %+v", names[i], w)
					}
				})
			}
			if h.applies > 1 {
				t.Fatalf("%s applies the approval twice: %+v", names[i], w)
			}
		}
		return next
	}
	start := world{record: view{state: approval.Running}, hosts: [2]machine{{phase: idle}, {phase: idle}}}
	seen, todo := map[world]bool{start: true}, []world{start}
	reached := map[string]bool{}
	for len(todo) > 0 {
		w := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		reached[strings.Join([]string{string(w.record.state), string(w.hosts[0].phase), string(w.hosts[1].phase)}, " ")] = true
		for _, n := range steps(w) {
			if !seen[n] {
				seen[n] = true
				todo = append(todo, n)
			}
		}
	}
	for _, want := range []string{"done good good", "stopped failed idle", "stopped good idle", "stopped good refused", "running good marked"} {
		if !reached[want] {
			t.Errorf("never reached: %s", want)
		}
	}
	t.Logf("%d states", len(seen))
}
