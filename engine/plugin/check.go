package plugin

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/engine/host"
)

// These are the functions that a plugin may import besides capabilities, with their signatures.
var (
	callSignatures = map[string]string{
		"input":  "(i32)",
		"output": "(i32, i32)",
		"take":   "(i32)",
	}
	wasiSignatures = map[string]string{
		"args_get":          "(i32, i32) -> i32",
		"args_sizes_get":    "(i32, i32) -> i32",
		"clock_time_get":    "(i32, i64, i32) -> i32",
		"environ_get":       "(i32, i32) -> i32",
		"environ_sizes_get": "(i32, i32) -> i32",
		"fd_write":          "(i32, i32, i32, i32) -> i32",
		"poll_oneoff":       "(i32, i32, i32, i32) -> i32",
		"proc_exit":         "(i32)",
		"random_get":        "(i32, i32) -> i32",
		"sched_yield":       "() -> i32",
	}
)

// startExport is the function that initializes every new instance.
const startExport = "_initialize"

// brakesExport is a global of modules that call sched_yield after some thousand loops, so that they can be stopped there. The build gives
// gyrum's own modules such brakes. For all others the runtime must look at the deadline in each round of a loop, which takes several times
// as long.
const brakesExport = "gyrum_brakes"

func (b *outside) hasBrakes() bool {
	return slices.ContainsFunc(b.exports, func(e Export) bool { return e.Name == brakesExport && e.Kind == "global" })
}

const capabilitySignature = "(i32, i32) -> i32"

// checkOutside returns an error if the imports or exports of a module do not match the interface, or if the manifest
// does not grant an import to the phase.
func checkOutside(b *outside, m *Manifest, p Phase) error {
	if b.start {
		return fmt.Errorf("it has a start function; the ABI starts a plugin by _initialize")
	}
	for _, im := range b.imports {
		if err := checkImport(im, m, p); err != nil {
			return err
		}
	}
	want := map[string]Export{
		"memory":    {Kind: "memory"},
		startExport: {Kind: "func", Signature: "()"},
		"gyrum_abi": {Kind: "func", Signature: "() -> i32"},
	}
	for _, name := range p.exports() {
		want[name] = Export{Kind: "func", Signature: "(i32) -> i32"}
	}
	for _, e := range b.exports {
		w, ok := want[e.Name]
		if !ok {
			continue
		}
		if w.Kind != e.Kind || w.Signature != e.Signature {
			return fmt.Errorf("its export %s is a %s %s; the ABI has a %s %s", e.Name, e.Kind, e.Signature, w.Kind, w.Signature)
		}
		delete(want, e.Name)
	}
	if len(want) > 0 {
		return fmt.Errorf("it does not export %s", strings.Join(slices.Sorted(maps.Keys(want)), ", "))
	}
	return nil
}

func checkImport(im Import, m *Manifest, p Phase) error {
	name := im.Module + "." + im.Name
	var want string
	switch im.Module {
	case moduleCall:
		want = callSignatures[im.Name]
	case moduleWASI:
		want = wasiSignatures[im.Name]
		if want == "" {
			return fmt.Errorf("it imports %s, which no plugin is given; package os or another system interface was linked in", name)
		}
	case moduleRead, moduleWrite:
		c := host.Find(im.Name)
		if c.Name == "" || "gyrum:"+string(c.Side) != im.Module {
			return fmt.Errorf("it imports %s, and there is no such capability", name)
		}
		if im.Module == moduleWrite && p == ObservePhase {
			return fmt.Errorf("it imports %s; a module that observes never writes", name)
		}
		if _, ok := m.grants(p)[im.Name]; !ok {
			return fmt.Errorf("it imports %s, which its manifest does not grant to %s", name, p)
		}
		want = capabilitySignature
	}
	if want == "" {
		return fmt.Errorf("it imports %s, which the ABI does not have", name)
	}
	if im.Signature != want {
		return fmt.Errorf("it imports %s as %s; it is %s", name, im.Signature, want)
	}
	return nil
}
