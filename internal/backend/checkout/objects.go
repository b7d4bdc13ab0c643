// Package checkout compares a git work tree with a commit, and updates it.
//
// A comparison runs no program. It reads .git as untrusted data, never follows a symlink, and verifies each object against its id, so
// that the declared commit alone determines what the files must contain. An update uses git only to fetch and to maintain refs.
package checkout

import (
	"bufio"
	"compress/zlib"
	"context"
	"crypto/sha1"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strconv"
	"strings"

	"gyrum.ai/internal/system/fsys"
)

const (
	maxBlob     = 512 << 20
	maxMetadata = 16 << 20 // a commit, a tree, a list of refs
	maxEntries  = 500_000
	maxDepth    = 100
)

var errCorrupt = errors.New("corrupt or too large")

type object struct {
	kind string
	data []byte
}

// repository is an open .git directory.
type repository struct {
	ctx   context.Context
	dir   fsys.ReadDir
	packs []*pack
	// bases has recently unpacked objects, because deltas share them. cached is their size.
	bases  map[packPosition]object
	cached int
}

func openRepository(ctx context.Context, work fsys.ReadDir, name string) (*repository, error) {
	dir, err := work.OpenDir(name)
	if err != nil {
		return nil, err
	}
	r := &repository{ctx: ctx, dir: dir, bases: map[packPosition]object{}}
	if err := r.openPacks(); errors.Is(err, fs.ErrPermission) {
		r.close()
		return nil, err
	}
	return r, nil
}

func (r *repository) close() {
	for _, p := range r.packs {
		p.index.Close()
		p.data.Close()
	}
	r.dir.Close()
}

// below calls open for the last element of a relative path, in the directory that contains it.
func below[T any](dir fsys.ReadDir, name string, open func(fsys.ReadDir, string) (T, error)) (none T, err error) {
	first, rest, nested := strings.Cut(name, "/")
	if !nested {
		return open(dir, name)
	}
	sub, err := dir.OpenDir(first)
	if err != nil {
		return none, err
	}
	defer sub.Close()
	return below(sub, rest, open)
}

func readFile(dir fsys.ReadDir, name string, limit int64) ([]byte, error) {
	f, err := below(dir, name, fsys.ReadDir.Open)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return readExactly(f, f.Opened().Size, limit)
}

func readExactly(in io.Reader, size, limit int64) ([]byte, error) {
	if size < 0 || size > limit {
		return nil, errCorrupt
	}
	data := make([]byte, size)
	_, err := io.ReadFull(in, data)
	return data, err
}

// IsID reports whether a text is a full SHA-1 object id.
func IsID(text string) bool {
	return len(text) == 2*sha1.Size && strings.Trim(text, "0123456789abcdef") == ""
}

func (o object) id() string {
	h := sha1.New()
	fmt.Fprintf(h, "%s %d\x00", o.kind, len(o.data))
	h.Write(o.data)
	return hex.EncodeToString(h.Sum(nil))
}

// blobID returns the id that a file would have as an object.
func blobID(f fsys.OpenFile) (string, error) {
	h := sha1.New()
	fmt.Fprintf(h, "blob %d\x00", f.Opened().Size)
	_, err := io.Copy(h, io.LimitReader(f, f.Opened().Size+1))
	return hex.EncodeToString(h.Sum(nil)), err
}

// object returns a verified object of at most limit bytes.
func (r *repository) object(id string, limit int64) (object, error) {
	o, err := r.find(id, limit, 0)
	if err == nil && o.id() != id {
		err = errCorrupt
	}
	if err != nil {
		return object{}, fmt.Errorf("object %.40q: %w", id, err)
	}
	return o, nil
}

func (r *repository) find(id string, limit int64, depth int) (object, error) {
	if err := r.ctx.Err(); err != nil {
		return object{}, err
	}
	if !IsID(id) {
		return object{}, errCorrupt
	}
	for _, p := range r.packs {
		if offset, found := p.lookUp(id); found {
			return r.unpack(packPosition{p, offset}, limit, depth)
		}
	}
	f, err := below(r.dir, "objects/"+id[:2]+"/"+id[2:], fsys.ReadDir.Open)
	if err != nil {
		return object{}, err
	}
	defer f.Close()
	return parseLoose(f, limit)
}

func parseLoose(compressed io.Reader, limit int64) (object, error) {
	z, err := zlib.NewReader(compressed)
	if err != nil {
		return object{}, err
	}
	in := bufio.NewReader(z)
	header, err := in.ReadSlice(0)
	if err != nil {
		return object{}, err
	}
	kind, digits, _ := strings.Cut(string(header[:len(header)-1]), " ")
	size, err := strconv.ParseInt(digits, 10, 64)
	if err != nil {
		return object{}, errCorrupt
	}
	data, err := readExactly(in, size, limit)
	return object{kind, data}, err
}

// headers returns the values of a header of a commit or a tag.
func (o object) headers(name string) (values []string) {
	head, _, _ := strings.Cut(string(o.data), "\n\n")
	for line := range strings.SplitSeq(head, "\n") {
		if value, ok := strings.CutPrefix(line, name+" "); ok {
			values = append(values, strings.Clone(value))
		}
	}
	return values
}
