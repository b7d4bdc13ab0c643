package controller

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	recorded "gyrum.ai/internal/record/outcome"
	"gyrum.ai/internal/util/words"
)

// jointPlan has the plans of all selected hosts.
type jointPlan struct {
	view.Fleet
	// PlanHash covers the plan hashes of all hosts that have something to apply. For a single such host, it is that host's.
	PlanHash string `json:"plan_hash"`
	// Rollout is the ID that the hosts record. It is empty until the plan is confirmed.
	Rollout string `json:"rollout,omitempty"`
	// changes has the change digest of each of these hosts.
	changes map[string]string
	// steps has the changes as they are printed.
	steps []text.Step
	// soak is the time that follows each wave.
	soak time.Duration
}

// Check shows how the hosts that the words select differ. flags are those of gyrum check that only the hosts interpret.
func (c *Controller) Check(words string, sel change.Selection, flags []string) error {
	plan, err := c.checkHosts(words, change.Request{Selection: sel}, flags)
	if err != nil {
		return err
	}
	c.printHash(plan)
	c.noteRollback(plan)
	return c.finish(plan)
}

// checkHosts checks the hosts that the words select, and prints their plan for a request.
func (c *Controller) checkHosts(words string, q change.Request, flags []string) (*jointPlan, error) {
	observed, err := c.selectToCheck(words)
	if err != nil {
		return nil, err
	}
	if err := c.selectResources(q.Selection); err != nil {
		return nil, err
	}
	c.failsForProblems = true
	err = c.planAndReview(func(h *host) {
		h.target.Types = h.checkedTypes()
		if q.Kind != "" {
			h.target.Types = h.appliedTypes()
		}
		r := c.request(h, append([]string{"check"}, flags...)...)
		r.Rename, r.ListLost = q.Rename, q.ConfirmWithin > 0 || q.UndoOnFailure
		r.Keep, r.Unconfirmed = q.Kind != "", !q.UndoOnFailure // the undo after a soak comes later
		r.Ledger.Position = q.Kind != ""
		h.makePlan(q.Selection.KeepEdits, func() *remote.Reply { return c.callAndReview(h, r, c.callWithCatalog) })
		c.markFailed(h, q.Kind == "")
		c.protect(h, q)
		if q.Kind == change.Apply {
			h.omitPrunedAccess()
		}
		h.markProblems()
	})
	if err != nil {
		return nil, err
	}
	c.showFailures()
	// A host without a plan might match, so it stays and is reported.
	c.hosts = slices.DeleteFunc(c.hosts, func(h *host) bool { return h.planned.Plan != nil && !observed.Match(&h.Host, time.Now()) })
	return c.showPlan(q), nil
}

// makePlan sets the plan of a host from a check, which is repeated without the edits that are kept.
func (h *host) makePlan(keepEdits bool, call func() *remote.Reply) {
	if !keepEdits {
		h.setPlan(h.verified(call()))
		return
	}

	conflict := h.kept.Find(&h.selection, func() (*drift.Report, error) {
		h.setPlan(h.verified(call()))
		return h.planned.Plan, nil
	})
	if conflict != nil {
		h.kept = change.KeptEdits{}
		h.setPlan(remote.Failure(conflict))
	}
}

// verified returns the reply of a check, or a failure if it does not answer the question.
func (h *host) verified(r *remote.Reply) *remote.Reply {
	switch {
	case r.Plan == nil && r.Exit != drift.ExitLocked:
		return remote.Failure(errors.New(cmp.Or(r.Stderr, "the host sent no report")))
	case r.Plan != nil && (r.Plan.Host != h.Name || r.Plan.Catalog.Digest != h.declared.Digest):
		return remote.Failure(errors.New("the host's report is about another catalog; if you have just edited it, run the command again"))
	}
	return r
}

func (h *host) setPlan(r *remote.Reply) {
	h.planned, h.result = r, r
	if r.Plan != nil && r.Exit != drift.ExitError {
		r.Exit = r.Plan.ExitCode()
	}
	h.State = cmp.Or(map[int]filter.State{drift.ExitOK: filter.InSync, drift.ExitDrift: filter.Drift}[r.Exit], filter.Error)
	if h.State == filter.InSync && r.Paused != "" {
		h.State = filter.Paused
	}
	h.Differs = func(like func(string) bool) bool {
		return slices.ContainsFunc(r.Plan.Items, func(it drift.Item) bool { return like(it.Resource.ID) })
	}
}

