package member

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/record/state"
)

const (
	// approvedDir has the approved catalog of the pool, which may be older than the published one.
	approvedDir = "approved"
	// maxAttempts is how often a member applies an approved state that fails. Nobody watches a new machine, whose network may be late.
	maxAttempts = 3
)

// poolProgress is the newest approval that a member of a pool has applied. It outlasts state.UsedApprovals, so that a hub cannot replay older states.
type poolProgress struct {
	ID    string    `json:"id"`
	Since time.Time `json:"since"`
	// Retries is how many more attempts the member may make.
	Retries int `json:"retries,omitempty"`
}

// needs reports whether the member has yet to apply a pool's state. Members that the approvers could see change through the rollout.
func (m *Member) needs(v *approval.Valid, last poolProgress, used []use) bool {
	if v.ID == last.ID {
		u := find(used, v.ID)
		return last.Retries > 0 && u != nil && (u.Result == string(approval.Began) || u.Ongoing)
	}
	if slices.ContainsFunc(v.Changes, func(change string) bool { return v.Covers(m.Host, change) }) {
		return false
	}
	newer := cmp.Or(v.Since.Compare(last.Since), cmp.Compare(v.ID, last.ID)) > 0
	return last.ID == "" || newer && m.JoinedAt.After(v.At.Add(-clockTolerance))
}

// converge starts to apply the approved state of the host's pool, if the host needs that. again reports whether it has to look again soon.
func (m *Member) converge(ctx context.Context, offered json.RawMessage, fetch fetcher) (again bool, err error) {
	if m.Pool == "" || len(offered) == 0 || m.PlanCatalog == nil {
		return false, nil
	}
	var approved approval.PoolState
	var last poolProgress
	used, errUsed := m.used()
	site, errSite := m.site()
	_, errLast := state.PoolProgress.Read(state.OS, string(m.folder), &last)
	if err := errors.Join(errUsed, errSite, errLast, json.Unmarshal(offered, &approved)); err != nil {
		return false, err
	}
	v, err := approved.Verify(m.Pool, site.Signers, site.People)
	switch {
	case err != nil && last.ID == "":
		return false, fmt.Errorf("the approved state of the pool: %w; run gyrum fleet approve pool:%s", err, m.Pool)
	case err != nil || !m.needs(v, last, used): // a signer who leaves does not break the machines that have converged
		return false, nil
	case m.busy(used) || site.Now.Before(site.Frozen) || !v.ForNoHost() && site.Now.Before(v.Begins(len(v.Waves)+1)):
		return true, nil
	}
	next, previous := poolProgress{v.ID, v.Since, maxAttempts - 1}, ""
	if earlier := find(used, v.ID); earlier != nil {
		if site.Now.Sub(earlier.At) < soon {
			return true, nil
		}
		previous = cmp.Or(earlier.Run, earlier.Previous)
	}
	if v.ID == last.ID {
		next.Retries = last.Retries - 1
	}
	dir := filepath.Join(string(m.folder), approvedDir)
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700), m.unpack(ctx, dir, approved.Files, fetch)); err != nil {
		return false, err
	}
	if err := os.WriteFile(filepath.Join(dir, catalog.RevisionFile), nil, 0o600); err != nil {
		return false, err
	}
	return true, m.applyState(ctx, v, dir, next, previous)
}

// applyState applies the catalog in dir. previous is the run of the last attempt.
func (m *Member) applyState(ctx context.Context, v *approval.Valid, dir string, next poolProgress, previous string) error {
	report, err := m.PlanCatalog(ctx, dir)
	if err != nil {
		return err
	}
	if report.PlanHash == "" {
		return errors.New(report.NoPlanHash)
	}
	if report.ChangeDigest == "" {
		next.Retries = 0
		return state.PoolProgress.Write(state.OS, string(m.folder), next)
	}
	before, err := m.health(ctx)
	if err != nil {
		return err
	}
	u := begun(v, report, before)
	u.Previous, u.Until, u.Soak = previous, time.Time{}, 0 // the rollout is over
	if err := errors.Join(m.note(u), state.PoolProgress.Write(state.OS, string(m.folder), next)); err != nil {
		return err
	}
	m.Log(fmt.Sprintf("applying the state of pool %s, which %v approved: %s", m.Pool, v.People, v.Why))
	return m.ApplyCatalog(ctx, dir, report.PlanHash, v.ID, v.People)
}
