package main

import (
	"encoding/binary"
	"slices"
)

// Go's linker writes the data of a module in more than 20,000 pieces, with zeros between them. Every loading of the module would take
// milliseconds for them, so the build merges the pieces that are close to each other.

// zeros is how many zeros between two pieces are written out at most.
const zeros = 63

// piece is a part of the memory that a module begins with.
type piece struct {
	at   int
	data []byte
}

// readPieces reads a data section, and joins the pieces that are close to each other.
func readPieces(section []byte) ([]piece, error) {
	r := &wasmReader{rest: section}
	var pieces []piece
	for range r.number() {
		kind, code := r.take(1), r.take(1)
		at := r.number()
		end := r.take(1)
		data := r.take(r.number())
		if r.err != nil || kind[0] != 0 || code[0] != i32Const || end[0] != endOfCode {
			return nil, errModule
		}
		if len(pieces) > 0 {
			last := &pieces[len(pieces)-1]
			if gap := at - last.at - len(last.data); gap >= 0 && gap <= zeros {
				last.data = append(append(last.data, make([]byte, gap)...), data...)
				continue
			}
		}
		pieces = append(pieces, piece{at, slices.Clone(data)})
	}
	if r.err != nil || len(r.rest) > 0 {
		return nil, errModule
	}
	return pieces, nil
}

// mergePieces returns a data section with fewer pieces that fills the memory in the same way.
func mergePieces(section []byte) ([]byte, error) {
	pieces, err := readPieces(section)
	if err != nil {
		return nil, err
	}
	out := binary.AppendUvarint(nil, uint64(len(pieces)))
	for _, p := range pieces {
		out = append(out, 0, i32Const)
		out = append(appendSigned(out, int64(p.at)), endOfCode)
		out = append(binary.AppendUvarint(out, uint64(len(p.data))), p.data...)
	}
	return out, nil
}
