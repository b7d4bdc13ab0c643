package controller

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
)

// This file keeps and shows the records of rollouts. repeats.go decides what follows from them.

// standing is what a host has to do with earlier rollouts.
type standing struct {
	// failureNote describes the host's records that are open.
	failureNote string
	// records are those that the host has reported, also about other hosts.
	records ledger.Failures
	// relapses are those that the host has reported.
	relapses ledger.Relapses
	// goesFirst is set if the host must pass before others begin. owes are its records for whose proof they wait.
	goesFirst bool
	owes      ledger.Failures
	// detached is set if the host's job may still be running.
	detached bool
}

// ownStore returns where this controller keeps failures. It is the only witness if a host is down and was changed alone.
func (c *Controller) ownStore() (ledger.Store, bool) {
	home, _ := os.UserHomeDir()
	dir := c.Getenv("XDG_STATE_HOME")
	if !filepath.IsAbs(dir) {
		dir = filepath.Join(home, ".local/state")
	}
	return ledger.Store{Dir: filepath.Join(dir, "gyrum")}, filepath.IsAbs(dir)
}

// address returns the value for ledger.Failure.Destination, or "" for a host that the catalog lacks.
func (c *Controller) address(name string) string {
	c.reading.Lock()
	defer c.reading.Unlock()
	contact, _ := c.catalog.Contact(name)
	if contact == nil {
		return ""
	}
	return contact.SSH + " " + c.StateDir
}

// loadFailures reads the failures that this controller has seen on the hosts of the catalog.
func (c *Controller) loadFailures() error {
	store, exists := c.ownStore()
	if !exists {
		return nil
	}
	all, err := store.Read()
	if errors.Is(err, fs.ErrPermission) { // as under sudo with another user's HOME; the hosts have their copies
		return nil
	}
	c.failures = all.Filter(func(f ledger.Failure) bool { return f.Destination == c.address(f.Host) })
	c.stored = c.failures
	return err
}

// remember adds failures to what this run knows, and stores them for the next one.
func (c *Controller) remember(failures ...ledger.Failure) {
	if len(failures) == 0 {
		return
	}
	c.recording.Lock()
	defer c.recording.Unlock()
	c.failures = c.failures.With(failures...)
	store, exists := c.ownStore()
	if !exists {
		return
	}
	if _, err := store.Add(failures...); err != nil {
		c.atConsole(func() { c.Say("warning: this machine cannot remember failed rollouts, so only the hosts do: %v", err) })
	}
}

func (c *Controller) knownFailures() ledger.Failures {
	c.recording.Lock()
	defer c.recording.Unlock()
	return c.failures
}

// planAndReview is each for a plan that earlier rollouts may hold back. A host is asked again if another one has reported news
// about it.
func (c *Controller) planAndReview(plan func(*host)) error {
	if err := c.loadFailures(); err != nil {
		return err
	}
	c.each(readTimeout, plan)
	remote.Each(c.hosts, c.Forks, func(h *host) {
		isNews := func(f ledger.Failure) bool { return f.State().IsOpen() && !h.records.Has(f) }
		if h.planned.Plan != nil && slices.ContainsFunc(c.knownFailures().Of(h.Name), isNews) {
			plan(h)
		}
	})
	return c.checkMachines()
}

// callAndReview calls a host, which also finds out what has become of its records. The call may use a control master, so it does not
// end the failure of a login. Only a new connection does.
func (c *Controller) callAndReview(h *host, r remote.Request, call func(*host, remote.Request) *remote.Reply) *remote.Reply {
	r.Ledger.Review = true
	r.Ledger.Failures = c.knownFailures().Of(h.Name)
	reply := call(h, r)
	failedLogins := c.knownFailures().Of(h.Name).Filter(ledger.Failure.EndsWithLogin)
	if h.lost || len(failedLogins) == 0 {
		return reply
	}
	fresh := remote.Target{Destination: h.target.Destination, Progress: h.target.Progress, NewConnection: true, Types: noModules}
	if _, err := c.Transport.Call(c.ctx, &fresh, remote.Request{Kind: remote.Ping, Host: h.Name}); err != nil {
		return reply
	}
	for _, f := range failedLogins {
		c.remember(f.After(ledger.Recovered))
	}
	r.Ledger.Failures = c.knownFailures().Of(h.Name)
	return call(h, r)
}

