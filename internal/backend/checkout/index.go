package checkout

import (
	"bytes"
	"crypto/sha1"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"

	"gyrum.ai/internal/system/fsys"
)

// The format is that of gitformat-index(5), versions 2 to 4.
const (
	maxIndex = 8 * maxMetadata
	// entryHeader is the size of an entry up to its name.
	entryHeader = 62
)

// indexEntry is a path in the index. A path with a conflict has no id.
type indexEntry struct {
	name string
	entry
}

// indexFile is the content of one index file.
type indexFile struct {
	entries []indexEntry
	// link is the extension that refers to the shared part of a split index.
	link []byte
}

// index returns what is staged, by path. The error wraps errCorrupt if git could not read the index either.
func (r *repository) index() (map[string]entry, error) {
	f, err := r.indexFile("index")
	if err == nil && len(f.link) >= sha1.Size && !bytes.Equal(f.link[:sha1.Size], make([]byte, sha1.Size)) {
		var shared indexFile
		if shared, err = r.indexFile("sharedindex." + hex.EncodeToString(f.link[:sha1.Size])); err == nil {
			f.entries, err = mergeIndex(shared.entries, f.entries, f.link[sha1.Size:])
		} else if errors.Is(err, fs.ErrNotExist) {
			err = errCorrupt
		}
	}
	staged := make(map[string]entry, len(f.entries))
	for _, e := range f.entries {
		staged[e.name] = e.entry
	}
	return staged, err
}

func (r *repository) indexFile(name string) (indexFile, error) {
	data, err := readFile(r.dir, name, maxIndex)
	if err != nil {
		return indexFile{}, fmt.Errorf(".git/%s: %w", name, err)
	}
	return parseIndex(data)
}

func parseIndex(data []byte) (f indexFile, err error) {
	const extended, stage = 0x4000, 0x3000
	in := bytes.NewBuffer(data)
	header := in.Next(12)
	if len(header) < 12 || string(header[:7]) != "DIRC\x00\x00\x00" || header[7] < 2 || header[7] > 4 {
		return f, errCorrupt
	}
	name := ""
	for range binary.BigEndian.Uint32(header[8:]) {
		left, head := in.Len(), in.Next(entryHeader)
		if len(head) < entryHeader || len(f.entries) > maxEntries {
			return f, errCorrupt
		}
		flags, shared := binary.BigEndian.Uint16(head[60:]), int64(0)
		if flags&extended != 0 {
			in.Next(2)
		}
		if header[7] == 4 {
			shared = int64(len(name)) - readOffset(in)
		}
		suffix, err := in.ReadString(0)
		if err != nil || shared < 0 || shared > min(maxPath, int64(len(name))) {
			return f, errCorrupt
		}
		name = name[:shared] + suffix[:len(suffix)-1]
		if header[7] != 4 {
			in.Next((in.Len() - left) & 7) // padding
		}
		e := entry{mode: binary.BigEndian.Uint32(head[24:])}
		if flags&stage == 0 {
			e.id = hex.EncodeToString(head[40:60])
		}
		f.entries = append(f.entries, indexEntry{name, e})
	}
	for in.Len() >= 8+sha1.Size {
		head := in.Next(8)
		size := int64(binary.BigEndian.Uint32(head[4:]))
		if size > int64(in.Len()) {
			return f, errCorrupt
		}
		if body := in.Next(int(size)); string(head[:4]) == "link" {
			f.link = body
		}
	}
	return f, nil
}

// mergeIndex joins the parts of a split index. Two bitmaps mark the shared entries that are deleted, and those that the first entries
// of own replace.
func mergeIndex(shared, own []indexEntry, bitmaps []byte) (merged []indexEntry, err error) {
	in := bytes.NewBuffer(bitmaps)
	deleted, deletedErr := readBitmap(in, len(shared))
	replaced, replacedErr := readBitmap(in, len(shared))
	if deletedErr != nil || replacedErr != nil {
		return nil, errCorrupt
	}
	for i, e := range shared {
		if replaced[i] {
			if len(own) == 0 {
				return nil, errCorrupt
			}
			e.entry, own = own[0].entry, own[1:]
		}
		if !deleted[i] {
			merged = append(merged, e)
		}
	}
	return append(merged, own...), nil
}

// readBitmap returns the first size bits of an EWAH bitmap. Each marker word gives a run of equal words, and the number of literal
// words that follow it.
func readBitmap(in *bytes.Buffer, size int) ([]bool, error) {
	bits := make([]bool, 0, size)
	if in.Len() == 0 {
		return bits[:size], nil
	}
	header := in.Next(8)
	if len(header) < 8 || 8*int64(binary.BigEndian.Uint32(header[4:]))+4 > int64(in.Len()) {
		return nil, errCorrupt
	}
	literals := uint64(0)
	for range binary.BigEndian.Uint32(header[4:]) {
		word := binary.BigEndian.Uint64(in.Next(8))
		if literals > 0 {
			for i := 0; i < 64 && len(bits) < size; i++ {
				bits = append(bits, word>>i&1 != 0)
			}
			literals--
			continue
		}
		for run := (word >> 1 & 0xffffffff) * 64; run > 0 && len(bits) < size; run-- {
			bits = append(bits, word&1 != 0)
		}
		literals = word >> 33
	}
	in.Next(4) // the position of the last marker
	return bits[:size], nil
}

// formatIndex returns an index with the entries of a commit. It records the times and inodes of the clean files, so git's plumbing
// takes them for unchanged. git update-index --refresh would do that too, but it runs the filters that the configuration names.
func formatIndex(entries map[string]entry, clean map[string]fsys.Info) []byte {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(entries)), func(name string) bool { return entries[name].mode == modeDirectory })
	out := binary.BigEndian.AppendUint32([]byte("DIRC\x00\x00\x00\x02"), uint32(len(names)))
	for _, name := range names {
		e, s := entries[name], clean[name]
		for _, field := range []int64{s.CTime / 1e9, s.CTime % 1e9, s.MTime / 1e9, s.MTime % 1e9, int64(s.Dev), int64(s.Ino),
			int64(e.mode), int64(s.UID), int64(s.GID), s.Size} {
			out = binary.BigEndian.AppendUint32(out, uint32(field))
		}
		out, _ = hex.AppendDecode(out, []byte(e.id)) // parseTree has encoded it
		out = append(binary.BigEndian.AppendUint16(out, uint16(len(name))), name...)
		out = append(out, make([]byte, 8-(entryHeader+len(name))%8)...)
	}
	sum := sha1.Sum(out)
	return append(out, sum[:]...)
}
