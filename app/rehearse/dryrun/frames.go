package dryrun

import (
	"bytes"
	"encoding/base64"
	"io"
	"os"
)

// A copy has one stream for output while it runs. Each line of it is a mark and Base64, so that a command's two streams stay apart.
const (
	stdoutFrame = "\x00o"
	stderrFrame = "\x00e"
)

// frames writes to standard error with its mark. The os package serializes the writes.
type frames string

func (mark frames) Write(text []byte) (int, error) {
	_, err := os.Stderr.WriteString(string(mark) + base64.StdEncoding.EncodeToString(text) + "\n")
	return len(text), err
}

// streams is the other end of frames. Lines without a mark, such as systemd's messages, go to stderr.
type streams struct {
	stdout, stderr io.Writer
	pending        []byte
}

func (s *streams) Write(text []byte) (int, error) {
	s.pending = append(s.pending, text...)
	for {
		line, rest, complete := bytes.Cut(s.pending, []byte("\n"))
		if !complete {
			return len(text), nil
		}
		to, content := s.stderr, s.pending[:len(line)+1]
		for mark, stream := range map[string]io.Writer{stdoutFrame: s.stdout, stderrFrame: s.stderr} {
			if encoded, ok := bytes.CutPrefix(line, []byte(mark)); ok {
				if decoded, err := base64.StdEncoding.AppendDecode(nil, encoded); err == nil {
					to, content = stream, decoded
				}
			}
		}
		_, _ = to.Write(content) // the command goes on if the reader of a pipe has exited
		s.pending = rest
	}
}
