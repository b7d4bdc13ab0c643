package main

import (
	"bytes"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine"
	"gyrum.ai/engine/plugin/tape"
)

func (h *testHost) contents() string {
	motd, _ := h.FS.Content("/etc/motd")
	secret, _ := h.FS.Content("/etc/db")
	return motd + " " + secret
}

// checkApply checks an apply that has just ended against what the approver saw, and against the earlier waves.
func (w *world) checkApply(h *testHost, id string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	a := w.approvals[id]
	switch {
	case a.hosts[h.name] == "":
		w.t.Errorf("%s applied %s, which did not show that host", h.name, id)
	case h.contents() != a.contents:
		w.t.Errorf("%s has %q, and %s showed %q", h.name, h.contents(), id, a.contents)
	case !a.applied[h.name].IsZero():
		w.t.Errorf("%s applied %s twice", h.name, id)
	case !a.stopped.IsZero() && w.planned[h.name].After(a.stopped):
		w.t.Errorf("%s applied %s after its end", h.name, id)
	}
	w.checkEvidence(a, a.Wave(h.name))
	a.applied[h.name] = time.Now()
}

// checkEvidence checks that each host before a wave has applied the change, survived its soak, and been examined afterwards.
func (w *world) checkEvidence(a *shown, wave int) {
	for name := range a.hosts {
		switch applied := a.applied[name]; {
		case a.Wave(name) >= wave:
		case applied.IsZero() && !w.gotElsewhere(a, name):
			w.t.Errorf("%s went on without %s", a.ID, name)
		case a.doomed[name] != "":
			w.t.Errorf("%s went on although %s broke during its soak", a.ID, name)
		case w.examined[name].Before(applied.Add(seededSoak)):
			w.t.Errorf("%s went on without a health check of %s after its soak", a.ID, name)
		}
	}
}

// gotElsewhere reports whether another approval gave a host the same contents. Its apply may have been under way when it was stopped.
func (w *world) gotElsewhere(a *shown, name string) bool {
	for _, other := range w.approvals {
		if other.contents == a.contents && !other.applied[name].IsZero() {
			return true
		}
	}
	return false
}

// checkRules checks the hub against the world, and returns its view.
func (w *world) checkRules() *view.Fleet {
	w.t.Helper()
	last := ""
	v := w.await("the hub shows the truth", func(v *view.Fleet) bool {
		w.checkRollouts()
		wrong := w.untruth(v)
		if wrong != "" {
			if wrong != last {
				w.t.Log("waiting:", wrong)
			}
			time.Sleep(100 * time.Millisecond)
		}
		last = wrong
		return wrong == ""
	})
	if w.checkPolicy(); w.t.Failed() {
		w.t.FailNow()
	}
	return v
}

// checkRollouts checks that waves and "done" rest on evidence, and that final results stay as they are.
func (w *world) checkRollouts() {
	var all []view.Rollout
	w.must(http.MethodGet, "/infra/rollouts.json", nil, &all)
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, r := range all {
		a, passed := w.approvals[r.ID], r.Record.Wave
		if r.Record.State == approval.Done {
			passed++
		}
		w.checkEvidence(a, passed)
		if len(r.Progress) != len(a.hosts) {
			w.t.Errorf("%s showed %d hosts and lists %s", r.ID, len(a.hosts), results(r))
		}
		before, ended := w.ended[r.ID]
		if ended && (fmt.Sprint(before.Record) != fmt.Sprint(r.Record) ||
			!slices.EqualFunc(before.Progress, r.Progress, func(was, is approval.Progress) bool { return was == is || !was.Result.Final() && is.Result.Final() })) {
			w.t.Errorf("%s changed after its end:\n%s %+v\n%s %+v", r.ID, before.Record.State, before.Progress, r.Record.State, r.Progress)
		}
		if r.Record.Ended() {
			if w.ended[r.ID] = r; !ended {
				w.t.Log("ended:", r.Record.State, r.Record.Note, results(r))
				a.stopped = time.Now()
			}
		}
	}
}

// untruth returns the first thing that the hub shows wrongly, or "".
func (w *world) untruth(v *view.Fleet) string {
	c, err := engine.OpenCatalog(w.dir, w.store)
	if err != nil {
		w.t.Fatal(err)
	}
	defer c.Close()
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(v.Hosts) != len(seededHosts) {
		return "hosts are missing"
	}
	for _, row := range v.Hosts {
		published, _ := c.Host(row.Name)
		differs, cause := w.hosts[row.Name].contents() != w.motd+" "+w.secret, ""
		if w.newest != nil && !w.newest.superseded {
			cause = w.newest.doomed[row.Name]
		}
		switch {
		case (differs || cause != "" || w.off[row.Name]) && v.ExitCode() == 0:
			return "the exit code is 0"
		case w.off[row.Name] != (row.State == filter.Silent):
			return row.Name + " is shown as " + string(row.State)
		case w.off[row.Name]:
		case w.hosts[row.Name].trusted() != w.signers():
			return row.Name + " has not followed the signers"
		case row.Digest != published.Digest:
			return row.Name + " has not reported on the catalog"
		case differs != (row.Differs > 0) || differs && row.State == filter.InSync:
			return fmt.Sprintf("%s is shown as %s with %d differences", row.Name, row.State, row.Differs)
		case cause != "" && (row.State != filter.Error || !strings.Contains(row.Note, cause)):
			return fmt.Sprintf("%s %s, and is shown as %s: %q", row.Name, cause, row.State, row.Note)
		case !w.hasTape(row):
			return "the tape of " + row.Name + " is stale"
		}
	}
	return ""
}

func (w *world) hasTape(row view.Host) bool {
	var some view.Tapes
	if w.must(http.MethodGet, "/infra/tapes.json?q=host:"+row.Name, nil, &some); len(some.Tapes) == 0 {
		return false
	}
	t, err := tape.Read(bytes.NewReader(some.Tapes[0].Tape))
	return err == nil && t.Header.Catalog.Digest == row.Digest && len(t.Header.Found.Items) == row.Differs
}
