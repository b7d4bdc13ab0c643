package controller

import (
	"errors"
	"fmt"
	"strings"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
)

// Join enrolls the hosts that the words select in the hub that has this fleet. It skips members unless again is set.
func (c *Controller) Join(words string, fleet *view.Fleet, again bool, invite func(host string) (fmt.Stringer, error)) error {
	if err := c.selectHosts(words); err != nil {
		return err
	}
	known := map[string]view.Host{}
	for _, h := range fleet.Hosts {
		known[h.Name] = h
	}
	invitations := map[string]string{}
	for _, h := range c.hosts { // one at a time, because signing may ask for a passphrase
		switch listed, published := known[h.Name]; {
		case !published:
			h.result = remote.Failure(errors.New("the hub's catalog lacks this host; run gyrum fleet publish first"))
		case !listed.Joined.IsZero() && !again:
			h.result = &remote.Reply{Stderr: "has joined already; --replace joins it again"}
		default:
			i, err := invite(h.Name)
			if err != nil {
				return err
			}
			invitations[h.Name] = i.String()
		}
	}
	c.each(changeTimeout, func(h *host) {
		if h.result == nil {
			h.result = c.callInstalled(h, "gyrum", "join", invitations[h.Name])
		}
		c.printResult(h)
	})
	return c.finish(nil)
}

// RunInstalled runs a packaged program on a machine that needs no host record, and returns its output.
func (c *Controller) RunInstalled(destination string, argv ...string) (string, error) {
	h := &host{}
	h.Name, h.target.Destination = destination, destination
	h.target.Progress = func(what string) { c.progress(destination, what) }
	c.hosts = []*host{h}
	c.announceUpload.Do(func() {}) // its advice is for hosts of the catalog
	c.each(changeTimeout, func(h *host) { h.result = c.callInstalled(h, argv...) })
	if h.result.Exit != drift.ExitOK {
		return "", errors.New(strings.TrimSpace(text.FromHost(destination, h.result.Stderr)))
	}
	return h.result.Stdout, nil
}

func (c *Controller) callInstalled(h *host, argv ...string) *remote.Reply {
	r := c.request(h, argv...)
	r.Kind = remote.Installed
	return c.call(h, r)
}