// learn takes over the records in a host's reply. It stores only those about that host.
func (c *Controller) learn(h *host, reply *remote.Reply) {
	h.records = h.records.With(reply.Ledger.Failures...)
	if h.relapses == nil {
		h.relapses = ledger.Relapses{}
	}
	maps.Copy(h.relapses, reply.Ledger.Relapses)

	own := reply.Ledger.Failures.Of(h.Name)
	for i := range own {
		own[i].Destination = c.address(h.Name)
		own[i].Baseline = nil
	}
	c.remember(own...)
	c.recording.Lock()
	defer c.recording.Unlock()
	c.failures = c.failures.With(reply.Ledger.Failures...)
}

// showFailures adds the failures that are not over to the hosts' rows.
func (c *Controller) showFailures() {
	for _, h := range c.hosts {
		own := c.knownFailures().Of(h.Name)
		for _, attempts := range own.Where(ledger.State.IsUnwell).Attempts() {
			h.failureNote += "\n" + c.describeAttempts(h, attempts)
		}
		if reminder := own.Reminder(h.repeats); reminder != "" && h.failureNote == "" {
			h.failureNote = "\n" + reminder
		}
		for _, f := range own.Where(ledger.State.IsUnproved) {
			h.failureNote += "\n" + f.String()
		}
		if u := h.planned.Unconfirmed; u.WillRevert() && u.Login != nil {
			h.failureNote += fmt.Sprintf("\nan apply is awaiting confirmation until %s; %s confirms it with a new login",
				u.UndoneAt.Local().Format(time.TimeOnly+" MST"), c.command(h.Name, "apply"))
		}
	}
}

// describeAttempts returns the newest message of some failures with the same problem, and what to do about them.
func (c *Controller) describeAttempts(h *host, attempts ledger.Failures) string {
	newest := attempts[len(attempts)-1]
	shown := attempts.Filter(func(f ledger.Failure) bool { return f.Why == newest.Why })[0]
	changed := attempts.Filter(func(f ledger.Failure) bool { return !f.Unchanged })
	if len(changed) == 0 {
		return shown.String() + "\nthat rollout changed nothing" // the catalog may have the correction by now
	}
	changed = changed.Filter(func(f ledger.Failure) bool { return !f.NothingToRestore && !h.relapses.Has(f.Rollout) })
	if len(changed) == 0 {
		return shown.String() + "\ncorrect the cause, and apply again"
	}
	withoutID := strings.Replace(shown.String(), "rollout "+changed[0].Rollout, "a rollout", 1) // the command has it
	return withoutID + "\nrepair the host, or run " + c.undoCommand(shown.Host, changed[0].Rollout, changed[0].Projects...)
}

// markFailed makes a host an error that has no drift, but has not recovered from a rollout or, in a check, is about to undo one.
func (c *Controller) markFailed(h *host, isCheck bool) {
	// A failed action leaves drift. If the plan has none, --only or --skip has left that resource out.
	isMoreThanDrift := func(f ledger.Failure) bool {
		isOther := func(finding verdict.Finding) bool { return finding.Kind != verdict.Drift }
		return len(f.Findings) == 0 || slices.ContainsFunc(f.Findings, isOther)
	}
	isUnwell := slices.ContainsFunc(c.knownFailures().Of(h.Name).Where(ledger.State.IsUnwell), isMoreThanDrift)
	willRevert := isCheck && h.planned.Unconfirmed.WillRevert()
	if h.planned.Exit == drift.ExitOK && (isUnwell || willRevert) {
		h.planned.Exit = drift.ExitError
		h.State = filter.Error
	}
}

