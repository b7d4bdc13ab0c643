package release

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Draft is the policy of a catalog, compared with the one in force.
type Draft struct {
	// Signed has the signatures that the hub has collected for this policy so far.
	Signed SignedPolicy
	// Authority is the policy whose signers decide about this one.
	Authority Policy
	// Changes describes the differences. If there are none, the catalog can be published under the policy in force.
	Changes []string
	// Published is the git commit of the hub's newest release.
	Published string

	builder *Builder
	status  *PolicyStatus
	policy  Policy
}

// Draft returns the policy of a packed catalog. What people sign is computed from their own catalog; the hub contributes only the
// date and commit of an equal proposal. fetch returns the hub's file with a SHA-256.
func (b *Builder) Draft(hub, signers string, status *PolicyStatus, fetch func(sha256 string) ([]byte, error)) (*Draft, error) {
	current := status.Current
	next := Policy{Schema: PolicySchema, Hub: hub, At: b.text.At, Revision: b.text.Revision, Signers: signers, People: b.quorum}
	if !next.At.After(current.At) { // the clocks of signers differ
		next.At = current.At.Add(time.Millisecond)
	}
	if raw := b.guards.encode(); raw != nil && next.People > 0 {
		next.Guards = sum(raw)
		b.Content[next.Guards] = raw
	}
	pinned, err := current.ReadGuards(fetch)
	if err != nil {
		return nil, err
	}
	d := &Draft{Authority: status.Authority(signers), Published: status.Published, builder: b, status: status, policy: next}
	if len(status.History) == 0 {
		d.Changes = append(d.Changes, "records the fleet's first signed policy")
	}
	d.Changes = append(d.Changes, signerChanges(current.Signers, signers)...)
	d.Changes = append(d.Changes, QuorumChanges(current.People, next.People)...)
	if current.People > 0 || next.People > 0 {
		d.Changes = append(d.Changes, b.guardChanges(pinned, len(d.Changes) > 0)...)
	}
	if err := next.Check(); err != nil && len(d.Changes) > 0 {
		return nil, err
	}
	d.Signed.Text = next.text()
	for _, proposal := range status.Proposals {
		p, err := proposal.Read(hub)
		same := next
		same.At, same.Revision = p.At, p.Revision
		if err == nil && same.text() == proposal.Text && len(proposal.Signatures) > len(d.Signed.Signatures) {
			d.Signed = proposal
		}
	}
	return d, nil
}

func (p Policy) text() string {
	raw, _ := json.Marshal(p) // its time is close to now
	return string(raw)
}

// Adopt puts the drafted policy into the release.
func (d *Draft) Adopt() {
	d.builder.attach(d.status.History.With(d.Signed, d.policy.Hub), d.policy.Guards)
}

// Keep puts the policy in force into the release.
func (d *Draft) Keep() { d.builder.attach(d.status.History, d.status.Current.Guards) }

func (b *Builder) attach(h History, guards string) {
	raw := h.Encode()
	digest := sum(raw)
	b.Content[digest] = raw
	for _, e := range b.entries {
		if e.Files[HistoryFile] = digest; guards != "" {
			e.Files[GuardsFile] = guards
		}
	}
}

// ManagesSigners reports whether a role of the packed catalog manages the signers file of a host.
func (b *Builder) ManagesSigners() bool {
	for _, g := range b.guards {
		if g.SignersFile != "" {
			return true
		}
	}
	return false
}

// QuorumChanges describes a change of approvals.people, where 0 stands for not set.
func QuorumChanges(before, after int) []string {
	switch after {
	case before:
		return nil
	case 0:
		return []string{"removes approvals"}
	}
	return []string{fmt.Sprintf("sets approvals.people to %d", after)}
}

func signerChanges(before, after string) []string {
	var changes []string
	missing := func(verb, from, in string) {
		others := strings.Split(in, "\n")
		for line := range strings.SplitSeq(from, "\n") {
			if text := strings.TrimSpace(line); text != "" && text[0] != '#' && !slices.Contains(others, line) {
				changes = append(changes, verb+" the signer "+text)
			}
		}
	}
	missing("removes", before, after)
	missing("adds", after, before)
	if len(changes) == 0 && before != after {
		return []string{"changes comments or the order of lines in signers"}
	}
	return changes
}

// guardChanges describes how the hosts' guards differ from the pinned ones. Removing a host needs no new policy, but the next
// policy drops its guard, which its signers should know. replaced says that there is a new policy anyway.
func (b *Builder) guardChanges(pinned Guards, replaced bool) []string {
	hosts := map[string][]string{}
	for host, guard := range b.guards {
		for _, change := range pinned[host].Changes(guard, b.text.At) {
			hosts[change] = append(hosts[change], host)
		}
	}
	if replaced || len(hosts) > 0 {
		const change = "drops the enforced roles and freezes of removed hosts"
		for host := range pinned {
			if _, kept := b.guards[host]; !kept {
				hosts[change] = append(hosts[change], host)
			}
		}
	}
	var changes []string
	for _, change := range slices.Sorted(maps.Keys(hosts)) {
		changes = append(changes, change+": "+someOf(hosts[change]))
	}
	return changes
}
