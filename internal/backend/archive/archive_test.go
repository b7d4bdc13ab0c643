package archive

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/internal/system/fsys"
)

// packed returns a tar archive. A small file consists of the letter x; the content of a large one is missing.
func packed(t testing.TB, headers ...tar.Header) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, h := range headers {
		if err := w.WriteHeader(&h); err != nil {
			t.Fatal(err)
		}
		w.Write(bytes.Repeat([]byte("x"), int(min(h.Size, 1<<20))))
	}
	w.Close()
	return b.Bytes()
}

func zipped(t testing.TB) []byte {
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for name, mode := range map[string]fs.FileMode{"a/run": 0o777 | fs.ModeSetuid, "a/link": 0o777 | fs.ModeSymlink, `a\dos\f`: 0, "a/empty/": 0} {
		h := &zip.FileHeader{Name: name, Method: zip.Deflate}
		if mode != 0 {
			h.SetMode(mode)
		}
		f, err := w.CreateHeader(h)
		if err != nil {
			t.Fatal(err)
		}
		io.WriteString(f, "run")
	}
	w.Close()
	return b.Bytes()
}

func open(t *testing.T, raw []byte, strip int) (*Archive, error) {
	return Open(t.Context(), io.NewSectionReader(bytes.NewReader(raw), 0, int64(len(raw))), strip)
}

func listing(t *testing.T, raw []byte, strip int) string {
	a, err := open(t, raw, strip)
	if err != nil {
		return err.Error()
	}
	var all []string
	for _, e := range a.Entries {
		all = append(all, fmt.Sprintf("%c %o %d %s", e.Kind[0], e.Mode, e.Size, e.Name))
	}
	return fmt.Sprint(all)
}

func TestOpen(t *testing.T) {
	file := func(name string, mode, size int64) tar.Header { return tar.Header{Name: name, Mode: mode, Size: size} }
	symlink := tar.Header{Name: "l", Typeflag: tar.TypeSymlink, Linkname: "elsewhere"}
	copies, deep := []tar.Header{file("f", 0o644, 1<<20)}, []tar.Header{}
	for i := range 10_001 {
		copies = append(copies, tar.Header{Name: fmt.Sprint(i), Typeflag: tar.TypeLink, Linkname: "./f"})
		deep = append(deep, file(fmt.Sprint(i, strings.Repeat("/d", 9)), 0o644, 0))
	}
	for name, c := range map[string]struct {
		raw   []byte
		strip int
		want  string
	}{
		"unsafe bits":       {packed(t, file("d/", 0o3777, 0), file("d/f", 0o6777, 1)), 0, "[d 755 0 d f 755 1 d/f]"},
		"dot is an element": {packed(t, file("./a/f", 0o600, 1)), 1, "[d 755 0 a f 600 1 a/f]"},
		"absolute name":     {packed(t, file("/f", 0o644, 1)), 0, "[f 644 1 f]"},
		"later entry wins":  {packed(t, file("f", 0o644, 1), file("f", 0o644, 2)), 0, "[f 644 2 f]"},
		"hard link":         {packed(t, copies[:2]...), 0, "[f 644 1048576 0 f 644 1048576 f]"},
		"zip":               {zipped(t), 1, "[d 755 0 dos f 644 3 dos/f d 755 0 empty s 777 0 link f 755 3 run]"},
		"parent directory":  {packed(t, file("a/../../f", 0o644, 1)), 0, "could lead outside"},
		"through a symlink": {packed(t, symlink, file("l/f", 0o644, 1)), 0, "through the symlink"},
		"symlink later":     {packed(t, file("l/f", 0o644, 1), symlink), 0, "both as a directory and as a symlink"},
		"dangling link":     {packed(t, copies[1]), 0, "is not in the archive"},
		"device":            {packed(t, tar.Header{Name: "d", Typeflag: tar.TypeChar}), 0, "can only have"},
		"large file":        {packed(t, file("f", 0o644, MaxFile+1)), 0, "limit of 4 GiB"},
		"large total":       {packed(t, copies...), 0, "limit of 8 GiB"},
		"many entries":      {packed(t, deep...), 0, "limit of 100000 entries"},
		"truncated":         {packed(t, file("f", 0o644, 2<<20)), 0, "unexpected EOF"},
		"a web page":        {[]byte("<html>"), 0, "neither a zip file nor a tar archive"},
	} {
		if got := listing(t, c.raw, c.strip); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %.300s, want %s", name, got, c.want)
		}
	}
}

func TestCompressors(t *testing.T) {
	for _, program := range []string{"gzip", "bzip2", "xz", "lzma", "zstd"} {
		t.Run(program, func(t *testing.T) {
			cmd := exec.Command(program, "-c")
			if cmd.Err != nil {
				t.Skip("needs a compressor:", cmd.Err)
			}
			cmd.Stdin = bytes.NewReader(packed(t, tar.Header{Name: "f", Mode: 0o644, Size: 3}))
			raw, err := cmd.Output()
			if got := listing(t, raw, 0); err != nil || got != "[f 644 3 f]" {
				t.Error(got, err)
			}
		})
	}
}

func FuzzOpen(f *testing.F) {
	f.Add(zipped(f), uint8(1))
	f.Add(packed(f, tar.Header{Name: "./a/f", Size: 1}), uint8(0))
	f.Fuzz(func(t *testing.T, raw []byte, strip uint8) {
		a, err := open(t, raw, int(strip))
		if err != nil {
			return
		}
		dirs := map[string]bool{".": true}
		for _, e := range a.Entries {
			if !filepath.IsLocal(e.Name) || !dirs[path.Dir(e.Name)] || e.Kind != fsys.KindSymlink && e.Mode&^0o755 != 0 {
				t.Errorf("unsafe entry %+v", e)
			}
			dirs[e.Name] = e.Kind == fsys.KindDirectory
		}
	})
}
