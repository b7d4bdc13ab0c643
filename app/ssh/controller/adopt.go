package controller

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/app/adopt"
	"gyrum.ai/app/author/secrets"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/machine"
)

// Adoption is what gyrum ssh adopt is asked for.
type Adoption struct {
	Role                          string
	Things, Filters, Destinations []string
	Watch                         bool
	Plain, Machine                bool
	// Drift is set for KeepEdits, whose Things may be of any type.
	Drift bool
	// AutoConfirm shares similar roles without a question.
	AutoConfirm bool

	revisions revisions
}

// Parse sorts the arguments of the command, and checks them. host is Options.Host.
func (a *Adoption) Parse(args []string, host string) error {
	isFilter := regexp.MustCompile(`^-|^(host|role):|^label\..*=`)
	isThing := regexp.MustCompile(`^[a-z_]+:`)
	for _, arg := range args {
		switch {
		case isFilter.MatchString(arg):
			a.Filters = append(a.Filters, arg)
		case isThing.MatchString(arg) && !strings.HasPrefix(arg, "ssh://"):
			a.Things = append(a.Things, arg)
		case strings.HasPrefix(arg, "/"):
			return fmt.Errorf("%s is a path; write the id of its resource, such as file:%[1]s", arg)
		default:
			if _, err := recordName(arg, host); err != nil {
				return err
			}
			a.Destinations = append(a.Destinations, arg)
		}
	}
	switch {
	case len(a.Destinations)+len(a.Filters) == 0 && host == "":
		return errors.New("name a destination such as admin@web-1, or a filter such as 'host:*'")
	case len(a.Destinations) > 0 && len(a.Filters) > 0:
		return errors.New("name either destinations or filters")
	case len(a.Destinations) > 1 && host != "":
		return errors.New("--host names the record of a single destination")
	}
	if a.Drift {
		return nil
	}
	if a.Machine && (len(a.Things) > 0 || a.Role != "" || a.Watch) {
		return errors.New("--machine writes only host facts; run gyrum ssh adopt again for the rest")
	}
	if a.Plain {
		if err := adopt.CheckPlain(a.Things); err != nil {
			return err
		}
	}
	return hostscan.ThisHost().CheckRequest(a.Things, a.Role)
}

// recordName returns the name of the host record for a destination: the given one, or else its first label or its address.
func recordName(destination, given string) (string, error) {
	if err := remote.CheckDestination(destination); err != nil {
		return "", err
	}
	name, isURL := strings.CutPrefix(strings.ToLower(destination), "ssh://")
	if name = name[strings.LastIndex(name, "@")+1:]; isURL {
		name, _, _ = strings.Cut(name, ":")
	}
	if _, err := netip.ParseAddr(name); err != nil {
		if strings.Contains(name, ":") {
			return "", fmt.Errorf("%s: with a port, write ssh://%[1]s", destination)
		}
		name, _, _ = strings.Cut(name, ".")
	}
	name = cmp.Or(strings.ToLower(given), strings.Trim(strings.NewReplacer(".", "-", ":", "-", "_", "-").Replace(name), "-"))
	if !catalog.IsHostName(name) {
		return "", fmt.Errorf("%q cannot be the name of a host; give a DNS name with --host", name)
	}
	return name, nil
}

// recordOf returns the name of the record that a destination has in the catalog, or would get.
func (c *Controller) recordOf(destination string) string {
	if record, found := catalog.ResolveHost(c.Catalog, cmp.Or(c.Host, destination[strings.LastIndex(destination, "@")+1:])); found {
		return record
	}
	name, _ := recordName(destination, c.Host) // Parse has checked it
	return name
}

// Run adopts one host after the other, because each takes role names.
func (a *Adoption) Run(c *Controller) error {
	if len(a.Destinations) == 0 {
		if err := c.selectHosts(filter.Exact(strings.Join(a.Filters, " "))); err != nil {
			return err
		}
		for _, h := range c.hosts {
			a.Destinations = append(a.Destinations, h.Name)
		}
		c.hosts = nil
	}
	timeout := readTimeout
	if a.Watch {
		timeout = changeTimeout
	}
	a.revisions.dirs = map[string]string{}
	c.begin(len(a.Destinations), timeout)
	for _, destination := range a.Destinations {
		h := &host{}
		h.Name = c.recordOf(destination)
		if err := a.adopt(c, h, destination); err != nil {
			h.result = remote.Failure(err)
		}
		c.hosts = append(c.hosts, h)
		c.tally.finished()
		c.printResult(h)
	}
	err := a.revisions.write(c)
	return cmp.Or(err, c.finish(nil))
}

