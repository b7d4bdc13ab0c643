package main

import (
	"context"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"

	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/util/poll"
)

// cacheDir has the compiled plugins for all tests.
var cacheDir string

// patience is how long a test waits for something that has to happen.
const patience = poll.Limit

func TestMain(m *testing.M) {
	plugin.ServeModule()
	serveNATS()
	serveAsProgram()
	if dir := os.Getenv(serveEnv); dir != "" {
		f := flags{config: filepath.Join(dir, "config.yaml"), state: filepath.Join(dir, "state")}
		if err := f.serve(context.Background()); err != nil {
			panic(err)
		}
		return
	}
	if dir, err := os.UserCacheDir(); err == nil {
		cacheDir = filepath.Join(dir, "gyrum-tests")
	}

	code := m.Run()
	_ = os.RemoveAll(commandLine.dir) // it is only a temporary directory
	os.Exit(code)
}

var portsTaken atomic.Int32

// freePort returns a port below Linux's ephemeral range, so that no other socket gets it while a hub restarts.
func freePort(t testing.TB) int {
	t.Helper()
	const first, count = 20000, 12000
	for range count {
		port := first + (os.Getpid()*997+int(portsTaken.Add(1)))%count // test processes begin far apart
		if l, err := net.Listen("tcp", "127.0.0.1:"+itoa(port)); err == nil {
			l.Close()
			return port
		}
	}
	t.Fatal("no port is free")
	return 0
}

var quiet = slog.New(slog.DiscardHandler)

func itoa(n int) string { return strconv.Itoa(n) }