// row returns the host's line in the plan, and its changes.
func (h *host) row() (view.Host, []view.Change) {
	r := h.planned
	row := view.Host{Name: h.Name, State: h.State, Roles: h.Roles, Labels: h.Labels, Paused: r.Paused, Note: r.Paused}
	if r.Plan == nil {
		row.Note = strings.TrimSpace(strings.TrimSpace(r.Stderr) + h.failureNote)
		return row, nil
	}
	row.Reported, row.Digest, row.Revision = r.Plan.FinishedAt, r.Plan.Catalog.Digest, r.Plan.Catalog.Revision
	changes := view.WholeChangesOf(&message.Report{Host: h.Name, Items: r.Plan.Items,
		Changes: r.Changes, Diffs: r.Diffs})
	for _, ch := range changes {
		row.Pending = row.Pending || ch.Reason.Code == recorded.MountPending
		if ch.Severity == drift.SeverityWarn {
			continue
		}
		if row.Differs++; ch.Digest == "" {
			row.Blocked++
			row.Note = cmp.Or(row.Note, ch.Resource.ID+": "+cmp.Or(ch.Blocked, ch.Reason.Text))
		}
	}
	if name := h.unreadSecret(changes); name != "" {
		row.Note += "\nyou cannot decrypt " + name + "; if the host cannot either, name your key with --identity, " +
			"or have a colleague add it to the file recipients and run gyrum secret rekey"
	}
	for _, i := range r.Plan.Interrupted[:min(len(r.Plan.Interrupted), 10)] {
		row.Note += fmt.Sprintf("\nan earlier %s was interrupted at: %s %s", cmp.Or(r.Ledger.Interrupted[i.RunID], "apply"), i.Verb, i.Resource)
	}
	row.Note += h.failureNote
	if n := len(r.Plan.Ignored); n > 0 {
		row.Note += "\n" + words.Count(n, "resource") + " ignored"
	}
	row.Note = strings.TrimSpace(row.Note + "\n" + h.protection.note)
	return row, changes
}

// unreadSecret returns an age secret of a resource with an error that the controller has no key for, or "".
func (h *host) unreadSecret(changes []view.Change) string {
	if len(h.undecrypted) == 0 {
		return ""
	}
	failed := slices.DeleteFunc(slices.Clone(h.declared.Resources), func(r drift.Resource) bool {
		return !slices.ContainsFunc(changes, func(ch view.Change) bool {
			return ch.Resource.ID == r.ID && ch.Digest == "" && ch.Severity != drift.SeverityWarn
		})
	})
	return cmp.Or(slices.DeleteFunc(remote.EncryptedFiles(failed), func(name string) bool { return !slices.Contains(h.undecrypted, name) })...)
}

// places returns where the host's resources are declared, or nil.
func (h *host) places() text.Places {
	if h.declared == nil {
		return nil
	}
	return h.declared.Resources
}

// groupPlans joins the plans of the hosts.
func groupPlans(hosts []*host) *jointPlan {
	p := &jointPlan{Fleet: view.Fleet{States: map[filter.State]int{}, Hosts: []view.Host{}, Changes: []view.Change{}}, changes: map[string]string{}}
	index := map[string]int{}
	var hashes []string
	order := newOrder()
	for _, h := range hosts {
		row, changes := h.row()
		p.Hosts = append(p.Hosts, row)
		p.States[row.State]++
		var digests []string
		order.add(changes)
		for i, ch := range changes {
			if ch.Digest != "" {
				digests = append(digests, ch.Digest)
			}
			at, known := index[ch.Key]
			if known {
				p.Changes[at].Hosts = append(p.Changes[at].Hosts, h.Name)
			} else {
				at, index[ch.Key] = len(p.Changes), len(p.Changes)
				p.Changes, p.steps = append(p.Changes, ch), append(p.steps, text.Step{Diff: ch.Diff, Places: h.places()})
			}
			it := h.planned.Plan.Items[i]
			it.HeldBack, it.Expected = h.planned.HeldBack[it.Resource.ID], h.planned.Expected[it.Resource.ID]
			p.steps[at].Hosts, p.steps[at].Items = p.Changes[at].Hosts, append(p.steps[at].Items, it)
		}
		if len(digests) > 0 {
			p.changes[h.Name], p.PlanHash = plan.Together(digests), h.planned.Plan.PlanHash
			hashes = append(hashes, h.Name+" "+p.PlanHash)
		}
	}
	if len(hashes) != 1 {
		p.PlanHash = plan.Together(hashes)
	}
	rank := order.ranks()
	slices.SortStableFunc(p.Changes, func(a, b view.Change) int { return rank[a.Resource.ID] - rank[b.Resource.ID] })
	slices.SortStableFunc(p.steps, func(a, b text.Step) int { return rank[a.Items[0].Resource.ID] - rank[b.Items[0].Resource.ID] })
	p.steps = joinEqual(p.steps, hosts)
	return p
}

