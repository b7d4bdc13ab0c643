package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
)

// The engine must be able to stop a module that computes for ever, and Go's collector waits for each module that computes. wazero can
// interrupt a module, but then each round of a loop calls the engine, and modules take several times as long. So the build puts a brake
// at the beginning of each loop. It counts, and calls the engine only after many rounds. That is a call of sched_yield, which each module
// imports anyway.

// rounds is how many loops a module begins between two calls. That takes it less than a millisecond.
const rounds = 1 << 16

// goGlobals is how many globals Go's linker writes. The counter comes behind them.
const goGlobals = 8

// brakes adds them to a module. It gets the module's sections in their order.
type brakes struct {
	yield int // the index of sched_yield
}

// findYield looks for sched_yield among the imports, which are all functions.
func (b *brakes) findYield(section []byte) ([]byte, error) {
	r := &wasmReader{rest: section}
	b.yield = -1
	for i := range r.number() {
		r.take(r.number()) // the module
		name := string(r.take(r.number()))
		kind := r.take(1)[0]
		r.number() // the type
		if kind != 0 {
			return nil, errModule
		}
		if name == "sched_yield" {
			b.yield = i
		}
	}
	if b.yield < 0 {
		return nil, errors.New("it does not import sched_yield")
	}
	return section, r.err
}

// addCounter adds the counter as the last global.
func (b *brakes) addCounter(section []byte) ([]byte, error) {
	r := &wasmReader{rest: section}
	if n := r.number(); n != goGlobals {
		return nil, fmt.Errorf("it has %d globals, not %d as usual", n, goGlobals)
	}
	const i32, variable = 0x7f, 1
	counter := append(appendSigned([]byte{i32, variable, i32Const}, rounds), endOfCode)
	return slices.Concat([]byte{goGlobals + 1}, r.rest, counter), r.err
}

// addExport exports the counter, by which the engine knows that a module has brakes.
func (b *brakes) addExport(section []byte) ([]byte, error) {
	r := &wasmReader{rest: section}
	n := r.number()
	const kindGlobal = 3
	out := append(binary.AppendUvarint(nil, uint64(n+1)), r.rest...)
	return append(appendBytes(out, []byte("gyrum_brakes")), kindGlobal, goGlobals), r.err
}

// code returns the brake.
func (b *brakes) code() []byte {
	out := []byte{
		globalGet, goGlobals, i32Const, 1, i32Sub, globalSet, goGlobals,
		globalGet, goGlobals, i32Eqz, opIf, noResult,
		i32Const,
	}
	out = append(appendSigned(out, rounds), globalSet, goGlobals, opCall)
	return append(binary.AppendUvarint(out, uint64(b.yield)), opDrop, endOfCode)
}

// addToLoops adds the brake to each loop of each function.
func (b *brakes) addToLoops(section []byte) ([]byte, error) {
	brake := b.code()
	r := &wasmReader{rest: section}
	n := r.number()
	out := binary.AppendUvarint(make([]byte, 0, len(section)*5/4), uint64(n))
	for range n {
		body, err := withBrake(r.take(r.number()), brake)
		if err != nil {
			return nil, err
		}
		out = appendBytes(out, body)
	}
	if len(r.rest) > 0 {
		return nil, errModule
	}
	return out, r.err
}

// withBrake returns the variables and the code of a function in which each loop begins with a brake.
func withBrake(function, brake []byte) ([]byte, error) {
	r := &wasmReader{rest: function}
	for range r.number() { // the variables
		r.number()
		r.take(1)
	}
	var out []byte
	copied := 0
	for len(r.rest) > 0 {
		loop := r.rest[0] == 0x03
		if err := r.instruction(); err != nil {
			return nil, err
		}
		if loop {
			at := len(function) - len(r.rest)
			out = append(append(out, function[copied:at]...), brake...)
			copied = at
		}
	}
	return append(out, function[copied:]...), r.err
}

// instruction reads one instruction with its operands (WebAssembly core specification, chapter 5.4).
func (r *wasmReader) instruction() error {
	switch op := r.take(1)[0]; {
	case op == 0x02, op == 0x03, op == 0x04: // block, loop, if, with their type
		r.take(1)
	case op == 0x0c, op == 0x0d, op == 0x10, op >= 0x20 && op <= 0x24: // branches, call, variables
		r.number()
	case op == 0x0e: // br_table
		for n := r.number(); n >= 0 && r.err == nil; n-- {
			r.number()
		}
	case op == 0x11, op >= 0x28 && op <= 0x3e: // call_indirect, loads and stores
		r.number()
		r.number()
	case op == 0x3f, op == 0x40: // memory.size, memory.grow
		r.take(1)
	case op == i32Const, op == 0x42: // constants
		for r.take(1)[0] >= 0x80 {
		}
	case op == 0x43:
		r.take(4)
	case op == 0x44:
		r.take(8)
	case op <= 0x01, op == 0x05, op == endOfCode, op == 0x0f, op == 0x1a, op == 0x1b, op >= 0x45 && op <= 0xc4:
	case op == 0xfc:
		switch more := r.number(); {
		case more <= 7: // conversions
		case more == 10: // memory.copy
			r.take(2)
		case more == 11: // memory.fill
			r.take(1)
		default:
			return fmt.Errorf("it has the instruction 0xfc %d", more)
		}
	default:
		return fmt.Errorf("it has the instruction %#x", op)
	}
	return r.err
}
