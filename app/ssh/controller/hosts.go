package controller

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/agent/schedule"
	"gyrum.ai/app/change"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/plugin/lock"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/util/tool"
)

// host is a selected host.
type host struct {
	filter.Host
	target remote.Target
	// declared is nil if the host's part of the catalog has errors, which findings lists.
	declared *catalog.HostPlan
	findings []catalog.Finding
	// selection has the terms that exist on this host.
	selection change.Selection
	// kept has the manual edits that the selection skips for --keep-edits.
	kept change.KeptEdits
	// undecrypted lists the age secrets that the controller has no key for.
	undecrypted []string
	// unfit has the lines that do not escape the value of a secret, by resource.
	unfit map[string][]string
	// cannotUndo is set if nothing of the host's run can be undone.
	cannotUndo bool
	// schedule is how often the host should check itself.
	schedule schedule.Interval
	// failOnProblems is the catalog's field of that name.
	failOnProblems bool
	// planned is the reply with the host's plan, and result the reply that decides its exit code.
	planned, result *remote.Reply
	// baseline is the condition before the change, for the verdict on a patch.
	baseline verdict.Snapshot
	change   verdict.Change
	protection
	// lost is set if the last call got no reply.
	lost bool
	standing
	outcome
	// toRevoke is the access that its plan prunes.
	toRevoke []leftover.Access
}

// filters are the filters of a command line, by what it takes to decide them.
type filters struct {
	name, record, roles, resources, observed filter.Filter
	// anyOf has whole names, of which a host must have one, unless it is empty.
	anyOf []string
}

func parseFilters(words string) (*filters, error) {
	f := &filters{}
	for _, word := range strings.Fields(words) {
		part := &f.resources
		switch key, _, hasKey := strings.Cut(strings.TrimPrefix(word, "-"), ":"); {
		case strings.HasPrefix(key, "label."):
			part = &f.record
		case !hasKey || key == "host":
			part = &f.name
		case key == "role":
			part = &f.roles
		case key == "state" || key == "differs":
			part = &f.observed
		case key == "seen" || key == "health" || key == "catalog":
			return nil, exit.Usage("%s: only a hub knows this; use it with gyrum fleet", word)
		}
		var err error
		if *part, err = filter.Parse(part.String() + " " + word); err != nil {
			return nil, exit.Usage("%w", err)
		}
	}
	return f, nil
}

// arguments returns the filters that need no check and some more, for a command in which a bare
// word is a whole name.
func (f *filters) arguments(more ...filter.Filter) string {
	args := slices.Clone(f.anyOf)
	dashes := ""
	for _, part := range append([]filter.Filter{f.name, f.record, f.roles, f.resources}, more...) {
		for word := range strings.FieldsSeq(part.String()) {
			term, excludes := strings.CutPrefix(word, "-")
			if excludes {
				dashes = "-- "
			}
			if !strings.ContainsAny(term, ":=") {
				word = strings.TrimSuffix(word, term) + "host:*" + term + "*"
			}
			args = append(args, tool.ShellQuote(word))
		}
	}
	return dashes + strings.Join(args, " ")
}

// selectHosts is selectToCheck for commands that make no check.
func (c *Controller) selectHosts(words string) error {
	observed, err := c.selectToCheck(words)
	if err == nil && observed.String() != "" {
		return exit.Usage("%s needs a check; use it with gyrum ssh check or gyrum ssh apply", observed)
	}
	return err
}

