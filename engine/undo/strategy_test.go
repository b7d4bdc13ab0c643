package undo

import (
	"fmt"
	"testing"

	"gyrum.ai/internal/drift"
)

func TestStrategies(t *testing.T) {
	restores := drift.Traits{Dispatch: drift.Dispatch{Undo: drift.Redeclare, Restores: []string{"value"}}}
	ownsPackage := drift.Traits{Owns: &drift.Thing{Kind: drift.Package, Field: "name"}}
	for _, tt := range []struct {
		traits                   drift.Traits
		declared, observed, want string
	}{
		{restores, `{"state":"present","value":2}`, `{"value":4294967294,"size":1}`, "map[state:present value:4294967294]"},
		{restores, `{"state":"present","value":2}`, `{}`, "map[state:present]"},
		{restores, `{"state":"present","value":2}`, `null`, "map[state:absent value:2]"},
		{restores, `{"state":"absent"}`, `{"value":[10000000]}`, "map[state:present value:[10000000]]"},
		{drift.Traits{Dispatch: drift.Dispatch{Undo: drift.Redeclare}}, `{"state":"present"}`, `{}`, "it existed before, and its type restores no fields"},
		{drift.Traits{}, `{"state":"present"}`, `{"value":1}`, errUnknownChange.Error()},
		{ownsPackage, `{"name":"a"}`, `{"installed":true,"version":"1"}`, "map[name:a type:package version:1]"},
		{ownsPackage, `{"name":"a"}`, `{"there":true}`, "its type does not support undo"},
	} {
		it := drift.Item{Resource: drift.ResourceRef{Type: "x_a", ID: "x_a:a"}, Declared: []byte(tt.declared), Observed: []byte(tt.observed)}
		r, err := factsOf(nil).thingOf(it, []drift.Type{{Name: "x_a", Traits: tt.traits}}, false).takeBack(false)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(r.Declared)
		}
		if got != tt.want {
			t.Errorf("%s after %s: got %s, want %s", tt.declared, tt.observed, got, tt.want)
		}
	}
}
