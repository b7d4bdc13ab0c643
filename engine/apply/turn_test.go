package apply

import (
	"context"
	"slices"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
)

// watching is an executor whose units only prove to keep running once proof is closed.
type watching struct {
	Executor
	world *world
	proof chan struct{}
}

func (w watching) Apply(ctx context.Context, actions []drift.ApplyInput) []drift.ApplyOutput {
	out := w.Executor.Apply(ctx, actions)
	if actions[0].Resource.Type == "systemd_unit" {
		host.Started(ctx)
		host.Started(ctx) // a group can start units in several rounds
		<-w.proof
		w.world.mu.Lock()
		w.world.did = append(w.world.did, "proved "+actions[0].Resource.ID)
		w.world.mu.Unlock()
	}
	return out
}

// While a unit proves to keep running, other work goes on. What may need the unit waits.
func TestOtherWorkGoesOnWhileAUnitIsWatched(t *testing.T) {
	b := newBench(t, "r", unit("u"), "other", file("/b", "1"), unit("v"), file("/c", "1"), "next<r", command("c", false))
	proof := make(chan struct{})
	newExecutor := b.o.NewExecutor
	b.o.NewExecutor = func(ctx context.Context, on host.EffectFunc) (Executor, error) {
		inner, err := newExecutor(ctx, on)
		return watching{inner, b.world, proof}, err
	}
	b.after["file:/c"] = func() { close(proof) } // without it, the apply would hang
	result, err := Run(context.Background(), &b.o)
	if err != nil || result.ExitCode() != drift.ExitOK {
		t.Fatalf("%v, %+v", err, result)
	}
	same(t, "begin", b.did[:4], []string{"start systemd_unit:u", "write file:/b", "start systemd_unit:v", "write file:/c"})
	if slices.Index(b.did, "run command:c") < slices.Index(b.did, "proved systemd_unit:u") {
		t.Errorf("the command did not wait for the unit of a role that its role requires: %q", b.did)
	}
}
