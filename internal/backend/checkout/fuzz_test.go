package checkout

import (
	"bytes"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/internal/system/fsys"
)

func FuzzParsers(f *testing.F) {
	id := strings.Repeat("i", 20)
	for _, seed := range []string{
		"100644 a\x00" + id, "40000 ..\x00" + id, "40000 .Git\x00" + id, "\x04\x03\x90\x02\x01x", "\x60\x00", "\x30x\x9c\x03\x00\x00\x00\x00\x01",
		"DIRC\x00\x00\x00\x04\x00\x00\x00\x01" + id + id + id + "\x00\x01\x00a\x00", "[remote \"origin\"]\nurl = a", "!/a/**/[[:alpha:]]\\ ",
		"[attr]m m eol=crlf\n\"b\" m !text -x\n", "\x00\x00\x00\x46\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x03\x00\x00\x00\x00",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		const limit = 1 << 10
		entries, _ := parseTree(data)
		for name := range entries {
			if !filepath.IsLocal(name) || strings.Contains(name, "/") || strings.ToLower(name) == ".git" {
				t.Errorf("a tree has the name %q", name)
			}
		}
		file := struct {
			io.ReaderAt
			io.Closer
		}{ReaderAt: bytes.NewReader(data)}
		p := &pack{file, file}
		p.lookUp(strings.Repeat("0", 40))
		r := &repository{ctx: t.Context(), dir: emptyDir{}, bases: map[packPosition]object{}}
		packed, _ := r.unpack(packPosition{p, 0}, limit, maxDeltaDepth-10)
		loose, _ := parseLoose(bytes.NewReader(data), limit)
		patched, _ := applyDelta([]byte("base"), data, limit)
		if max(len(packed.data), len(loose.data), len(patched)) > limit {
			t.Error("an object exceeds the limit")
		}
		index, _ := parseIndex(data)
		_, _ = mergeIndex(make([]indexEntry, 70), index.entries, data)
		parseConfig(string(data)).originURL()
		a := (&tree{attributes: map[string][]attributeRule{".": parseAttributes(string(data))}}).attributesOf("a/b")
		if converted := a.withLineEndings(data); !bytes.Equal(withoutCRLF(converted), withoutCRLF(data)) {
			t.Errorf("more than line endings changed: %q", converted)
		}
		(&tree{rules: map[string][]rule{".": parseIgnore(string(data))}}).ignores("a/b", false)
	})
}

type emptyDir struct{ fsys.ReadDir }

func (emptyDir) OpenDir(string) (fsys.ReadDir, error) { return nil, fs.ErrNotExist }
