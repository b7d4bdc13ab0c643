package fleetplan

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"sync"
	"time"

	"gyrum.ai/app/fleet/operator"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/engine/plugin/tape"
	"gyrum.ai/internal/drift"
)

// tapeWait is how long a plan waits for tapes that may be on their way.
const tapeWait = 15 * time.Second

var errStaleTape = errors.New("the tape is missing or older than the last report; run gyrum fleet check")

// Replay plays the hosts' newest tapes against another version of the catalog. It returns what that version would change and the hosts
// do not change now. If that version has errors, the error is an *engine.CatalogError.
func Replay(ctx context.Context, c *operator.Client, words, against string, store *plugin.Store, wait time.Duration, progress func(string)) (*view.Fleet, error) {
	next, err := engine.OpenCatalog(against, store)
	if err != nil {
		return nil, err
	}
	defer next.Close()
	progress("reading the catalog")
	plans := map[string]*catalog.HostPlan{}
	var wrong []catalog.Finding
	next.Plans(func(name string, plan *catalog.HostPlan, found []catalog.Finding) {
		if plan == nil {
			wrong = append(wrong, found...)
		}
		plans[name] = plan
	})
	if len(wrong) > 0 {
		return nil, &engine.CatalogError{Catalog: against, Findings: wrong}
	}
	newSigners, err := signersDiffer(ctx, c, against)
	if err != nil {
		return nil, err
	}
	enforced := map[string][]string{}
	for name, plan := range plans {
		enforced[name] = plan.Enforced()
	}
	for deadline := time.Now().Add(min(wait, tapeWait)); ; {
		r := &replayed{types: engine.Types(store), next: next, plans: plans, enforced: enforced, newSigners: newSigners}
		v, err := r.fleet(ctx, c, words, progress)
		if err != nil || time.Now().After(deadline) || !slices.Contains(slices.Collect(maps.Values(v.Unknown)), errStaleTape.Error()) {
			return v, err
		}
		progress("waiting for newer tapes")
		if err := remote.Sleep(ctx, time.Second); err != nil {
			return nil, err
		}
	}
}

// replayed collects what another catalog would change on many hosts.
type replayed struct {
	types []drift.Type
	next  *engine.Catalog
	plans map[string]*catalog.HostPlan
	// enforced has each host's enforced roles in next, and newSigners is set if next replaces the fleet's signers.
	enforced   map[string][]string
	newSigners bool
	// differs has what differs already, by host and resource id.
	differs map[string]map[string]*view.Change
	mu      sync.Mutex
	known   map[string]*view.Change
	unknown map[string]string
}

// fleet plays the tapes of the selected hosts. A host is unknown until its tape has been played.
func (r *replayed) fleet(ctx context.Context, c Hub, words string, say func(string)) (*view.Fleet, error) {
	v, err := Selected(ctx, c, words)
	if err != nil {
		return nil, err
	}
	r.differs, r.known, r.unknown = map[string]map[string]*view.Change{}, map[string]*view.Change{}, map[string]string{}
	catalogs := map[string]string{} // the catalog digests of the hosts to play
	for _, h := range v.Hosts {
		if h.Pool != "" {
			r.plans[h.Name], r.enforced[h.Name] = r.plans[h.Pool], r.enforced[h.Pool]
		}
		if next := r.plans[h.Name]; next != nil && next.Digest != h.Digest {
			if r.unknown[h.Name] = cmp.Or(unreliable(&h), errStaleTape.Error()); unreliable(&h) == "" {
				catalogs[h.Name], r.differs[h.Name] = h.Digest, map[string]*view.Change{}
			}
		}
	}
	for i, ch := range v.Changes {
		for _, h := range ch.Hosts {
			if r.differs[h] != nil && ch.Severity != drift.SeverityWarn {
				r.differs[h][ch.Resource.ID] = &v.Changes[i]
			}
		}
	}
	for from := 0; len(catalogs) > 0; {
		var some view.Tapes
		if err := c.Get(ctx, fmt.Sprintf("/infra/tapes.json?from=%d&q=%s", from, url.QueryEscape(words)), &some); err != nil {
			return nil, err
		}
		say(fmt.Sprintf("trying it on host %d of %d", from, len(v.Hosts)))
		remote.Each(slices.DeleteFunc(some.Tapes, func(t view.Tape) bool { _, wanted := catalogs[t.Host]; return !wanted }), 4, func(one view.Tape) {
			err := r.play(ctx, one, catalogs[one.Host])
			r.mu.Lock()
			defer r.mu.Unlock()
			if delete(r.unknown, one.Host); err != nil {
				r.unknown[one.Host] = err.Error()
			}
		})
		if from = some.From; from == 0 {
			break
		}
	}
	r.addPolicyEffects(v)
	if err := r.addSettings(v); err != nil {
		return nil, err
	}
	v.Changes, v.Unknown = r.changes(), r.unknown
	return v, nil
}

