package web

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

// planTimeout is how long a host may take to plan an undo. It is below the usual timeout of reverse proxies.
const planTimeout = 50 * time.Second

// planUndo asks a host what undoing a rollout would change.
func (s *Server) planUndo(r *http.Request, _ *view.Session, _ struct{}) (any, error) {
	_, host, known := s.Fleet.Host(r.PathValue("host"), time.Now())
	switch {
	case !known:
		return nil, refuse(http.StatusNotFound, "the hub does not know this host")
	case host.State == filter.Silent || host.State == filter.New:
		return view.UndoPlan{Error: host.State.Name()}, nil
	case host.Outdated:
		return view.UndoPlan{Error: "its gyrum is too old; upgrade it, or run gyrum undo on the host"}, nil
	}
	ctx, cancel := context.WithTimeout(r.Context(), planTimeout)
	defer cancel()
	var plan view.UndoPlan
	raw, err := s.Ask(ctx, message.CheckPrefix+message.Token(host.Name), message.PlanUndo+r.PathValue("id"))
	if err == nil {
		err = json.Unmarshal(raw, &plan)
	}
	if err != nil {
		plan = view.UndoPlan{Error: "no answer: " + err.Error()}
	}
	return plan, nil
}

// prepareRollout checks what a verified approval says about pools and other rollouts, and updates the pools.
func (s *Server) prepareRollout(ctx context.Context, v *approval.Valid, record approval.Record) error {
	for _, other := range s.Fleet.Rollouts() {
		if other.Record.State != approval.Running {
			continue
		}
		if err := v.Conflict(&other.Text); err != nil {
			return &failure{http.StatusConflict, err}
		}
	}
	for name, digest := range v.Pools {
		pool := s.Fleet.Pool(name)
		if pool == nil || approval.StateDigest(name, pool.Files) != digest {
			return refuse(http.StatusConflict, "the catalog of pool %.63q has changed in the meantime; begin a new approval", name)
		}
		if err := pool.Propose(ctx, s.Store, v.ID); err != nil {
			return err
		}
	}
	if v.Undo == "" {
		return nil
	}
	var undone approval.Record
	if _, err := s.Store.Get(ctx, message.Approvals, v.Undo, &undone); err != nil {
		return fmt.Errorf("rollout %s: %w", v.Undo, err)
	}
	if !undone.Ended() {
		return refuse(http.StatusConflict, "rollout %s has not ended; stop it first", v.Undo)
	}
	signed, err := approval.Read(undone.Signed)
	if err != nil || record.State != approval.Running {
		return err
	}
	return s.Fleet.Withdraw(ctx, s.Store, v, signed.Pools)
}
