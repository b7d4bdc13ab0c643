// Command goproxy writes a commit as a Go module into a directory for GOPROXY, and prints its
// version:
//
//	go run ./tools/goproxy file:///srv/git/gyrum.git HEAD /srv/goproxy
//
// The revision is a commit, a branch, or a version such as v1.2.0. It needs no tag. Unless make
// release has tagged the module, goproxy builds the commit's plugins, which runs code of that
// commit.
//
// The go command finds the repository of a module by asking the host in the module's path. With this directory it need not ask.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"
)

func main() {
	if len(os.Args) != 4 {
		fmt.Fprintln(os.Stderr, "usage: goproxy GIT-URL REVISION DIR\nREVISION is a commit, a branch, or a version such as v1.2.0.")
		os.Exit(64)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM) // so that the clone is removed
	version, err := run(ctx, os.Args[1], os.Args[2], os.Args[3])
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "goproxy:", err)
		os.Exit(1)
	}
	fmt.Println(version)
}

// run adds the module of a revision to the proxy, and returns its version.
func run(ctx context.Context, url, revision, proxy string) (string, error) {
	dir, err := os.MkdirTemp("", "gyrum-goproxy-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)

	c, err := newClone(ctx, url, dir)
	if err != nil {
		return "", err
	}
	t, err := c.resolve(ctx, revision)
	if err != nil {
		return "", err
	}
	if err := c.checkOutModule(ctx, t); err != nil {
		return "", err
	}
	return t.version, publish(proxy, c.dir, t)
}