func (r *replayed) changes() []view.Change {
	all := []view.Change{}
	for _, c := range r.known {
		slices.Sort(c.Hosts)
		all = append(all, *c)
	}
	view.SortChanges(all)
	return all
}

// tapeIsCurrent reports whether a tape has found what the last report of its host says. Contents are compared, not times: a host sends
// no report for a check that finds nothing new.
func tapeIsCurrent(h *tape.Header, catalogDigest string, differs map[string]*view.Change) bool {
	found := 0
	for _, line := range h.Found.Items {
		if line.Severity == drift.SeverityWarn {
			continue
		}
		if c := differs[line.ID]; c == nil || c.Verb != line.Verb || c.Reason.Code != line.Reason {
			return false
		}
		found++
	}
	return found == len(differs) && h.Catalog.Digest == catalogDigest
}

func (r *replayed) play(ctx context.Context, one view.Tape, catalogDigest string) error {
	t, err := tape.Read(bytes.NewReader(one.Tape))
	if err != nil {
		return err
	}
	if !tapeIsCurrent(&t.Header, catalogDigest, r.differs[one.Host]) {
		return errStaleTape
	}
	report, err := r.next.Replay(ctx, r.plans[one.Host], t)
	if err != nil {
		return err
	}
	digests, _, err := plan.ChangeDigests(r.types, report.Items)
	if err != nil {
		return err
	}
	for _, it := range report.Items {
		c := view.Change{Digest: digests[it.Resource.ID], Resource: it.Resource, Role: it.Role, Verb: it.Action.Verb, Severity: it.Severity, Reason: it.Reason, Changes: it.Changes, Blocked: it.Blocked}
		if tape.Unknown(it) { // the old catalog did not have it, so nobody has looked yet
			c.Digest, c.Blocked, c.Severity, c.Reason.Text = it.Resource.ID, "", drift.SeverityDrift, "new in the catalog; the hosts have not checked it yet"
		}
		if already := r.differs[one.Host][it.Resource.ID]; it.Severity != drift.SeverityWarn && (already == nil || already.Digest != c.Digest || r.enforces(one.Host, &c)) {
			r.add(one.Host, c)
		}
	}
	return r.addSecrets(one, report)
}

// addSecrets adds the resources whose encrypted secrets have changed. A tape says only that the host had the old value.
func (r *replayed) addSecrets(one view.Tape, report *drift.Report) error {
	for _, res := range r.plans[one.Host].Resources {
		if len(res.Ciphertexts) == 0 || slices.ContainsFunc(report.Items, func(it drift.Item) bool { return it.Resource.ID == res.ID }) ||
			slices.ContainsFunc(report.Ignored, func(i drift.Ignored) bool { return i.Resource == res.ID }) {
			continue
		}
		for ref, digest := range res.Ciphertexts {
			if len(one.Ciphertexts) == 0 {
				return errors.New("encrypted secrets cannot be compared; upgrade gyrum on the host and the hub")
			}
			if one.Ciphertexts[ref] != digest {
				r.add(one.Host, view.Change{Digest: digest, Resource: drift.ResourceRef{Type: res.Type, ID: res.ID}, Role: res.Role, Verb: drift.Write,
					Severity: drift.SeverityDrift, Reason: drift.Reason{Code: "content-differs", Text: ref + " has changed"}})
			}
		}
	}
	return nil
}

func (r *replayed) add(host string, c view.Change) {
	r.mu.Lock()
	defer r.mu.Unlock()
	key := c.Resource.ID + " " + c.Digest + c.Blocked
	if r.known[key] == nil {
		r.known[key] = &c
	}
	r.known[key].Hosts = append(r.known[key].Hosts, host)
}
