package member

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/owntype"
	"gyrum.ai/internal/record/state"
)

// policy is the part of the fleet's policy that this host has accepted.
type policy struct {
	// Joining is set until the first release after a join, which the host takes on the strength of its signers file alone.
	Joining bool `json:"joining,omitempty"`
	// At, Signers and People are those of release.Policy. The signers file decides whose signatures count: root may have edited it.
	At      time.Time `json:"at,omitzero"`
	Signers string    `json:"signers"`
	People  int       `json:"people"`
	// Pending is set while Signers has yet to be written to the signers file, and counts in its place.
	Pending bool          `json:"pending,omitempty"`
	Guard   catalog.Guard `json:"guard"`
}

// ResetPolicy makes a host that joins a hub forget the policy that it has followed so far.
func ResetPolicy(stateDir string) error {
	if err := os.RemoveAll(state.PoolProgress.Path(string(folderOf(stateDir)))); err != nil {
		return err
	}
	return state.Policy.Write(state.OS, string(folderOf(stateDir)), policy{Joining: true})
}

func (p *policy) take(next release.Policy) {
	p.Pending = p.Pending || next.Signers != p.Signers
	p.At, p.Signers, p.People = next.At, next.Signers, next.People
}

// readPolicy returns the host's policy. After an upgrade from a gyrum that stored none, it derives it from the installed catalog.
func (m *Member) readPolicy() (*policy, error) {
	p := &policy{}
	if found, err := state.Policy.Read(state.OS, string(m.folder), p); found || err != nil {
		return p, err
	}
	dir := filepath.Join(string(m.folder), catalogLink)
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return &policy{Joining: true}, nil
	}
	c, err := catalog.Open(dir)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if p.Signers, err = m.signersText(p); err != nil {
		return nil, err
	}
	// The earlier gyrum has verified this release, but has not followed the signers in it.
	var history release.History
	if raw, err := os.ReadFile(filepath.Join(dir, release.HistoryFile)); err == nil && json.Unmarshal(raw, &history) == nil && len(history) > 0 {
		if last, err := history[len(history)-1].Read(m.Hub.Pin); err == nil {
			p.take(last)
		}
	}
	p.People = c.Quorum()
	if p.Guard, err = m.guard(c); err != nil {
		p.Guard = catalog.Guard{Content: "unknown"} // matches no release until a new policy is signed
	}
	return p, state.Policy.Write(state.OS, string(m.folder), p)
}

// guard returns this host's guard in a released catalog.
func (m *Member) guard(c *catalog.Catalog) (catalog.Guard, error) {
	types, err := owntype.Adopt(c)
	if err != nil {
		return catalog.Guard{}, err
	}
	defer types.Close()
	if len(c.HostNames()) > 1 { // the agent prefers a record with the machine's name
		return catalog.Guard{}, errors.New("the release contains records of other hosts")
	}
	plan, found := c.Host(m.Record())
	if plan == nil {
		return catalog.Guard{}, fmt.Errorf("%s", found[0])
	}
	return plan.Guard()
}

// followPolicy advances p through the policies that come with a ticket. It runs before the ticket is verified, because they may
// introduce the publisher's key. lastRelease is the date of the installed release.
func (m *Member) followPolicy(ctx context.Context, p *policy, t *release.Ticket, lastRelease time.Time, fetch fetcher) error {
	history, policies, err := m.readHistory(ctx, t, fetch)
	if err != nil {
		return err
	}
	signers, err := m.signersText(p)
	if err != nil {
		return err
	}
	var accepted *release.Policy
	if p.Joining {
		if accepted, err = m.anchor(t, signers, policies); err != nil {
			return err
		}
		*p = policy{At: accepted.At, Signers: signers, People: accepted.People}
	}
	refusal := errors.New("the hub's policy is older than this host's (after a restore, publish the current catalog)")
	for i, next := range policies {
		if !next.At.After(p.At) {
			continue
		}
		// A key may have signed its own replacement and expired while this host was away. It cannot have done so before the
		// host's last release, which would have brought the change.
		signedAt := slices.MaxFunc([]time.Time{next.At, lastRelease}, time.Time.Compare)
		if _, err := (release.Policy{Signers: signers, People: p.People}).Allows(history[i], signedAt, time.Now()); err != nil {
			refusal = err
			continue // a later one may have the signatures
		}
		accepted = &policies[i]
		if p.take(next); p.Pending {
			signers = p.Signers
		}
	}
	if n := len(policies); n > 0 {
		if last := policies[n-1]; !last.At.Equal(p.At) && last.Signers != p.Signers && last.Signers != signers {
			return fmt.Errorf("release refused: it changes the signers, and %w. %s", refusal, cosignHint)
		}
	}
	if accepted == nil {
		return nil
	}
	guards, err := accepted.ReadGuards(func(digest string) ([]byte, error) { return fetch(ctx, digest) })
	if err != nil {
		return err
	}
	p.Guard = guards[m.Record()]
	return state.Policy.Write(state.OS, string(m.folder), p)
}

const cosignHint = "Have the approvers that this host trusts run gyrum fleet cosign, then publish again"

// readHistory returns the unverified policies that come with a ticket.
func (m *Member) readHistory(ctx context.Context, t *release.Ticket, fetch fetcher) (history release.History, policies []release.Policy, err error) {
	var entry release.Entry
	if err := json.Unmarshal(t.Entry, &entry); err != nil || entry.Files[release.HistoryFile] == "" {
		return nil, nil, err
	}
	raw, err := m.content(ctx, release.HistoryFile, entry.Files[release.HistoryFile], fetch)
	if err == nil {
		err = json.Unmarshal(raw, &history)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", release.HistoryFile, err)
	}
	for _, signed := range history {
		p, err := signed.Read(m.Hub.Pin)
		if err != nil {
			return nil, nil, err
		}
		policies = append(policies, p)
	}
	return history, policies, nil
}

// anchor returns the policy at which a joining host starts: the newest one with the signers of its invitation, or else the newest.
func (m *Member) anchor(t *release.Ticket, invited string, policies []release.Policy) (*release.Policy, error) {
	signers, err := signature.ParseStored([]byte(invited))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", m.SignersFile, err)
	}
	if _, _, err := t.Verify(signers, m.Record()); err != nil {
		return nil, fmt.Errorf("%w; if the signers have changed since this host was invited, invite it again", err)
	}
	for _, p := range slices.Backward(policies) {
		if p.Signers == invited {
			return &p, nil
		}
	}
	if len(policies) == 0 {
		return &release.Policy{}, nil
	}
	return &policies[len(policies)-1], nil
}

// admit returns an error unless the policy allows the catalog in dir, which was released at the given time. The host computes the
// guard from the files themselves, so it does not depend on what the publisher says about them.
func (m *Member) admit(p *policy, dir string, at time.Time) error {
	c, err := catalog.Open(dir)
	if err != nil {
		return err
	}
	defer c.Close()
	if p.People == 0 && c.Quorum() == 0 {
		return nil
	}
	guard, err := m.guard(c)
	if err != nil {
		return err
	}
	if p.People == 0 { // approvals begin with a release that has no signed policy
		p.People, p.Guard = c.Quorum(), guard
		return state.Policy.Write(state.OS, string(m.folder), p)
	}
	if changes := append(release.QuorumChanges(p.People, c.Quorum()), p.Guard.Changes(guard, at)...); len(changes) > 0 {
		return fmt.Errorf("release refused: it %s without the required signatures (%d). %s", strings.Join(changes, ", "), p.People, cosignHint)
	}
	return nil
}
