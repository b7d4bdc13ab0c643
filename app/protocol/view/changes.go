package view

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/lazy"
)

// Change is one thing that differs in the same way on some hosts.
type Change struct {
	// Key identifies the change with its description. It stays the same as long as hosts need the change.
	Key string `json:"key"`
	// Digest is the change digest. It is empty if nothing can be applied.
	Digest   string            `json:"digest,omitempty"`
	Resource drift.ResourceRef `json:"resource"`
	Role     string            `json:"role"`
	Verb     drift.Verb        `json:"verb"`
	Severity drift.Severity    `json:"severity"`
	Reason   drift.Reason      `json:"reason"`
	// Changes lists what an apply would do.
	Changes []drift.Change `json:"changes,omitempty"`
	Blocked string         `json:"blocked,omitempty"`
	Note    string         `json:"note,omitempty"`
	// Interrupts is set if something stops that may be in use.
	Interrupts bool `json:"interrupts,omitempty"`
	// BecauseOf lists the resources whose changes make this one necessary.
	BecauseOf []string `json:"because_of,omitempty"`
	// Diff has the lines that would change in a file.
	Diff string `json:"diff,omitempty"`
	// ChangedLines counts them, with those that Diff lacks. It is 0 if their number is unknown.
	ChangedLines int `json:"changed_lines,omitempty"`
	// Unshown says what Diff lacks.
	Unshown message.Unshown `json:"unshown,omitzero"`
	Cause   status.Cause    `json:"cause,omitempty"`
	// Origin is that of the items. Hosts on which the resource was edited have a change of their own.
	Origin string `json:"origin,omitempty"`
	// Since is when the first of the hosts began to differ.
	Since time.Time `json:"since,omitzero"`
	Hosts []string  `json:"hosts"`
}

// ChangesOf returns the items of a report as changes of its host, in their order. Equal changes of different hosts have the same Key.
func ChangesOf(r *message.Report) []Change {
	changes := WholeChangesOf(r)
	for i := range changes {
		c := &changes[i]
		diff := NewDiff(c.Diff, r.Unshown[c.Resource.ID])
		c.Unshown, c.ChangedLines = diff.Unshown, diff.Changed()

		switch {
		case c.Unshown.Reason == "":
		case c.Unshown.Reason != message.DiffMayBeCut:
			c.Key = described(c, string(c.Unshown.Reason), fmt.Sprint(c.Unshown.Lines))
		case bytes.Contains(r.Items[i].Observed, []byte(`"hmac-sha256:`)):
			c.Key = described(c, r.Host) // neither its digest nor its diff covers the rest of the file
		}
	}
	return changes
}

// WholeChangesOf is ChangesOf for the diffs of a plan, which say themselves what they lack.
func WholeChangesOf(r *message.Report) []Change {
	history := map[string]status.Difference{}
	if r.Status != nil {
		for _, d := range r.Status.Differences {
			history[d.Resource.ID] = d
		}
	}
	changes := make([]Change, len(r.Items))
	for i := range r.Items {
		it := &r.Items[i]
		d := history[it.Resource.ID]
		digest := r.Changes[it.Resource.ID]
		if !isDigest().MatchString(digest) {
			digest = ""
		}
		changes[i] = Change{Digest: digest, Resource: it.Resource, Role: it.Role, Verb: it.Action.Verb, Severity: it.Severity, Reason: it.Reason,
			Changes: it.Changes, Blocked: it.Blocked, Note: noteOf(it), Diff: r.Diffs[it.Resource.ID], Cause: d.Cause, Since: d.Since, Interrupts: interrupts(it), BecauseOf: it.BecauseOf, Hosts: []string{r.Host}}
		if drift.DescribeOrigin(it.Origin) != "" {
			changes[i].Origin = it.Origin
		}
		if len(it.BecauseOf) > 0 && d.Cause == status.Host && it.Origin == "" {
			changes[i].Cause = "" // its declaration is the same, but nobody has touched it
		}
		changes[i].Key = described(&changes[i])
	}
	return changes
}

// noteOf returns the note of an item, followed by its warnings.
func noteOf(it *drift.Item) string {
	note := it.Note
	for _, w := range it.Warnings {
		if note != "" {
			note += "; "
		}
		note += "warning: " + w.Text
	}
	return note
}

// interrupts reports whether an action stops something that may be in use.
func interrupts(it *drift.Item) bool {
	var params struct {
		Restart   bool `json:"restart"`
		Downgrade bool `json:"downgrade"`
	}
	_ = json.Unmarshal(it.Action.Params, &params) // an action without parameters does neither
	return it.Blocked == "" && (it.Action.Verb == drift.Remove || it.Action.Verb == drift.Stop || params.Restart || params.Downgrade)
}

// described identifies a change with everything that the host says about it. So no host can describe to an approver what changes on others.
func described(c *Change, more ...string) string {
	all := sha256.New()
	put := func(texts ...string) {
		for _, text := range texts {
			fmt.Fprintf(all, "%d:%s", len(text), text)
		}
	}
	put(c.Digest, c.Resource.Type, c.Resource.ID, c.Role, string(c.Verb), string(c.Severity), c.Reason.Code, c.Blocked, fmt.Sprint(c.Interrupts))
	put(c.BecauseOf...)
	if drift.IsManualEdit(c.Origin) || c.Origin == drift.OriginUnknown {
		put("origin", c.Origin)
	}
	for _, x := range c.Changes {
		put(x.What, x.To)
	}
	if c.Diff != "" {
		put(c.Diff) // with its context, because the digest lacks the old content of a private file
	}
	put(more...)
	return hex.EncodeToString(all.Sum(nil)[:10])
}

// isDigest matches a change digest. Anything else that a host sends could be a command for whoever copies it.
var isDigest = lazy.Regexp(`^sha256:[0-9a-f]{64}$`)

// SortChanges puts the changes with the most hosts first.
func SortChanges(all []Change) {
	slices.SortFunc(all, func(a, b Change) int {
		return cmp.Or(cmp.Compare(len(b.Hosts), len(a.Hosts)), strings.Compare(a.Resource.ID, b.Resource.ID), strings.Compare(a.Digest, b.Digest), strings.Compare(a.Hosts[0], b.Hosts[0]))
	})
}

// Subjects returns the roles and the resources in which each host has a change that can be applied.
// An id with the host's name also stands for those that have other hosts' names in its place.
func Subjects(changes []Change) map[string]map[string]bool {
	subjects := map[string]map[string]bool{}
	for _, c := range changes {
		if c.Digest == "" {
			continue
		}

		for _, host := range c.Hosts {
			if subjects[host] == nil {
				subjects[host] = map[string]bool{}
			}
			subjects[host][c.Role] = true
			subjects[host][c.Resource.ID] = true // it has a colon, unlike a role
			for _, id := range withNameAsReference(c.Resource.ID, host) {
				subjects[host][id] = true
			}
		}
	}
	return subjects
}

// withNameAsReference returns the ways in which a role may have written an id that has the host's
// name: with a reference in each single place, or in all. The name db also occurs in mariadb.
func withNameAsReference(id, host string) []string {
	const reference = "${host:name}"
	forms := []string{strings.ReplaceAll(id, host, reference)}
	for at := range len(id) {
		if rest, isName := strings.CutPrefix(id[at:], host); isName {
			forms = append(forms, id[:at]+reference+rest)
		}
	}
	return forms
}
