package fsys

import (
	"io"
	"time"

	"golang.org/x/sys/unix"
)

// ReadAt implements io.ReaderAt, which is optional for an OpenFile.
func (f *file) ReadAt(p []byte, offset int64) (int, error) {
	for read := 0; read < len(p); {
		n, err := callFor("read", func() (int, error) { return unix.Pread(f.fd, p[read:], offset+int64(read)) })
		if err != nil {
			return read, err
		}
		if n == 0 {
			return read, io.EOF
		}
		read += n
	}
	return len(p), nil
}

// SetModTime sets the modification time. It is optional for a File.
func (f *file) SetModTime(t time.Time) error {
	n, times := node(f.fd), []unix.Timespec{{Nsec: unix.UTIME_OMIT}, unix.NsecToTimespec(t.UnixNano())}
	return n.viaProc("utimensat", func() error { return unix.UtimesNano(n.proc(), times) })
}
