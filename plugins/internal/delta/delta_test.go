package delta

import (
	"bytes"
	"errors"
	"io/fs"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/fstest"
)

func similar() (base, file []byte) {
	base = make([]byte, 2000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(base)
	return base, slices.Concat(base[1000:1500], []byte("x"), base[1501:], base[:900], []byte("new"))
}

func TestAPackedDirectoryShowsTheOriginalFiles(t *testing.T) {
	base, file := similar()
	delta := NewEncoder(base).Encode(file)
	if len(delta) > 40 {
		t.Errorf("the delta has %d bytes", len(delta))
	}
	dir := FS{fstest.MapFS{Base: {Data: base}, "a.wasm" + Suffix: {Data: NewEncoder(base).Pack(file)}, "a.json": {Data: []byte("{}")}}}
	if err := fstest.TestFS(dir, "a.wasm", "a.json"); err != nil {
		t.Error(err)
	}
	if names, _ := fs.Glob(dir, "*"); !slices.Equal(names, []string{"a.json", "a.wasm"}) {
		t.Errorf("it lists %v", names)
	}
	if got, err := fs.ReadFile(dir, "a.wasm"); err != nil || !bytes.Equal(got, file) {
		t.Errorf("the file differs: %v", err)
	}
	if _, err := dir.Open("b.wasm"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing file: %v", err)
	}
}

func TestTruncationIsAnError(t *testing.T) {
	base, file := similar()
	delta := NewEncoder(base).Encode(file)
	for n := range delta {
		if _, err := Decode(bytes.NewReader(base), delta[:n]); !errors.Is(err, ErrDamaged) {
			t.Errorf("%d bytes of the delta: %v", n, err)
		}
	}
	packed := NewEncoder(base).Pack(file)
	for n := range packed {
		if _, err := Unpack(bytes.NewReader(base), packed[:n]); !errors.Is(err, ErrDamaged) {
			t.Errorf("%d bytes of the packed file: %v", n, err)
		}
	}
	if _, err := Decode(bytes.NewReader(base[1:]), delta); !errors.Is(err, ErrDamaged) {
		t.Errorf("a short base: %v", err)
	}
}

func FuzzDelta(f *testing.F) {
	base, file := similar()
	f.Add(base, file)
	f.Add(base, NewEncoder(base).Encode(file))
	f.Add([]byte{}, []byte{})
	f.Fuzz(func(t *testing.T, base, file []byte) {
		_, _ = Decode(bytes.NewReader(base), file) // must not panic
		_, _ = Unpack(bytes.NewReader(base), file)
		if got, err := Decode(bytes.NewReader(base), NewEncoder(base).Encode(file)); err != nil || !bytes.Equal(got, file) {
			t.Errorf("%q became %q: %v", file, got, err)
		}
	})
}
