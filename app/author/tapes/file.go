package tapes

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"syscall"

	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine/plugin/tape"
	"gyrum.ai/internal/system/own"
	"gyrum.ai/internal/util/atomicfile"
)

// tapeWriter is the first argument of a process that writes a tape. The command ps shows this name.
const tapeWriter = "gyrum-tape"

// File is the file that check --record writes. A process of its own writes it: it starts before the check confines itself
// (package confine), and gives the file its name after the check has succeeded. Until then, an existing tape stays as it is.
type File struct {
	name    string
	to      io.WriteCloser
	process *exec.Cmd
	said    bytes.Buffer
}

// Create starts the process that will write the tape.
func Create(name string, trust own.Trust) (*File, error) {
	path, err := trust.Output(name)
	if err != nil {
		return nil, exit.Usage("--record: %w", err)
	}
	t := &File{name: name}
	t.process = &exec.Cmd{Path: "/proc/self/exe", Args: []string{tapeWriter, path}, Env: []string{}, Dir: "/", Stderr: &t.said}
	if t.to, err = t.process.StdinPipe(); err == nil {
		err = t.process.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("--record %s: %w", name, err)
	}
	return t, nil
}

// Write writes the tape of a version of gyrum.
func (t *File) Write(recorded *tape.Tape, version string) error {
	recorded.Header.Engine = version
	err := errors.Join(recorded.Write(t.to), t.to.Close(), t.process.Wait())
	if t.said.Len() > 0 {
		err = errors.New(t.said.String())
	}
	if err != nil {
		return fmt.Errorf("the tape %s could not be written: %w", t.name, err)
	}
	return nil
}

// Close ends the process. Without a tape, it writes nothing.
func (t *File) Close() {
	t.to.Close()
	_ = t.process.Wait()
}

// Serve writes a tape if Create started this process. In that case it does not return.
func Serve() {
	if len(os.Args) != 2 || os.Args[0] != tapeWriter {
		return
	}
	content, err := io.ReadAll(os.Stdin)
	if err == nil && len(content) > 0 {
		if _, err = tape.Read(bytes.NewReader(content)); err == nil { // a tape knows whether it is complete
			err = atomicfile.Write(os.Args[1], content, atomicfile.Options{})
		}
	}
	if err != nil {
		fmt.Fprint(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// Read reads a tape that was given on the command line.
func Read(path string) (*tape.Tape, error) {
	return readWith(os.OpenFile, path)
}

// readWithin reads a tape that a catalog names. The path cannot lead out of the catalog.
func readWithin(catalog, path string) (*tape.Tape, error) {
	root, err := os.OpenRoot(catalog)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	return readWith(root.OpenFile, path)
}

func readWith(open func(string, int, fs.FileMode) (*os.File, error), path string) (*tape.Tape, error) {
	f, err := open(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // without O_NONBLOCK, opening a named pipe would block
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return nil, cmp.Or(err, fmt.Errorf("%s: a tape is a regular file", path))
	}
	t, err := tape.Read(f)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return t, nil
}
