package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"time"

	"github.com/nats-io/nats.go"

	"gyrum.ai/app/hub/fleet"
	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
)

const (
	// look is how often the hub looks at its store and at the disk.
	look = 5 * time.Second
	// leastFree is how many percent of the disk have to be free for new hosts, and full is where the disk counts as full.
	leastFree, full = 10, 1
	// farBehind is how many reports the hub may not have read yet.
	farBehind = 20_000
)

// errAgain is the error for a hub that has to start anew in the same process.
var errAgain = errors.New("the hub is restarting")

// enough is how much of a disk counts, in bytes. A tenth of a large disk is more than a hub ever needs.
const enough = 20 << 30

// space returns how many bytes are free on a disk, and how many percent of it. Of a large disk, only a part counts.
func space(folder string) (free uint64, percent int) {
	var disk syscall.Statfs_t
	if err := syscall.Statfs(folder, &disk); err != nil || disk.Blocks == 0 {
		return 0, 100
	}
	return shareOf(disk.Bavail*uint64(disk.Bsize), disk.Blocks*uint64(disk.Bsize))
}

func shareOf(free, size uint64) (uint64, int) { return free, int(min(100, 100*free/min(size, enough))) }

// watch starts the hub anew when a full disk has space again. The server for messages does not write to a stream any more after an error, even if
// it could. Nothing is lost: hosts keep what was not acknowledged.
func (h *hub) watch(ctx context.Context, stop context.CancelCauseFunc) {
	tick := time.NewTicker(look)
	defer tick.Stop()
	failed, reconnects := false, uint64(0)
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		_, free := space(h.state)
		err := h.broker.WriteError()
		if err == nil {
			err = h.verify(ctx)
		}
		if ctx.Err() != nil {
			return
		}
		h.stale.Store(err != nil)
		was := h.trouble.Load().(string)
		text := ""
		switch {
		case free <= full && !h.external():
			text = "the disk with " + h.state + " is full; hosts keep their reports until there is space"
		case errors.Is(err, store.ErrUnavailable), errors.Is(err, errBehind):
			text = err.Error()
		case err != nil:
			text = "messages cannot be stored: " + err.Error()
		}
		if h.trouble.Store(text); text != was {
			say(cmp.Or(text, "the hub's storage works again"))
			h.fleet.Refresh()
		}
		if now := h.broker.Stats().Reconnects; text == "" && (was != "" || now != reconnects) { // hosts may have missed news, or hold reports
			reconnects = now
			_ = h.tell(message.NewsAll) // hosts also poll
		}
		slow := errors.Is(err, errBehind) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, nats.ErrTimeout) // it writes, but not fast
		if failed = failed || text != "" && !slow; failed && free > full && err != nil {
			if !h.external() { // an external cluster has its own people
				say("the hub is restarting, because its disk has space")
				stop(errAgain)
				return
			}
			failed = false
		}
		failed = failed && err != nil
	}
}

// stopRollouts stops all rollouts after a failure of the storage, during which nobody could stop one.
func (h *hub) stopRollouts(ctx context.Context) {
	if err := fleet.StopAll(ctx, h.store, "the hub's storage failed, so a stop request may have been lost"); err != nil {
		say("rollouts cannot be stopped: " + err.Error())
	}
}

// health returns what the hub needs, and whether it has that.
func (h *hub) health(ctx context.Context) []view.Health {
	checks := []view.Health{{Name: "Messages", Good: h.broker.IsConnected(), Text: "the connection to NATS is " + strings.ToLower(h.broker.Status().String())}}
	var stats store.Stats
	err := h.current(ctx)
	if trouble := h.trouble.Load().(string); trouble != "" {
		err = errors.New(trouble)
	}
	if err == nil {
		stats, err = h.store.Stats(ctx)
	}
	if err != nil {
		checks = append(checks, view.Health{Name: "Storage", Text: err.Error()})
	} else {
		checks = append(checks, view.Health{Name: "Storage", Good: true, Text: fmt.Sprintf("%d MiB of messages", stats.Bytes>>20)})
		behind := max(0, int64(stats.Reports)-int64(h.fleet.Read()))
		text := "all are on these pages"
		if behind > 0 {
			text = fmt.Sprintf("%d are not on these pages yet", behind)
		}
		checks = append(checks, view.Health{Name: "Reports", Good: behind < farBehind, Text: text})
	}
	free, percent := space(h.state)
	return append(checks, view.Health{Name: "Disk", Good: percent >= leastFree, Text: fmt.Sprintf("%d MiB of the disk with %s are free", free>>20, h.state)})
}
