package main

import (
	"encoding/binary"
	"errors"
	"slices"
	"strings"
)

// optimizer rewrites the code of a module so that it compiles and runs faster. Functions keep their indexes, stack frames and
// return addresses, so the tables of Go's runtime stay valid. See docs/adr/0144-optimized-and-packed-modules.md.
type optimizer struct {
	imports int
	memory  int64 // the initial size in bytes
	data    []piece
	// These have one element for each function that is not imported.
	bodies [][]byte
	names  []string
	roles  []role
}

// optimize returns the module with rewritten code and without its name section, which it needs.
func optimize(module []byte) ([]byte, error) {
	o := &optimizer{}
	reading := func(read func(*wasmReader)) func([]byte) ([]byte, error) {
		return func(section []byte) ([]byte, error) {
			r := &wasmReader{rest: section}
			read(r)
			return section, r.err
		}
	}
	module, err := rewrite(module, map[byte]func([]byte) ([]byte, error){
		importSection: reading(func(r *wasmReader) { o.imports = r.number() }),
		memorySection: reading(func(r *wasmReader) { r.take(2); o.memory = int64(r.number()) << 16 }),
		dataSection:   reading(func(r *wasmReader) { o.data, r.err = readPieces(r.rest) }),
		codeSection: reading(func(r *wasmReader) {
			for range r.number() {
				o.bodies = append(o.bodies, r.take(r.number()))
			}
		}),
		customSection: o.takeNames,
	})
	if err != nil {
		return nil, err
	}
	if len(o.names) != len(o.bodies) {
		return nil, errors.New("its functions have no names; link it without -s")
	}
	return rewrite(module, map[byte]func([]byte) ([]byte, error){codeSection: o.code})
}

// takeNames reads and removes the name section.
func (o *optimizer) takeNames(section []byte) ([]byte, error) {
	r := &wasmReader{rest: section}
	if string(r.take(r.number())) != "name" {
		return section, r.err
	}
	r.take(1) // the subsection for functions
	r.number()
	for i := range r.number() {
		if r.number() != o.imports+i {
			return nil, errModule
		}
		name := string(r.take(r.number()))
		o.names, o.roles = append(o.names, name), append(o.roles, roleByName(name))
	}
	return nil, r.err
}

// code returns the code section. Functions that cannot be reached only trap.
func (o *optimizer) code([]byte) ([]byte, error) {
	done := make([][]byte, len(o.bodies))
	for due := o.roots(); len(due) > 0; due = due[1:] {
		index := due[0]
		if index < 0 || done[index] != nil || o.roles[index] == disabled {
			continue
		}
		b, err := decodeBody(o.bodies[index])
		if err != nil {
			return nil, err
		}
		b = o.function(b, index)
		done[index] = b.encode()
		for _, i := range b.code {
			switch i.op {
			case opCall:
				due = append(due, int(i.n)-o.imports)
			case i32Const, i64Const:
				due = o.appendAddressed(due, uint64(i.n))
			}
		}
	}
	out := binary.AppendUvarint(nil, uint64(len(done)))
	for _, code := range done {
		if code == nil {
			code = []byte{0, opUnreachable, endOfCode}
		}
		out = appendBytes(out, code)
	}
	return out, nil
}

// roots returns the functions that must be kept even if no code refers to them.
func (o *optimizer) roots() (roots []int) {
	for index, name := range o.names {
		if !removable(name) {
			roots = append(roots, index)
		}
	}
	memory := make([]byte, o.memory)
	for _, p := range o.data {
		copy(memory[p.at:], p.data)
	}
	for word := range slices.Chunk(memory, 8) {
		roots = o.appendAddressed(roots, binary.LittleEndian.Uint64(word))
	}
	return roots
}

// appendAddressed appends the function into which a number points, if it may be a code address.
func (o *optimizer) appendAddressed(functions []int, n uint64) []int {
	if index := n>>pcBits - firstPC; index < uint64(len(o.bodies)) {
		return append(functions, int(index))
	}
	return functions
}

// function returns a rewritten function, or b if the rewrite does not apply to it.
func (o *optimizer) function(b body, index int) body {
	calls := map[string]int{}
	for _, i := range b.code {
		if callee := int(i.n) - o.imports; i.op == opCall && callee >= 0 {
			calls[o.names[callee]]++
		}
	}
	name := o.names[index]
	paired := calls["runtime.printlock"] == calls["runtime.printunlock"] // not if one of them was inlined
	quiet := paired && strings.HasPrefix(name, "runtime.") && !reportsFailures.MatchString(name)
	roleOf := func(function int64) role {
		switch callee := int(function) - o.imports; {
		case callee < 0:
			return ordinary
		case quiet && o.roles[callee] == prints:
			return omitted
		default:
			return o.roles[callee]
		}
	}
	f := parseGoFunc(b, index)
	if f == nil || slices.ContainsFunc(b.code, func(i instruction) bool { return i.op == opCall && roleOf(i.n) == resumesAnywhere }) {
		return b
	}
	f.simplifyCalls(roleOf)
	f.dropDeadSegments()
	for s := range f.segments {
		f.fixFrame(s, roleOf)
	}
	bases := f.shareBases(o.memory)
	f.sharePointers()
	return f.assemble(bases, calls[name] > 0)
}
