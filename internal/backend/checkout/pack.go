package checkout

import (
	"bufio"
	"bytes"
	"compress/zlib"
	"crypto/sha1"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io"
	"sort"
	"strings"

	"gyrum.ai/internal/system/fsys"
)

// The formats are those of gitformat-pack(5), with version 2 of the index.
const (
	indexHeader = 8 + 256*4
	offsetDelta = 6
	refDelta    = 7

	maxPacks      = 1000
	maxDeltaDepth = 4095
	maxCached     = 32 << 20
)

var packedKinds = [8]string{1: "commit", 2: "tree", 3: "blob", 4: "tag"}

type packFile interface {
	io.ReaderAt
	io.Closer
}

type pack struct{ index, data packFile }

type packPosition struct {
	*pack
	offset int64
}

func (r *repository) openPacks() error {
	dir, err := below(r.dir, "objects/pack", fsys.ReadDir.OpenDir)
	if err != nil {
		return err
	}
	defer dir.Close()
	names, failures := dir.Names("", 4*maxPacks)
	for _, name := range names {
		base, isIndex := strings.CutSuffix(name, ".idx")
		if !isIndex {
			continue
		}
		var p pack
		if p.index, err = openPackFile(dir, name); err == nil {
			if p.data, err = openPackFile(dir, base+".pack"); err == nil {
				r.packs = append(r.packs, &p)
				continue
			}
			p.index.Close()
		}
		failures = errors.Join(failures, err)
	}
	return failures
}

func openPackFile(dir fsys.ReadDir, name string) (packFile, error) {
	f, err := dir.Open(name)
	if err != nil {
		return nil, err
	}
	if seekable, ok := f.(packFile); ok {
		return seekable, nil
	}
	return nil, errors.Join(errors.ErrUnsupported, f.Close())
}

// lookUp returns the offset of an object. A damaged index leads to nothing, or to an object that fails verification.
func (p *pack) lookUp(id string) (offset int64, found bool) {
	read := func(at int64, size int) []byte {
		buf := make([]byte, size)
		_, _ = p.index.ReadAt(buf, at)
		return buf
	}
	raw, _ := hex.DecodeString(id)
	count := int64(binary.BigEndian.Uint32(read(indexHeader-4, 4)))
	i, found := sort.Find(int(count), func(i int) int { return bytes.Compare(raw, read(indexHeader+int64(i)*sha1.Size, sha1.Size)) })
	if !found {
		return 0, false
	}
	offsets := indexHeader + count*(sha1.Size+4)
	offset = int64(binary.BigEndian.Uint32(read(offsets+int64(i)*4, 4)))
	if large := offset - 1<<31; large >= 0 {
		offset = int64(binary.BigEndian.Uint64(read(offsets+count*4+large*8, 8)))
	}
	return offset, true
}

func (r *repository) unpack(at packPosition, limit int64, depth int) (object, error) {
	if o, ok := r.bases[at]; ok {
		return o, nil
	}
	if depth > maxDeltaDepth || at.offset < 0 {
		return object{}, errCorrupt
	}
	in := bufio.NewReader(io.NewSectionReader(at.data, at.offset, 2*maxBlob))
	header, err := binary.ReadUvarint(in)
	if err != nil {
		return object{}, err
	}
	kind, size := header>>4&7, int64(header>>7<<4|header&15)
	base := object{kind: packedKinds[kind]}
	switch kind {
	case offsetDelta:
		base, err = r.unpack(packPosition{at.pack, at.offset - readOffset(in)}, limit, depth+1)
	case refDelta:
		var id []byte
		if id, err = readExactly(in, sha1.Size, sha1.Size); err == nil {
			base, err = r.find(hex.EncodeToString(id), limit, depth+1)
		}
	}
	if err = errors.Join(err, r.ctx.Err()); err != nil {
		return object{}, err
	}
	z, err := zlib.NewReader(in)
	if err != nil {
		return object{}, err
	}
	data, err := readExactly(z, size, limit)
	if err == nil && kind >= offsetDelta {
		data, err = applyDelta(base.data, data, limit)
	}
	if err != nil {
		return object{}, err
	}
	if r.cached += len(data); r.cached > maxCached {
		clear(r.bases)
		r.cached = len(data)
	}
	r.bases[at] = object{base.kind, data}
	return r.bases[at], nil
}

// readOffset decodes git's big-endian variable-length integer. The result is never negative.
func readOffset(in io.ByteReader) (n int64) {
	for range 8 {
		b, _ := in.ReadByte()
		if n = n<<7 | int64(b&0x7f); b < 0x80 {
			break
		}
		n++
	}
	return n
}

func applyDelta(base, delta []byte, limit int64) ([]byte, error) {
	in := bytes.NewBuffer(delta)
	baseSize, _ := binary.ReadUvarint(in)
	size, err := binary.ReadUvarint(in)
	if err != nil || baseSize != uint64(len(base)) || size > uint64(limit) {
		return nil, errCorrupt
	}
	out := make([]byte, 0, size)
	for in.Len() > 0 && uint64(len(out)) <= size {
		op, _ := in.ReadByte()
		if op < 0x80 {
			out = append(out, in.Next(int(op))...)
			continue
		}
		var operands [8]byte // four bytes of offset and three of length, each present if its bit is set
		for i := range 7 {
			if op>>i&1 != 0 {
				operands[i], _ = in.ReadByte()
			}
		}
		from, length := uint64(binary.LittleEndian.Uint32(operands[:])), uint64(binary.LittleEndian.Uint32(operands[4:]))
		if length == 0 {
			length = 1 << 16
		}
		if from+length > baseSize {
			return nil, errCorrupt
		}
		out = append(out, base[from:from+length]...)
	}
	if uint64(len(out)) != size {
		return nil, errCorrupt
	}
	return out, nil
}
