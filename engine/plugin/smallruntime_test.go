package plugin

import (
	"strings"
	"testing"
)

// The module grows to 100 MiB and reads the end of its memory. If that works, it returns without an answer.
func TestOnlyABuiltInModuleGetsRoomForGarbage(t *testing.T) {
	module := bare(1, "i32.const 1600\nmemory.grow\ndrop\ni32.const 104857600\ni32.const 0\ni32.const 1\nmemory.fill\ni32.const 0", nil)
	claim := strings.Replace(probeManifest, "{", `{"small_runtime":true,`, 1)
	const hadRoom, trapped = "returned without an answer", "out of bounds memory access"

	for name, c := range map[string]struct {
		store *Store
		want  string
	}{
		"built in, with the small runtime": {newTestStore(t, probeFS(claim, module), CacheConfig{}, testLimits()), hadRoom},
		"built in, with Go's runtime":      {newTestStore(t, probeFS(probeManifest, module), CacheConfig{}, testLimits()), trapped},
		"custom":                           {foreignStore(t, probeFS(claim, module), testLimits()), trapped},
	} {
		err := runBare(t.Context(), c.store)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %s", name, err, c.want)
		}
	}
}
