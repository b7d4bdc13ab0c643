package main

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/util/poll"
)

// A disk with hundreds of free gigabytes is not full, however large it is.
func TestSpaceOnALargeDisk(t *testing.T) {
	const gib = 1 << 30
	for _, c := range []struct {
		free, size uint64
		want       int
	}{{24 * gib, 252 * gib, 100}, {20 * gib, 4000 * gib, 100}, {gib, 252 * gib, 5}, {gib, 10 * gib, 10}, {0, 10 * gib, 0}} {
		if _, got := shareOf(c.free, c.size); got != c.want {
			t.Errorf("%d of %d GiB are free: %d %%, want %d", c.free/gib, c.size/gib, got, c.want)
		}
	}
}

// A full disk must not silence the hub for ever, must lose no report, and must not let a rollout resume that nobody could stop.
func TestAFullDisk(t *testing.T) {
	t.Parallel()
	for stream, subject := range map[string]string{message.Reports: message.ReportPrefix + store.ProbeHost, message.Events: message.EventPrefix + "large"} {
		t.Run("a write to "+stream+" fails", func(t *testing.T) {
			t.Parallel()
			fillTheDisk(t, subject)
		})
	}
}

func fillTheDisk(t *testing.T, subject string) {
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=64m"); err != nil {
		t.Skipf("only root can mount a small disk: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	f := newTestFleetIn(t, small, dir)
	f.publish()
	h := f.join("web-1")
	v := f.await("it differs", func(v *view.Fleet) bool { return v.States[filter.Drift] == 1 })
	f.approve(v, "", nil, func(x *approval.Text) { x.Soak = "1h" })
	f.awaitRollout("it soaks", func(r view.Rollout) bool { return results(r) == "web-1 good" })

	filler, err := os.Create(filepath.Join(dir, "filler"))
	if err != nil {
		t.Fatal(err)
	}
	defer filler.Close()
	for block := make([]byte, 1<<20); ; { // until it is full
		if _, err := filler.Write(block); err != nil {
			break
		}
	}
	noError(t, f.broker.Publish(subject, make([]byte, 64<<10))) // a small message can fit in a page that is allocated already
	if !poll.Until(func() bool { return f.broker.WriteError() != nil }) {
		t.Fatal("the write has not failed")
	}
	noError(t, status.BeginPause(h.FS, hosttest.StateDir, status.Pause{Until: time.Now().Add(time.Hour), Reason: "lunch"}))
	h.check(t.Context())
	f.awaitHealth("Storage", false, "is full")
	if err := filler.Truncate(0); err != nil {
		t.Fatal(err)
	}
	f.awaitHealth("Storage", true, "MiB of messages")
	f.awaitRollout("it is stopped", func(r view.Rollout) bool { return strings.Contains(r.Record.Note, "storage failed") })
	f.await("the report is there", func(v *view.Fleet) bool { return v.States[filter.Paused] == 1 })
}
