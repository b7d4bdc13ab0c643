package filediff_test

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
)

// privateFiles is a directory of this machine whose files only their owner may read. It is no
// model, because those keep no records of checks.
type privateFiles struct {
	t      *testing.T
	dir    string
	count  int
	config engine.Config
}

// newPrivateFiles returns files of which the host's baseline knows nothing.
func newPrivateFiles(t *testing.T, count int) *privateFiles {
	changetest.NeedRoot(t)
	store := changetest.Plugins(t)
	p := &privateFiles{t: t, dir: t.TempDir(), count: count}
	p.config = engine.Config{Host: "a", StateDir: filepath.Join(t.TempDir(), "state"), Store: store}
	t.Cleanup(func() {
		os.Remove(state.SeenRecords.Of(p.config.StateDir).Path(store.Cache()))
		os.Remove(state.SeenStamp.Of(p.config.StateDir).Path(store.Cache()))
		os.Remove(state.AppliedIndex.Of(p.config.StateDir).Path(store.Cache()))
	})

	p.record(p.open(fmt.Sprintf("- {type: file, path: %s/other, state: absent}\n", p.dir)))
	return p
}

func (p *privateFiles) open(resources string) *engine.Engine {
	p.config.Catalog = changetest.Catalog(p.t, "", resources, p.config.Host)
	e, err := engine.Open(p.config)
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(e.Close)
	return e
}

// record writes what is in sync into the baseline.
func (p *privateFiles) record(e *engine.Engine) {
	if err := e.RecordAdopted(p.t.Context(), nil); err != nil {
		p.t.Fatal(err)
	}
}

// declare returns an engine whose catalog gives each file this line.
func (p *privateFiles) declare(line string) *engine.Engine {
	resources := ""
	for i := range p.count {
		resources += fmt.Sprintf("- {type: file, path: %s/%d, mode: \"0600\", content: %q}\n", p.dir, i, line+"\n")
	}
	return p.open(resources)
}

// edit gives each file this line.
func (p *privateFiles) edit(line string) {
	for i := range p.count {
		if err := os.WriteFile(fmt.Sprint(p.dir, "/", i), []byte(line+"\n"), 0o600); err != nil {
			p.t.Fatal(err)
		}
	}
}

func (p *privateFiles) check(e *engine.Engine) []drift.Item {
	report, err := e.Check(p.t.Context(), engine.CheckOptions{})
	if err != nil {
		p.t.Fatal(err)
	}
	return report.Items
}

// wantShown asserts whether a terminal shows a line of each file as removed.
func (p *privateFiles) wantShown(e *engine.Engine, items []drift.Item, line string, want bool) {
	p.t.Helper()
	if len(items) != p.count {
		p.t.Fatalf("the plan is %+v", items)
	}

	diffOf := filediff.OfPlan(p.t.Context(), e, items, filediff.Detail{Terminal: true}, false)
	for _, it := range items {
		if lines, remark := diffOf(it); slices.Contains(lines, "- "+line) != want {
			p.t.Fatalf("the plan should show %q: %t; it has %q %s", line, want, lines, remark)
		}
	}
}

func TestThePlanOfPrivateFilesAllocatesLinearly(t *testing.T) {
	allocationsOfEach := func(count int) uint64 {
		p := newPrivateFiles(t, count)
		p.edit("old")
		p.check(p.declare("old"))
		e := p.declare("new")
		items := p.check(e)

		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		p.wantShown(e, items, "old", true)
		runtime.ReadMemStats(&after)
		return (after.Mallocs - before.Mallocs) / uint64(count)
	}

	few := allocationsOfEach(20)
	many := allocationsOfEach(160)
	if many > 2*few {
		t.Errorf("a file takes %d allocations among 20, and %d among 160", few, many)
	}
}

func TestEachPlanOfAnEngineKnowsTheLastDeclaredTexts(t *testing.T) {
	p := newPrivateFiles(t, 1)
	e := p.declare("new")
	p.edit("seen")
	p.wantShown(e, p.check(e), "seen", false)

	p.check(p.declare("seen"))
	p.wantShown(e, p.check(e), "seen", true)

	p.edit("recorded")
	p.record(p.declare("recorded"))
	p.wantShown(e, p.check(e), "recorded", true)

	p.edit("seen")
	p.wantShown(e, p.check(e), "seen", false)
}
