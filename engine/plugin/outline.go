package plugin

import (
	"context"
	"encoding/binary"
	"slices"

	"gyrum.ai/engine/plugin/internal/codecache"
)

// The cache of native code loads a module by its outline; package codecache says why.

// codeSection is the number of the section with the functions.
const codeSection = 10

// emptyFunction is a function without variables that only traps. Its size is in front.
var emptyFunction = []byte{3, 0, 0x00, 0x0b}

// outlineOf returns a module with empty functions. Everything else is as it was.
func outlineOf(module []byte) ([]byte, error) {
	const header = 8
	r := &sectionReader{in: module[min(header, len(module)):]}
	out := slices.Clone(module[:len(module)-len(r.in)])
	for len(r.in) > 0 && r.err == nil {
		id := r.byte()
		content := r.bytes()
		if id == codeSection {
			s := &sectionReader{in: content}
			content = nil
			n := s.u32()
			if s.err != nil || int(n) > len(s.in) {
				return nil, errTruncated
			}
			content = append(binary.AppendUvarint(nil, uint64(n)), slices.Repeat(emptyFunction, int(n))...)
		}
		out = append(binary.AppendUvarint(append(out, id), uint64(len(content))), content...)
	}
	return out, r.err
}

// compileCached compiles a module into an entry of the cache.
func (s *sandbox) compileCached(ctx context.Context, raw []byte, entry string) (*codecache.Native, error) {
	outline, err := outlineOf(raw)
	if err != nil {
		return nil, err
	}
	return s.cache.Compile(ctx, raw, outline, entry, s.config())
}
