package controller

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/internal/drift"
)

// DryRun is what gyrum ssh rehearse is asked for with a command.
type DryRun struct {
	// Flags are those of the local command. Role is the value of --save.
	Filters, Flags, Argv []string
	Role                 string
	Input                []byte
}

// CutCommand splits the arguments at the dash. If a filter follows that, as a negated one must,
// the command begins after a second dash.
func CutCommand(args []string, dash int) (filters, argv []string) {
	if dash < 0 || dash == len(args) {
		return args, nil
	}
	if !regexp.MustCompile(`^-|^[a-z_]+:|^label\..*=`).MatchString(args[dash]) {
		return args[:dash], args[dash:]
	}
	if second := slices.Index(args, "--"); second >= 0 {
		return args[:second], args[second+1:]
	}
	return args, nil
}

// Run runs the command in a copy of each host. The exit code is the first one that is not 0.
func (d *DryRun) Run(c *Controller) error {
	if err := c.selectHosts(strings.Join(d.Filters, " ")); err != nil {
		return err
	}
	if d.Role != "" && len(c.hosts) != 1 {
		return exit.Usage("--save writes the changes of one host, but the filters select %d", len(c.hosts))
	}
	if slices.Contains(c.catalog.RoleNames(), d.Role) {
		return exit.Usage("--save %s: the catalog has this role; choose another name", d.Role)
	}
	c.each(changeTimeout, func(h *host) {
		r := c.request(h, append([]string{"rehearse"}, d.Flags...)...)
		r.Command, r.Input = d.Argv, d.Input
		if d.Role == "" {
			h.result = d.show(c, h, r)
		} else {
			h.result = d.save(c, h, r)
		}
		h.result.Exit = cmp.Or(h.result.Exit, int(h.result.CommandExit))
		c.printResult(h)
	})
	err := c.finish(nil)
	for _, h := range c.hosts {
		if code := h.result.Exit; code != drift.ExitOK {
			return exit.With(code, nil)
		}
	}
	return err
}

// show sends a catalog only for the sake of its custom types.
func (d *DryRun) show(c *Controller, h *host, r remote.Request) *remote.Reply {
	if h.declared == nil || len(hostscan.CustomTypes(c.Catalog)) == 0 {
		return c.call(h, r)
	}
	if err := c.attachFiles(h, &r); err != nil {
		return remote.Failure(err)
	}
	return c.call(h, r)
}

func (d *DryRun) save(c *Controller, h *host, r remote.Request) *remote.Reply {
	if err := c.attachCatalog(h, &r); err != nil {
		return remote.Failure(err)
	}
	r.Kind, r.TakenRoles = remote.Adopt, c.catalog.RoleNames()
	receiver, err := remote.AskForSecrets(c.Catalog, &r, c.key, c.Getenv("USER"))
	if err != nil {
		return remote.Failure(err)
	}
	reply := c.call(h, r)
	if len(reply.Written) > 0 {
		_, err := c.storeAdopted(r, reply, receiver, remote.Revision{})
		if err != nil {
			reply.Exit, reply.Stderr = drift.ExitError, fmt.Sprintln(reply.Stderr+err.Error())
		}
	}
	return reply
}
