package main

import (
	"path/filepath"
	"reflect"
	"testing"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/plugins"
)

// With many types and an empty cache, a small type is interpreted at first and compiled when it is needed again.
func TestAFirstRunInterpretsSmallTypes(t *testing.T) {
	cache := filepath.Join(t.TempDir(), "cache")
	store, err := plugin.NewStore(plugins.Modules(), plugin.CacheConfig{Dir: cache}, func(line string) { t.Error(line) }, plugin.ProgramsOwn())
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	host := fixed(`{"exists":true,"kind":"symlink","target":"/b"}`)
	observe := func(r *plugin.Reading, typ string, resources, compiled int) drift.Observation {
		t.Helper()
		rs := make([]drift.Resource, resources)
		for i := range rs {
			rs[i] = drift.Resource{Type: typ, ID: "a", View: []byte(`{"id":"a","path":"/a","state":"absent"}`)}
		}
		o, err := r.Observe(t.Context(), typ, rs)
		if err != nil || o[0].Observed == nil {
			t.Fatalf("%s: %+v, %v", typ, o, err)
		}
		if entries, _ := filepath.Glob(filepath.Join(cache, "compiled-*", "*", "seal")); len(entries) != compiled {
			t.Errorf("after %s, %d modules are compiled, want %d", typ, len(entries), compiled)
		}
		return o[0]
	}
	first := store.Reading(t.Context(), host)
	first.Warm("file", "symlink", "directory", "user", "group")
	observe(first, "file", 11, 1) // too many resources
	interpreted := observe(first, "symlink", 1, 1)
	observe(first, "directory", 1, 2) // of five types, only one is interpreted
	first.Close()
	if loaded := store.Loaded(); len(loaded) != 3 {
		t.Errorf("loaded: %v", loaded)
	}
	observe(store.Reading(t.Context(), host), "symlink", 1, 2) // the trace answers
	if native := observe(store.Reading(t.Context(), host, plugin.AlwaysRun()), "symlink", 1, 3); !reflect.DeepEqual(native, interpreted) {
		t.Errorf("interpreted %+v, compiled %+v", interpreted, native)
	}
}