// showPlan returns the joint plan, and prints it unless the output is JSON.
func (c *Controller) showPlan(q change.Request) *jointPlan {
	p := groupPlans(c.hosts)
	p.Total = len(c.catalog.HostNames())
	willAsk := q.Kind != "" && !q.DryRun && c.asks(q) // nobody is asked about a plan that was not shown
	if c.JSON {
		return p
	}

	isQuiet := c.Quiet && !willAsk
	omitsNotes := q.Kind == change.Apply && !c.Verbose && !isQuiet
	steps := p.steps
	omitted := 0
	if omitsNotes {
		steps, omitted = c.withoutUnrelatedNotes(steps)
	}
	fmt.Fprint(c.Out, c.Style.SSHPlan(p.Fleet, steps, c.accessProblems(), c.Verbose, isQuiet))
	fmt.Fprint(c.Out, text.OmittedNotes(omitted))

	c.printOnce(func(r *remote.Reply) string {
		if r.Plan == nil { // its row has the messages
			return ""
		}
		return r.Stderr
	})
	c.printOnce(func(r *remote.Reply) string {
		if len(r.Lost) == 0 {
			return ""
		}
		return "An automatic undo would not restore:\n  " + strings.Join(r.Lost, "\n  ")
	})
	c.warnOfUnfitSecrets()
	c.noteLeftovers()
	c.noteEdits(p)
	c.noteKept()
	return p
}

// printHash prints the hash by which a later command can confirm a plan.
func (c *Controller) printHash(p *jointPlan) {
	if len(p.changes) > 0 && !c.Quiet && !c.JSON {
		fmt.Fprintf(c.Out, "\nplan %s\n", text.Clean(p.PlanHash))
	}
}

// printOnce prints a text about the plan of each host, and identical ones only once.
func (c *Controller) printOnce(about func(*remote.Reply) string) {
	var texts []string
	hosts := map[string][]string{}
	for _, h := range c.hosts {
		said := about(h.planned)
		if hosts[said] == nil {
			texts = append(texts, said)
		}
		hosts[said] = append(hosts[said], h.Name)
	}
	for _, said := range texts {
		speakers := text.Hosts(hosts[said], c.Verbose)
		if len(texts) == 1 && len(c.hosts) > 1 {
			speakers = "all"
		}
		lines := c.Style.WrappedFromHost(speakers, said)
		if lines != "" && !c.Style.Log {
			fmt.Fprintln(c.Err)
		}
		fmt.Fprint(c.Err, lines)
	}
}

// edits returns how many manual edits a plan would overwrite, and on which hosts.
func (c *Controller) edits(p *jointPlan) (edits []drift.Item, hosts []string) {
	for _, h := range c.hosts {
		if p.changes[h.Name] == "" || h.planned.Plan == nil {
			continue
		}
		if own := text.Edits(h.planned.Plan.Items); len(own) > 0 {
			edits = append(edits, own...)
			hosts = append(hosts, h.Name)
		}
	}
	return edits, hosts
}

// noteEdits prints how many manual edits a plan would overwrite, and the command that keeps them.
func (c *Controller) noteEdits(p *jointPlan) {
	edits, hosts := c.edits(p)
	if len(edits) == 0 {
		return
	}
	keep := c.command(text.OneHost(hosts), "adopt", "--drift")
	sentences := text.Overwrites(edits, text.Hosts(hosts, c.Verbose), keep)
	fmt.Fprint(c.Out, "\n"+c.Style.Advice(sentences))
}

// noteKept names the manual edits that --keep-edits concerns.
func (c *Controller) noteKept() {
	for _, h := range c.hosts {
		fmt.Fprint(c.Err, c.Style.WrappedFromHost(h.Name, h.kept.String()))
	}
}
