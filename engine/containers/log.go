package containers

import (
	"context"
	"path"
	"strings"
	"time"

	"gyrum.ai/internal/effect/unitlog"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/util/tool"
)

const (
	logTime = 10 * time.Second
	// maxLog is how many bytes of a log are read.
	maxLog = 1 << 20
)

// Log returns the last lines of a service's output, as package unitlog does for a unit. It runs Docker's client, so a check must not
// call it. hide replaces known secrets and may be nil.
func (h Host) Log(ctx context.Context, subject string, hide func(string) string) []string {
	s, exists, err := h.Find(ctx, subject)
	if !exists {
		return unitlog.Excerpt("", err, hide)
	}
	var output limitedText
	socket := "unix://" + path.Join(h.Docker.Root, docker.Socket) // the user's context may name another daemon
	argv := []string{"docker", "--host", socket, "logs", "--tail", "100", s.ID}
	_, err = tool.Query{Argv: argv, Timeout: logTime, Messages: &output, Merged: true}.Run(ctx)
	return unitlog.Excerpt(output.String(), err, hide)
}

// limitedText keeps the lines within the first maxLog bytes. It drops a line that was cut, since a part of a secret would not be hidden.
type limitedText struct {
	kept  []byte
	isCut bool
}

func (t *limitedText) Write(p []byte) (int, error) {
	room := min(len(p), maxLog-len(t.kept))
	t.kept = append(t.kept, p[:room]...)
	t.isCut = t.isCut || room < len(p)
	return len(p), nil
}

func (t *limitedText) String() string {
	text := string(t.kept)
	if t.isCut {
		return text[:strings.LastIndexByte(text, '\n')+1]
	}
	return text
}
