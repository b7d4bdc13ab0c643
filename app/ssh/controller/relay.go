package controller

import (
	"crypto/rand"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/app/change"
	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/internal/drift"
)

// Relay runs a command once on each host that the words select, and prints the hosts' output. args are those of the local command.
func (c *Controller) Relay(command, words string, sel change.Selection, args ...string) error {
	if err := c.selectHosts(words); err != nil {
		return err
	}
	if err := c.selectResources(sel); err != nil {
		return err
	}
	if err := c.loadFailures(); err != nil && command == "status" {
		return err
	}
	timeout := readTimeout
	if command == "rehearse" {
		timeout = changeTimeout
	}
	c.each(timeout, func(h *host) {
		if slices.Contains([]string{"status", "history", "show", "remove"}, command) {
			h.target.Types = noModules
		}
		// A full disk has no room for more modules than a check has brought. --backups asks every type for its list.
		if command == "doctor" && !slices.Contains(args, "--backups=true") {
			h.target.Types = h.checkedTypes()
		}
		switch r := c.request(h, append([]string{command}, args...)...); command {
		case "status":
			r.Commit = c.commit().ID
			h.result = c.status(h, r)
		case "doctor":
			h.result = c.doctor(h, r)
		case "history", "show":
			r.Env["COLUMNS"] = strconv.Itoa(max(1, c.Style.HistoryWidth(c.Getenv("COLUMNS"))-len(h.Name+" | ")))
			h.result = c.call(h, r)
		case "remove":
			h.result = c.call(h, remote.Request{Kind: remote.Remove, Host: h.Name, Flags: c.Flags})
		default:
			r.Downloads = command == "rehearse" && h.mayFetch(change.Apply)
			h.result = c.callWithCatalog(h, r)
		}
		c.printResult(h)
	})
	return c.finish(nil)
}

// status returns the status of a host. If the host cannot be reached, it adds the failures that may be the cause.
func (c *Controller) status(h *host, r remote.Request) *remote.Reply {
	reply := c.callAndReview(h, r, c.call)
	if h.lost {
		for _, f := range c.knownFailures().Of(h.Name).Where(ledger.State.IsOpen) {
			reply.Stderr += "\n" + f.String()
		}
	}
	return reply
}

// doctor examines a host. If the host's part of the catalog has errors, it examines what it can without, and reports them too.
func (c *Controller) doctor(h *host, r remote.Request) *remote.Reply {
	if h.declared != nil || h.target.Destination == "" {
		return c.callWithCatalog(h, r)
	}
	reply := c.call(h, r)
	reply.Exit = drift.ExitError
	for _, f := range h.findings {
		reply.Stderr = strings.TrimSpace(reply.Stderr + "\n" + f.String())
	}
	return reply
}

// Send is Relay for a change that has no plan to confirm: a pause, or the answer to --confirm-within.
func (c *Controller) Send(words string, q change.Request) error {
	if err := c.selectHosts(words); err != nil {
		return err
	}
	timeout := readTimeout
	if q.Reject {
		timeout = changeTimeout
	}
	c.each(timeout, func(h *host) {
		r := c.changeRequest(h, q)
		if q.Reject { // it may use a control master, which can be the only way into the host
			r.Job, r.Downloads = rand.Text(), h.mayFetch(change.Undo)
			h.result = c.callUndo(h, r)
		} else {
			h.target.NewConnection = q.Kind == change.Confirm
			h.result = c.call(h, r)
		}
		c.printResult(h)
	})
	return c.finish(nil)
}
