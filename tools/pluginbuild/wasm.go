package main

import (
	"encoding/binary"
	"errors"
	"os"
)

// The parts of a WebAssembly module that the build changes, by their numbers in the binary format.
const (
	customSection = 0
	importSection = 2
	memorySection = 5
	globalSection = 6
	exportSection = 7
	codeSection   = 10
	dataSection   = 11

	i32Const  = 0x41
	endOfCode = 0x0b
)

// changes returns what the build does with the sections of a module.
func changes() map[byte]func([]byte) ([]byte, error) {
	b := &brakes{}
	return map[byte]func([]byte) ([]byte, error){
		importSection: b.findYield, globalSection: b.addCounter, exportSection: b.addExport, codeSection: b.addToLoops, dataSection: mergePieces,
	}
}

var errModule = errors.New("it is not a module as Go's linker writes it")

// finish changes a module that Go's linker has written: its code gets brakes, and its data is merged.
// With the small runtime, the code is optimized first.
func (b *build) finish(name string) error {
	raw, err := os.ReadFile(name)
	if err == nil && b.small {
		raw, err = optimize(raw)
	}
	if err == nil {
		raw, err = rewrite(raw, changes())
	}
	if err != nil {
		return err
	}
	return os.WriteFile(name, raw, 0o644)
}

// rewrite returns a module with other contents in some of its sections. A change that returns nil removes the section.
func rewrite(module []byte, changes map[byte]func([]byte) ([]byte, error)) ([]byte, error) {
	const header = 8
	r := &wasmReader{rest: module}
	out := append([]byte{}, r.take(header)...)
	for len(r.rest) > 0 && r.err == nil {
		id := r.take(1)[0]
		section := r.take(r.number())
		if change := changes[id]; change != nil && r.err == nil {
			var err error
			if section, err = change(section); err != nil {
				return nil, err
			}
		}
		if section != nil {
			out = appendBytes(append(out, id), section)
		}
	}
	return out, r.err
}

// appendBytes appends a field with its length in front.
func appendBytes(dst, field []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(field))), field...)
}

// appendSigned appends a signed LEB128 number.
func appendSigned(dst []byte, n int64) []byte {
	for ; n >= 1<<6 || n < -1<<6; n >>= 7 {
		dst = append(dst, byte(n)|1<<7)
	}
	return append(dst, byte(n)&0x7f)
}

// wasmReader reads a module from its beginning. After a failure it returns zeros.
type wasmReader struct {
	rest []byte
	err  error
}

func (r *wasmReader) take(n int) []byte {
	if r.err != nil || n < 0 || n > len(r.rest) {
		r.err, r.rest = errModule, nil
		return make([]byte, 1)
	}
	taken := r.rest[:n]
	r.rest = r.rest[n:]
	return taken
}

func (r *wasmReader) number() int {
	n, size := binary.Uvarint(r.rest)
	if r.err != nil || size <= 0 || n > 1<<32 {
		r.err, r.rest = errModule, nil
		return 0
	}
	r.rest = r.rest[size:]
	return int(n)
}
