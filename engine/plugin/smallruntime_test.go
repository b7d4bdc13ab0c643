package plugin

import (
	"strings"
	"testing"
)

// The module grows to 100 MiB and writes to its end. If that works, it returns without an answer.
func TestOnlyABuiltInModuleGetsRoomForGarbage(t *testing.T) {
	const grow = "i32.const 1600\nmemory.grow\ndrop\n"
	const write = "i32.const 104857600\ni32.const 0\ni32.const 1\nmemory.fill\n"
	module := bare(1, grow+write+"i32.const 0", nil)
	ordinary := probeFS(probeManifest, module)
	small := probeFS(strings.Replace(probeManifest, "{", `{"small_runtime":true,`, 1), module)
	const hadRoom, trapped = "returned without an answer", "out of bounds memory access"

	for name, c := range map[string]struct {
		store *Store
		want  string
	}{
		"built in, with the small runtime": {newTestStore(t, small, CacheConfig{}, testLimits()), hadRoom},
		"built in, with Go's runtime":      {newTestStore(t, ordinary, CacheConfig{}, testLimits()), trapped},
		"custom":                           {foreignStore(t, small, testLimits()), trapped},
	} {
		err := runBare(t.Context(), c.store)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %s", name, err, c.want)
		}
	}
}
