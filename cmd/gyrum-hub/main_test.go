package main

import (
	"context"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"gyrum.ai/engine/plugin"
)

// cacheDir has the compiled plugins for all tests.
var cacheDir string

// patience is how long a test waits for something that has to happen.
const patience = time.Minute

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
	os.Exit(m.Run())
}

func freePort(t testing.TB) int {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().(*net.TCPAddr).Port
}

var quiet = slog.New(slog.DiscardHandler)

func itoa(n int) string { return strconv.Itoa(n) }