// selectToCheck sets c.hosts, and returns the filters that only a check can decide.
func (c *Controller) selectToCheck(words string) (filter.Filter, error) {
	names, others := c.cutNames(words)
	if c.Host != "" {
		name, _ := catalog.ResolveHost(c.Catalog, c.Host)
		words += " host:" + name
		others += " host:" + name
	}
	f, err := parseFilters(others)
	if err != nil {
		return filter.Filter{}, err
	}
	f.anyOf = names
	if err := c.refuseStates(f.resources); err != nil {
		return filter.Filter{}, err
	}
	if err := c.checkExclusions(words); err != nil {
		return filter.Filter{}, err
	}
	c.words = f.arguments()
	c.allWords = f.arguments(f.observed)
	for _, name := range c.catalog.HostNames() {
		if h := c.loadHost(name, f); h != nil {
			c.hosts = append(c.hosts, h)
		}
	}
	switch {
	case len(c.hosts) > 0 && c.onlyLists:
		return f.observed, nil
	case len(c.hosts) > 0:
		return f.observed, c.checkDestinations()
	case words == "":
		return f.observed, errors.New("the catalog has no host; gyrum ssh adopt DESTINATION adds one")
	}
	return f.observed, exit.NoHost(words)
}

// refuseStates refuses a filter for the state of a resource, unless the whole word is a declared id.
func (c *Controller) refuseStates(resources filter.Filter) error {
	for _, term := range resources.Terms() {
		declares := func(name string) bool {
			h := c.loadHost(name, &filters{})
			return h != nil && h.Has != nil && h.Has(term.Like)
		}
		if term.MayAskState() && !slices.ContainsFunc(c.catalog.HostNames(), declares) {
			return exit.Usage("%s: only a hub knows the states of resources; use it with gyrum fleet", term.Word)
		}
	}
	return nil
}

// cutNames separates the whole names of hosts from the other filters, if there are several.
func (c *Controller) cutNames(words string) (names []string, others string) {
	for word := range strings.FieldsSeq(words) {
		name := strings.TrimPrefix(word, "host:")
		if slices.Contains(c.catalog.HostNames(), name) {
			names = append(names, name)
		} else {
			others += " " + word
		}
	}
	if len(names) < 2 {
		return nil, words
	}
	return names, others
}

// checkExclusions refuses a filter that excludes no host of the catalog. With a typo, the host that it should protect would change.
func (c *Controller) checkExclusions(words string) error {
	for word := range strings.FieldsSeq(words) {
		excluded, is := strings.CutPrefix(word, "-")
		if !is {
			continue
		}
		f, err := parseFilters(excluded)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(c.catalog.HostNames(), func(name string) bool { return c.loadHost(name, f) != nil }) {
			return exit.Usage("%s excludes no host of the catalog; correct it or leave it out", word)
		}
	}
	return nil
}

// loadHost returns nil for a pool, and if the filters exclude the host. If errors in the catalog leave that open, the host has no
// destination, so it is reported but never contacted.
func (c *Controller) loadHost(name string, f *filters) *host {
	h := &host{Host: filter.Host{Name: name, Roles: []string{}}}
	h.target.Progress = func(what string) { c.progress(name, what) }
	excludes := func(f filter.Filter) bool { return !f.Match(&h.Host, time.Now()) }
	isNamed := len(f.anyOf) == 0 || slices.Contains(f.anyOf, name)
	if !isNamed || excludes(f.name) {
		return nil
	}
	contact, found := c.catalog.Contact(name)
	if h.findings = found; contact == nil {
		return h
	}
	if h.Labels = contact.Labels; contact.Pool && !c.onlyLists || excludes(f.record) {
		return nil
	}
	h.schedule, h.failOnProblems = schedule.Interval(contact.CheckSchedule), contact.FailOnProblems
	var roles []catalog.RoleUse
	if h.declared, h.findings = c.catalog.Host(name); h.declared != nil {
		roles = h.declared.Roles
		h.target.RateLimited = h.limitsLogins()
		h.Has = func(like func(string) bool) bool {
			return slices.ContainsFunc(h.declared.Resources, func(r drift.Resource) bool { return like(r.ID) })
		}
	} else {
		roles, _ = c.catalog.Effective(name)
	}
	for _, r := range roles {
		h.Roles = append(h.Roles, r.Name)
	}
	if excludes(f.roles) || h.declared != nil && excludes(f.resources) {
		return nil
	}
	if h.declared != nil || f.resources.String() == "" {
		h.target.Destination = contact.SSH
	}
	return h
}

