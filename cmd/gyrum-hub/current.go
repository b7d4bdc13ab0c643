package main

import (
	"context"
	"errors"
	"time"

	"github.com/nats-io/nats.go"

	"gyrum.ai/app/protocol/message"
)

// catchUp is how long the hub may take to read what is stored before its view counts as stale. It is longer than a failover in the store.
const catchUp = 20 * time.Second

var errBehind = errors.New("the hub has not read all stored reports yet")

// verify returns an error unless reports can be stored and the hub has read all that are.
func (h *hub) verify(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, catchUp)
	defer cancel()
	if err := h.store.Probe(ctx); err != nil {
		return err
	}
	err := h.store.Sync(ctx)
	if err != nil && ctx.Err() != nil {
		return errBehind
	}
	return err
}

// current returns an error if the hub's view of the fleet may be out of date.
func (h *hub) current(ctx context.Context) error {
	if trouble := h.trouble.Load().(string); trouble != "" && h.stale.Load() {
		return errors.New(trouble)
	}
	if err := h.store.Outage(); err != nil {
		return err
	}
	if h.external() { // only a write proves a quorum: a leader answers reads for some seconds after it has lost one
		return h.verify(ctx)
	}
	select {
	case <-h.fleet.Ready():
		return nil
	case <-time.After(catchUp):
		return errBehind
	}
}

// serving reports whether the hub worked when it last checked. It sends no request.
func (h *hub) serving() bool {
	select {
	case <-h.fleet.Ready():
		return h.trouble.Load() == "" && h.store.Outage() == nil && h.broker.IsConnected()
	default:
		return false
	}
}

// external reports whether the hub uses NATS servers outside its process.
func (h *hub) external() bool { return h.broker.Address() == "" }

// tell notifies hosts. On a cluster, it repeats news once, because hosts read their catalog from any replica, which may still lack it.
func (h *hub) tell(subject string) error {
	if subject == message.NewsAll && h.store.Clustered() {
		time.AfterFunc(look, func() { _ = h.broker.Tell(subject) }) // hosts also poll
	}
	err := h.broker.Tell(subject)
	if subject == message.NewsAll && errors.Is(err, nats.ErrReconnectBufExceeded) { // watch sends it after the reconnect
		return nil
	}
	return err
}
