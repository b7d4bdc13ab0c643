package change_test

import (
	"fmt"
	"runtime"
	"testing"

	"gyrum.ai/app/change/changetest"
	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/built"
	"gyrum.ai/plugins"
)

// cost is a number of allocations for an apply and for the warm check after it.
type cost struct{ apply, check int }

// TestAllocationsForEachFile guards the speed with a figure that does not depend on the load. Each limit is about 10 % above the measured
// figure. Before you raise one, compare the times with those of the last release, as docs/dev/performance.md describes.
func TestAllocationsForEachFile(t *testing.T) {
	const files = 500
	limit := cost{apply: 605, check: 185}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2)) // it determines the size of a plugin's batches
	cache := t.TempDir()
	costOfFiles(t, cache, 1) // it compiles the modules

	fewer, more := costOfFiles(t, cache, files), costOfFiles(t, cache, 2*files)
	each := cost{apply: (more.apply - fewer.apply) / files, check: (more.check - fewer.check) / files}
	if each.apply > limit.apply || each.check > limit.check {
		t.Errorf("each file costs %+v allocations; want at most %+v", each, limit)
	}
	t.Logf("each file costs %+v allocations", each)
}

// costOfFiles applies and checks some files on a new machine, with the settings of a new catalog.
func costOfFiles(t *testing.T, cache string, files int) cost {
	built.NeedModules(t)
	store, err := engine.OpenPlugins(plugins.Modules(), cache, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	b := newBench(t, store)
	var resources []string
	for i := range files {
		resources = append(resources, changetest.File(fmt.Sprintf("/etc/%04d-of-%04d.conf", i, files), "value"))
	}
	b.declareWith("id: measured\nstrict: true\n"+prunes+onOutage, resources...)
	check := func() {
		report, err := b.open().Check(t.Context(), engine.CheckOptions{})
		if err != nil || report.ExitCode() != drift.ExitOK {
			t.Fatalf("the check has found %+v: %v", report, err)
		}
	}
	applying := allocationsOf(func() { b.do(apply()).want(drift.ExitOK) })
	check()
	return cost{apply: applying, check: allocationsOf(check)}
}

func allocationsOf(work func()) int {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	work()
	runtime.ReadMemStats(&after)
	return int(after.Mallocs - before.Mallocs)
}
