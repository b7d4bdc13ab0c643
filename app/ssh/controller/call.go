package controller

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
	"gyrum.ai/internal/util/advice"
)

// each calls do for all selected hosts in parallel.
func (c *Controller) each(timeout time.Duration, do func(*host)) {
	c.begin(len(c.hosts), timeout)
	defer c.Bar.Pause()
	remote.Each(c.hosts, c.Forks, func(h *host) {
		do(h)
		c.tally.finished()
	})
}

// atConsole lets a function print or ask while hosts are being worked on.
func (c *Controller) atConsole(use func()) {
	c.writing.Lock()
	defer c.writing.Unlock()
	c.Bar.Aside(use)
}

// request returns the request for a local command with the user's common flags.
func (c *Controller) request(h *host, args ...string) remote.Request {
	r := remote.Request{Kind: remote.Command, Host: h.Name, Args: args, JSON: c.JSON, Quiet: c.Quiet, Verbose: c.Verbose, NoCache: c.NoCache,
		Flags: c.Flags, Detail: c.Detail, Env: map[string]string{}, FailOnProblems: h.failOnProblems}
	for _, name := range []string{"LANG", "LC_ALL", "LC_CTYPE"} {
		r.Env[name] = c.Getenv(name)
	}
	return r
}

// command returns the form of a local command for the hosts that the filters select.
func (c *Controller) command(filters, name string, args ...string) string {
	return advice.Remote{Host: filters, Flags: c.Flags}.Command(name, args...)
}

// changeRequest is request for a change.
func (c *Controller) changeRequest(h *host, q change.Request) remote.Request {
	r := c.request(h)
	q.Claim = c.claim()
	r.Kind, r.Change = remote.Change, &q
	r.Keep = q.Kind != change.Pause && q.Kind != change.Confirm // the plan, the change and its undo share one login
	return r
}

// callWithCatalog is call for commands that read the catalog and select resources.
func (c *Controller) callWithCatalog(h *host, r remote.Request) *remote.Reply {
	if err := c.attachCatalog(h, &r); err != nil {
		return remote.Failure(err)
	}
	if r.Change != nil {
		r.Change.Selection = h.selection
	} else {
		r.Args = slices.Concat(r.Args, h.selection.Arguments())
	}
	return c.call(h, r)
}

// call runs a request on a host. An error becomes a reply with exit code 1.
func (c *Controller) call(h *host, r remote.Request) *remote.Reply {
	if h.target.Destination == "" {
		return remote.Failure(h.catalogError())
	}
	if r.Job != "" && r.Change != nil {
		r.Job = string(r.Change.Kind) + "-" + r.Job // for jobKind
	}
	known := maps.Clone(h.target.Earlier)
	reply, err := c.Transport.Run(c.ctx, &h.target, r, cmp.Or(c.reconnectTime, c.ConnectTimeout))
	h.lost = err != nil
	h.detached = h.detached || h.target.Detached
	if err == nil {
		c.learn(h, reply)
	}
	if h.target.Uploaded > 0 && r.Kind != remote.Remove {
		c.announceUpload.Do(func() {
			c.atConsole(func() {
				where := " and"
				if c.ProgramDir != c.StateDir+"/ssh" {
					where = " in " + c.ProgramDir + ","
				}
				c.Say("first contact with %s: each host keeps the program (%d MB)%s its part of the catalog in %s/ssh, and "+
					"compiled plugins in /var/cache/gyrum; %s deletes them", h.Name, h.target.Uploaded/1e6, where, c.StateDir, c.command("", "remove"))
			})
		})
	}
	for _, job := range h.earlier() {
		if before, told := known[job.ID]; !told || before.Reply == nil && job.Reply != nil {
			c.atConsole(func() { c.printEarlier(h, job) })
		}
	}
	if err != nil {
		return remote.Failure(err)
	}
	return reply
}

