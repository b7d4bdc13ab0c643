package apply

import (
	"context"
	"errors"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/readers"
)

func TestFilesThatAreDroppedWithARefusedOneAreHeldBack(t *testing.T) {
	typo := file("/srv/typo", "1")
	other := file("/other", "1")
	b := newBench(t, "web", dir("/srv"), typo, other, unit("web.service", other.ID))
	b.fail[typo.ID] = errors.New("not changed: the test refuses it")
	b.fail["directory:/srv"] = readers.Dropped{With: typo.ID}
	b.fail[other.ID] = readers.Dropped{With: typo.ID}
	b.groupFiles()

	result := b.apply()
	for _, it := range result.Executed.Items {
		isCause := it.Resource.ID == typo.ID
		if isCause != (it.Result.Status == drift.Failed) || isCause == (it.HeldBack == typo.ID) {
			t.Errorf("%s is %s, held back by %q", it.Resource.ID, it.Result.Status, it.HeldBack)
		}
	}
	if len(b.did) != 3 {
		t.Errorf("did %q, want each file once and no start", b.did)
	}
}

func TestAMissingAccountIsReportedOnce(t *testing.T) {
	first := file("/a", "1")
	first.Group = "staff"
	second := file("/b", "1")
	second.Group = "staff"
	b := newBench(t, "web", pkg("web"), first, second)

	items := b.apply().Executed.Items
	if len(items) != 3 || items[1].Result.Status != drift.Blocked || items[2].HeldBack != first.ID {
		t.Errorf("the items are %+v", items)
	}
}

// groupFiles lets adjacent files and directories form one group, as the real types do.
func (b *bench) groupFiles() {
	for i, typ := range b.o.Types {
		if typ.Owns != nil && typ.Owns.Field == "path" {
			b.o.Types[i].Batch = drift.BatchFiles
		}
	}
}

func TestARefusedFileDoesNotStopTheFilesOfAnUnrelatedRole(t *testing.T) {
	for _, isUnrelated := range []bool{true, false} {
		certificate := file("/certificate", "1")
		typo := file("/typo", "1")
		b := newBench(t, "shared", certificate, "web", file("/page", "1"), typo)
		b.groupFiles()
		b.fail[certificate.ID] = readers.Dropped{With: typo.ID, IsUnrelated: isUnrelated}
		b.fail["file:/page"] = readers.Dropped{With: typo.ID, IsUnrelated: true}
		b.fail[typo.ID] = errors.New("not changed: the test refuses it")
		b.o.NewExecutor = func(_ context.Context, on host.EffectFunc) (Executor, error) {
			return forgiving{&hand{b.world, on}}, nil
		}

		b.apply()
		isWritten := b.values[certificate.ID] == "1"
		if isWritten != isUnrelated || b.values["file:/page"] != "" {
			t.Errorf("with IsUnrelated %t, the host has %v", isUnrelated, b.values)
		}
	}
}

// forgiving is a hand whose actions fail only in their first group.
type forgiving struct{ *hand }

func (f forgiving) Apply(ctx context.Context, actions []drift.ApplyInput) []drift.ApplyOutput {
	defer clear(f.fail)
	return f.hand.Apply(ctx, actions)
}
