// Package approval lets people approve a change for many hosts with one signature. Hosts verify it themselves and use it once:
//
//	text := approval.Text{ID: id, Changes: digests, Hosts: "role:web", Why: "no root logins", …}
//	signed, err := text.Sign(time.Now(), sign)                 // on the machine of an approver
//	decision := approval.Decide(&record, site)                         // on each host
//	next, changed := record.Advance(time.Now(), progress)               // on the hub
//
// The signed text has everything that a host obeys: what changes, where, in which order, and until when. So a hub that was broken into can
// delay or stop a change. It cannot change anything itself, and it cannot make hosts begin earlier.
package approval

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/util/canonical"
)

// Schema is the version of the signed text.
const Schema = "https://gyrum.ai/schemas/approval.v1.json"

// Longest is how long an approval can be valid.
const Longest = 30 * 24 * time.Hour

// tolerance is how far the clocks of an approver and a host may be apart.
const tolerance = 5 * time.Minute

// Text is what an approver signs.
type Text struct {
	Schema string `json:"schema"`
	// ID is a ULID. A host applies one approval once.
	ID string `json:"id"`
	// Changes are the change digests that are approved. A host whose plan has another digest does nothing.
	Changes []string `json:"changes"`
	// What says in words what changes, with the digest of each single change. It is for people: hosts compare Changes.
	What []What `json:"what,omitempty"`
	// Only and Skip select the part of a host that changes, like the flags of gyrum apply.
	Only []string `json:"only,omitempty"`
	Skip []string `json:"skip,omitempty"`
	// Hosts is a filter that the host compares with its own record in the catalog.
	Hosts string `json:"hosts"`
	// Targets has the hosts that the approver saw, by their change digest. No other host applies the approval. If it is empty, as in
	// approvals from older versions, Hosts alone selects them.
	Targets map[string][]string `json:"targets,omitempty"`
	// Waves has the names of the hosts that change before the others. All others follow after the last of these waves.
	Waves [][]string `json:"waves,omitempty"`
	// Soak is how long the hosts of a wave must stay healthy after their apply, such as 10m.
	Soak string `json:"soak"`
	// MaxFailures is how many hosts may fail before the rollout stops.
	MaxFailures int    `json:"max_failures"`
	Why         string `json:"why"`
	// Undo is the ID of the rollout that the hosts undo. Changes then has the digests of their undo plans.
	Undo string `json:"undo,omitempty"`
	// UndoOn is the policy for automatic undos, like --undo-on of gyrum apply. It counts only if
	// every signer's text has it.
	UndoOn string `json:"undo_on,omitempty"`
	// UndoOnFailure lets a host that fails undo its own apply.
	UndoOnFailure bool `json:"undo_on_failure,omitempty"`
	// Pools has the StateDigest of each pool whose new members may apply that state once the rollout is done.
	Pools map[string]string `json:"pools,omitempty"`
	// Patch is set if the hosts upgrade packages. Changes then has the PatchDigest of their versions.
	Patch *Patch `json:"patch,omitempty"`
	// NotAfter is when the approval ends, also for hosts that have not begun.
	NotAfter time.Time `json:"not_after"`
	// At is when it was signed. Only that differs if several people sign the same approval.
	At time.Time `json:"at"`
}

// What is a single change in words.
type What struct {
	Digest string `json:"digest"`
	// Key is where the hub's pages have the change.
	Key  string `json:"key,omitempty"`
	Text string `json:"text"`
}

// Signed is a text with its signature.
type Signed struct {
	Text      string `json:"text"`
	Signature string `json:"signature"`
}

// Sign signs the text. The key says who signs it.
func (t Text) Sign(at time.Time, sign func(text []byte) ([]byte, error)) (Signed, error) {
	t.Schema, t.At = t.schema(), at.UTC().Truncate(time.Second)
	if err := t.check(); err != nil {
		return Signed{}, err
	}
	text, err := canonical.Marshal(t)
	if err != nil {
		return Signed{}, err
	}
	signed, err := sign(text)
	return Signed{string(text), string(signed)}, err
}

// check returns an error for a text that no host would follow.
func (t *Text) check() error {
	f, err := filter.Parse(t.Hosts)
	soak, wrong := time.ParseDuration(t.Soak)
	switch {
	case t.Schema != t.schema():
		return fmt.Errorf("the approval has the format %s, which this gyrum does not know; upgrade gyrum", t.Schema)
	case err != nil:
		return fmt.Errorf("hosts: %w", err)
	case !f.Fixed():
		return fmt.Errorf("hosts: %s: a host can verify only its name, its roles and its labels", t.Hosts)
	case wrong != nil || soak < 0:
		return fmt.Errorf("soak: %s is not a duration such as 10m", t.Soak)
	case t.NotAfter.Sub(t.At) > Longest || !t.NotAfter.After(t.At):
		return fmt.Errorf("an approval ends after it was signed, and at most %d days later", Longest/(24*time.Hour))
	case !isID(t.ID):
		return fmt.Errorf("%q is not a ULID, which identifies an approval", t.ID)
	case t.Undo != "" && (!isID(t.Undo) || t.Undo == t.ID || len(t.Targets) == 0 || t.UndoOnFailure || len(t.Pools) > 0):
		return errors.New("an undo names another rollout and its hosts, and approves nothing else")
	case len(t.Changes) == 0 || t.MaxFailures < 0:
		return errors.New("the approval is not complete")
	}
	return cmp.Or(t.checkUndoOn(), t.checkPatch())
}

