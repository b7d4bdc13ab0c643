package controller

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"gyrum.ai/app/adopt/keeping"
	"gyrum.ai/app/author/secrets"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
)

// KeepEdits takes the manual edits of the one host that an adoption names into the catalog.
func (a *Adoption) KeepEdits(c *Controller, o keeping.Options) error {
	words := filter.Exact(strings.Join(a.Filters, " "))
	for _, destination := range a.Destinations {
		words = "host:" + c.recordOf(destination)
	}
	if err := c.selectHosts(words); err != nil {
		return err
	}
	if len(c.hosts) > 1 || len(a.Destinations) > 1 {
		return exit.Usage("--drift keeps the edits of one host at a time; name one")
	}

	h := c.hosts[0]
	run := &keeping.Run{Options: o, Catalog: c.Catalog, Modules: c.Modules, Host: h.Name, Out: c.Out, Style: c.Style, Ask: c.Ask,
		CheckCommand: c.command(h.Name, "check")}
	if c.JSON {
		run.PrintJSON = c.PrintJSON
	}

	r := c.request(h)
	r.Kind, r.Edited, r.Plain = remote.Edits, o.Resources, o.Plain
	receiver, err := remote.AskForSecrets(c.Catalog, &r, c.key, c.Getenv("USER"))
	if err != nil {
		return err
	}
	run.Secrets = c.secretsOfCatalog(r, receiver)

	found, err := c.findEdits(h, r)
	if err != nil {
		return err
	}
	r.OnlyIDs = true
	run.Recheck = func() (*keeping.Found, error) { return c.findEdits(h, r) }
	return run.Do(c.ctx, found)
}

// secretsOfCatalog returns the store for the secrets that a host has sealed for a request.
func (c *Controller) secretsOfCatalog(r remote.Request, receiver *remote.Receiver) keeping.SecretStore {
	newRef := func(name string) string {
		return "age:" + r.TakeSecretName(name, func(string) bool { return false })
	}

	put := func(values map[string][]byte) error {
		sealed := map[string][]byte{}
		for ref, value := range values {
			sealed[strings.TrimPrefix(ref, "age:")] = value
		}
		err := receiver.Store(c.Catalog, r.Host, sealed)
		if err == nil && receiver != nil && receiver.Pinned {
			c.Say(secrets.PinnedNote)
		}
		return err
	}
	return keeping.SecretStore{NewRef: newRef, Put: put}
}

// findEdits asks a host for its manual edits, with the catalog as it is now.
func (c *Controller) findEdits(h *host, r remote.Request) (*keeping.Found, error) {
	if err := c.loadCatalog(); err != nil {
		return nil, err
	}
	h.declared, h.findings = c.catalog.Host(h.Name)
	c.each(readTimeout, func(h *host) { h.result = c.callWithCatalog(h, r) })
	if h.result.Exit != drift.ExitOK {
		return nil, errors.New(strings.TrimSpace(text.FromHost(h.Name, h.result.Stderr)))
	}
	found := &keeping.Found{}
	if err := json.Unmarshal([]byte(h.result.Stdout), found); err != nil {
		return nil, fmt.Errorf("%s returned no list of edits: %w", h.Name, err)
	}
	return found, nil
}
