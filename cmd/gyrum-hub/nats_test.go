package main

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"gyrum.ai/app/hub/broker"
	"gyrum.ai/app/hub/keys"
	"gyrum.ai/internal/util/poll"
)

const (
	// natsEnv makes the test program a NATS server with this configuration file, so that it can be killed.
	natsEnv = "GYRUM_HUB_TEST_NATS"
	// natsProgramEnv names a nats-server to use instead, to test another version.
	natsProgramEnv = "GYRUM_NATS_SERVER"
)

func serveNATS() {
	file := os.Getenv(natsEnv)
	if file == "" {
		return
	}
	o, err := server.ProcessConfigFile(file)
	if err != nil {
		panic(err)
	}
	s, err := server.NewServer(o)
	if err != nil {
		panic(err)
	}
	s.ConfigureLogger()
	s.Start()
	select {}
}

// eventually repeats try until it succeeds.
func eventually(t testing.TB, what string, try func() error) {
	t.Helper()
	var err error
	if !poll.Until(func() bool { err = try(); return err == nil }) {
		t.Fatalf("never: %s: %v", what, err)
	}
	t.Log(time.Now().Format(time.TimeOnly), what)
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantError returns nil if err contains the text.
func wantError(err error, text string) error {
	if err == nil || !strings.Contains(err.Error(), text) {
		return fmt.Errorf("got %v, want an error with %q", err, text)
	}
	return nil
}

// natsCluster is three NATS servers, each in its own process.
type natsCluster struct {
	t         *testing.T
	dir, urls string
	running   map[string]*exec.Cmd
	conn      *nats.Conn
	js        jetstream.JetStream
}

var natsServers = []string{"n1", "n2", "n3"}

// spareAddresses returns free loopback addresses. Outgoing connections use 127.0.0.1, so none takes the port of a server that is down.
func spareAddresses(t *testing.T, n int) (addresses []string) {
	for range n {
		l, err := net.Listen("tcp", "127.0.0.2:0")
		noError(t, err)
		defer l.Close()
		addresses = append(addresses, l.Addr().String())
	}
	return addresses
}

// newNATSCluster starts a cluster as docs/hub/operations.md describes it, without TLS.
func newNATSCluster(t *testing.T, k *keys.Keys) *natsCluster {
	addresses := spareAddresses(t, 6)
	clients, routes := addresses[:3], addresses[3:]
	c := &natsCluster{t: t, dir: t.TempDir(), urls: "nats://" + strings.Join(clients, ",nats://"), running: map[string]*exec.Cmd{}}
	included, err := k.ServerConfig()
	noError(t, err)
	for i, name := range natsServers {
		dir := filepath.Join(c.dir, name)
		noError(t, os.Mkdir(dir, 0o700))
		noError(t, os.WriteFile(filepath.Join(dir, "gyrum.conf"), []byte(included), 0o600))
		noError(t, os.WriteFile(filepath.Join(dir, "nats.conf"), fmt.Appendf(nil, `server_name: %s
listen: %s
log_file: nats.log
jetstream: {store_dir: %q, max_file_store: 10G}
cluster: {name: gyrum, listen: %q, routes: ["nats://%s"]}
include gyrum.conf
`, name, clients[i], dir, routes[i], strings.Join(routes, `", "nats://`)), 0o600))
	}
	t.Cleanup(func() {
		c.kill(natsServers...)
		for _, name := range natsServers {
			if log, _ := os.ReadFile(filepath.Join(c.dir, name, "nats.log")); t.Failed() {
				t.Logf("%s: %s", name, log[max(0, len(log)-2000):])
			}
		}
	})
	c.start()
	eventually(t, "NATS accepts the hub", func() error {
		b, err := broker.Start(broker.Config{Keys: k, URL: c.urls})
		if err == nil {
			t.Cleanup(b.Close)
			c.conn = b.Conn
		}
		return err
	})
	c.js, err = jetstream.New(c.conn)
	noError(t, err)
	eventually(t, "all servers can hold a stream", func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		if _, err := c.js.CreateStream(ctx, jetstream.StreamConfig{Name: "READY", Replicas: 3}); err != nil {
			return err
		}
		return c.js.DeleteStream(t.Context(), "READY")
	})
	_, err = os.Stat(filepath.Join(c.dir, "n1", "jetstream")) // the included file must not replace store_dir
	noError(t, err)
	return c
}

// start starts the servers that are not running.
func (c *natsCluster) start() {
	self, err := os.Executable()
	noError(c.t, err)
	for _, name := range natsServers {
		if c.running[name] == nil {
			cmd := exec.Command(cmp.Or(os.Getenv(natsProgramEnv), self), "-c", "nats.conf")
			cmd.Dir, cmd.Env, cmd.Stderr = filepath.Join(c.dir, name), append(os.Environ(), natsEnv+"=nats.conf"), os.Stderr
			cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
			noError(c.t, cmd.Start())
			c.running[name] = cmd
		}
	}
}

func (c *natsCluster) kill(names ...string) {
	for _, name := range names {
		if cmd := c.running[name]; cmd != nil {
			_ = cmd.Process.Kill()
			_ = cmd.Wait() // it was killed
			delete(c.running, name)
		}
	}
}

func (c *natsCluster) leader(stream string) (name string) {
	c.t.Helper()
	eventually(c.t, stream+" has a leader", func() error {
		s, err := c.js.Stream(c.t.Context(), stream)
		if err != nil {
			return err
		}
		if name = s.CachedInfo().Cluster.Leader; c.running[name] == nil {
			return fmt.Errorf("its leader is %q", name)
		}
		return nil
	})
	return name
}

// wantReplicas asks NATS how many replicas the hub's streams have.
func (c *natsCluster) wantReplicas(want int) {
	c.t.Helper()
	eventually(c.t, fmt.Sprint("each stream has replicas: ", want), func() error {
		got := map[int]int{}
		streams := c.js.ListStreams(c.t.Context())
		for info := range streams.Info() {
			got[info.Config.Replicas]++
		}
		if len(got) != 1 || got[want] < 9 {
			return fmt.Errorf("streams by number of replicas: %v (%v)", got, streams.Err())
		}
		return nil
	})
}
