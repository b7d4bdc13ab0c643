// Package delta stores a file as its differences from a similar file, the base. Each file is packed by itself, so reading
// one costs nothing for the others.
//
// A delta is the file's size and a list of steps. A step has a length and that many literal bytes, then the length and the position
// of a part of the base. The position is relative to where the base would continue. All numbers are varints.
package delta

import (
	"encoding/binary"
	"errors"
	"io"
)

// ErrDamaged is the error for a delta that is malformed or does not fit its base.
var ErrDamaged = errors.New("the packed file is damaged")

const (
	maxSize = 64 << 20
	// window is the length of the strings by which the encoder finds parts of the base. It tries at most candidates of them.
	window     = 16
	candidates = 32
	// shortest is the shortest part that is worth a step if the base continues with it.
	shortest = 5
)

// Encoder writes deltas against one base.
type Encoder struct {
	base  []byte
	index map[[window]byte][]int32
}

// NewEncoder indexes a base.
func NewEncoder(base []byte) *Encoder {
	e := &Encoder{base, map[[window]byte][]int32{}}
	for at := 0; at+window <= len(base); at++ {
		if key := [window]byte(base[at:]); len(e.index[key]) < candidates {
			e.index[key] = append(e.index[key], int32(at))
		}
	}
	return e
}

// Encode returns the delta of a file. The same input always gives the same bytes.
func (e *Encoder) Encode(file []byte) []byte {
	out := binary.AppendUvarint(nil, uint64(len(file)))
	for next := 0; len(file) > 0; {
		literal, from, length := 0, 0, 0
		for ; literal < len(file); literal++ {
			if from, length = e.match(file[literal:], next+literal); length > 0 {
				break
			}
		}
		out = append(binary.AppendUvarint(out, uint64(literal)), file[:literal]...)
		out = binary.AppendVarint(binary.AppendUvarint(out, uint64(length)), int64(from-next-literal))
		file, next = file[literal+length:], from+length
	}
	return out
}

// match returns a part of the base that rest begins with. It prefers the one at next.
func (e *Encoder) match(rest []byte, next int) (from, length int) {
	common := func(at int) (n int) {
		for n < len(rest) && at+n < len(e.base) && rest[n] == e.base[at+n] {
			n++
		}
		return n
	}
	if n := common(next); n >= shortest {
		from, length = next, n
	}
	if len(rest) >= window {
		for _, at := range e.index[[window]byte(rest)] {
			if n := common(int(at)); n > length+shortest {
				from, length = int(at), n
			}
		}
	}
	return from, length
}

// Decode returns the file that a delta describes.
func Decode(base io.ReaderAt, delta []byte) ([]byte, error) {
	damaged := false
	number := func(limit int) int {
		n, size := binary.Uvarint(delta)
		if size <= 0 || n > uint64(limit) {
			damaged = true
			return 0
		}
		delta = delta[size:]
		return int(n)
	}
	file := make([]byte, number(maxSize))
	for rest, next := file, 0; len(rest) > 0; {
		literal := number(len(rest))
		if copy(rest[:literal], delta) < literal {
			return nil, ErrDamaged
		}
		rest, delta = rest[literal:], delta[literal:]
		length, zigzag := number(len(rest)), number(4*maxSize)
		next += literal + (zigzag>>1 ^ -(zigzag & 1))
		if n, _ := base.ReadAt(rest[:length], int64(next)); damaged || n < length {
			return nil, ErrDamaged
		}
		rest, next = rest[length:], next+length
	}
	if damaged || len(delta) > 0 {
		return nil, ErrDamaged
	}
	return file, nil
}
