package main

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"gyrum.ai/engine/plugin/tape"
)

// engine returns the version and the revision of the program.
func (v versionInfo) engine() string {
	return strings.TrimSpace(v.Version + " " + v.Revision)
}

// readTape reads a tape that was given on the command line.
func readTape(path string) (*tape.Tape, error) {
	return readTapeWith(os.OpenFile, path)
}

// readTapeWithin reads a tape that a catalog names. The path cannot lead out of the catalog.
func readTapeWithin(catalog, path string) (*tape.Tape, error) {
	root, err := os.OpenRoot(catalog)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	return readTapeWith(root.OpenFile, path)
}

func readTapeWith(open func(string, int, fs.FileMode) (*os.File, error), path string) (*tape.Tape, error) {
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

func newTapeCmd(p *program) *cobra.Command {
	return parentCommand(&cobra.Command{
		Use:   "tape",
		Short: "Read the tapes that check --record writes",
	}, newTapeCatCmd(p))
}

func newTapeCatCmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "cat FILE",
		Short: "Print a tape as JSON Lines",
		Long: `cat prints a tape's header, then one line per query and reply. The output is a valid tape that
you can diff, edit and replay, for example to test a hypothetical host.`,
		Example: "  gyrum tape cat web-1.tape > tests/web-1.jsonl",
		Args:    oneArg("one tape"),
		RunE: func(_ *cobra.Command, args []string) error {
			t, err := readTape(args[0])
			if err != nil {
				return err
			}
			return t.WriteText(p.out)
		},
	}
}
