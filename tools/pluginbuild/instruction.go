package main

import (
	"encoding/binary"
	"slices"
)

// Opcodes of the WebAssembly core specification, chapter 5.4.
const (
	opUnreachable  = 0x00
	opNop          = 0x01
	opBlock        = 0x02
	opLoop         = 0x03
	opIf           = 0x04
	opElse         = 0x05
	opBr           = 0x0c
	opBrIf         = 0x0d
	opBrTable      = 0x0e
	opReturn       = 0x0f
	opCall         = 0x10
	opCallIndirect = 0x11
	opDrop         = 0x1a
	opSelect       = 0x1b
	localGet       = 0x20
	localSet       = 0x21
	localTee       = 0x22
	globalGet      = 0x23
	globalSet      = 0x24
	i32Load        = 0x28
	i32Load8       = 0x2d
	i32Store       = 0x36
	i64Store       = 0x37
	i64Store32     = 0x3e
	i64Const       = 0x42
	i32Eqz         = 0x45
	i32Eq          = 0x46
	i32Ne          = 0x47
	i64Eqz         = 0x50
	i64Ne          = 0x52
	i32Add         = 0x6a
	i32Sub         = 0x6b
	i32Or          = 0x72
	i64Add         = 0x7c
	i32Wrap        = 0xa7
	i64Extend      = 0xad

	noResult = 0x40 // a block type
	typeI32  = 0x7f
)

// Pseudo-instructions exist only while a function is rewritten.
const (
	jump       = 0x100 + iota // go to segment n
	jumpIf                    // the same, if the operand is not zero
	unwindIf                  // return 1 if the operand is not zero
	moveSP                    // add n to Go's stack pointer
	pushReturn                // push the return address n on Go's stack
	frame32                   // the frame's base plus n, as i32
	frame64                   // the same as i64
)

// instruction is a decoded instruction.
type instruction struct {
	op int
	// n is the index, constant, block type or memory offset.
	n int64
	// raw holds all other operands in their encoded form.
	raw []byte
}

func ins(op int, n int64) instruction { return instruction{op: op, n: n} }

func (i instruction) opens() bool  { return i.op >= opBlock && i.op <= opIf }
func (i instruction) loads() bool  { return i.op >= i32Load && i.op < i32Store }
func (i instruction) stores() bool { return i.op >= i32Store && i.op <= i64Store32 }
func (i instruction) calls() bool  { return i.op == opCall || i.op == opCallIndirect }

func (i instruction) indexed() bool {
	return i.opens() || i.op == opBr || i.op == opBrIf || i.op == opCall || i.op >= localGet && i.op <= globalSet
}

// width returns how many bytes a load or store accesses.
func (i instruction) width() int64 { return int64("48481122112244484812124"[i.op-i32Load] - '0') }

// arity returns how many operands an instruction pops and pushes. ok is false for control flow, calls and rare instructions.
func (i instruction) arity() (pops, pushes int, ok bool) {
	switch op := i.op; {
	case op == localGet, op == globalGet, op >= i32Const && op < i32Eqz, op == frame32, op == frame64:
		return 0, 1, true
	case op == localSet, op == globalSet, op == opDrop:
		return 1, 0, true
	case op == opSelect:
		return 3, 1, true
	case i.stores():
		return 2, 0, true
	case i.loads(), op == localTee, op == i32Eqz, op == i64Eqz, op >= i32Wrap && op <= 0xc4: // conversions
		return 1, 1, true
	case op > i32Eqz && op <= 0x66, op >= i32Add && op <= 0x78, op >= i64Add && op <= 0x8a: // comparisons, integer arithmetic
		return 2, 1, true
	}
	return 0, 0, false
}

// anyN matches every operand in a pattern.
const anyN = -1 << 63

// starts reports whether code begins with the pattern.
func starts(code []instruction, pattern ...instruction) bool {
	return len(code) >= len(pattern) && slices.EqualFunc(code[:len(pattern)], pattern, func(i, p instruction) bool {
		return i.op == p.op && (p.n == anyN || i.n == p.n)
	})
}

// ends reports whether code ends with the pattern.
func ends(code []instruction, pattern ...instruction) bool {
	return starts(code[max(0, len(code)-len(pattern)):], pattern...)
}

// body is a decoded function.
type body struct {
	// locals has the type of each local variable that is not a parameter.
	locals []byte
	code   []instruction
}

func decodeBody(raw []byte) (body, error) {
	r := &wasmReader{rest: raw}
	b := body{code: make([]instruction, 0, len(raw)*2/3)}
	for groups := r.number(); groups > 0 && r.err == nil; groups-- {
		n := r.number()
		if len(b.locals)+n > 1<<10 {
			return b, errModule
		}
		b.locals = append(b.locals, slices.Repeat(r.take(1), n)...)
	}
	for len(r.rest) > 0 {
		from := r.rest
		if err := r.instruction(); err != nil {
			return b, err
		}
		i, operands := instruction{op: int(from[0])}, wasmReader{rest: from[1 : len(from)-len(r.rest)]}
		switch {
		case i.op == opNop:
			continue
		case i.op == i32Const, i.op == i64Const:
			i.n = signed(operands.rest)
		case i.loads(), i.stores():
			operands.number() // the alignment is only a hint
			fallthrough
		case i.indexed():
			i.n = int64(operands.number())
		default:
			i.raw = operands.rest
		}
		if operands.err != nil {
			return b, operands.err
		}
		b.code = append(b.code, i)
	}
	return b, r.err
}

func (b body) encode() []byte {
	out := binary.AppendUvarint(nil, uint64(len(b.locals)))
	for _, typ := range b.locals {
		out = append(out, 1, typ)
	}
	for _, i := range b.code {
		out = append(out, byte(i.op))
		switch {
		case i.op == i32Const, i.op == i64Const:
			out = appendSigned(out, i.n)
		case i.loads(), i.stores():
			out = binary.AppendUvarint(append(out, 0), uint64(i.n))
		case i.indexed():
			out = binary.AppendUvarint(out, uint64(i.n))
		default:
			out = append(out, i.raw...)
		}
	}
	return out
}

// signed decodes a signed LEB128 number.
func signed(raw []byte) int64 {
	var n int64
	for i, c := range raw {
		n |= int64(c&0x7f) << (7 * i)
	}
	unused := max(0, 64-7*len(raw))
	return n << unused >> unused
}
