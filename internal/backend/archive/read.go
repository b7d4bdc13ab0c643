package archive

import (
	"archive/tar"
	"archive/zip"
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"
	"github.com/ulikunitz/xz/lzma"
)

// visitor receives each member of an archive. Those of a zip file are described by a tar header too.
type visitor func(h *tar.Header, content io.Reader) error

// walk visits the members in their order. It recognizes the format by content, because a URL need not have an extension.
// The xz reader does not support BCJ filters.
func (a *Archive) walk(visit visitor) error {
	stream, err := decompress(bufio.NewReaderSize(io.NewSectionReader(a.source, 0, a.source.Size()), 64<<10))
	if err != nil {
		return err
	}
	defer stream.Close()
	r := tar.NewReader(stream)
	h, err := r.Next()
	if err != nil && err != io.EOF {
		z, zipErr := zip.NewReader(a.source, a.source.Size())
		if zipErr != nil {
			return fmt.Errorf("it is neither a zip file nor a tar archive (plain, gzip, bzip2, xz, lzma or zstd): %w", err)
		}
		return walkZip(z, visit)
	}
	for ; err == nil; h, err = r.Next() {
		if err := visit(h, r); err != nil {
			return fmt.Errorf("%.200q: %w", h.Name, err)
		}
	}
	if err != io.EOF {
		return err
	}
	_, err = io.Copy(io.Discard, io.LimitReader(stream, 1<<20)) // the compressor's checksum follows tar's padding
	if errors.Is(err, gzip.ErrHeader) {
		return nil // tar programs pad their compressed output too
	}
	return err
}

func decompress(r *bufio.Reader) (io.ReadCloser, error) {
	head, _ := r.Peek(6) // a shorter file matches no format
	begins := func(magic string) bool { return bytes.HasPrefix(head, []byte(magic)) }
	switch {
	case begins("\x1f\x8b"):
		return gzip.NewReader(r)
	case begins("BZh"):
		return io.NopCloser(bzip2.NewReader(r)), nil
	case begins("\xfd7zXZ\x00"):
		x, err := xz.NewReader(r)
		return io.NopCloser(x), err
	case begins("\x5d\x00\x00"):
		x, err := lzma.NewReader(r)
		return io.NopCloser(x), err
	case begins("\x28\xb5\x2f\xfd"), begins("\x50\x2a\x4d\x18"): // pzstd begins with a skippable frame
		z, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1))
		if err != nil {
			return nil, err
		}
		return z.IOReadCloser(), nil
	}
	return io.NopCloser(r), nil
}

func walkZip(z *zip.Reader, visit visitor) error {
	for _, f := range z.File {
		if err := visitZip(f, visit); err != nil {
			return fmt.Errorf("%.200q: %w", f.Name, err)
		}
	}
	return nil
}

func visitZip(f *zip.File, visit visitor) error {
	const encrypted, madeOnUnix, madeOnMac = 1, 3, 19
	if f.Flags&encrypted != 0 {
		return errors.New("encrypted zip files are not supported")
	}
	content, err := f.Open()
	if err != nil {
		return err
	}
	defer content.Close()
	mode := f.Mode()
	h := &tar.Header{Typeflag: tar.TypeReg, Name: f.Name, Mode: 0o644, Size: int64(min(f.UncompressedSize64, MaxFile+1)), ModTime: f.Modified}
	unix := f.CreatorVersion>>8 == madeOnUnix || f.CreatorVersion>>8 == madeOnMac
	if !unix {
		h.Name = strings.ReplaceAll(h.Name, `\`, "/")
	}
	switch {
	case mode.IsDir() || strings.HasSuffix(h.Name, "/"):
		h.Typeflag, h.Mode = tar.TypeDir, 0o755
	case mode&fs.ModeSymlink != 0:
		target, err := io.ReadAll(io.LimitReader(content, maxPath+1))
		if err != nil {
			return err
		}
		h.Typeflag, h.Linkname = tar.TypeSymlink, string(target)
	case !mode.IsRegular():
		return errKind
	}
	if unix && mode.Perm() != 0 {
		h.Mode = int64(mode.Perm())
	}
	return visit(h, content)
}