// isID reports whether a text is a ULID.
func isID(text string) bool {
	return len(text) == 26 && strings.Trim(text, "0123456789ABCDEFGHJKMNPQRSTVWXYZ") == ""
}

// Valid is an approval whose signatures count.
type Valid struct {
	Text
	// People are those who have signed.
	People []string
	// Since is when the last signature was made that the approval needed.
	Since time.Time
	hosts filter.Filter
	soak  time.Duration
}

// ErrMoreSignatures is wrapped by the error for an approval that lacks signatures, and has no other fault.
var ErrMoreSignatures = errors.New("more signatures are required")

// Verify returns the approval if enough people have signed it.
func Verify(signed []Signed, signers signature.Signers, people int) (*Valid, error) {
	v, times := &Valid{}, []time.Time{}
	for i, s := range signed {
		by, err := signers.Verify(signature.Approval, []byte(s.Text), []byte(s.Signature))
		if err != nil {
			return nil, err
		}
		t, err := s.read()
		if err != nil {
			return nil, err
		}
		if i == 0 {
			v.Text = t
		} else if v.Text, t = sharedUndoOn(v.Text, t); !v.same(t) {
			return nil, fmt.Errorf("%s and %s have signed different approvals; if their versions of gyrum differ, upgrade the older one", v.People[0], by)
		}
		if !slices.Contains(v.People, by) {
			v.People, times = append(v.People, by), append(times, t.At)
		}
	}
	people = max(1, people)
	if len(v.People) < people {
		return nil, fmt.Errorf("%w: %d of %d have (%s)", ErrMoreSignatures, len(v.People), people, strings.Join(v.People, ", "))
	}
	slices.SortFunc(times, time.Time.Compare)
	v.complete(times[people-1])
	return v, nil
}

func (s *Signed) read() (t Text, err error) {
	if err := json.Unmarshal([]byte(s.Text), &t); err != nil {
		return t, fmt.Errorf("the approval: %w", err)
	}
	return t, t.check()
}

func (v *Valid) complete(since time.Time) {
	v.Since = since
	v.hosts, _ = filter.Parse(v.Hosts) // check has parsed both
	v.soak, _ = time.ParseDuration(v.Soak)
}

// Read returns an approval without looking at its signatures. It is for a hub, which only passes approvals on.
func Read(signed []Signed) (*Valid, error) {
	if len(signed) == 0 {
		return nil, errors.New("the approval has no signature")
	}
	v := &Valid{}
	var since time.Time
	for i, s := range signed {
		t, err := s.read()
		if err != nil {
			return nil, err
		}
		if i > 0 {
			_, t = sharedUndoOn(v.Text, t)
		}
		if v.Text = t; t.At.After(since) {
			since = t.At
		}
	}
	v.complete(since)
	return v, nil
}

// same reports whether two texts differ only in when they were signed.
func (t Text) same(other Text) bool {
	other.At = t.At
	a, errA := canonical.Marshal(t)
	b, errB := canonical.Marshal(other)
	return errA == nil && errB == nil && string(a) == string(b)
}

// Wave returns the wave in which a host changes, counted from 0.
func (t *Text) Wave(host string) int {
	if i := slices.IndexFunc(t.Waves, func(names []string) bool { return slices.Contains(names, host) }); i >= 0 {
		return i
	}
	return len(t.Waves)
}

// Covers reports whether the approval lets a host apply the plan with this change digest.
func (t *Text) Covers(host, change string) bool {
	return slices.Contains(t.Changes, change) && (len(t.Targets) == 0 || slices.Contains(t.Targets[change], host))
}

// names reports whether the approval has a change for a host.
func (t *Text) names(host string) bool {
	return len(t.Targets) == 0 || slices.ContainsFunc(t.Changes, func(change string) bool { return slices.Contains(t.Targets[change], host) })
}

// SoakTime returns Soak as a duration.
func (v *Valid) SoakTime() time.Duration { return v.soak }

// Concerns reports whether a host matches the filter of the approval.
func (v *Valid) Concerns(h *filter.Host) bool { return v.hosts.Match(h, v.Since) }

// Begins is the earliest time at which a wave may begin. It follows from the signed text alone, so no hub can bring it forward.
func (v *Valid) Begins(wave int) time.Time { return v.Since.Add(time.Duration(wave) * v.soak) }
