package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"gyrum.ai/app/hub/broker"
	"gyrum.ai/app/hub/keys"
	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/util/poll"
	"gyrum.ai/internal/util/seed"
	"gyrum.ai/plugins"
)

// serveEnv makes the test program the hub itself, so that it can be killed.
const serveEnv = "GYRUM_HUB_TEST_SERVE"

// killsEnv sets how often the hub is killed.
const killsEnv = "GYRUM_HUB_KILLS"

// process is a hub in a process of its own.
type process struct {
	t     testing.TB
	dir   string
	ports [2]int
	cmd   *exec.Cmd
}

func newProcess(t testing.TB) *process { return newProcessIn(t, t.TempDir()) }

// newProcessIn starts a hub with a folder for its configuration and its state.
func newProcessIn(t testing.TB, dir string) *process {
	p := &process{t: t, dir: dir, ports: [2]int{freePort(t), freePort(t)}}
	text := fmt.Sprintf("listen: 127.0.0.1:%d\nmessages: 127.0.0.1:%d\ndisk: 20\n", p.ports[0], p.ports[1])
	if err := os.WriteFile(filepath.Join(p.dir, "config.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	p.start()
	t.Cleanup(p.kill)
	return p
}

func (p *process) start() {
	p.t.Helper()
	p.cmd = exec.Command(os.Args[0])
	p.cmd.Env = append(os.Environ(), serveEnv+"="+p.dir)
	if err := p.cmd.Start(); err != nil {
		p.t.Fatal(err)
	}
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill()
	_ = p.cmd.Wait() // it was killed
}

// connect connects as the hub itself, which may report for all hosts.
func (p *process) connect() *nats.Conn {
	p.t.Helper()
	state := filepath.Join(p.dir, "state")
	var b *broker.Broker
	eventually(p.t, "the hub starts", func() error {
		if _, err := os.Stat(filepath.Join(state, keys.FileName)); err != nil {
			return err
		}
		k, err := keys.Open(state)
		if err == nil {
			b, err = broker.Start(broker.Config{Keys: k, URL: "tls://127.0.0.1:" + strconv.Itoa(p.ports[1])})
		}
		return err
	})
	p.t.Cleanup(b.Close)
	return b.Conn
}

// TestAKilledHubLosesNoReport kills the hub while reports flow. Each host sends a report again until it is acknowledged.
func TestAKilledHubLosesNoReport(t *testing.T) {
	if testing.Short() {
		t.Skip("restarts the hub many times")
	}
	kills := 4
	if text := os.Getenv(killsEnv); text != "" {
		kills, _ = strconv.Atoi(text)
	}
	const reports = 50 // of each host
	hosts := 40 * kills
	p := newProcess(t)
	conn := p.connect()
	var again, connected atomic.Int64
	body := make([]byte, 5000)
	send := func(host string) error {
		for number := 1; number <= reports; number++ {
			m := nats.NewMsg(message.ReportPrefix + host)
			m.Data = body
			m.Header.Set(message.IDHeader, fmt.Sprintf("%s-%d", host, number))
			m.Header.Set(message.NumberHeader, strconv.Itoa(number))
			for {
				ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
				answer, err := conn.RequestMsgWithContext(ctx, m)
				cancel()
				var ack struct {
					Stream string `json:"stream"`
				}
				if err == nil && json.Unmarshal(answer.Data, &ack) == nil && ack.Stream != "" {
					break
				}
				if t.Context().Err() != nil {
					return t.Context().Err()
				}
				again.Add(1)
				time.Sleep(10 * time.Millisecond)
			}
		}
		connected.Add(1)
		return nil
	}
	work := make(chan string)
	var running sync.WaitGroup
	for range 32 {
		running.Go(func() {
			for host := range work {
				if err := send(host); err != nil {
					t.Error(err)
				}
			}
		})
	}
	done := make(chan struct{})
	go func() {
		for i := range hosts {
			work <- fmt.Sprintf("h%d", i)
		}
		close(work)
		running.Wait()
		close(done)
	}()
	killed := 0
	random := seed.Rand(t)
	for ended := false; !ended; {
		select {
		case <-done:
			ended = true
		case <-time.After(time.Duration(200+random.IntN(600)) * time.Millisecond):
			if killed < kills {
				killed++
				p.kill()
				p.start()
			}
		}
	}
	s, err := store.Open(t.Context(), conn, store.Limits{Disk: 18 << 30, Copies: 1})
	if err != nil {
		t.Fatal(err)
	}
	for i := range hosts {
		host := fmt.Sprintf("h%d", i)
		stored, err := s.History(t.Context(), message.Reports, message.ReportPrefix+host, true)
		if err != nil || len(stored) != reports {
			t.Fatalf("%s: %d of %d reports, %v", host, len(stored), reports, err)
		}
		for j, m := range stored {
			if got := m.Header.Get(message.NumberHeader); got != strconv.Itoa(j+1) {
				t.Fatalf("%s: report %s is at place %d", host, got, j+1)
			}
		}
	}
	if killed == 0 {
		t.Error("all reports were there before the hub was killed")
	}
	t.Logf("%d reports, the hub was killed %d times, %d attempts were repeated", hosts*reports, killed, again.Load())
}

// The store repeats a write that NATS does not acknowledge in time. Both attempts then arrive.
func TestASlowUpdateDoesNotConflictWithItself(t *testing.T) {
	t.Parallel()
	p, ctx := newProcess(t), t.Context()
	conn := p.connect()
	var s *store.Store
	eventually(t, "the store opens", func() (err error) {
		s, err = store.Open(ctx, conn, store.Limits{Disk: 18 << 30, Copies: 1})
		return err
	})
	noError(t, s.Put(ctx, message.Files, "value", 1))
	revision, err := s.Get(ctx, message.Files, "value", new(int))
	noError(t, err)
	for _, want := range []error{nil, store.ErrChanged} { // the second time, the revision is old
		noError(t, p.cmd.Process.Signal(syscall.SIGSTOP))
		_, err := syscall.Wait4(p.cmd.Process.Pid, nil, syscall.WUNTRACED, nil)
		noError(t, err)
		sent, result := conn.Stats().OutMsgs, make(chan error, 1)
		go func() { result <- s.Update(ctx, message.Files, "value", 2, revision) }()
		if !poll.Until(func() bool { return conn.Stats().OutMsgs >= sent+2 }) {
			t.Fatal("the write is not repeated")
		}
		noError(t, p.cmd.Process.Signal(syscall.SIGCONT))
		if err := <-result; !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

// hostEnv makes the test program a host, so that its agent can be killed. It has the host's folder. cacheEnv has the one with compiled plugins.
const hostEnv, cacheEnv = "GYRUM_HUB_TEST_HOST", "GYRUM_HUB_TEST_CACHE"

// TestAKilledAgentLosesNothing kills a host's agent while it reports. What it has found last is on the hub in the end, and no report is there twice.
func TestAKilledAgentLosesNothing(t *testing.T) {
	if testing.Short() {
		t.Skip("restarts the agent many times")
	}
	f, _ := joined(t, small)
	h := f.hosts["web-1"]
	h.stop()
	raw, err := json.Marshal(h.joined)
	if err == nil {
		err = os.WriteFile(filepath.Join(h.dir, "test-membership.json"), raw, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	newest := func() string {
		m, err := f.hub.store.Last(t.Context(), message.Reports, message.ReportPrefix+"web-1")
		noError(t, err)
		return m.Header.Get(message.NumberHeader)
	}
	random := seed.Rand(t)
	for i := range 12 {
		before := newest()
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=TestAgentProcess")
		cmd.Env = append(os.Environ(), hostEnv+"="+h.dir, cacheEnv+"="+cacheDir)
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		if i < 11 {
			if !poll.Until(func() bool { return newest() != before }) {
				t.Fatal("the agent does not report")
			}
			time.Sleep(time.Duration(random.IntN(100)) * time.Millisecond)
			_ = cmd.Process.Kill()
			_ = cmd.Wait() // it was killed
			continue
		}
		f.await("the hub knows what the host has found last", func(v *view.Fleet) bool {
			return len(v.Hosts) == 3 && v.States[filter.InSync] == 1
		})
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}
	stored, err := f.hub.store.History(t.Context(), message.Reports, message.ReportPrefix+"web-1", true)
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for _, m := range stored {
		number := m.Header.Get(message.NumberHeader)
		if seen[number] {
			t.Errorf("report %s is there twice", number)
		}
		seen[number] = true
	}
	if len(stored) < 12 {
		t.Errorf("only %d reports", len(stored))
	}
	t.Logf("%d reports", len(stored))
}

// TestAgentProcess is the host of TestAKilledAgentLosesNothing. It changes all the time, and is as declared in the end.
func TestAgentProcess(t *testing.T) {
	dir := os.Getenv(hostEnv)
	if dir == "" {
		return
	}
	raw, err := os.ReadFile(filepath.Join(dir, "test-membership.json"))
	var m invite.Membership
	if err == nil {
		err = json.Unmarshal(raw, &m)
	}
	if err != nil {
		t.Fatal(err)
	}
	f := &testFleet{t: t}
	if f.store, err = engine.OpenPlugins(plugins.Modules(), os.Getenv(cacheEnv), nil); err != nil {
		t.Fatal(err)
	}
	h := &testHost{Host: hosttest.NewHost(), f: f, name: m.Host, dir: dir}
	h.start(m)
	for i := range 100 {
		h.FS.AddFile("/etc/motd", strconv.Itoa(i), 0o644)
		h.check(t.Context())
	}
	h.FS.AddFile("/etc/motd", "hello", 0o644)
	h.check(t.Context())
	time.Sleep(patience)
}
