package tinywasm

import (
	"fmt"
	"strconv"
	"strings"
)

// plain are the instructions without an operand, by their names in the text format.
var plain = map[string]string{
	"unreachable": "\x00", "return": "\x0f", "else": "\x05", "end": "\x0b", "drop": "\x1a",
	"block": "\x02\x40", "loop": "\x03\x40", "if": "\x04\x40",
	"i32.eqz": "\x45", "i32.eq": "\x46", "i32.ne": "\x47", "i32.lt_u": "\x49", "i32.gt_u": "\x4b", "i32.ge_u": "\x4f",
	"i32.add": "\x6a", "i32.sub": "\x6b", "i32.mul": "\x6c", "i32.and": "\x71", "i32.or": "\x72", "i32.shl": "\x74",
	"i32.load": "\x28\x02\x00", "i32.load8_u": "\x2d\x00\x00", "i32.store": "\x36\x02\x00", "i32.store8": "\x3a\x00\x00",
	"memory.size": "\x3f\x00", "memory.grow": "\x40\x00", "memory.fill": "\xfc\x0b\x00", "memory.copy": "\xfc\x0a\x00\x00",
}

// withOperand are the instructions with one operand.
var withOperand = map[string]byte{
	"br": 0x0c, "br_if": 0x0d, "call": 0x10, "local.get": 0x20, "local.set": 0x21, "local.tee": 0x22,
	"i32.const": 0x41, "i64.const": 0x42,
}

// Assemble translates instructions in the text format, one on each line, into bytes. It knows only the few
// instructions that the tests need. Blocks, loops and ifs have no result, and loads and stores take no offset. Text
// after ";;" is a comment. It panics on an unknown instruction.
func Assemble(code string) []byte {
	var out []byte
	for line := range strings.Lines(code) {
		line, _, _ = strings.Cut(line, ";;")
		words := strings.Fields(line)
		if len(words) > 0 {
			out = append(out, instruction(words)...)
		}
	}
	return out
}

func instruction(words []string) []byte {
	if code, ok := plain[words[0]]; ok && len(words) == 1 {
		return []byte(code)
	}
	op, ok := withOperand[words[0]]
	if !ok || len(words) != 2 {
		panic(fmt.Sprintf("tinywasm: no instruction %q", strings.Join(words, " ")))
	}
	n, err := strconv.ParseInt(words[1], 0, 64)
	if err != nil {
		panic(fmt.Sprintf("tinywasm: %q: %v", strings.Join(words, " "), err))
	}
	if words[0] == "i32.const" || words[0] == "i64.const" {
		return append([]byte{op}, sleb(int(n))...)
	}
	return append([]byte{op}, uleb(int(n))...)
}