// record returns a record of a host's part of a rollout that knows nothing yet.
func (c *Controller) record(h *host, rollout string) ledger.Failure {
	return ledger.Begin(ledger.Failure{Rollout: rollout, Host: h.Name, Destination: c.address(h.Name), At: time.Now().UTC()})
}

// beginAttempt remembers a host's part of this rollout before it starts, in case that host is never heard of again.
func (c *Controller) beginAttempt(h *host, kind change.Kind) {
	h.attempt = c.record(h, c.origin.Rollout)
	if kind == change.Apply || kind == change.Cleanup { // a patch has its own rule, and an undo is never held back
		h.attempt.Partial = h.isPartial()
		h.attempt.Changes = map[string][]string{}
		for _, id := range h.causes() {
			h.attempt.Changes[id] = []string{}
		}
	}
	c.remember(h.attempt)
}

// isPartial reports whether --only or --skip leaves out resources of the host.
func (h *host) isPartial() bool { return len(h.selection.Only)+len(h.selection.Skip) > 0 }

// newsFor returns the records that a host must get, so that other controllers find them: those of which it has an outdated copy, and the
// fresh ones that are about it or about a resource that it waits for or declares.
func (c *Controller) newsFor(h *host, fresh ledger.Failures) (news ledger.Failures) {
	for _, f := range c.knownFailures() {
		isDeclared := h.declared != nil && slices.ContainsFunc(h.declared.Resources, func(r drift.Resource) bool { return f.Touches(r.ID) })
		isConcerned := f.Host == h.Name || h.stage == waiting || isDeclared
		needsCopy := isConcerned && slices.ContainsFunc(fresh, f.IsCopyOf)
		if !h.records.Has(f) && (needsCopy || slices.ContainsFunc(h.records, f.IsCopyOf)) {
			news = append(news, f.For(h.Name))
		}
	}
	return news
}

// shareRecords tells the hosts of the catalog, selected or not, what this command has found to have failed or to be over. planned are
// the records as they were after the plan.
func (c *Controller) shareRecords(planned ledger.Failures) {
	fresh := c.knownFailures().Filter(func(f ledger.Failure) bool {
		if slices.ContainsFunc(c.stored, f.IsCopyOf) {
			return !c.stored.Has(f)
		}
		return f.State() != ledger.Passed && !planned.Has(f)
	})
	hosts := slices.Clone(c.hosts)
	for _, name := range c.catalog.HostNames() {
		if len(fresh) > 0 && c.hostNamed(name) == nil {
			hosts = append(hosts, c.loadHost(name, &filters{}))
		}
	}
	hosts = slices.DeleteFunc(hosts, func(h *host) bool {
		if h == nil || h.target.Destination == "" {
			return true
		}
		isLockedOut := h.fault == loginFailed && !h.isLatent()
		return h.lost || isLockedOut || h.fault == unreachable || len(c.newsFor(h, fresh)) == 0
	})
	if len(hosts) == 0 || c.ctx.Err() != nil {
		return
	}
	c.begin(len(hosts), readTimeout)
	defer c.Bar.Pause()
	remote.Each(hosts, c.Forks, func(h *host) {
		if c.hostNamed(h.Name) == nil {
			c.atConsole(func() {
				c.Say("%s is not selected, and only gets the record of this rollout, for other controllers", h.Name)
			})
			h.target.Types = noModules
		}
		r := remote.Request{Kind: remote.Record, Host: h.Name, Ledger: ledger.Question{Failures: c.newsFor(h, fresh)}}
		reply, err := c.Transport.Call(c.ctx, &h.target, r)
		if err != nil {
			reply = remote.Failure(err)
		}
		c.tally.finished()
		if reply.Exit != drift.ExitOK {
			why := text.Clean(strings.TrimSpace(reply.Stderr))
			c.atConsole(func() { c.Say("warning: %s has no record of this rollout for other controllers: %s", h.Name, why) })
		}
	})
}
