package files_test

import (
	"testing"

	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
)

func TestAStateFileIsWrittenWithItsDirectories(t *testing.T) {
	tree := files.NewWriteTree(hosttest.NewFS(hosttest.NewPower()), 0)
	var got int
	found, err := state.Agent.Read(tree, "/var/lib/gyrum", &got)
	if found || err != nil {
		t.Errorf("without a state directory: %v, %v", found, err)
	}
	if err := state.Agent.Write(tree, "/var/lib/gyrum", 1); err != nil {
		t.Fatal(err)
	}
	found, err = state.Agent.Read(tree, "/var/lib/gyrum", &got)
	if !found || err != nil || got != 1 {
		t.Errorf("%v, %v, %v", found, got, err)
	}
	for p, mode := range map[string]uint32{"/var/lib/gyrum/agent": 0o700, "/var/lib/gyrum/agent/state.json": 0o600} {
		s, err := tree.Stat(p)
		if err != nil || s.Mode != mode {
			t.Errorf("%s has mode %o: %v", p, s.Mode, err)
		}
	}
}

func TestAStateFileOnAnUntrustedPathIsRefused(t *testing.T) {
	system := hosttest.NewFS(hosttest.NewPower())
	system.AddDir("/home", 0o755, 0, 0)
	system.AddDir("/home/alice", 0o755, 1000, 1000)
	system.AddDir("/home/alice/state", 0o700, 0, 0)
	system.AddFile("/home/alice/state/status.json", "1", 0o600)
	tree := files.NewWriteTree(system, 0)
	_, unread := state.Status.Read(tree, "/home/alice/state", new(int))
	for _, err := range []error{unread, state.Status.Write(tree, "/home/alice/state", 2), state.Status.Remove(tree, "/home/alice/state")} {
		if err == nil || fault.Of(err).Code != fault.UnsafePath {
			t.Errorf("got %v", err)
		}
	}
}
