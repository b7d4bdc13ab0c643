package web

import (
	"context"
	"errors"
	"net/http"
	"time"

	"gyrum.ai/app/hub/fleet"
	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/engine/catalog"
)

func noPool(name string) error {
	return refuse(http.StatusNotFound, "the hub's catalog has no pool %.63q; add pool to its host record and run gyrum fleet publish", name)
}

// checkInvitation returns an error unless the invitation is for a pool exactly if its name is that of one.
func (s *Server) checkInvitation(in *invite.Entry) error {
	switch isPool := s.Fleet.Pool(in.Host) != nil; {
	case !isPool && in.Pool != "":
		return noPool(in.Host)
	case isPool && (in.Pool != in.Host || in.Count < 1 || in.Replace):
		return refuse(http.StatusBadRequest, "%s is a pool; say with --count how many machines the invitation admits", in.Host)
	}
	return nil
}

// joinPool admits a machine whose request fits the invitation of a pool.
func (s *Server) joinPool(ctx context.Context, entry *invite.Entry, in invite.Request) (*invite.Reply, error) {
	pool := s.Fleet.Pool(entry.Pool)
	if pool == nil {
		return nil, noPool(entry.Pool)
	}
	if _, _, taken := s.Fleet.Host(in.Host, time.Now()); taken || s.Fleet.Pool(in.Host) != nil || !catalog.IsHostName(in.Host) {
		return nil, refuse(http.StatusConflict, "the name %.63q is taken or is not a DNS name; join again", in.Host)
	}
	if err := s.mayJoin(ctx, in.Host, false); err != nil {
		return nil, err
	}
	if err := s.useInvitation(ctx, entry.ID); err != nil {
		return nil, err
	}
	reply, err := s.register(ctx, in.Host, fleet.Registration{Key: in.Key, Pool: entry.Pool, ExpireAfter: pool.ExpireAfter})
	if err != nil {
		return nil, err
	}
	entry.Sign(reply, in.Key)
	return reply, pool.Give(ctx, s.Store, in.Host)
}

// useInvitation counts one machine. Many may join at once, through several hubs.
func (s *Server) useInvitation(ctx context.Context, id string) error {
	for {
		var entry invite.Entry
		revision, err := s.Store.Get(ctx, message.Invites, id, &entry)
		if err != nil {
			return err
		}
		if entry.Count--; entry.Count < 0 {
			return refuse(http.StatusForbidden, "the invitation is used up; create another with gyrum fleet invite %s --count N", entry.Pool)
		}
		if err := s.Store.Update(ctx, message.Invites, id, entry, revision); !errors.Is(err, store.ErrChanged) {
			return err
		}
	}
}

// revokeInvitations deletes all invitations of a pool. Its members stay.
func (s *Server) revokeInvitations(r *http.Request, who *view.Session, _ struct{}) (any, error) {
	ctx, pool := r.Context(), r.PathValue("pool")
	if s.Fleet.Pool(pool) == nil {
		return nil, noPool(pool)
	}
	ids, err := s.Store.Keys(ctx, message.Invites)
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		var entry invite.Entry
		if _, err = s.Store.Get(ctx, message.Invites, id, &entry); err == nil && entry.Pool == pool {
			err = s.Store.Delete(ctx, message.Invites, id)
		}
		if err != nil && !errors.Is(err, store.ErrNone) {
			return nil, err
		}
	}
	return struct{}{}, s.Store.Record(ctx, view.Event{Kind: "invitations-revoked", Who: who.Name, Text: who.Name + " revoked the invitations of pool " + pool})
}

func (s *Server) poolStates(r *http.Request, _ *view.Session, _ struct{}) (any, error) {
	if pool := s.Fleet.Pool(r.PathValue("pool")); pool != nil {
		return pool.PoolStates, nil
	}
	return nil, noPool(r.PathValue("pool"))
}

// recipients returns the age keys of hosts. Clients verify them.
func (s *Server) recipients(r *http.Request, _ *view.Session, _ struct{}) (any, error) {
	if err := s.Store.Sync(r.Context()); err != nil { // a host may have joined a moment ago
		return nil, err
	}
	return s.Fleet.Recipients(), nil
}
