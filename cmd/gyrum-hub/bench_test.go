package main

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"gyrum.ai/app/hub/fleet"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/signature/signaturetest"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/engine/plugin/tape"
	"gyrum.ai/internal/util/poll"
	"gyrum.ai/internal/util/seed"
	"gyrum.ai/plugins"
)

// many is how many hosts the benchmarks have.
const many = 10_000

// bigFleet is a hub that knows 10,000 hosts.
func bigFleet(b *testing.B) *testFleet {
	b.Helper()
	f := &testFleet{alice: signaturetest.New("alice"), hosts: map[string]*testHost{}}
	ctx, stop := context.WithCancel(b.Context())
	h, err := start(ctx, &config{Listen: "127.0.0.1:0", Messages: "127.0.0.1:0", Address: "127.0.0.1", Heartbeat: time.Hour, Disk: 20, Copies: 1}, b.TempDir(), "")
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { stop(); h.broker.Close(); h.listen.Close() })
	f.hub = h
	return f
}

// fill gives a fleet its hosts, without the way over the network.
func fill(b *testing.B, f *testFleet) {
	b.Helper()
	s := &simulated{hosts: many, now: time.Now().UTC()}
	if _, err := s.release(f.alice, f.signers()); err != nil {
		b.Fatal(err)
	}
	for i := range many {
		publish(b, f.broker.Conn, s.report(i))
	}
	if !poll.Until(func() bool { return len(f.fleet.View(filter.Filter{}, time.Now()).Hosts) == many }) {
		b.Fatal("the hub does not read all reports")
	}
}

// BenchmarkReports stores reports of 50 KB from many hosts. Each is on the disk when the hub answers.
func BenchmarkReports(b *testing.B) {
	f := bigFleet(b)
	body := make([]byte, 50<<10)
	random := seed.Rand(b)
	for i := range body {
		body[i] = byte(random.Uint32())
	}
	jobs, times := make(chan int), make([]time.Duration, b.N)
	var running sync.WaitGroup
	b.ResetTimer()
	for range 32 {
		running.Go(func() {
			for i := range jobs {
				m := nats.NewMsg(fmt.Sprintf("%sh%d", message.ReportPrefix, i%many))
				m.Data = body
				begun := time.Now()
				if _, err := f.broker.RequestMsg(m, time.Minute); err != nil {
					b.Error(err)
				}
				times[i] = time.Since(begun)
			}
		})
	}
	for i := range b.N {
		jobs <- i
	}
	close(jobs)
	running.Wait()
	b.StopTimer()
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "reports/s")
	b.ReportMetric(percentile(times, 99).Seconds()*1000, "p99-ms")
}

func percentile(times []time.Duration, p int) time.Duration {
	sorted := slices.Sorted(slices.Values(times))
	return sorted[(len(sorted)-1)*p/100]
}

// BenchmarkPages makes the pages of a fleet of 10,000 hosts.
func BenchmarkPages(b *testing.B) {
	f := bigFleet(b)
	fill(b, f)
	handler := f.server.Handler()
	token, err := f.server.Begin(b.Context(), view.Session{Name: "alice", Role: view.Viewer, Until: time.Now().Add(time.Hour)})
	if err != nil {
		b.Fatal(err)
	}
	for _, path := range []string{"/infra", "/infra/hosts", "/infra/hosts?q=state:drift+role:web", "/infra/hosts.json",
		"/infra/hosts?q=package:nginx=installed"} {
		b.Run(strings.ReplaceAll(path, "/", "_"), func(b *testing.B) {
			size, n := 0, 0
			for b.Loop() {
				n++ // people who look at the same page at the same time share it
				r := httptest.NewRequest(http.MethodGet, path+map[bool]string{true: "&", false: "?"}[strings.Contains(path, "?")]+"n="+itoa(n), nil)
				r.Header.Set("Authorization", "Bearer "+token)
				w := httptest.NewRecorder()
				handler.ServeHTTP(w, r)
				if size = w.Body.Len(); w.Code != http.StatusOK {
					b.Fatal(w.Code, w.Body)
				}
			}
			b.ReportMetric(float64(size)/1024, "KiB")
		})
	}
}

