package delta

import (
	"bytes"
	"compress/flate"
	"io"
)

// Pack returns a file as a packed directory stores it: its delta, compressed with DEFLATE.
func (e *Encoder) Pack(file []byte) []byte {
	var packed bytes.Buffer
	w, _ := flate.NewWriter(&packed, flate.DefaultCompression) // the level is valid
	_, _ = w.Write(e.Encode(file))                             // a buffer accepts everything
	_ = w.Close()
	return packed.Bytes()
}

// Unpack is the inverse of Pack. It needs no other file than the base.
func Unpack(base io.ReaderAt, packed []byte) ([]byte, error) {
	const usualRatio = 3
	var delta bytes.Buffer
	delta.Grow(usualRatio * len(packed))
	if _, err := delta.ReadFrom(io.LimitReader(flate.NewReader(bytes.NewReader(packed)), 2*maxSize)); err != nil {
		return nil, ErrDamaged
	}
	return Decode(base, delta.Bytes())
}
