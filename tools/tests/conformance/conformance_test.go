// Package conformance runs the engine's conformance suite on all built plugins. The hosts and resources come from the
// test cases of each type.
package conformance

import (
	"os"
	"path/filepath"
	"testing"

	"gyrum.ai/engine/plugin"
	"gyrum.ai/engine/plugin/conformance"
	"gyrum.ai/internal/drift"
	"gyrum.ai/plugins"
	"gyrum.ai/plugins/corpus"
	"gyrum.ai/plugins/guest"
	"gyrum.ai/tools/internal/plugincache"
)

func TestEveryPlugin(t *testing.T) {
	manifests, err := filepath.Glob("../../../plugins/*/plugin.cue")
	if err != nil || len(manifests) == 0 {
		t.Fatalf("no plugins: %v", err)
	}
	cache := plugincache.New(t)
	for _, m := range manifests {
		dir := filepath.Dir(m)
		typ := filepath.Base(dir)
		t.Run(typ, func(t *testing.T) {
			if _, err := plugins.Modules().Open(typ + ".observe.wasm"); err != nil {
				t.Fatalf("%v: run make plugins", err)
			}
			cases, err := corpus.Load(os.DirFS(filepath.Join(dir, "testdata", "cases")))
			if err != nil {
				t.Fatal(err)
			}
			var scenes []conformance.Scene
			for i := range cases {
				raw := guest.Encode(cases[i].Declared)
				r := drift.Resource{Role: "role", Type: typ, ID: cases[i].Declared.GetText("id"), View: raw, Declared: raw}
				scenes = append(scenes, conformance.Scene{Resource: r, Host: &cases[i]})
			}
			conformance.Run(t, conformance.Subject{
				Modules: plugins.Modules(),
				Type:    typ,
				Scenes:  scenes,
				Cache:   cache,
				Options: []plugin.StoreOption{plugin.ProgramsOwn()},
			})
		})
	}
}