// BenchmarkViewers brings the pages of 100 people up to date after something has changed.
func BenchmarkViewers(b *testing.B) {
	f := bigFleet(b)
	fill(b, f)
	handler := f.server.Handler()
	token, err := f.server.Begin(b.Context(), view.Session{Name: "alice", Role: view.Viewer, Until: time.Now().Add(time.Hour)})
	if err != nil {
		b.Fatal(err)
	}
	s := &simulated{hosts: many, now: time.Now().UTC()}
	changed := s.report(0)
	for b.Loop() {
		b.StopTimer()
		before, _ := f.fleet.News()
		changed.Number++
		changed.At = time.Now()
		publish(b, f.broker.Conn, changed)
		if !poll.Until(func() bool { now, _ := f.fleet.News(); return now != before }) {
			b.Fatal("the hub does not read the report")
		}
		b.StartTimer()
		var running sync.WaitGroup
		for range 100 {
			running.Go(func() {
				r := httptest.NewRequest(http.MethodGet, "/infra/hosts", nil)
				r.Header.Set("Authorization", "Bearer "+token)
				r.Header.Set("Gyrum-Live", "1")
				w := httptest.NewRecorder()
				if handler.ServeHTTP(w, r); w.Code != http.StatusOK {
					b.Error(w.Code)
				}
			})
		}
		running.Wait()
	}
}

// BenchmarkStart reads what a hub has stored of 10,000 hosts.
func BenchmarkStart(b *testing.B) {
	f := bigFleet(b)
	fill(b, f)
	heap := func() uint64 {
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return m.HeapAlloc
	}
	for b.Loop() {
		b.StopTimer()
		before := heap()
		b.StartTimer()
		again := fleet.New(time.Now(), time.Hour)
		ctx, stop := context.WithCancel(b.Context())
		if err := again.Follow(ctx, f.hub.store, f.broker.Conn); err != nil {
			b.Fatal(err)
		}
		<-again.Ready()
		stop()
		b.StopTimer()
		b.ReportMetric(float64(int64(heap())-int64(before))/(1<<20), "MiB")
		runtime.KeepAlive(again)
		b.StartTimer()
	}
}

// memory returns how many MiB of memory the hub uses.
func (p *process) memory() float64 {
	raw, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", p.cmd.Process.Pid))
	if err != nil {
		p.t.Fatal(err)
	}
	pages, _ := strconv.Atoi(strings.Fields(string(raw))[1])
	return float64(pages) * float64(os.Getpagesize()) / (1 << 20)
}

// BenchmarkReplay plays the tape of a host against another version of its catalog, as gyrum fleet plan --against does for each host.
func BenchmarkReplay(b *testing.B) {
	dir := b.TempDir()
	var role strings.Builder
	role.WriteString("role: web\nversion: 1\nresources:\n")
	for i := range 50 {
		fmt.Fprintf(&role, "  - {type: file, path: /etc/app/%d.conf, content: hello}\n", i)
	}
	f := &testFleet{t: nil, dir: dir}
	for name, text := range map[string]string{"host-roles/web.yaml": role.String(), "hosts/web-1.yaml": small["hosts/web-1.yaml"]} {
		f.write(name, text)
	}
	types, err := engine.OpenPlugins(plugins.Modules(), cacheDir, nil)
	if err != nil {
		b.Fatal(err)
	}
	defer types.Close()
	f.store = types
	h := &testHost{Host: hosttest.NewHost(), f: f, name: "web-1", dir: b.TempDir()}
	for i := range 50 { // the host is as declared until now
		h.FS.AddFile(fmt.Sprintf("/etc/app/%d.conf", i), "hello", 0o644)
	}
	if err := os.Symlink(dir, filepath.Join(h.dir, "catalog")); err != nil {
		b.Fatal(err)
	}
	e, err := h.engine()
	if err != nil {
		b.Fatal(err)
	}
	defer e.Close()
	_, recorded, err := e.Record(b.Context(), engine.CheckOptions{})
	if err != nil {
		b.Fatal(err)
	}
	f.write("host-roles/web.yaml", strings.Replace(role.String(), "hello", "bye", 1))
	next, err := engine.OpenCatalog(dir, types)
	if err != nil {
		b.Fatal(err)
	}
	defer next.Close()
	var host *catalog.HostPlan
	next.Plans(func(_ string, p *catalog.HostPlan, _ []catalog.Finding) { host = p })
	for _, same := range []bool{true, false} {
		b.Run(map[bool]string{true: "equal hosts", false: "all hosts differ"}[same], func(b *testing.B) {
			var n atomic.Int64
			b.RunParallel(func(run *testing.PB) {
				for run.Next() {
					t := *recorded
					if !same {
						t.Exchanges = append(slices.Clone(t.Exchanges), tape.Exchange{Type: "x", Request: []byte(itoa(int(n.Add(1)))), Reply: []byte("1")})
					}
					if r, err := next.Replay(b.Context(), host, &t); err != nil || len(r.Items) != 1 {
						b.Errorf("%v %v", r, err)
					}
				}
			})
			b.ReportMetric(float64(b.N)/b.Elapsed().Minutes(), "hosts/min")
		})
	}
}
