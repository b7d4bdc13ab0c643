package plugin

import (
	"strings"
	"testing"
	"testing/fstest"
)

// The program's own manifests are read on first use, and all others at once. A broken one is an error either way.
func TestABrokenManifestIsAnError(t *testing.T) {
	for text, want := range map[string]string{"{": "other.json: plugin manifest", probeManifest: "must be called probe.json"} {
		modules := fstest.MapFS{"probe.json": {Data: []byte(probeManifest)}, "other.json": {Data: []byte(text)}}
		if _, err := NewStore(modules, CacheConfig{}, func(string) {}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("NewStore: got %v, want %q", err, want)
		}
		s := newTestStore(t, modules, CacheConfig{}, testLimits())
		if _, err := s.Info("other"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Info: got %v, want %q", err, want)
		}
		if types := s.Types(); len(types) != 1 || len(types[0].Manifest.Observe) == 0 {
			t.Errorf("the types are %+v, want only probe", types)
		}
	}
}
