package fleetplan

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/tool"
)

// LeftOut describes what a rollout cannot bring into sync although it is selected: hosts without a usable report, and blocked resources.
func LeftOut(v *view.Fleet, s plan.Selection) (lines []string) {
	for _, o := range v.LeftOut(s) {
		lines = append(lines, text.Omission(o))
	}
	return lines
}

// Conflict returns an error if an approval must wait for a running rollout. The hub checks that
// too, but only after the signature.
func Conflict(t *approval.Text, all []view.Rollout) error {
	for _, r := range all {
		if err := t.Conflict(&r.Text); err != nil && r.Record.State == approval.Running {
			return exit.With(drift.ExitRefused, fmt.Errorf("nothing was signed: %w", err))
		}
	}
	return nil
}

// Soaking returns the IDs of the running rollouts that may have applied a selection on hosts of a view.
func Soaking(v *view.Fleet, s plan.Selection, all []view.Rollout) (ids []string) {
	selected := map[string]bool{}
	for _, h := range v.Hosts {
		selected[h.Name] = true
	}
	for _, r := range all {
		same := len(s.Only)+len(s.Skip) == 0 || len(r.Text.Only)+len(r.Text.Skip) == 0 || slices.Equal(s.Only, r.Text.Only) && slices.Equal(s.Skip, r.Text.Skip)
		if r.Record.State == approval.Running && r.Text.Patch == nil && same && slices.ContainsFunc(r.Progress, func(p approval.Progress) bool { return selected[p.Host] }) {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// RolloutLabels returns the label "rollout" of each host.
func RolloutLabels(v *view.Fleet) map[string]string {
	labels := map[string]string{}
	for _, h := range v.Hosts {
		labels[h.Name] = h.Labels["rollout"]
	}
	return labels
}

// PausedHosts returns the hosts that are paused or frozen.
func PausedHosts(v *view.Fleet) map[string]bool {
	paused := map[string]bool{}
	for _, h := range v.Hosts {
		paused[h.Name] = h.Paused != ""
	}
	return paused
}

// Matches returns an error if the hub describes changes as something else than what their digests stand for.
func Matches(ctx context.Context, c Hub, store *plugin.Store, words string, v *view.Fleet) error {
	var items []drift.Item
	if err := c.Get(ctx, "/infra/items.json?q="+url.QueryEscape(words), &items); err != nil {
		return err
	}
	types, known := engine.Types(store), map[string]drift.Verb{}
	own := func(typ string) bool { return strings.HasPrefix(typ, "x_") } // only the catalog knows these types
	for _, it := range items {
		digests, _, err := plan.ChangeDigests(types, []drift.Item{it})
		if err != nil {
			return err
		}
		known[digests[it.Resource.ID]+it.Resource.ID] = it.Action.Verb
	}
	for _, ch := range v.Changes {
		if known[ch.Digest+ch.Resource.ID] != ch.Verb && !own(ch.Resource.Type) {
			return fmt.Errorf("nothing was signed: %s describes the change %s %s inconsistently with its digest. Either it runs a different gyrum version, or that host or the hub is compromised. To exclude it: -host:%[1]s", ch.Hosts[0], ch.Verb, ch.Resource.ID)
		}
	}
	return nil
}

// Choose leaves only one change in a view, with those that are necessary because of it. It returns words for its hosts, and
// the resources.
func Choose(v *view.Fleet, key, words string) (hosts string, only []string, err error) {
	i := slices.IndexFunc(v.Changes, func(c view.Change) bool { return c.Digest != "" && c.Key == key })
	if i < 0 {
		return "", nil, exit.Usage("no host needs the change %s now; gyrum fleet status shows what differs", key)
	}
	c := v.Changes[i]
	only = []string{c.Resource.ID}
	for _, then := range v.Followers(&c) {
		if !slices.Contains(only, then.Resource.ID) {
			only = append(only, then.Resource.ID)
		}
	}
	v.Keep(c.Hosts, plan.Selection{Only: only})
	switch {
	case words != "":
		return words, only, nil
	case len(c.Hosts) == 1:
		return "host:" + c.Hosts[0], only, nil
	}
	return "role:" + c.Role, only, nil
}

// What returns in words what changes, for everybody who signs it or looks at it later.
func What(v *view.Fleet) []approval.What {
	var all []approval.What
	for _, c := range v.Changes {
		var how []string
		for _, x := range c.Changes {
			if x.From != "" {
				x.From += " →"
			}
			how = append(how, strings.Join(strings.Fields(x.What+" "+x.From+" "+x.To), " "))
		}
		all = append(all, approval.What{Digest: c.Digest, Key: c.Key, Text: c.Resource.ID + ": " + cmp.Or(strings.Join(how, ", "), string(c.Verb))})
	}
	return all
}

// Covered returns the hosts whose plans an approval covers. It fails if the approval has anything else, which a second signer would not see.
func Covered(t *approval.Text, plans map[string]string) (hosts []string, err error) {
	unseen := slices.Clone(t.Changes)
	for host, change := range plans {
		if t.Covers(host, change) {
			hosts = append(hosts, host)
			unseen = slices.DeleteFunc(unseen, func(c string) bool { return c == change })
		}
	}
	selector := tool.ShellWords(strings.Fields(t.Hosts))
	if len(unseen) > 0 && !t.ForNoHost() { // nobody could see what they are
		return nil, fmt.Errorf("nothing was signed: the approval also has changes that no host needs now; "+
			"begin a new one with gyrum fleet approve %s", selector)
	}
	for change, names := range t.Targets {
		if i := slices.IndexFunc(names, func(name string) bool { return plans[name] != change }); i >= 0 {
			return nil, fmt.Errorf("nothing was signed: the approval includes %q, "+
				"which is silent or has another plan now; "+
				"begin a new one with gyrum fleet approve %s", names[i], selector)
		}
	}
	return hosts, nil
}

// CoversOnly reports whether each change of an undo is the plan of all its hosts. A second signer
// would not see any other.
func CoversOnly(t *approval.Text, plans map[string]*view.UndoPlan) bool {
	return t.ForNoHost() || !slices.ContainsFunc(t.Changes, func(change string) bool {
		return len(t.Targets[change]) == 0 || slices.ContainsFunc(t.Targets[change], func(host string) bool { return plans[host].Digest(t.Undo) != change })
	})
}

// SilentHosts leaves out the members of pools, which come and go.
func SilentHosts(v *view.Fleet) (names []string) {
	for _, h := range v.Hosts {
		if h.State == filter.Silent && h.Pool == "" {
			names = append(names, h.Name)
		}
	}
	return names
}