func (h *host) earlier() []remote.Job {
	return slices.SortedFunc(maps.Values(h.target.Earlier), func(a, b remote.Job) int { return a.At.Compare(b.At) })
}

func (c *Controller) printEarlier(h *host, job remote.Job) {
	at := job.At.Local().Format(time.DateTime)
	if job.Reply == nil {
		fmt.Fprintf(c.Err, "gyrum: %s: an earlier %s has been running since %s\n", h.Name, jobKind(job.ID), at)
		return
	}
	fmt.Fprintf(c.Err, "gyrum: %s: an earlier %s lost its connection and ended at %s with exit code %d\n%s", h.Name, jobKind(job.ID), at, job.Reply.Exit,
		text.FromHost(h.Name, job.Reply.Applied, strings.Join(job.Reply.Proved, ", "), job.Reply.Stdout, job.Reply.Stderr))
	if job.Reply.Undone {
		fmt.Fprintf(c.Err, "gyrum: %s: it was not confirmed, and the host has undone it\n", h.Name)
	} else if job.Reply.Pending != "" {
		fmt.Fprintf(c.Err, "gyrum: %s: it was not confirmed, so the host undoes it when its timer expires\n", h.Name)
	}
}

// printResult prints what a command printed on a host, unless the output is JSON.
func (c *Controller) printResult(h *host) {
	if !c.JSON {
		c.atConsole(func() {
			fmt.Fprint(c.Out, c.Style.WrappedFromHost(h.Name, h.result.Stdout))
			fmt.Fprint(c.Err, c.Style.WrappedFromHost(h.Name, h.result.Stderr))
		})
	}
}

// result is the outcome on one host in the JSON output.
type result struct {
	Host     string `json:"host"`
	ExitCode int    `json:"exit_code"`
	// Output has the documents that the local command prints, and Messages its standard error or the connection's error.
	Output   []any        `json:"output"`
	Messages string       `json:"messages,omitempty"`
	Earlier  []remote.Job `json:"earlier,omitempty"`
	// Dropped lists what gyrum applied and the catalog no longer declares.
	Dropped []string `json:"dropped,omitempty"`
	// DroppedAccess lists the dropped keys, accounts, memberships and grants that still work, and the dropped units that still run.
	DroppedAccess []leftover.Access `json:"dropped_access,omitempty"`
	// KeptEdits lists the resources that --keep-edits has left out.
	KeptEdits []string `json:"kept_edits,omitempty"`
}

// maxDocuments is the most that a local command prints: the two reports of an apply, and those of its undo.
const maxDocuments = 4

// finish prints the JSON output and returns the most serious exit code of the hosts. plan is nil if the command makes none.
func (c *Controller) finish(plan *jointPlan) error {
	c.Bar.Pause()
	results, codes := []result{}, map[int]bool{}
	for _, h := range c.hosts {
		r := result{
			Host: h.Name, ExitCode: c.exitCode(h), Output: []any{}, Messages: h.result.Stderr,
			Earlier: h.earlier(),
		}
		r.KeptEdits = h.kept.IDs
		if h.planned != nil {
			r.Dropped, r.DroppedAccess = h.planned.Dropped, h.planned.DroppedAccess
		}
		if h.result.Plan != nil {
			r.Output = append(r.Output, h.result.Plan)
		}
		for printed := json.NewDecoder(strings.NewReader(h.result.Stdout)); len(r.Output) < maxDocuments; {
			var document json.RawMessage
			if printed.Decode(&document) != nil {
				break
			}
			r.Output = append(r.Output, document)
		}
		results, codes[r.ExitCode] = append(results, r), true
	}
	if c.JSON {
		c.PrintJSON(struct {
			*jointPlan
			Results []result `json:"results"`
		}{plan, results})
	}
	for _, code := range []int{drift.ExitError, drift.ExitLocked, drift.ExitDrift, drift.ExitRefused} {
		if codes[code] {
			return exit.With(code, nil)
		}
	}
	return nil
}
