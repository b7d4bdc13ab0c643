package release

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/protocol/signature"
)

// PolicySchema is the version of a signed policy.
const PolicySchema = "https://gyrum.ai/schemas/policy.v1.json"

// The policy travels as two files in every entry of a release. Hosts that predate it store them without reading them.
const (
	HistoryFile = ".gyrum-policy.json"
	GuardsFile  = ".gyrum-guards.json"
)

// Policy says who may sign for a fleet and what its hosts do without an approval. It replaces an earlier policy only with the
// signatures that the earlier one requires.
type Policy struct {
	Schema string `json:"schema"`
	// Hub is the fingerprint of the hub's key. It keeps a policy from being replayed in another fleet with the same signers.
	Hub string `json:"hub"`
	// At orders the policies of a fleet. Revision is the git commit from which this one was proposed.
	At       time.Time `json:"at"`
	Revision string    `json:"revision,omitempty"`
	// Signers is the content of the signers file.
	Signers string `json:"signers"`
	// People is approvals.people, or 0 if the catalog does not set it. In that case no guards are pinned.
	People int `json:"people"`
	// Guards is the SHA-256 of GuardsFile. It is empty if no host has anything to pin.
	Guards string `json:"guards,omitempty"`
}

// Check returns an error for a policy that would lock everybody out.
func (p Policy) Check() error {
	signers, err := signature.ParseSigners([]byte(p.Signers))
	if err != nil {
		return fmt.Errorf("signers: %w", err)
	}
	if len(signers.May(signature.Catalog)) == 0 {
		return errors.New("signers: no key may sign for " + signature.Catalog + " now; add one, or renew one that has expired")
	}
	if n := len(signers.May(signature.Approval)); n < p.People {
		return fmt.Errorf("approvals.people is %d, but only %d of the names in signers can sign for %s now; add approvers first", p.People, n, signature.Approval)
	}
	return nil
}

// Signer returns who made a signature, if it counts towards replacing p at one of the given times. Only approvers count, unless
// the catalog does not set approvals.
func (p Policy) Signer(text, signed string, times ...time.Time) (name string, err error) {
	signers, err := signature.ParseStored([]byte(p.Signers))
	if err != nil {
		return "", err
	}
	namespaces := []string{signature.Approval}
	if p.People == 0 {
		namespaces = append(namespaces, signature.Catalog)
	}
	err = errors.New("no time to verify the signature at")
	for _, at := range times {
		for _, namespace := range namespaces {
			if name, err = signers.VerifyAt(at, namespace, []byte(text), []byte(signed)); err == nil {
				return name, nil
			}
		}
	}
	return "", err
}

// Allows returns the people whose signatures of next count at one of the given times, and an error if p requires more.
func (p Policy) Allows(next SignedPolicy, times ...time.Time) (by []string, err error) {
	for _, signed := range next.Signatures {
		if name, err := p.Signer(next.Text, signed, times...); err == nil && !slices.Contains(by, name) {
			by = append(by, name)
		}
	}
	if need := max(1, p.People); len(by) < need {
		who := ""
		if len(by) > 0 {
			who = " (" + strings.Join(by, ", ") + ")"
		}
		return by, fmt.Errorf("the policy change has %d of %d required signatures%s", len(by), need, who)
	}
	return by, nil
}

// SignedPolicy is the JSON text of a policy with its signatures.
type SignedPolicy struct {
	Text       string   `json:"text"`
	Signatures []string `json:"signatures"`
}

// Read returns the policy if it is meant for this hub. It does not verify signatures.
func (s SignedPolicy) Read(hub string) (p Policy, err error) {
	switch err := json.Unmarshal([]byte(s.Text), &p); {
	case err != nil:
		return p, fmt.Errorf("the policy: %w", err)
	case p.Schema != PolicySchema:
		return p, fmt.Errorf("the policy has the unknown format %.80q; upgrade gyrum", p.Schema)
	case p.Hub != hub:
		return p, errors.New("the policy was signed for another hub")
	case p.People < 0:
		return p, errors.New("the policy requires a negative number of people")
	case p.At.After(time.Now().Add(5 * time.Minute)): // it would block all later ones
		return p, fmt.Errorf("the policy is from the future, from %s: one of the clocks is wrong", p.At.Format(time.DateTime))
	}
	return p, nil
}

// History holds the current policy of a fleet, preceded by every earlier one that changed the signers or their required number.
// A host that has missed several changes verifies them in order.
type History []SignedPolicy

// With returns the history with a new current policy.
func (h History) With(next SignedPolicy, hub string) History {
	if n := len(h); n >= 2 {
		before, errBefore := h[n-2].Read(hub)
		last, errLast := h[n-1].Read(hub)
		if errBefore == nil && errLast == nil && before.Signers == last.Signers && before.People == last.People {
			h = h[:n-1] // not needed to verify its successor
		}
	}
	return append(slices.Clone(h), next)
}

// Encode returns the content of HistoryFile.
func (h History) Encode() []byte {
	raw, _ := json.Marshal(h) // only strings
	return raw
}

// PolicyStatus is what a hub knows of its fleet's policy.
type PolicyStatus struct {
	// Current is the last policy of History. Without a history, it has the signers and people of the newest release, if any.
	Current Policy  `json:"current"`
	History History `json:"history"`
	// Proposals are policies that people have signed and nobody has published yet.
	Proposals []SignedPolicy `json:"proposals"`
	// Published is the git commit of the newest release for all hosts.
	Published string `json:"published,omitempty"`
	// Staged is set if the newest release is for some hosts only.
	Staged *Staged `json:"staged,omitempty"`
	// Versions has the names of the hosts that have reported, by their version of gyrum.
	Versions map[string][]string `json:"versions,omitempty"`
	// UndoOn has the default of an approval's undo_on for each release.
	UndoOn UndoSettings `json:"undo_on,omitempty"`
}

// Authority returns the policy that decides about a successor with these signers. The first policy of a hub vouches for itself.
func (s *PolicyStatus) Authority(signers string) Policy {
	if s.Current.Signers == "" {
		return Policy{Signers: signers}
	}
	return s.Current
}

// PolicyQuery asks a hub for its PolicyStatus. A signer without an account at the hub signs it.
type PolicyQuery struct {
	At        time.Time `json:"at"`
	Namespace string    `json:"namespace"`
	Signature string    `json:"signature"`
}

// Signed returns the text to sign.
func (q PolicyQuery) Signed(hub string) []byte {
	return []byte("read the policy of gyrum-hub " + hub + " at " + q.At.UTC().Format(time.RFC3339))
}
