package main

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"testing"

	"github.com/nats-io/nats.go"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/internal/util/poll"
)

// TestPowerCutsLoseNoReport cuts the power of a hub at several moments. The hub's folder is on a file system in an image. At each moment, the image
// has only what the kernel has written to the disk, so a copy of it is what a machine finds after a power cut. The test does not run in
// parallel with others, because the kernel goes on writing to the image while a slow copy is made.
func TestPowerCutsLoseNoReport(t *testing.T) {
	dir := t.TempDir()
	image, folder := filepath.Join(dir, "disk"), filepath.Join(dir, "hub")
	run := func(name string, args ...string) error {
		out, err := exec.Command(name, args...).CombinedOutput()
		if err != nil {
			err = fmt.Errorf("%s %v: %w: %s", name, args, err, out)
		}
		return err
	}
	if err := os.Mkdir(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := run("truncate", "-s", "400M", image); err != nil {
		t.Fatal(err)
	}
	if err := run("mkfs.ext4", "-q", image); err != nil {
		t.Skip("needs mkfs.ext4:", err)
	}
	mount := func(image string) error { return run("mount", "-o", "loop", image, folder) }
	if err := mount(image); err != nil {
		t.Skipf("only root can mount an image: %v", err)
	}
	unmount := func() {
		if !poll.Until(func() bool { return syscall.Unmount(folder, 0) != syscall.EBUSY }) {
			t.Errorf("%s stays busy; detaching it: %v", folder, syscall.Unmount(folder, syscall.MNT_DETACH))
		}
	}
	t.Cleanup(unmount)

	p := newProcessIn(t, folder)
	conn := p.connect()
	var mu sync.Mutex
	stored := map[string]int{} // what the hub has acknowledged, by host
	stop := make(chan struct{})
	var running sync.WaitGroup
	for i := range 8 {
		running.Go(func() {
			host := fmt.Sprintf("h%d", i)
			for number := 1; number <= 150; number++ {
				select {
				case <-stop:
					return
				default:
				}
				m := nats.NewMsg(message.ReportPrefix + host)
				m.Data = make([]byte, 20_000)
				m.Header.Set(message.IDHeader, host+"-"+strconv.Itoa(number))
				var err error
				if !poll.Until(func() bool {
					_, err = conn.RequestMsg(m, patience)
					return !errors.Is(err, nats.ErrNoResponders) // otherwise the hub is still starting
				}) || err != nil {
					t.Error(err)
					return
				}
				mu.Lock()
				stored[host] = number
				mu.Unlock()
			}
		})
	}
	type cut struct {
		image string
		known map[string]int
	}
	var cuts []cut
	config, err := os.Open(filepath.Join(folder, "config.yaml"))
	if err == nil {
		err = errors.Join(config.Sync(), config.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	for i := range 4 {
		var known map[string]int
		if !poll.Until(func() bool {
			mu.Lock()
			defer mu.Unlock()
			known = maps.Clone(stored)
			return known["h0"] >= 20*(i+1)
		}) {
			t.Errorf("the hub does not store reports: %v", known)
			break
		}
		copied := filepath.Join(dir, "cut"+strconv.Itoa(i))
		_ = p.cmd.Process.Signal(syscall.SIGSTOP) // the copy takes some time
		err := run("cp", "--sparse=always", image, copied)
		_ = p.cmd.Process.Signal(syscall.SIGCONT)
		if err != nil {
			t.Fatal(err)
		}
		cuts = append(cuts, cut{copied, known})
	}
	close(stop)
	running.Wait()
	conn.Close()
	p.kill()
	unmount()

	total := 0
	for _, c := range cuts {
		if err := mount(c.image); err != nil {
			t.Fatal(err)
		}
		p.start()
		conn := p.connect()
		s, err := store.Open(t.Context(), conn, store.Limits{Disk: 18 << 30, Copies: 1})
		if err != nil {
			t.Fatal(err)
		}
		for host, want := range c.known {
			total += want
			if found, err := s.History(t.Context(), message.Reports, message.ReportPrefix+host, true); err != nil || len(found) < want {
				t.Errorf("%s: %d of %d reports, %v", host, len(found), want, err)
			}
		}
		conn.Close()
		p.kill()
		unmount()
	}
	if total == 0 {
		t.Error("no report was stored before the power was cut")
	}
	t.Logf("%d power cuts, %d reports", len(cuts), total)
}
