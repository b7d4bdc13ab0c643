package tool_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/util/tool"
	"gyrum.ai/internal/util/tool/tooltest"
)

func TestHowAQueryEnds(t *testing.T) {
	for _, c := range []struct {
		name, script string
		query        tool.Query
		output       string
		failure      tool.Failure
		text         string
	}{
		{name: "an answer", script: "echo a; echo b >&2", output: "a\n"},
		{name: "an empty answer", script: ":"},
		{name: "input", script: "cat", query: tool.Query{Stdin: strings.NewReader("in")}, output: "in"},
		{name: "a status that is an answer", script: "echo no; exit 2", query: tool.Query{Answers: []int{2}}, output: "no\n"},
		{name: "another status", script: "echo why >&2; exit 3", query: tool.Query{Answers: []int{2}}, failure: tool.Exited, text: "p exited with status 3: why"},
		{name: "no message", script: "exit 1", query: tool.Query{Name: "p x"}, failure: tool.Exited, text: "p x exited with status 1"},
		{name: "merged", script: "echo why; exit 1", query: tool.Query{Merged: true}, failure: tool.Exited, text: "p exited with status 1: why"},
		{name: "secret messages", script: "echo s3cret >&2; exit 1", query: tool.Query{Messages: io.Discard}, failure: tool.Exited, text: "p exited with status 1"},
		{name: "many messages", script: `head -c 99999 /dev/zero | tr '\0' ' ' >&2; printf 'last\377' >&2; exit 1`, failure: tool.Exited, text: "p exited with status 1: last?"},
		{name: "a signal", script: tooltest.Dies, query: tool.Query{Answers: []int{137}}, failure: tool.Killed, text: "p was killed by SIGKILL"},
		{name: "at the limit", script: "printf 1234", query: tool.Query{Limit: 4}, output: "1234"},
		{name: "over the limit", script: "printf 12345", query: tool.Query{Limit: 4}, failure: tool.Truncated, text: "p printed more than 4 bytes"},
		{name: "a timeout", script: "exec sleep 60", query: tool.Query{Timeout: time.Second}, failure: tool.TimedOut, text: "p timed out after 1s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			tooltest.Fake(t, "p", c.script)
			c.query.Argv = []string{"p"}
			answer, err := c.query.Run(t.Context())
			if answer.Output != c.output || tool.FailureOf(err) != c.failure || (err != nil && err.Error() != c.text) {
				t.Errorf("got %+v, %v", answer, err)
			}
		})
	}
}

func TestAMissingProgramIsNoEmptyAnswer(t *testing.T) {
	_, err := tool.Output(t.Context(), time.Minute, "no-such-program")
	if tool.FailureOf(fmt.Errorf("wrapped: %w", err)) != tool.Missing || !errors.Is(err, exec.ErrNotFound) {
		t.Errorf("got %v", err)
	}
}

// cancelOnWrite ends a context as soon as the program has said something.
type cancelOnWrite func()

func (cancel cancelOnWrite) Write(p []byte) (int, error) {
	cancel()
	return len(p), nil
}

func TestAnInterruptedProgramHasNotAnsweredEvenIfItExitsCleanly(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	argv := []string{"sh", "-c", "trap 'exit 0' TERM; echo ready >&2; while :; do sleep 1; done"}
	_, err := tool.Query{Argv: argv, Messages: cancelOnWrite(cancel)}.Run(ctx)
	if tool.FailureOf(err) != tool.Interrupted || !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
