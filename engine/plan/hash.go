package plan

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/lazy"
)

// reasonReplica marks an item that waits for a database's primary. It enters no hash, because it ends when the same rollout reaches the
// primary, and the replica's confirmed plan must stay valid then.
const reasonReplica = "replica"

// hash returns the plan hash: the digest over the canonical JSON of everything that an approval is about.
func (o *Options) hash(prior PriorState, types []string, items []drift.Item) (string, error) {
	type module struct {
		Type     string `json:"type"`
		Observe  string `json:"observe"`
		Apply    string `json:"apply"`
		Manifest string `json:"manifest,omitempty"`
	}
	type item struct {
		Role       string            `json:"role"`
		Resource   drift.ResourceRef `json:"resource"`
		Declared   json.RawMessage   `json:"declared"`
		Observed   json.RawMessage   `json:"observed"`
		Action     drift.Action      `json:"action_to_apply"`
		Severity   drift.Severity    `json:"severity"`
		Idempotent bool              `json:"idempotent"`
		Reason     string            `json:"reason"`
		Blocked    bool              `json:"blocked"`
	}
	in := struct {
		Host      string              `json:"host"`
		Catalog   string              `json:"catalog"`
		Modules   []module            `json:"modules"`
		Selection map[string][]string `json:"selection"`
		Number    int                 `json:"number"`
		Items     []item              `json:"items"`
	}{
		Host: o.Target.Host, Catalog: o.Target.Catalog.Digest, Modules: []module{},
		Selection: o.Selection.canonical(), Number: prior.Number, Items: []item{},
	}
	for _, name := range types {
		t := o.Type(name)
		in.Modules = append(in.Modules, module{t.Name, t.Observe, t.Apply, t.Manifest})
	}
	for _, it := range items {
		if it.Reason.Code == reasonReplica && it.Action.Verb == drift.Noop {
			continue
		}
		observed, err := planFields(o.Type(it.Resource.Type).Binds, it.Observed)
		if err != nil {
			return "", fmt.Errorf("%s: observed: %w", it.Resource.ID, err)
		}
		// The words of a reason or of what blocks an item are for people. That there is one enters the hash.
		in.Items = append(in.Items, item{Role: it.Role, Resource: it.Resource, Declared: it.Declared, Observed: observed, Action: it.Action,
			Severity: it.Severity, Idempotent: it.Idempotent, Reason: lastingReason(it), Blocked: it.Blocked != ""})
	}
	raw, err := canonical.Marshal(in)
	if err != nil {
		return "", err
	}
	return canonical.Digest(raw), nil
}

// lastingReason returns the reason code that a plan binds. A service that crashes looks well at one
// moment and fails at the next. If the plan changes its inputs, it is started in either case.
func lastingReason(it drift.Item) string {
	if len(it.ChangedInputs) > 0 && drift.IsFailing(it.Reason.Code) {
		return "input-changes"
	}

	return it.Reason.Code
}

// planFields reduces an observed record to the fields that a plan binds. Nil keeps all of them.
func planFields(binds []string, observed json.RawMessage) (json.RawMessage, error) {
	if binds == nil {
		return canonical.Transform(OrNull(observed))
	}
	var record map[string]json.RawMessage
	if err := json.Unmarshal(OrNull(observed), &record); err != nil {
		return nil, err
	}
	if record == nil {
		return OrNull(nil), nil
	}
	maps.DeleteFunc(record, func(name string, _ json.RawMessage) bool { return !slices.Contains(binds, name) })
	return canonical.Marshal(record)
}

// Unchanged reports whether a later look found the step's resource as the plan has it, with the same thing to do.
func (o *Options) Unchanged(s, now *Step) bool {
	if string(s.Observation.Observed) == string(now.Observation.Observed) {
		return SameAction(s.Decision, now.Decision)
	}

	binds := o.Type(s.Resource.Type).Binds
	a, errA := planFields(binds, s.Observation.Observed)
	b, errB := planFields(binds, now.Observation.Observed)
	return errA == nil && errB == nil && string(a) == string(b) && SameAction(s.Decision, now.Decision)
}

// Fingerprint returns a digest of what the steps would do and from which state. Two passes with the same fingerprint make no
// progress.
func (o *Options) Fingerprint(steps []*Step) string {
	var parts []string
	for _, s := range steps {
		if !s.Acts() {
			continue
		}
		observed, _ := planFields(o.Type(s.Resource.Type).Binds, s.Observation.Observed)
		parts = append(parts, s.Resource.ID, string(s.Decision.Verb), string(s.Decision.Params), string(observed))
	}
	raw, err := canonical.Marshal(parts)
	if err != nil {
		return ""
	}
	return canonical.Digest(raw)
}

// ChangeDigests returns a digest for each item that an apply would execute, by the id of its resource, and one for all of them together.
// Hosts on which the same would be done have the same digests. all is empty if an apply would bring nothing closer to what is declared.
//
// An approval can name them. So they have neither the host, the roles nor the versions of catalog and plugins, whose changes often have no
// effect. They leave out the keyed digests of private files, because each host has its own key. They cover Item.Bound.
func ChangeDigests(types []drift.Type, items []drift.Item) (each map[string]string, all string, err error) {
	each = map[string]string{}
	var together []string
	drifts := false
	for _, it := range items {
		if it.Action.Verb == drift.Noop || it.Blocked != "" || it.Severity == drift.SeverityError {
			continue
		}
		if it, err = Portable(it); err != nil {
			return nil, "", err
		}
		observed, err := planFields((&Options{Types: types}).Type(it.Resource.Type).Binds, it.Observed)
		if err != nil {
			return nil, "", fmt.Errorf("%s: observed: %w", it.Resource.ID, err)
		}
		raw, err := canonical.Marshal(struct {
			Version  int               `json:"version"`
			Resource drift.ResourceRef `json:"resource"`
			Declared json.RawMessage   `json:"declared"`
			Observed json.RawMessage   `json:"observed"`
			Action   drift.Action      `json:"action_to_apply"`
			Reason   string            `json:"reason"`
		}{1, it.Resource, it.Declared, observed, it.Action, it.Reason.Code})
		if err != nil {
			return nil, "", err
		}
		digest := canonical.Digest(keyed().ReplaceAll(raw, []byte(`"keyed"`)))
		each[it.Resource.ID] = digest
		together = append(together, digest)
		drifts = drifts || it.Severity == drift.SeverityDrift
	}
	if !drifts {
		return each, "", nil
	}
	return each, Together(together), nil
}

// Together returns the change digest of several items. Their order does not matter, because two versions of a catalog can list the same
// resources in another one.
func Together(digests []string) string {
	raw, _ := canonical.Marshal(slices.Sorted(slices.Values(digests))) // texts always have a canonical form
	return canonical.Digest(raw)
}

// keyed matches a keyed digest in canonical JSON.
var keyed = lazy.Regexp(`"hmac-sha256:[0-9a-f]+"`)
