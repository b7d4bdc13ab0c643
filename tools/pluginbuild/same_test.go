package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
	"gyrum.ai/plugins/corpus"
	"gyrum.ai/plugins/guest"
)

// conversation runs the three phases for some copies of a case's resource, and returns everything
// that the plugin has sent. A module remembers some replies, so a repeated question is listed once.
func conversation(p corpus.Plugin, c corpus.Case, copies int) (sent []string) {
	defer func() {
		if recover() != nil { // a native plugin panics where a module traps
			sent = append(sent, "crashed")
		}
	}()

	replies := map[string][]byte{}
	ask := func(capability string, request []byte) []byte {
		question := capability + " " + string(request)
		if replies[question] == nil {
			sent = append(sent, question)
			reply, ok := c.Reply(capability, request)
			if !ok {
				reply = []byte("{}")
			}
			replies[question] = reply
		}
		return replies[question]
	}
	batchOf := func(resource guest.Value) []byte {
		resources := slices.Repeat([]guest.Value{resource}, copies)
		return guest.Encode(guest.Object().With("resources", guest.List(resources...)))
	}
	firstResult := func(answer []byte, status int32) guest.Value {
		if status == crashed {
			panic("the module has trapped")
		}
		sent = append(sent, fmt.Sprintf("%d %s", status, answer))
		decoded, _ := guest.Decode(answer)
		return decoded.Get("results").Items()[0]
	}

	seen := firstResult(p.Observe(ask, batchOf(c.Declared)))
	state := guest.Object().With("declared", c.Declared).
		With("observed", seen.Get("observed")).With("facts", seen.Get("facts"))
	decision := firstResult(p.Diff(batchOf(state.With("changing", c.Changing))))
	if !decision.IsNull() {
		firstResult(p.Apply(ask, batchOf(state.With("action", decision))))
	}
	return sent
}

// comparison has a type in both forms, and its cases.
type comparison struct {
	t       *testing.T
	native  corpus.Plugin
	observe *bareModule
	apply   *bareModule
	cases   []corpus.Case
}

func newComparison(t *testing.T, dist, typ string) *comparison {
	t.Helper()
	logic, ok := nativeLogic[typ]
	if !ok {
		t.Fatalf("add %s to nativeLogic", typ)
	}
	cases, err := corpus.Load(os.DirFS(filepath.Join("../../plugins", typ, "testdata", "cases")))
	if err != nil || len(cases) == 0 {
		t.Fatalf("%d cases: %v", len(cases), err)
	}

	return &comparison{
		t: t, native: corpus.Native(logic), cases: cases,
		observe: loadBare(t, filepath.Join(dist, typ+".observe.wasm")),
		apply:   loadBare(t, filepath.Join(dist, typ+".apply.wasm")),
	}
}

// same fails unless the modules send the same bytes as the native code.
func (c *comparison) same(input corpus.Case, copies int) {
	c.t.Helper()
	want := conversation(c.native, input, copies)
	got := conversation(pluginOf(c.observe, c.apply), input, copies)
	if !slices.Equal(got, want) {
		c.t.Fatalf("%s:%d: for %.2000s the modules send\n%.4000s\nand the native code\n%.4000s",
			input.File, input.Line, guest.Encode(input.Declared), strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// forEachType runs a subtest with the built modules of each type.
func forEachType(t *testing.T, test func(t *testing.T, c *comparison)) {
	manifests, _ := filepath.Glob("../../plugins/*/plugin.cue")
	if len(manifests) != len(nativeLogic) {
		t.Errorf("there are %d types, and nativeLogic has %d", len(manifests), len(nativeLogic))
	}
	for _, manifest := range manifests {
		typ := filepath.Base(filepath.Dir(manifest))
		t.Run(typ, func(t *testing.T) {
			t.Parallel()
			test(t, newComparison(t, "../../plugins/dist", typ))
		})
	}
}

// A mistake in the small runtime or in the optimizer can garble a text without any failure.
func TestModulesSendTheSameBytesAsNativeCode(t *testing.T) {
	generated := 500
	if seed.Full() {
		generated = 50_000
	}

	forEachType(t, func(t *testing.T, c *comparison) {
		for _, input := range c.cases {
			c.same(input, 1)
		}

		random := seed.Rand(t)
		for range generated {
			c.same(mutated(c.cases[random.IntN(len(c.cases))], random), 1+random.IntN(3))
		}
	})
}
