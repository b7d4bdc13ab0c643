//go:build linux && amd64

package plugin

import (
	"os"
	"os/exec"
	"slices"
	"testing"

	"gyrum.ai/engine/plugin/internal/codecache"
)

func TestAWarmCacheOnACPUWithoutTheCompiler(t *testing.T) {
	const variable = "GYRUM_TEST_WARM_CACHE"
	if dir := os.Getenv(variable); dir != "" {
		if codecache.RunsNativeCode() {
			t.Fatal("the compiler is still in use")
		}
		cacheTry(t, dir)
		return
	}
	dir := t.TempDir() + "/cache"
	cacheTry(t, dir)
	before := codecache.WrittenIn(dir + "/" + codecache.CompiledDir)
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), variable+"="+dir, "GODEBUG=cpu.sse41=off")
	if out, err := child.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if after := codecache.WrittenIn(dir + "/" + codecache.CompiledDir); len(before) == 0 || !slices.Equal(before, after) {
		t.Errorf("the cache had %v and has %v", before, after)
	}
}
