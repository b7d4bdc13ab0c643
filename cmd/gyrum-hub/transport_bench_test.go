package main

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"gyrum.ai/app/fleet/network"
	"gyrum.ai/app/hub/keys"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/pipe"
)

// BenchmarkTransports connects 10,000 hosts to a hub process, over the NATS port and then over the HTTPS port. In each iteration, the hub
// asks all hosts for a check, and each stores a report of 50 KB.
func BenchmarkTransports(b *testing.B) {
	for _, transport := range []string{"nats", "websocket"} {
		b.Run(transport, func(b *testing.B) {
			p := newProcess(b)
			hub, heard, begun := p.connect(), make(chan struct{}, many), time.Now()
			hosts := connectHosts(b, p, transport, heard)
			connecting, idle, cpu := time.Since(begun), p.memory(), p.cpuTime()
			body := make([]byte, 50<<10)
			_, _ = rand.Read(body)
			var telling time.Duration
			for b.Loop() {
				begun = time.Now()
				if err := hub.Publish(message.CheckAll, []byte(message.FromHub)); err != nil {
					b.Fatal(err)
				}
				for i := range many {
					select {
					case <-heard:
					case <-time.After(patience):
						b.Fatalf("%d of %d hosts have heard it", i, many)
					}
				}
				telling += time.Since(begun)
				eachHost(b, func(i int) error { return storeReport(b.Context(), hosts[i], "h"+itoa(i), body) })
			}
			reports := float64(b.N * many)
			b.ReportMetric(many/connecting.Seconds(), "connections/s")
			b.ReportMetric(reports/(b.Elapsed()-telling).Seconds(), "reports/s")
			b.ReportMetric(float64((p.cpuTime()-cpu).Microseconds())/reports, "hub-cpu-µs/report")
			b.ReportMetric(float64(telling.Milliseconds())/float64(b.N), "broadcast-ms")
			b.ReportMetric(idle, "connected-MiB")
			b.ReportMetric(p.memory(), "busy-MiB")
		})
	}
}

func connectHosts(b *testing.B, p *process, transport string, heard chan<- struct{}) []*network.Network {
	k, err := keys.Open(filepath.Join(p.dir, "state"))
	if err != nil {
		b.Fatal(err)
	}
	own, err := k.Certificate()
	if err != nil {
		b.Fatal(err)
	}
	route := pipe.Login{URLs: []string{"tls://127.0.0.1:" + itoa(p.ports[1])}, Pin: keys.Pin(own.Leaf)}
	if transport == "websocket" { // without a fallback
		route.Hub, route.URLs[0] = pipe.Hub{Address: "https://127.0.0.1:" + itoa(p.ports[0]), Pin: route.Pin}, "tls://127.0.0.1:"+itoa(freePort(b))
	}
	hosts := make([]*network.Network, many)
	eachHost(b, func(i int) (err error) {
		hosts[i] = network.New(func(e pipe.Event) {
			if e.Message != nil && e.Message.Subject == message.CheckAll {
				heard <- struct{}{}
			}
		})
		b.Cleanup(func() { hosts[i].Close() })
		return logIn(b.Context(), hosts[i], k, "h"+itoa(i), route)
	})
	return hosts
}

// eachHost calls do for all hosts, 32 at a time.
func eachHost(b *testing.B, do func(i int) error) {
	const workers = 32
	var running sync.WaitGroup
	for first := range workers {
		running.Go(func() {
			for i := first; i < many && !b.Failed(); i += workers {
				if err := do(i); err != nil {
					b.Error(err)
				}
			}
		})
	}
	if running.Wait(); b.Failed() {
		b.FailNow()
	}
}

func (p *process) cpuTime() (used time.Duration) {
	raw, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.cmd.Process.Pid))
	if err != nil {
		p.t.Fatal(err)
	}
	for _, field := range strings.Fields(string(raw))[13:15] { // utime and stime
		ticks, _ := strconv.Atoi(field)
		used += time.Duration(ticks) * 10 * time.Millisecond
	}
	return used
}
