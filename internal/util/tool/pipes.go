package tool

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"reflect"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// maxPipe is how many bytes a pipe holds if a program enlarges it as far as Linux allows by default.
const maxPipe = 1 << 20

// pipes carry a program's output to its writers. Those of package exec are closed unread after
// WaitDelay, so that a stall of gyrum itself would shorten the output.
type pipes struct {
	readEnds, writeEnds []*os.File
	copies              sync.WaitGroup
	errs                [2]error
}

// attach puts a pipe before each writer of the command that is not a file.
func (p *pipes) attach(cmd *exec.Cmd) error {
	isShared := reflect.ValueOf(cmd.Stdout).Comparable() && cmd.Stdout == cmd.Stderr
	for i, stream := range []*io.Writer{&cmd.Stdout, &cmd.Stderr} {
		to := *stream
		if _, isFile := to.(*os.File); isFile || to == nil {
			continue
		}

		r, w, err := os.Pipe()
		if err != nil {
			return err
		}
		p.readEnds = append(p.readEnds, r)
		p.writeEnds = append(p.writeEnds, w)
		p.copies.Go(func() { p.errs[i] = drain(r, to) })

		*stream = w
		if isShared {
			cmd.Stderr = w
		}
	}
	return nil
}

// finish waits until the writers have all that was printed so far, and returns why they have not.
func (p *pipes) finish() error {
	for i, r := range p.readEnds {
		_ = p.writeEnds[i].Close()
		_ = r.SetReadDeadline(time.Now().Add(outputGrace)) // it is closed if its writer has failed
	}
	p.copies.Wait()
	return errors.Join(p.errs[:]...)
}

// drain copies a pipe to its end, or to its deadline and then what it still holds, and closes it.
func drain(r *os.File, to io.Writer) error {
	defer r.Close()
	_, err := io.Copy(to, r)
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		return err
	}

	// One read empties a pipe. More could go on for as long as a background child prints.
	fd := int(r.Fd())
	_ = unix.SetNonblock(fd, true) // it fails only for a closed file
	rest := make([]byte, maxPipe+1)
	n, err := unix.Read(fd, rest)
	switch {
	case n == 0, errors.Is(err, unix.EAGAIN):
		return nil
	case err != nil:
		return err
	case n > maxPipe:
		return io.ErrShortBuffer
	}
	_, err = to.Write(rest[:n])
	return err
}
