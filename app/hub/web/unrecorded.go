package web

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/view"
)

// awaitsReleaseKey exists among the files of releases from a restore until the next release for all
// hosts.
const awaitsReleaseKey = "awaits-release"

// AwaitRelease marks a restored store, whose members may have been removed since its backup.
func AwaitRelease(ctx context.Context, s *store.Store) error {
	return s.Put(ctx, message.Files, awaitsReleaseKey, true)
}

// addUnrecorded tells the publisher of a release for all hosts about the members that it lacks.
func (s *Server) addUnrecorded(ctx context.Context, out *view.Published, tickets map[string]*release.Ticket) error {
	members, err := s.Store.Keys(ctx, message.Hosts)
	if err != nil {
		return err
	}
	out.Unrecorded = slices.DeleteFunc(members, func(name string) bool {
		h, _, _ := s.Fleet.Host(name, time.Now())
		hasJustJoined := h.Registration == nil
		return hasJustJoined || tickets[cmp.Or(h.Pool(), name)] != nil
	})
	slices.Sort(out.Unrecorded)

	_, err = s.Store.Get(ctx, message.Files, awaitsReleaseKey, &out.AfterRestore)
	if errors.Is(err, store.ErrNone) {
		return nil
	}
	return cmp.Or(err, s.Store.Delete(ctx, message.Files, awaitsReleaseKey))
}
