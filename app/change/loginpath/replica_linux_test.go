package loginpath

import (
	"errors"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// As in package main, replicate must not get the first thread and change its namespace.
func init() { runtime.LockOSThread() }

// Each connection is replicated many times, because the kernel's route to a new IPv6 address only
// sometimes comes too late.
func TestAReplicaConnectsAtOnceWithTheSameAddresses(t *testing.T) {
	for _, text := range []string{
		"192.0.2.2 40000 192.0.2.1 22",
		"127.0.0.1 40000 127.0.0.1 22",
		"2001:db8::2 40000 2001:db8::1 22",
		"2001:db8::1 40000 2001:db8::1 22",
		"::1 40000 ::1 22",
	} {
		c := ParseConnection(text)
		for attempt := range 50 {
			client, server, err := replicate(c)
			if errors.Is(err, unix.EPERM) {
				t.Skipf("a network namespace needs root: %v", err)
			}
			if err != nil {
				t.Fatalf("%s, attempt %d: %v", text, attempt, err)
			}

			got := server.RemoteAddr().String() + " " + server.LocalAddr().String()
			client.Close()
			server.Close()

			want := c.Client.String() + " " + c.Server.String()
			if got != want {
				t.Fatalf("sshd would see the addresses %s, want %s", got, want)
			}
		}
	}
}