// selectResources gives each host the terms of a selection that exist there, and drops hosts on which --only selects nothing.
func (c *Controller) selectResources(sel change.Selection) error {
	used, invalid := map[string]bool{}, false
	namesRemoval := c.askForRemovals(change.Terms(slices.Concat(sel.Only, sel.Skip, sel.Ignore)))
	c.hosts = slices.DeleteFunc(c.hosts, func(h *host) bool {
		if h.declared == nil {
			invalid = true
			return false
		}
		existing := func(given []string) []string {
			return slices.DeleteFunc(change.Terms(given), func(term string) bool {
				exists := h.declares(term) || namesRemoval(h, term)
				used[term] = used[term] || exists
				return !exists
			})
		}
		h.selection = change.Selection{Only: existing(sel.Only), Skip: existing(sel.Skip), Ignore: existing(sel.Ignore), Rerun: existing(sel.Rerun)}
		return len(sel.Only) > 0 && len(h.selection.Only) == 0
	})
	for _, term := range change.Terms(slices.Concat(sel.Only, sel.Skip, sel.Ignore, sel.Rerun)) {
		switch {
		case used[term]:
		case invalid:
			return fmt.Errorf("no valid host has the role, type or resource %s; gyrum lint lists the catalog's errors", term)
		default:
			return exit.Usage("%s is not a role, resource type or resource id of any selected host", term)
		}
	}
	return nil
}

// declares reports whether a term of a selection names a role, a type or a resource of the host.
func (h *host) declares(term string) bool {
	return slices.Contains(h.Roles, term) || h.schedule.IsSet() && schedule.Selects(term) ||
		slices.ContainsFunc(h.declared.Resources, func(r drift.Resource) bool { return r.ID == term || r.Type == term })
}

// attachCatalog adds the host's part of the catalog and its secrets to a request.
func (c *Controller) attachCatalog(h *host, r *remote.Request) (err error) {
	if err := c.attachFiles(h, r); err != nil {
		return err
	}
	c.reading.Lock()
	defer c.reading.Unlock()
	r.Secrets, h.undecrypted, err = remote.Decrypt(c.key, h.declared.Resources, r.Files)
	h.unfit = unfitLines(h.declared.Resources, r.Secrets)
	return err
}

func (c *Controller) attachFiles(h *host, r *remote.Request) (err error) {
	if h.declared == nil {
		return h.catalogError()
	}
	c.reading.Lock()
	defer c.reading.Unlock()
	r.Schedule = h.schedule
	r.AlertPrograms.Notify, r.AlertPrograms.Heartbeat = h.declared.AlertPrograms()
	r.Types = h.checkedTypes()
	r.Sources = map[string]*drift.Content{}
	for _, res := range h.declared.Resources {
		// A rendered content has no stream. Its source, such as an apt key, is sent with the other files.
		if res.Content != nil && res.Content.Stream != nil {
			r.Sources[res.Content.Source] = res.Content
		}
	}
	for _, name := range remote.EncryptedFiles(h.declared.Resources) {
		delete(r.Sources, name) // the controller reads these itself
	}
	now := time.Now()
	if r.Files, err = c.catalog.Alone(h.declared, now, r.Sources); err != nil {
		return err
	}
	h.declared.AddSSHSettings(r.Files, now)
	if pins, err := fs.ReadFile(c.catalog.Files(), lock.Name); err == nil { // it also restricts built-in types
		r.Files[lock.Name] = pins
	}
	if revision := h.declared.Revision(c.commit()); revision != "" {
		r.Files[catalog.RevisionFile] = []byte(revision)
	}
	return c.attachListingTypes(r)
}

func (h *host) catalogError() error {
	lines := []string{"not contacted, because the catalog has errors:"}
	for _, f := range h.findings {
		lines = append(lines, f.String())
	}
	return errors.New(strings.Join(lines, "\n"))
}
