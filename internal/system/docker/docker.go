// Package docker reads the containers of a host's Docker daemon. Whoever can use the daemon's socket is root, so this is the only
// package that opens it. It sends only fixed GET requests, and keeps only the fields of Container and Shared.
//
//	state, err := docker.Local().Read(ctx)
package docker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// Socket is the path of the daemon's socket.
const Socket = "/run/docker.sock"

const (
	// readTime is how long all requests of one Read may take together.
	readTime = 10 * time.Second
	// largestAnswer limits one response. The list takes about 2 kB for each container.
	largestAnswer = 32 << 20
	// parallelRequests is how many containers are requested at the same time.
	parallelRequests = 4
)

// Daemon is the condition of the daemon.
type Daemon int

// The conditions. Unknown comes with an error. Absent means that the host has no socket, which is also so if Docker is installed and
// neither its service nor its socket unit has been started since the boot.
const (
	Unknown Daemon = iota
	Absent
	Stopped
	Running
)

// State is what Read has found.
type State struct {
	Daemon Daemon
	// PID is the process id of a running daemon.
	PID int
	// Containers has all containers of a running daemon, also those that have exited, sorted by name.
	Containers []Container
}

// Reader reads one daemon. The zero value finds no Docker, and makes no system call: use it for an image, a tape or a model of a host.
type Reader struct {
	// Root is the directory that has the host's /run, /proc and /sys.
	Root string
}

// Local returns the reader for this machine.
func Local() Reader { return Reader{Root: "/"} }

// Read returns the daemon's condition and its containers. On a host without Docker, it costs one stat. It does not connect unless
// the daemon runs, because systemd would start it. An error wraps fs.ErrPermission if this user may not use the socket.
func (r Reader) Read(ctx context.Context) (State, error) {
	if r.Root == "" {
		return State{Daemon: Absent}, nil
	}
	_, err := os.Stat(r.path(Socket))
	if errors.Is(err, fs.ErrNotExist) {
		return State{Daemon: Absent}, nil
	}
	if err != nil {
		return State{}, fmt.Errorf("cannot read Docker's containers: %w", err)
	}
	pid, err := r.daemonPID()
	if err != nil {
		return State{}, fmt.Errorf("cannot determine whether Docker runs: %w", err)
	}
	if pid == 0 {
		return State{Daemon: Stopped}, nil
	}
	if r.isShuttingDown(ctx) {
		return State{}, errors.New("cannot read Docker's containers: the daemon is shutting down")
	}
	ctx, cancel := context.WithTimeoutCause(ctx, readTime, fmt.Errorf("the daemon did not answer within %v", readTime))
	defer cancel()
	containers, err := r.containers(ctx)
	if err != nil {
		return State{}, fmt.Errorf("cannot read Docker's containers: %w", err)
	}
	return State{Daemon: Running, PID: pid, Containers: containers}, nil
}

func (r Reader) path(name string) string { return filepath.Join(r.Root, name) }

// containers sends the requests. Their paths have no API version, because no version is accepted by both Docker 20.10 and Docker 29.
// The daemon then uses its own, and the fields that this package reads are the same in all of them.
func (r Reader) containers(ctx context.Context) ([]Container, error) {
	list, err := r.get(ctx, "/containers/json?all=1")
	if err != nil {
		return nil, err
	}
	ids, err := decodeList(list)
	if err != nil {
		return nil, err
	}
	found := make([]Container, len(ids))
	failures := make([]error, parallelRequests)
	var wait sync.WaitGroup
	for worker := range parallelRequests {
		wait.Go(func() {
			for i := worker; i < len(ids) && failures[worker] == nil; i += parallelRequests {
				found[i], failures[worker] = r.container(ctx, ids[i])
			}
		})
	}
	wait.Wait()
	for _, err := range failures {
		if err != nil {
			return nil, err
		}
	}
	found = slices.DeleteFunc(found, func(c Container) bool { return c.ID == "" })
	slices.SortFunc(found, func(a, b Container) int { return strings.Compare(a.Name, b.Name) })
	return found, nil
}

// container returns the zero value for a container that was removed since the list was read.
func (r Reader) container(ctx context.Context, id string) (Container, error) {
	body, err := r.get(ctx, "/containers/"+id+"/json")
	if errors.Is(err, errNotFound) {
		return Container{}, nil
	}
	if err != nil {
		return Container{}, fmt.Errorf("container %.12s: %w", id, err)
	}
	return decodeContainer(body)
}

// get returns the body of a response. With HTTP/1.0, the body has no chunks and ends with the connection, so the program needs no
// HTTP client.
func (r Reader) get(ctx context.Context, path string) ([]byte, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "unix", r.path(Socket))
	if err != nil {
		return nil, causeOf(ctx, err)
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	_, err = io.WriteString(conn, "GET "+path+" HTTP/1.0\r\nHost: docker\r\n\r\n")
	if err != nil {
		return nil, causeOf(ctx, err)
	}
	response, err := io.ReadAll(io.LimitReader(conn, largestAnswer+1))
	if err != nil {
		return nil, causeOf(ctx, err)
	}
	if len(response) > largestAnswer {
		return nil, fmt.Errorf("the daemon's response is larger than %d MiB", largestAnswer>>20)
	}
	return bodyOf(response)
}

// causeOf returns why the context has ended, or else err.
func causeOf(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

var errNotFound = errors.New("the daemon responded with status 404")

// bodyOf returns the body of a successful response. Its errors quote nothing but the status.
func bodyOf(response []byte) ([]byte, error) {
	head, body, isComplete := bytes.Cut(response, []byte("\r\n\r\n"))
	var minor, status int
	_, err := fmt.Sscanf(string(head), "HTTP/1.%d %d", &minor, &status)
	switch {
	case !isComplete || err != nil:
		return nil, errors.New("the daemon's response is not HTTP")
	case status == 404:
		return nil, errNotFound
	case status != 200:
		return nil, fmt.Errorf("the daemon responded with status %d", status)
	}
	return body, nil
}