func (a *Adoption) adopt(c *Controller, h *host, destination string) (err error) {
	record := filepath.Join(c.Catalog, catalog.Locate(os.DirFS(c.Catalog), "hosts/"+h.Name+".yaml"))
	if _, missing := os.Lstat(record); missing != nil {
		content := fmt.Sprintf("name: %q\n", h.Name)
		if destination != h.Name {
			content += fmt.Sprintf("ssh: %q\n", destination)
		}
		if err := os.WriteFile(record, []byte(content+"roles: []\n"), 0o644); err != nil {
			return err
		}
		defer func() {
			if err != nil {
				err = errors.Join(err, os.Remove(record))
			}
		}()
	}
	if err := c.loadCatalog(); err != nil {
		return err
	}
	loaded := c.loadHost(h.Name, &filters{})
	if loaded == nil {
		return fmt.Errorf("%s is a pool; name a new record with --host", record)
	}
	*h = *loaded
	r := c.request(h, append([]string{"adopt"}, a.Things...)...)
	r.Kind = remote.Adopt
	needsCatalog := !a.Machine || h.target.Destination == "" // the roles may lack the very facts that are asked for
	if needsCatalog {
		err = c.attachCatalog(h, &r)
		if err != nil {
			return err
		}
	}
	if destination != h.Name && destination != h.target.Destination {
		return fmt.Errorf("%s has the destination %s; edit its field ssh, or name a new record with --host", record, h.target.Destination)
	}
	if a.Machine {
		return c.adoptFacts(h, r)
	}
	if r.TakenRoles = a.takenRoles(c, h, r.Files); a.Role != "" {
		r.Args = append(r.Args, "--role="+a.Role)
	}
	revision, err := a.revision(c, h)
	if err != nil {
		return err
	}
	r.TakenRoles = slices.DeleteFunc(r.TakenRoles, func(role string) bool {
		return slices.Contains(revision.Roles, role)
	})
	if a.Plain {
		r.Args = append(r.Args, "--plain")
	}
	if a.Watch {
		r.Args = append(r.Args, "--watch")
	}
	receiver, err := remote.AskForSecrets(c.Catalog, &r, c.key, c.Getenv("USER"))
	if err != nil {
		return err
	}
	if h.result = c.call(h, r); h.result.Exit != drift.ExitOK && h.result.Exit != drift.ExitDrift {
		return errors.New(h.result.Stderr)
	}
	return a.storeAndReport(c, r, h.result, receiver, revision)
}

// storeAndReport stores the reply to an adopt request, and replaces its output by the report.
func (a *Adoption) storeAndReport(c *Controller, r remote.Request, reply *remote.Reply, receiver *remote.Receiver,
	revision remote.Revision,
) error {
	var result adopt.Result
	err := json.Unmarshal([]byte(reply.Stdout), &result)
	if err != nil {
		return fmt.Errorf("nothing was written: the host returned no report: %w", err)
	}

	added, err := c.storeAdopted(r, reply, receiver, revision)
	if err != nil {
		return err
	}

	// The roles are stored, so a failure must not take the host's record away.
	if err := a.share(c, c.sharingHost(r.Host, added), &result); err != nil {
		result.Notes = append(result.Notes, "no similar role was shared: "+err.Error())
	}

	var report strings.Builder
	if c.JSON {
		err = json.NewEncoder(&report).Encode(result)
	} else {
		result.Print(&report, c.command(r.Host, "adopt"))
	}
	reply.Stdout = report.String()
	return err
}

// adoptFacts asks a host for its facts, and writes them into its record.
func (c *Controller) adoptFacts(h *host, r remote.Request) error {
	r.Kind = remote.Facts
	h.result = c.call(h, r)
	if h.result.Exit != drift.ExitOK {
		return errors.New(h.result.Stderr)
	}
	var facts machine.Facts
	if err := json.Unmarshal([]byte(h.result.Stdout), &facts); err != nil {
		return fmt.Errorf("the host returned no facts: %w", err)
	}
	root, err := os.OpenRoot(c.Catalog)
	if err != nil {
		return err
	}
	defer root.Close()
	name := catalog.Locate(root.FS(), "hosts/"+h.Name+".yaml")
	changed, err := adopt.StoreFacts(root, name, facts)
	h.result.Stdout = name + " is up to date\n"
	if changed {
		h.result.Stdout = "wrote into " + name + ":\n" + facts.YAML()
	}
	return err
}

// storeAdopted writes the roles and the secrets of a reply into the catalog.
func (c *Controller) storeAdopted(r remote.Request, reply *remote.Reply, receiver *remote.Receiver,
	revision remote.Revision,
) (added []string, err error) {
	added, err = remote.StoreAdopted(c.Catalog, r, reply, c.Modules, receiver, revision)
	if err == nil && receiver != nil && receiver.Pinned {
		c.atConsole(func() { c.Say(secrets.PinnedNote) })
	}
	return added, err
}

// takenRoles returns the names that a host may not write to. It may extend a YAML role that only it has, or that --role names.
func (a *Adoption) takenRoles(c *Controller, h *host, sent map[string][]byte) []string {
	shared := map[string]bool{catalog.BaseRole: true}
	for _, other := range c.catalog.HostNames() {
		for _, role := range c.catalog.RolesOf(other) {
			shared[role] = shared[role] || other != h.Name
		}
	}
	return slices.DeleteFunc(append(c.catalog.RoleNames(), catalog.BaseRole), func(role string) bool {
		// A role that was evaluated or normalized for the host would lose its source text.
		name := "host-roles/" + role + ".yaml"
		source, err := fs.ReadFile(c.catalog.Files(), name)
		return err == nil && slices.Contains(h.Roles, role) && bytes.Equal(source, sent[name]) && (!shared[role] || role == a.Role)
	})
}
